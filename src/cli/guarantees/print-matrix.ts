/** The lines of `trial guarantees` on the terminal: one table, and with `--verbose` a paragraph for each row. */
import type { MatrixRow, MatrixVerdict } from '../../../reports/html/guarantees-html.ts'
import { count, listed, timeSpan } from '../../base/words.ts'
import type { RowOutcome } from '../../campaign/guarantees.ts'
import type { CliOutput, Style } from '../output.ts'
import { wrapped } from '../wrap.ts'

const MAX_COLUMNS = 120
/** In a narrower terminal the last column would be too narrow to read. */
const MIN_SEEN_COLUMNS = 20
const GAP = '  '

const STYLES: Readonly<Record<MatrixVerdict['tone'], Style>> = {
  good: 'green',
  neutral: 'cyan',
  warning: 'yellow',
  bad: 'red',
}

type Screen = Pick<CliOutput, 'style' | 'columns'>

export const widthOf = ({ columns = MAX_COLUMNS }: Screen): number => Math.min(columns, MAX_COLUMNS)

export function tableLines(rows: readonly MatrixRow[], screen: Screen): string[] {
  const widest = (heading: string, cell: (row: MatrixRow) => string): number =>
    Math.max(heading.length, ...rows.map(row => cell(row).length))
  const labels = widest('configuration', ({ label }) => label)
  const words = widest('verdict', ({ verdict }) => verdict.word)
  const numbers = widest('trials', ({ trials }) => String(trials))
  const indent = labels + words + numbers + 3 * GAP.length
  const heading = ['configuration'.padEnd(labels), 'verdict'.padEnd(words), 'trials'.padStart(numbers), 'seen']
  return [
    screen.style('dim', heading.join(GAP)),
    ...rows.flatMap(({ label, verdict, trials, seen, knownIssues }) => {
      const room = Math.max(MIN_SEEN_COLUMNS, widthOf(screen) - indent)
      const issues = knownIssues.filter(({ harmedClients }) => harmedClients).map(({ id }) => id)
      const isCause = verdict.tone === 'warning'
      const names = issues.length === 0 ? '' : `${isCause ? 'caused by' : 'also a known issue:'} ${listed(issues)}`
      // The names are long, so they get the whole width if they do not fit into the column.
      const isInline = names === '' || `${seen}, ${names}`.length <= room
      const [first, ...rest] = wrapped(isInline && names !== '' ? `${seen}, ${names}` : seen, room)
      const word = screen.style(STYLES[verdict.tone], verdict.word.padEnd(words))
      return [
        [label.padEnd(labels), word, String(trials).padStart(numbers), first].join(GAP),
        ...rest.map(line => ' '.repeat(indent) + line),
        ...(isInline ? [] : wrapped(`  ${names}`, widthOf(screen), 4)).map(line => screen.style('yellow', line)),
      ]
    }),
  ]
}

/** @param replay what names the witness to `trial replay` */
export function detailLines(
  { row, totals, witness, knownIssues, missedMarks, notes }: RowOutcome,
  { verdict }: MatrixRow,
  { replay, withoutMechanism }: { readonly replay: string | undefined; readonly withoutMechanism: boolean },
  screen: Screen,
): string[] {
  const field = (label: string, text: string): string[] => wrapped(`  ${label.padEnd(10)}${text}`, widthOf(screen), 12)
  const anomalies = Object.entries(totals.anomalies).map(([name, times]) => `${times} ${name.replace(':', ' ')}`)
  const unknown = totals.unknown === 0 ? '' : `; ${count(totals.unknown, 'trial')} unknown`
  const heading = [
    `${screen.style(STYLES[verdict.tone], verdict.word.padEnd(11))} ${screen.style('bold', row.configuration)}`,
    ...field('row', row.id),
    ...field('claim', row.claim),
  ]
  if (row.lacks !== undefined) return [...heading, ...field('not run', row.lacks)]
  const lines = [
    ...heading,
    ...field('expected', withoutMechanism ? `breaks without its mechanism: ${row.without?.what}` : row.expected),
    ...field('run', `${count(totals.trials, 'trial')}, ${timeSpan(totals.virtualUs / 1000)} of virtual time`),
    ...field('seen', `${anomalies.join(', ') || 'nothing amiss'}${unknown}`),
    ...(withoutMechanism ? [] : notes).flatMap(note => field('measured', note)),
    ...missedMarks.flatMap(mark => field('missing', `${mark} was never reached`)),
    ...knownIssues.flatMap(({ id, trials, link }) => field('known', `${id} in ${count(trials, 'trial')}: ${link}`)),
  ]
  if (witness === undefined) return lines
  const { finding, after, executions, cutShort } = witness
  const size = [count(after.operations, 'operation'), count(after.faults, 'fault'), count(after.servers, 'server')]
  return [
    ...lines,
    `  witness   ${replay ?? '(not written)'}`,
    ...field('', `${finding.anomaly}: ${finding.title}`),
    ...field('', `${size.join(', ')} after ${count(executions, 'execution')}${cutShort ? ', cut short' : ''}`),
  ]
}
