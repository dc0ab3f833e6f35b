/** The formats in which every command with a verdict can write its outcome. Each escapes the text of users. */
import { type JunitCase, junitXml } from '../../../reports/ci/junit.ts'
import { markdownCode, markdownText } from '../../../reports/text/markdown.ts'
import { EXIT_CODE_MEANINGS, ExitCode } from '../../base/exit-code.ts'
import { exitCodeOfOutcome, isFailing, type Outcome, type OutcomeCase } from '../../base/outcome.ts'
import { plainText } from '../../base/text/plain-text.ts'
import { maskedSentences } from '../../base/secrets/secrets.ts'
import { type Annotation, annotationLines } from './annotations.ts'
import { fileReporter, type ReporterDefinition, textReporter } from './reporter.ts'
import { escapedTable } from '../../base/text/table.ts'

/** A command prints its own text for the terminal, so this reporter only has to write files. */
const PRETTY: ReporterDefinition = {
  name: 'pretty',
  create: ({ output, path }) => (path === undefined ? {} : fileReporter(output, path, prettyOf)),
}
export const JSON_OBJECT = textReporter('json', jsonOf)
export const JUNIT = textReporter('junit', junitOf)
export const GITHUB = textReporter('github', githubOf, { isData: false })
export const MARKDOWN = textReporter('markdown', markdownOf)

export const FORMATS = [PRETTY, JSON_OBJECT, JUNIT, GITHUB, MARKDOWN]

/** A failing case for an exit code that no other case explains. Without it, the report would look like a pass. */
function unexplained(outcome: Outcome): OutcomeCase[] {
  const code = exitCodeOfOutcome(outcome)
  if (code === ExitCode.Valid || outcome.cases.some(isFailing)) return []
  return [{ name: `exit code ${code}`, status: 'unknown', message: EXIT_CODE_MEANINGS[code] }]
}

/** Secrets are masked before a format escapes them, because they could not be recognized afterwards. */
function contentOf(outcome: Outcome) {
  const { summary, cases, warnings = [] } = outcome
  return maskedSentences({ summary, cases: [...cases, ...unexplained(outcome)], warnings })
}

const joined = (separator: string, ...parts: (string | undefined)[]): string => parts.filter(Boolean).join(separator)

const messageOf = ({ anomaly, message, status }: OutcomeCase): string => joined(': ', anomaly, message) || status

const detailsOf = ({ details = '', command = '' }: OutcomeCase): string =>
  details.includes(command) ? details : joined('\n', details, command)

function prettyOf(outcome: Outcome): string {
  const { summary, cases, warnings } = contentOf(outcome)
  const texts = cases.map(one =>
    joined('\n', joined(': ', one.status, one.name, one.anomaly, one.message), detailsOf(one)),
  )
  return plainText([summary, ...warnings, ...texts, ''].join('\n'))
}

function jsonOf(outcome: Outcome): string {
  const exitCode = exitCodeOfOutcome(outcome)
  const isInvalid = outcome.cases.some(({ status }) => status === 'invalid')
  const verdict = exitCode === ExitCode.Valid ? 'valid' : isInvalid ? 'invalid' : 'unknown'
  const value = outcome.json?.() ?? { verdict, exitCode, ...contentOf(outcome) }
  const text = Array.isArray(value) ? JSON.stringify(value) : JSON.stringify({ ...value, exitCode }, null, 2)
  // The escapes of `plainText` are also escapes of JSON, so a parser reads the original text.
  return `${plainText(text)}\n`
}

function junitOf(outcome: Outcome): string {
  const { cases, warnings } = contentOf(outcome)
  // JUnit has no warnings. Viewers list a skipped case with its message, and it fails no build.
  const skipped = warnings.map((warning, index) => ({ name: `warning ${index + 1}`, skipped: warning }))
  return junitXml(
    'kafka-trial',
    withUniqueNames(cases)
      .map(junitCase)
      .toSpliced(1, 0, ...skipped),
  )
}

/** Viewers identify a test case by its name, and may show only one of several that have the same name. */
function withUniqueNames(cases: readonly OutcomeCase[]): OutcomeCase[] {
  const uses = new Map<string, number>()
  return cases.map(one => {
    const use = (uses.get(one.name) ?? 0) + 1
    uses.set(one.name, use)
    return use === 1 ? one : { ...one, name: `${one.name} (${use})` }
  })
}

function junitCase(one: OutcomeCase): JunitCase {
  const { name, status } = one
  const message = messageOf(one)
  const text = detailsOf(one)
  if (status === 'invalid') return { name, failure: { message, text } }
  const passed = { name, ...(text !== '' && { output: text }) }
  if (status === 'valid') return passed
  return status === 'unknown' ? { ...passed, error: message } : { ...passed, skipped: message }
}

function githubOf(outcome: Outcome): string {
  const { cases, warnings } = contentOf(outcome)
  const annotations = (status: OutcomeCase['status']): Annotation[] =>
    cases
      .filter(one => one.status === status)
      .map(one => {
        const text = joined('\n', one.details?.includes(one.message ?? '') ? '' : one.message, detailsOf(one))
        return { title: one.anomaly ?? one.name, text: text || status }
      })
  const general = warnings.length === 0 ? [] : [{ title: 'Kafka Trial', text: warnings.join('\n') }]
  const lines = [
    ...annotationLines('error', [...annotations('invalid'), ...annotations('unknown')]),
    ...annotationLines('warning', [...general, ...annotations('warning')]),
  ]
  return `${lines.join('\n')}\n`
}

export function markdownOf(outcome: Outcome): string {
  const bold = (text: string): string => `\n**${markdownText(text)}**\n`
  if (outcome.markdown !== undefined)
    return [outcome.markdown(), ...unexplained(outcome).map(one => bold(joined(': ', one.name, one.message)))].join('')
  const { summary, cases, warnings } = contentOf(outcome)
  const rows = [...cases.filter(isFailing), ...cases.filter(one => !isFailing(one))].map(one => {
    const message = markdownText(joined(': ', one.anomaly, one.message))
    const details = joined('<br>', message, one.command && markdownCode(one.command, true))
    return [isFailing(one) ? `**${one.status}**` : one.status, markdownText(one.name), details]
  })
  const code = exitCodeOfOutcome(outcome)
  return [
    `## Kafka Trial${code === ExitCode.Valid ? '' : ` (exit code ${code})`}: ${markdownText(summary)}\n`,
    ...warnings.map(bold),
    `\n${escapedTable([['result', 'case', 'details'], ...rows])}\n`,
  ].join('')
}
