/** Reporters for CI: JUnit XML, GitHub annotations, and Markdown for the summary of a job. */
import { sourceOf } from '../../../checkers/known-source.ts'
import { junitXml } from '../../../reports/ci/junit.ts'
import { NOT_YOUR_CODE } from '../../../reports/cluster-bug-words.ts'
import { ONLY_IF_INTENDED } from '../../../reports/text/cause-lines.ts'
import { markdownCode, markdownText } from '../../../reports/text/markdown.ts'
import { showInvisible } from '../../base/plain-text.ts'
import {
  allProblems,
  type CampaignOutcome,
  clusterBugLines,
  type DistinctFailure,
  failureText,
  othersOf,
} from '../../campaign/campaign-outcome.ts'
import { warningLines } from '../../campaign/campaign-warnings.ts'
import { lossLines, noteLines, sideEffectLines } from '../run/campaign-summary.ts'
import { textReporter } from './reporter.ts'
import { count, timeSpan } from '../../base/words.ts'

/** GitHub shows only a few annotations of a step. */
const MAX_ANNOTATIONS = 5

export const JUNIT = textReporter('junit', junitOf)
// `false`: GitHub finds annotations among other output, so other text may appear on standard output.
export const GITHUB = textReporter('github', githubOf, false)
export const MARKDOWN = textReporter('markdown', markdownOf)

const anomalyOf = ({ anomaly, isClusterBug }: DistinctFailure): string =>
  isClusterBug === true ? `${NOT_YOUR_CODE} ${anomaly}` : anomaly

/** A cluster bug is no case of the user's workload. */
const caseOf = ({ workload, seed, isClusterBug }: DistinctFailure): string =>
  isClusterBug === true ? `simulated cluster, seed ${seed}` : `${workload} seed ${seed}`

function junitOf(outcome: CampaignOutcome): string {
  const { totals, failures, undecided, known } = outcome
  const covered = [...sideEffectLines(outcome), ...noteLines(outcome)].join('\n')
  const cases = [
    { name: `${count(totals.valid, 'trial')} without a violation`, ...(covered !== '' && { output: covered }) },
    // JUnit has no warnings. Viewers list a skipped case with its message, and it fails no build.
    ...warningLines(outcome).map((warning, index) => ({ name: `warning ${index + 1}`, skipped: warning })),
    ...allProblems(outcome).map(problem => ({ name: 'campaign', error: problem })),
    ...failures.map(failure => ({
      name: caseOf(failure),
      failure: { message: `${anomalyOf(failure)}: ${failure.title}`, text: failureText(failure) },
    })),
    ...outcome.clusterBugs.map(bug => ({
      name: caseOf(bug),
      skipped: `${anomalyOf(bug)}: ${bug.title}`,
      output: failureText(bug),
    })),
    ...undecided.map(({ seed, workload, reason, isFailing, command }) => ({
      ...(command !== undefined && { output: command }),
      name: `${workload} seed ${seed}`,
      ...(isFailing ? { error: `unknown: ${reason}` } : { skipped: reason }),
    })),
    ...known.map(({ seed, workload, anomaly, mend, link, command }) => ({
      ...(command !== undefined && { output: command }),
      name: `${workload} seed ${seed}`,
      skipped: `known: ${anomaly} by ${mend} (${sourceOf({ mend })}), ${link}`,
    })),
  ]
  return junitXml('kafka-trial', cases)
}

function githubOf(outcome: CampaignOutcome): string {
  const { failures } = outcome
  const warnings = warningLines(outcome)
  const lines = [
    ...allProblems(outcome).map(problem => annotation('campaign', problem)),
    ...failures.slice(0, MAX_ANNOTATIONS).map(failure => annotation(anomalyOf(failure), failureText(failure))),
    ...(warnings.length === 0 ? [] : [annotation('campaign', warnings.join('\n'), 'warning')]),
    ...outcome.clusterBugs
      .slice(0, MAX_ANNOTATIONS)
      .map(bug => annotation(anomalyOf(bug), failureText(bug), 'warning')),
  ]
  if (failures.length > MAX_ANNOTATIONS) lines.push(`::error::and ${failures.length - MAX_ANNOTATIONS} more`)
  return `${lines.join('\n')}\n`
}

/** In the title, `:` would end it and `,` begin the next property. */
function annotation(title: string, text: string, level: 'error' | 'warning' = 'error'): string {
  const escape = (part: string): string =>
    showInvisible(part).replace(/[%\r\n]/g, character => ({ '%': '%25', '\r': '%0D', '\n': '%0A' })[character]!)
  return `::${level} title=${escape(title).replaceAll(':', '%3A').replaceAll(',', '%2C')}::${escape(text)}`
}

function markdownTable(failures: readonly DistinctFailure[]): string[] {
  const rows = failures.map(failure => {
    const broke = [failure.title, failure.clusterNote, othersOf(failure)].flatMap(part => part ?? []).map(markdownText)
    if (failure.accept !== undefined) broke.push(`${ONLY_IF_INTENDED} ${markdownCode(failure.accept, true)}`)
    return `| ${markdownText(anomalyOf(failure))} | ${broke.join('<br>')} | ${markdownCode(failure.command, true)} |`
  })
  return rows.length === 0 ? [] : ['| anomaly | what broke | reproduce |', '|---|---|---|', ...rows, '']
}

const replayedBy = (command: string | undefined): string => (command === undefined ? '' : `; ${markdownCode(command)}`)

export function markdownOf(outcome: CampaignOutcome): string {
  const { totals, failures, undecided, known } = outcome
  return [
    `## Kafka Trial: ${count(totals.trials, 'trial')}, ${totals.invalid} invalid, ${totals.unknown} unknown, ` +
      `${totals.known} known`,
    '',
    ...warningLines(outcome).flatMap(warning => [`**${markdownText(warning)}**`, '']),
    `${timeSpan(totals.virtualUs / 1000)} of virtual time.`,
    '',
    ...[...sideEffectLines(outcome), ...noteLines(outcome)].flatMap(line => [
      `${/^ */.exec(line)![0].replace(/ {2}$/, '- ')}${markdownText(line.trim())}`,
      '',
    ]),
    ...[...lossLines(totals), ...allProblems(outcome)].flatMap(problem => [`**${markdownText(problem)}**`, '']),
    ...markdownTable(failures),
    ...clusterBugLines(outcome).flatMap(line => [markdownText(line), '']),
    ...markdownTable(outcome.clusterBugs),
    ...undecided.map(
      ({ seed, reason, command }) =>
        `- unknown: seed ${markdownText(seed)}: ${markdownText(reason)}${replayedBy(command)}`,
    ),
    ...known.map(
      ({ seed, anomaly, mend, link, command }) =>
        `- ${sourceOf({ mend })}: seed ${markdownText(seed)}: ${markdownText(anomaly)} by ` +
        `[${markdownText(mend)}](${link})${replayedBy(command)}`,
    ),
    '',
  ].join('\n')
}
