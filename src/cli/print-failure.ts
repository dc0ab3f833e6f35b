/** Prints the story of a failure, with the replay command that suits its reader. */
import type { ReportModel } from '../../reports/report-model.ts'
import { printedTexts } from '../../reports/text/short-lines.ts'
import type { ReportedFailure } from '../replay/run-store/report-failure.ts'
import type { CliOutput, Style } from './output.ts'
import { withReplayCommand } from './replay-command.ts'
import { labelOf } from '../base/text/wrap.ts'

export type PrintedFailure = Pick<ReportedFailure, 'text' | 'verboseText' | 'token' | 'report'>

export function printFailure(failure: PrintedFailure, output: CliOutput): void {
  const text = output.verbose ? (failure.verboseText ?? failure.text) : failure.text
  const [headline = '', ...details] = withReplayCommand(text, failure, output).split('\n')
  output.line(output.style(colourOf(headline), headline))
  for (const detail of details) {
    const label = labelOf(detail)
    output.line(label === '' ? detail : output.style('dim', label) + detail.slice(label.length))
  }
}

/** @param report the path of the page; null: none is written */
export function printVerdict(model: ReportModel, report: string | null, output: CliOutput): void {
  printFailure({ ...printedTexts(model, report), token: model.reproduce.token, report }, output)
}

const colourOf = (headline: string): Style =>
  headline.startsWith('FAIL') ? 'red' : headline.startsWith('PASS') ? 'green' : 'yellow'
