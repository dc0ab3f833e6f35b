/**
 * Prints the story of a failure. A person at a terminal gets the short id of the stored run, and lines that are wrapped
 * at words. Pipes and CI get the text as it is, with the whole token, because their reader may not have the run folder.
 */
import { basename, dirname, resolve } from 'node:path'
import type { ReportModel } from '../../reports/report-model.ts'
import { terminalDigest } from '../../reports/text/terminal-digest.ts'
import type { ReportedFailure } from '../run-store/report-failure.ts'
import { commandName, pathHere, trialCommand } from '../replay/shell-command.ts'
import { DEFAULT_OUT } from '../run-store/write-artifacts.ts'
import type { CliOutput, Style } from './output.ts'
import { labelOf } from './wrap.ts'

export type PrintedFailure = Pick<ReportedFailure, 'text' | 'token' | 'report'>

export function printFailure(failure: PrintedFailure, output: CliOutput): void {
  const { columns } = output
  const [headline = '', ...details] = (columns === undefined ? failure.text : withRunId(failure)).split('\n')
  output.line(output.style(colourOf(headline), headline))
  for (const detail of details) {
    const label = labelOf(detail)
    output.line(label === '' ? detail : output.style('dim', label) + detail.slice(label.length))
  }
}

/** @param report the path of the page; null: none is written */
export function printVerdict(model: ReportModel, report: string | null, output: CliOutput): void {
  printFailure({ text: terminalDigest(model, report ?? '(not written)'), token: model.reproduce.token, report }, output)
}

/** The arguments by which commands find the stored run of this page. */
export function runArguments(report: string): string[] {
  const out = dirname(dirname(report))
  return [basename(dirname(report)), ...(resolve(out) === resolve(DEFAULT_OUT) ? [] : ['--out', pathHere(out)])]
}

/** Without a stored run only the token replays the failure, so it stays. */
function withRunId({ text, token, report }: PrintedFailure): string {
  if (token === null || report === null || !text.includes(`${commandName()} replay ${token}`)) return text
  const run = runArguments(report)
  const short = text.replace(`${commandName()} replay ${token}`, () => trialCommand('replay', ...run))
  return `${short}\n  token   ${trialCommand('report', ...run)}  # prints the token, to share this run`
}

const colourOf = (headline: string): Style =>
  headline.startsWith('FAIL') ? 'red' : headline.startsWith('PASS') ? 'green' : 'yellow'
