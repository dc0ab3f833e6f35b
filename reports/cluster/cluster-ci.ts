/** The answers about a user's cluster for CI: JUnit XML, and Markdown for the summary of a job. */
import { type JunitCase, junitXml } from '../ci/junit.ts'
import { markdownCode, markdownText } from '../text/markdown.ts'
import type { ClusterCell, ClusterReport } from './cluster-report.ts'
import {
  ADVICE_HEADING,
  adviceFacts,
  className,
  classTraits,
  CLUSTER_TITLE,
  clusterSentence,
  methodSentences,
  NO_ADVICE,
  recordWords,
  withDetail,
  writeWords,
} from './cluster-words.ts'

const cellText = ({ records, writes }: ClusterCell): string =>
  `records ${withDetail(recordWords(records))}; writes ${withDetail(writeWords(writes))}`

/** Only a requirement can fail, as only a requirement decides the exit code. Other harm is listed as skipped. */
export function clusterJunit({ rows, required }: ClusterReport): string {
  const replayed = ({ evidence }: ClusterCell): string[] =>
    evidence === undefined ? [] : [`trial replay ${evidence.token}`]
  const requirements = required.map(({ requirement, verdict, reasons }): JunitCase => {
    const name = `--require ${requirement}`
    const cells = rows.filter(({ group }) => group === requirement.split(':')[0]).flatMap(row => row.cells)
    const text = [...reasons, ...cells.flatMap(replayed)].join('\n')
    if (verdict === 'valid') return { name }
    return verdict === 'unknown'
      ? { name, error: reasons.join('\n') }
      : { name, failure: { message: reasons[0]!, text } }
  })
  const answers = rows.flatMap(({ label, cells }) =>
    cells.map((cell): JunitCase => {
      const isGood = cell.records.outcome === 'kept' && cell.writes.outcome === 'continue'
      const output = [cellText(cell), ...replayed(cell)].join('\n')
      return { name: `${cell.topic}: ${label}`, output, ...(!isGood && { skipped: cellText(cell) }) }
    }),
  )
  return junitXml('kafka-trial', [...requirements, ...answers])
}

export function clusterMarkdown(report: ClusterReport): string {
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
    `${markdownText(clusterSentence(report))}.`,
    '',
    ...required.flatMap(({ requirement, verdict, reasons }) => [
      `- ${markdownCode(`--require ${requirement}`)}: ${results[verdict]}`,
      ...reasons.map(reason => `  - ${markdownText(reason)}`),
    ]),
    ...warnings.map(warning => `- **${markdownText(warning)}**`),
    ...reading.assumed.map(({ text }) => `- Assumed: ${markdownText(text)}`),
    '',
    line(['failure: records, writes', ...classes.map(one => `${markdownText(className(one))}<br>${classTraits(one)}`)]),
    line(['---', ...classes.map(() => '---')]),
    ...rows.map(({ label, cells }) => line([markdownText(label), ...cells.map(cellOf)])),
    '',
    methodSentences(report),
    '',
    ...adviceMarkdown(report),
  ].join('\n')
}

function adviceMarkdown(report: ClusterReport): string[] {
  if (report.advice === null) return []
  const advised = report.advice.filter(({ isAdvised }) => isAdvised)
  const items = advised.flatMap((one, index) => [
    `${index + 1}. **${markdownText(one.title)}**`,
    ...one.edits.map(
      ({ where, lines }) => `   - ${markdownText(where)}: ${lines.map(text => markdownCode(text)).join(', ')}`,
    ),
    ...adviceFacts(one, report).map(([label, text]) => `   - ${label}: ${markdownText(text)}`),
  ])
  return advised.length === 0 ? [NO_ADVICE, ''] : [`${ADVICE_HEADING}:`, '', ...items, '']
}
