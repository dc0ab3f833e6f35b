/** Delivers a finished campaign to the terminal, to its reporters, and to the page that GitHub shows for a job. */
import { appendFileSync, statSync } from 'node:fs'
import type { ExitCode } from '../../base/exit-code.ts'
import type { Outcome } from '../../base/outcome.ts'
import type { CampaignOutcome } from '../../campaign/campaign-outcome.ts'
import { warningLines } from '../../campaign/campaign-warnings.ts'
import { reasonOf } from '../../base/files/write-file.ts'
import { type CliOutput, withWriteFailure } from '../output.ts'
import { markdownOf } from '../reporters/formats.ts'
import { campaignJson } from '../reporters/json-reporters.ts'
import type { Reporters } from '../reporters/reporter-option.ts'
import { campaignCases } from './campaign-cases.ts'
import { campaignMarkdown } from './campaign-markdown.ts'
import { summarise, type SummaryOptions } from '../../campaign/summary/campaign-summary.ts'
import { totalsOf } from '../../campaign/summary/totals-line.ts'

export type CampaignReporters = Reporters<Outcome & CampaignOutcome>

/** GitHub drops the whole summary of a step that is longer than 1 MiB. */
const MAX_BYTES = 1_000_000

export const outcomeOfCampaign = (campaign: CampaignOutcome, exitCode: ExitCode): Outcome & CampaignOutcome => ({
  ...campaign,
  summary: totalsOf(campaign),
  cases: campaignCases(campaign),
  warnings: warningLines(campaign),
  exitCode,
  json: () => campaignJson(campaign),
  markdown: () => campaignMarkdown(campaign, exitCode),
})

export function printOutcome(
  outcome: Outcome & CampaignOutcome,
  options: SummaryOptions,
  reporters: CampaignReporters,
  output: CliOutput,
): ExitCode {
  const path = process.env['GITHUB_STEP_SUMMARY'] ?? ''
  const before = sizeOf(path)
  const code = reporters.deliver(outcome, undefined, () => summarise(outcome, options, output))
  // If the size has changed, a reporter or standard output has already written a summary into this file.
  if (path !== '' && sizeOf(path) === before)
    addStepSummary(path, { ...outcome, exitCode: withWriteFailure(code) }, output)
  return code
}

/** A container may have the variable but not the file, so a failure to write changes no exit code. */
function addStepSummary(path: string, outcome: Outcome, output: CliOutput): void {
  try {
    appendFileSync(path, cut(markdownOf(outcome), MAX_BYTES - (sizeOf(path) ?? 0)))
  } catch (error) {
    output.warn(`cannot write $GITHUB_STEP_SUMMARY: ${reasonOf(error)}`)
  }
}

/** Shortens a text to whole lines and a last sentence, together at most `most` bytes. */
function cut(text: string, most: number): string {
  const bytes = Buffer.from(text)
  if (bytes.length <= most) return text
  const end = bytes.lastIndexOf('\n', Math.max(0, most - 100))
  return `${bytes.subarray(0, Math.max(0, end)).toString()}\n\nThe rest is too long for this page.\n`
}

function sizeOf(path: string): number | undefined {
  try {
    return statSync(path).size
  } catch {
    return undefined
  }
}
