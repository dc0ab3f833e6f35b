/** Converts the results for a user's cluster configuration into test cases and a Markdown summary for CI. */
import type { Outcome, OutcomeCase } from '../../src/base/outcome.ts'
import { markdownCode, markdownText } from '../text/markdown.ts'
import type { ClusterCell, ClusterReport } from './cluster-report.ts'
import { verdictOf } from './cluster-verdict.ts'
import {
  adviceFacts,
  adviceTitle,
  className,
  classTraits,
  CLUSTER_TITLE,
  clusterSentence,
  methodSentences,
  noAdvice,
  recordWords,
  withDetail,
  writeWords,
} from './cluster-words.ts'

const cellText = ({ records, writes }: ClusterCell): string =>
  `records ${withDetail(recordWords(records))}; writes ${withDetail(writeWords(writes))}`

/** Only a `--require` option can fail. Lost records are warnings, and stopped writes or unknown results are skipped. */
export function clusterOutcome(report: ClusterReport): Outcome {
  const { rows, required, warnings } = report
  const replayOf = ({ evidence }: ClusterCell): string | undefined => evidence && `trial replay ${evidence.token}`
  const requirements = required.map(({ requirement, verdict: status, reasons }): OutcomeCase => {
    const name = `--require ${requirement}`
    if (status === 'valid') return { name, status }
    if (status === 'unknown') return { name, status, message: reasons.join('\n') }
    const cells = rows.filter(({ group }) => group === requirement.split(':')[0]).flatMap(row => row.cells)
    const details = [...reasons, ...cells.flatMap(cell => replayOf(cell) ?? [])].join('\n')
    return { name, status, message: reasons[0], details }
  })
  const answers = rows.flatMap(({ label, cells }) =>
    cells.map((cell): OutcomeCase => {
      const name = `${cell.topic}: ${label}`
      const details = cellText(cell)
      if (cell.records.outcome === 'kept' && cell.writes.outcome === 'continue')
        return { name, status: 'valid', details }
      const status = cell.records.outcome === 'lost' ? 'warning' : 'skipped'
      return { name, status, message: details, details, command: replayOf(cell) }
    }),
  )
  return {
    summary: clusterSentence(report),
    cases: [...requirements, ...answers],
    warnings,
    json: () => report,
    markdown: () => clusterMarkdown(report),
  }
}

function clusterMarkdown(report: ClusterReport): string {
  const { classes, rows, required, warnings, reading } = report
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  const cellOf = ({ records, writes }: ClusterCell): string =>
    [recordWords(records), writeWords(writes)]
      .map(({ word, tone }) => (tone === 'bad' || tone === 'warning' ? `**${word}**` : word))
      .filter((word, index, words) => words.indexOf(word) === index)
      .join(', ')
  const results = { valid: 'met', invalid: '**not met**', unknown: '**unknown**' }
  return [
    `## ${CLUSTER_TITLE}`,
    '',
    ...verdictOf(report).flatMap(({ title, lines }) => [
      `**${title}**`,
      '',
      ...lines.map(({ word, detail }) => `- ${word}: ${markdownText(detail)}`),
      '',
    ]),
    ...required.flatMap(({ requirement, verdict, reasons }) => [
      `- ${markdownCode(`--require ${requirement}`)}: ${results[verdict]}`,
      ...reasons.map(reason => `  - ${markdownText(reason)}`),
    ]),
    ...warnings.map(warning => `- **${markdownText(warning)}**`),
    '',
    ...adviceMarkdown(report),
    `${markdownText(clusterSentence(report))}.`,
    '',
    ...reading.assumed.map(({ text }) => `- Assumed: ${markdownText(text)}`),
    '',
    line(['failure: records, writes', ...classes.map(one => `${markdownText(className(one))}<br>${classTraits(one)}`)]),
    line(['---', ...classes.map(() => '---')]),
    ...rows.map(({ label, cells }) => line([markdownText(label), ...cells.map(cellOf)])),
    '',
    methodSentences(report),
    '',
  ].join('\n')
}

function adviceMarkdown(report: ClusterReport): string[] {
  if (report.advice === null) return []
  const advised = report.advice.filter(({ isAdvised }) => isAdvised)
  const items = advised.flatMap((one, index) => [
    `${index + 1}. **${markdownText(adviceTitle(one, index))}**`,
    ...one.edits.map(
      ({ where, lines }) => `   - ${markdownText(where)}: ${lines.map(text => markdownCode(text)).join(', ')}`,
    ),
    ...adviceFacts(one, report).map(([label, text]) => `   - ${label}: ${markdownText(text)}`),
  ])
  return advised.length === 0 ? [noAdvice(report), ''] : [...items, '']
}
