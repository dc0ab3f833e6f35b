/** Prints the verdict of `trial guarantees FILE...`, the best change, and what the answers depend on. */
import type { ClusterAdvice, ClusterReport, ReportedClass } from '../../../reports/cluster/cluster-report.ts'
import { furtherReasons, verdictOf } from '../../../reports/cluster/cluster-verdict.ts'
import {
  adviceFacts,
  adviceTitle,
  type AnsweredCluster,
  type AnswerWords,
  className,
  classTraits,
  clusterSentence,
  methodSentences,
  noAdvice,
  readLines,
  recordWords,
  REQUIREMENT_WORDS,
  simulatedKafka,
  writeWords,
} from '../../../reports/cluster/cluster-words.ts'
import { pathHere } from '../../replay/shell-command.ts'
import { isSingleFailure } from '../../config/described-cluster.ts'
import { STYLES } from '../guarantees/print-matrix.ts'
import type { CliOutput, Style } from '../output.ts'
import { replayCommand } from '../replay-command.ts'

/** Without `--verbose`, a list shows so many entries. */
const SHOWN = 8
const WORD_COLUMNS = 'not tried'.length

export class ClusterPrinter {
  private readonly output: CliOutput

  constructor(output: CliOutput) {
    this.output = output
  }

  verdict(report: AnsweredCluster): void {
    const { output } = this
    for (const [index, { title, tone, lines }] of verdictOf(report).entries()) {
      output.line(index === 0 ? output.style('bold', output.style(STYLES[tone], title)) : title)
      for (const line of lines) output.line(this.labelled(line.word, line.detail, STYLES[line.tone]))
      if (index === 0) for (const warning of report.warnings) output.line(this.labelled('warning', warning, 'yellow'))
    }
    for (const one of report.required) {
      output.line(`--require ${one.requirement}: ${this.styled(REQUIREMENT_WORDS[one.verdict])}`)
      for (const reason of output.verbose ? one.reasons : furtherReasons(one, report)) output.line(`  ${reason}`)
    }
  }

  end(report: ClusterReport): void {
    const { output } = this
    if (report.advice !== null) this.advice(report.advice, report)
    if (output.verbose) for (const one of report.classes) this.table(one, report)
    output.line()
    this.reading(report)
    if (report.page !== null) output.note(this.labelled('report', pathHere(report.page)))
    const harmed = report.rows.flatMap(row => row.cells.flatMap(cell => (cell.evidence ? { ...row, ...cell } : [])))
    const single = harmed.filter(({ group }) => isSingleFailure(group))
    const candidates = single.length > 0 ? single : harmed
    const worst = candidates.find(({ records }) => records.outcome === 'lost') ?? candidates[0]
    if (worst) output.note(this.labelled('replay', `${replayCommand(worst.evidence!, output)}  # ${worst.label}`))
  }

  private labelled(label: string, text: string, style: Style = 'dim'): string {
    return `  ${this.output.style(style, label.padEnd(WORD_COLUMNS))}  ${text}`
  }

  private styled({ word, tone }: AnswerWords, width = 0): string {
    return this.output.style(STYLES[tone], word.padEnd(width))
  }

  private advice(advice: readonly ClusterAdvice[], report: ClusterReport): void {
    const { output } = this
    const advised = advice.filter(({ isAdvised }) => isAdvised)
    output.line()
    if (advised.length === 0) output.line(noAdvice(report))
    for (const [index, one] of (output.verbose ? advice : advised).entries()) {
      const isWhole = index === 0 || output.verbose
      output.line(isWhole ? output.style('bold', adviceTitle(one, index)) : `${adviceTitle(one, index)} (--verbose)`)
      for (const { where, lines } of isWhole && one.isAdvised ? one.edits : []) {
        output.line(this.labelled('change', `${where}:`))
        for (const line of lines) output.row(this.labelled('', output.style('cyan', line)))
      }
      // A change is never named without the harm that it causes.
      for (const [label, text] of adviceFacts(one, report))
        if (isWhole || (label === 'costs' && one.costs.length > 0)) output.line(this.labelled(label, text))
    }
  }

  private table(own: ReportedClass, { rows, warnings }: AnsweredCluster): void {
    const { output } = this
    const columns = Math.max(...rows.map(({ label }) => label.length))
    output.line()
    output.line(output.style('bold', `${className(own)}: ${classTraits(own)}`))
    output.row(output.style('dim', `  ${'failure'.padEnd(columns)}  ${'records'.padEnd(WORD_COLUMNS)}  writes`))
    for (const { label, cells } of rows) {
      const cell = cells.find(({ topic }) => topic === own.name)!
      const records = recordWords(cell.records)
      const writes = writeWords(cell.writes)
      const detail = [writes.detail, records.detail].find(text => text !== undefined && !warnings.includes(text))
      const reason = detail === undefined ? '' : output.style('dim', `: ${detail}`)
      output.row(`  ${label.padEnd(columns)}  ${this.styled(records, WORD_COLUMNS)}  ${this.styled(writes)}${reason}`)
    }
  }

  private reading(report: AnsweredCluster): void {
    const { verbose } = this.output
    const { settings, assumed, ignored } = report.reading
    const print = (label: string, texts: readonly string[]): void => {
      if (texts.length > 0) this.output.line(this.labelled(label, texts.join(', ')))
    }
    print('cluster', [clusterSentence(report), ...(verbose ? [] : [`simulated as ${simulatedKafka(report)}`])])
    if (verbose) {
      print('method', [methodSentences(report)])
      for (const line of readLines(report.reading)) print('read', [line])
      print(
        'settings',
        settings.map(({ name, value }) => `${name}=${value}`),
      )
    }
    for (const { text } of assumed) print('assumed', [text])
    const more = ignored.length - SHOWN
    print('ignored', verbose || more <= 1 ? ignored : [...ignored.slice(0, SHOWN), `and ${more} more (--verbose)`])
  }
}
