/** Prints what `trial guarantees FILE...` has read, its answers, its advice and the result of `--require`. */
import type { ClusterCell, ClusterReport, ReportedClass } from '../../../reports/cluster/cluster-report.ts'
import {
  ADVICE_HEADING,
  adviceFacts,
  type AnsweredCluster,
  type AnswerWords,
  className,
  classTraits,
  CLUSTER_TITLE,
  clusterSentence,
  methodSentences,
  NO_ADVICE,
  readLines,
  recordWords,
  writeWords,
} from '../../../reports/cluster/cluster-words.ts'
import { pathHere, trialCommand } from '../../replay/shell-command.ts'
import { count } from '../../base/words.ts'
import { isInternalTopic } from '../../config/described-cluster.ts'
import { STYLES, widthOf } from '../guarantees/print-matrix.ts'
import type { CliOutput } from '../output.ts'
import { runArguments } from '../print-failure.ts'
import { wrapped } from '../wrap.ts'

/** Without `--verbose`, a list shows so many entries. */
const SHOWN = 8
const RECORDS_COLUMNS = 'not tried'.length
const LABEL_COLUMNS = 10

export class ClusterPrinter {
  private readonly output: CliOutput
  private readonly isVerbose: boolean

  constructor(output: CliOutput, isVerbose: boolean) {
    this.output = output
    this.isVerbose = isVerbose
  }

  answers(report: AnsweredCluster): void {
    const { output } = this
    const { settings, assumed, ignored } = report.reading
    output.line(output.style('bold', CLUSTER_TITLE))
    for (const line of readLines(report.reading)) this.labelled('read', line)
    this.labelled('cluster', clusterSentence(report))
    if (settings.length > 0) this.labelled('settings', settings.map(({ name, value }) => `${name}=${value}`).join(', '))
    for (const { text } of assumed) this.labelled('assumed', text)
    if (ignored.length > 0) this.labelled('ignored', this.some(ignored).join(', '))
    for (const warning of report.warnings) this.labelled('warning', warning)
    for (const one of report.classes) this.table(one, report)
    output.line()
    for (const line of wrapped(methodSentences(report), widthOf(output))) output.line(output.style('dim', line))
  }

  end(report: ClusterReport): void {
    const { output } = this
    const { advice, required, page, rows } = report
    if (advice !== null) this.advice(advice, report)
    if (required.length > 0) output.line()
    for (const { requirement, verdict, reasons } of required) {
      const [word, style] = (
        { valid: ['met', 'green'], invalid: ['NOT MET', 'red'], unknown: ['unknown', 'yellow'] } as const
      )[verdict]
      output.line(`--require ${requirement}: ${output.style(style, word)}`)
      for (const reason of this.some(reasons)) this.labelled('', reason, 0)
    }
    const cells = rows.flatMap(({ label, cells }) => cells.map(cell => ({ label, ...cell })))
    const worst = cells.find(({ records }) => records.outcome === 'lost') ?? cells.find(({ evidence }) => evidence)
    output.note()
    if (page !== null) output.note(`  report    ${pathHere(page)}`)
    if (worst?.evidence?.report)
      output.note(`  replay    ${trialCommand('replay', ...runArguments(worst.evidence.report))}  # ${worst.label}`)
  }

  private some(names: readonly string[]): readonly string[] {
    if (this.isVerbose || names.length <= SHOWN + 1) return names
    return [...names.slice(0, SHOWN), `and ${names.length - SHOWN} more (--verbose)`]
  }

  private labelled(label: string, text: string, columns = LABEL_COLUMNS, indent = 2): void {
    const [first, ...rest] = wrapped(text, widthOf(this.output) - indent - columns)
    this.output.line(' '.repeat(indent) + this.output.style('dim', label.padEnd(columns)) + first)
    for (const line of rest) this.output.line(' '.repeat(indent + columns) + line)
  }

  /** For an internal topic, only the rows whose outcomes differ from those of the first class are printed. */
  private table(own: ReportedClass, { rows, classes, warnings }: AnsweredCluster): void {
    const { output } = this
    const cellIn = ({ cells }: { cells: readonly ClusterCell[] }): ClusterCell =>
      cells.find(({ topic }) => topic === own.name)!
    const outcomes = ({ records, writes }: ClusterCell): string => `${records.outcome} ${writes.outcome}`
    const isBrief = isInternalTopic(own.name) && !this.isVerbose
    const shown = rows.filter(row => !isBrief || outcomes(cellIn(row)) !== outcomes(row.cells[0]!))
    const columns = 2 + Math.max(...rows.map(({ label }) => label.length))
    const title = `${className(own)}: ${classTraits(own)}`
    const head = output.style('dim', `  ${'records'.padEnd(RECORDS_COLUMNS)}  writes`)
    const styled = ({ word, tone }: AnswerWords, width = 0): string => output.style(STYLES[tone], word.padEnd(width))
    output.line()
    if (shown.length === 0 || title.length > columns) output.line(output.style('bold', title))
    if (shown.length > 0)
      output.line(output.style('bold', (title.length > columns ? '' : title).padEnd(columns)) + head)
    for (const row of shown) {
      const [records, writes] = [recordWords(cellIn(row).records), writeWords(cellIn(row).writes)]
      const detail = [writes.detail, records.detail].find(text => text !== undefined && !warnings.includes(text))
      const reason = detail === undefined ? '' : output.style('dim', `: ${detail}`)
      output.line(
        `${`  ${row.label}`.padEnd(columns)}  ${styled(records, RECORDS_COLUMNS)}  ${styled(writes)}${reason}`,
      )
    }
    const equal = rows.filter(row => !shown.includes(row)).map(row => cellIn(row).writes)
    const waits = equal.flatMap(writes => (writes.outcome === 'continue' ? writes.waitMs : []))
    const longest = waits.length === 0 ? '' : `, and waits of up to ${Math.ceil(Math.max(...waits) / 1_000)} s`
    const which = shown.length === 0 ? 'all failures' : `the other ${count(equal.length, 'failure')}`
    if (equal.length > 0) output.line(`  ${which}: the same outcomes as for ${classes[0]!.name}${longest}`)
  }

  private advice(advice: NonNullable<ClusterReport['advice']>, report: ClusterReport): void {
    const { output } = this
    const advised = advice.filter(({ isAdvised }) => isAdvised)
    output.line()
    output.line(advised.length === 0 ? NO_ADVICE : output.style('bold', `${ADVICE_HEADING}:`))
    for (const [index, one] of advice.entries()) {
      output.line(one.isAdvised ? `  ${index + 1}. ${one.title}` : `  Not advised on its own: ${one.title}`)
      for (const { where, lines } of one.isAdvised ? one.edits : []) {
        output.line(`     ${output.style('dim', `${where}:`)}`)
        for (const line of lines) output.line(`       ${output.style('cyan', line)}`)
      }
      for (const [label, text] of adviceFacts(one, report)) this.labelled(label, text, LABEL_COLUMNS, 5)
    }
  }
}
