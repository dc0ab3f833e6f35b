/** The lines of `trial guarantees` on the terminal: one table, and with `--verbose` a paragraph for each row. */
import { evidenceText, Footnotes, footnoteSummary, type MatrixIssue } from '../../../reports/footnotes.ts'
import type { MatrixRow, MatrixVerdict } from '../../../reports/html/guarantees-html.ts'
import { count, timeSpan } from '../../base/words.ts'
import type { RowOutcome } from '../../campaign/guarantees.ts'
import type { CliOutput, Style } from '../output.ts'
import { wrapped } from '../wrap.ts'
import { VERDICTS } from './matrix-rows.ts'

const MAX_COLUMNS = 120
/** In a narrower terminal the last column would be too narrow to read. */
const MIN_SEEN_COLUMNS = 20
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

export const widthOf = ({ columns = MAX_COLUMNS }: Screen): number => Math.min(columns, MAX_COLUMNS)

/** A footnote names this many of its issues. */
const NAMED_ISSUES = 2

/** Gives the lines of each row as it comes, so the columns are as wide as any outcome needs. */
export class MatrixTable {
  private readonly screen: Screen
  private readonly labels: number
  private readonly words = Math.max(...Object.values(VERDICTS).map(({ word }) => word.length))
  private readonly footnotes = new Footnotes()
  private question: string | undefined

  constructor(rows: readonly { readonly label: string }[], screen: Screen) {
    this.screen = screen
    this.labels = INDENT.length + Math.max(...rows.map(({ label }) => label.length))
  }

  linesOf({ question, label, verdict, trials, seen, footnotes }: MatrixRow): string[] {
    const { screen, labels, words } = this
    const columns = `${'outcome'.padEnd(words)}${GAP}${TRIALS}`
    const heading = screen.style('bold', question.padEnd(labels))
    const head = this.question === undefined ? `${heading}${GAP}${screen.style('dim', columns)}` : heading.trimEnd()
    const before = question === this.question ? [] : ['', head]
    this.question = question
    const indent = labels + columns.length + 2 * GAP.length
    const number = this.footnotes.numberOf(footnotes)
    const room = Math.max(MIN_SEEN_COLUMNS, widthOf(screen) - indent)
    const [first, ...rest] = wrapped(number === undefined ? seen : `${seen} [${number}]`, room)
    const word = screen.style(STYLES[verdict.tone], verdict.word.padEnd(words))
    return [
      ...before,
      [(INDENT + label).padEnd(labels), word, String(trials).padStart(TRIALS.length), first].join(GAP),
      ...rest.map(line => ' '.repeat(indent) + line),
    ]
  }

  footnoteLines(): string[] {
    const lines = this.footnotes.all.flatMap((issues, index) => {
      const summary = `[${index + 1}] ${footnoteSummary(issues)}${issues.length > NAMED_ISSUES ? '. Among them' : ''}:`
      return [summary, ...issues.slice(0, NAMED_ISSUES).map(issue => `    ${issueText(issue)}`)].flatMap(line =>
        wrapped(line, widthOf(this.screen), 6),
      )
    })
    return lines.length === 0 ? [] : ['', ...lines]
  }
}

const issueText = (issue: MatrixIssue): string => `${issue.id} ${issue.needs}; ${evidenceText(issue)}`

/** @param replay what names the witness to `trial replay` */
export function detailLines(
  { row, totals, witness, knownIssues, missedMarks, notes }: RowOutcome,
  { verdict, footnotes, witness: shown }: MatrixRow,
  { replay, withoutMechanism }: { readonly replay: string | undefined; readonly withoutMechanism: boolean },
  screen: Screen,
): string[] {
  const field = (label: string, text: string): string[] => wrapped(`  ${label.padEnd(10)}${text}`, widthOf(screen), 12)
  const anomalies = Object.entries(totals.anomalies).map(([name, times]) => `${times} ${name.replace(':', ' ')}`)
  const unknown = totals.unknown === 0 ? '' : `; ${count(totals.unknown, 'trial')} unknown`
  const heading = [
    `${screen.style(STYLES[verdict.tone], verdict.word)}: ${screen.style('bold', row.configuration)}`,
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
    ...footnotes.flatMap(issue => field('issue', issueText(issue))),
  ]
  if (witness === undefined) return lines
  const { finding, after, executions, cutShort } = witness
  const size = [count(after.operations, 'operation'), count(after.faults, 'fault'), count(after.servers, 'server')]
  return [
    ...lines,
    `  witness   ${replay ?? '(not written)'}`,
    ...field('', `${finding.anomaly}: ${finding.title}`),
    ...field('', `${size.join(', ')} after ${count(executions, 'execution')}${cutShort ? ', cut short' : ''}`),
    ...(shown?.needs === undefined ? [] : field('', shown.needs)),
  ]
}
