/** The lines of `trial guarantees` on the terminal: one table, and with `--verbose` a paragraph for each row. */
import { evidenceText, type MatrixIssue } from '../../../reports/footnotes.ts'
import type { MatrixRow, MatrixVerdict } from '../../../reports/html/guarantees-html.ts'
import { count, timeSpan } from '../../base/text/words.ts'
import { type GuaranteeRow, QUESTIONS } from '../../campaign/guarantee-row.ts'
import type { RowOutcome } from '../../campaign/measure-row.ts'
import type { CliOutput, Style } from '../output.ts'
import { MAX_COLUMNS, wrapped } from '../../base/text/wrap.ts'
import { VERDICTS } from './matrix-rows.ts'

/** In a narrower terminal the last column would be too narrow to read. */
const MIN_SEEN_COLUMNS = 20
/** Without the last column, these outcomes get their reason on a line below the row. */
const NEED_A_REASON: readonly MatrixVerdict[] = [VERDICTS.broken, VERDICTS.unproven]
const GAP = '  '
const INDENT = '  '
const TRIALS = 'trials'

export const STYLES: Readonly<Record<MatrixVerdict['tone'], Style>> = {
  good: 'green',
  neutral: 'dim',
  warning: 'yellow',
  bad: 'red',
}

type Screen = Pick<CliOutput, 'style' | 'columns'>

const widthOf = ({ columns = MAX_COLUMNS }: Screen): number => Math.min(columns, MAX_COLUMNS)

/** Gives the lines of each row as it comes, so the columns are as wide as any outcome needs. */
export class MatrixTable {
  private readonly screen: Screen
  private readonly labels: number
  private readonly words = Math.max(...Object.values(VERDICTS).map(({ word }) => word.length))
  private question: string | undefined

  constructor(rows: readonly GuaranteeRow[], screen: Screen) {
    this.screen = screen
    this.labels = Math.max(
      ...rows.flatMap(({ label, question }) => [INDENT.length + label.length, QUESTIONS[question].length]),
    )
  }

  linesOf({ question, label, verdict, trials, seen }: MatrixRow): string[] {
    const { screen, labels, words } = this
    const columns = `${'outcome'.padEnd(words)}${GAP}${TRIALS}`
    const heading =
      this.question === undefined
        ? ['', `${screen.style('bold', question.padEnd(labels))}${GAP}${screen.style('dim', columns)}`]
        : [screen.style('bold', question)]
    const before = question === this.question ? [] : heading
    this.question = question
    const word = screen.style(STYLES[verdict.tone], verdict.word.padEnd(words))
    const cells = [(INDENT + label).padEnd(labels), word, String(trials).padStart(TRIALS.length)].join(GAP)
    const indent = labels + columns.length + 2 * GAP.length
    const room = widthOf(screen) - indent
    if (room < MIN_SEEN_COLUMNS) {
      const below = wrapped(INDENT + INDENT + seen, widthOf(screen), 2 * INDENT.length)
      return [...before, cells, ...(NEED_A_REASON.includes(verdict) ? below : [])]
    }
    const [first, ...rest] = wrapped(seen, room)
    return [...before, cells + GAP + first, ...rest.map(line => ' '.repeat(indent) + line)]
  }
}

const issueText = (issue: MatrixIssue): string => `${issue.id} ${issue.needs}; ${evidenceText(issue)}`

/** @param replay what names the witness to `trial replay` */
export function detailLines(
  { row, totals, witness, knownIssues, missedMarks, source }: RowOutcome,
  { verdict, footnotes, notes, witness: shown }: MatrixRow,
  { replay, withoutMechanism }: { readonly replay: string | undefined; readonly withoutMechanism: boolean },
  screen: Screen,
): string[] {
  const field = (label: string, text: string): string => `  ${label.padEnd(10)}${text}`
  const anomalies = Object.entries(totals.anomalies).map(([name, times]) => `${times} ${name.replace(':', ' ')}`)
  const unknown = totals.unknown === 0 ? '' : `; ${count(totals.unknown, 'trial')} unknown`
  const heading = [
    `${screen.style(STYLES[verdict.tone], verdict.word)}: ${screen.style('bold', row.configuration)}`,
    field('row', row.id),
    field('claim', row.claim),
  ]
  if (row.lacks !== undefined) return [...heading, field('not run', row.lacks)]
  const lines = [
    ...heading,
    field('expected', withoutMechanism ? `breaks with its safeguard switched off: ${row.without?.what}` : row.expected),
    field('run', `${count(totals.trials, 'trial')}, ${timeSpan(totals.virtualUs / 1000)} of virtual time`),
    field('seen', `${anomalies.join(', ') || 'nothing amiss'}${unknown}`),
    ...(withoutMechanism ? [] : notes).map(note => field('measured', note)),
    ...missedMarks.map(mark => field('missing', `${mark} was never reached`)),
    ...knownIssues.map(({ id, trials, link }) => field('known', `${id} in ${count(trials, 'trial')}: ${link}`)),
    ...footnotes.map(issue => field('issue', issueText(issue))),
  ]
  if (witness === undefined) return lines
  const { finding, after, executions, cutShort } = witness
  const size = [count(after.operations, 'operation'), count(after.faults, 'fault'), count(after.servers, 'server')]
  const origin =
    source === 'stored' && executions === 0 ? 'in the stored plan' : `after ${count(executions, 'execution')}`
  return [
    ...lines,
    field('witness', replay ?? '(not written)'),
    field('', `${finding.anomaly}: ${finding.title}`),
    field('', `${size.join(', ')} ${origin}${cutShort ? ', cut short' : ''}`),
    ...(shown?.needs === undefined ? [] : [field('', shown.needs)]),
  ]
}
