/**
 * Prints the outcome of a campaign, the failures last, and writes its files when everything is printed: those of the
 * reporters, and the summary that GitHub shows on the page of a job.
 */
import { appendFileSync, fstatSync, statSync } from 'node:fs'
import { reasonOf } from '../../run-store/write-file.ts'
import type { CliOutput } from '../output.ts'
import { markdownOf } from '../reporters/ci-reporters.ts'
import type { Reporter } from '../reporters/reporter.ts'
import type { CampaignOutcome } from '../../campaign/campaign-outcome.ts'
import { summarise } from './campaign-summary.ts'

/** GitHub drops the whole summary of a step that is longer than 1 MiB. */
const MAX_BYTES = 1_000_000

export function printOutcome(
  outcome: CampaignOutcome,
  showsMarks: boolean,
  reporters: readonly Reporter[],
  output: CliOutput,
): void {
  for (const reporter of reporters) if (reporter.isFile !== true) reporter.onEnd?.(outcome)
  summarise(outcome, showsMarks, output)
  for (const reporter of reporters) reporter.afterSummary?.(outcome)
  const path = process.env['GITHUB_STEP_SUMMARY'] ?? ''
  const before = path === '' ? undefined : sizeOf(path)
  for (const reporter of reporters) if (reporter.isFile === true) reporter.onEnd?.(outcome)
  // If the size has changed, a reporter has already written a summary into this file.
  if (path !== '' && sizeOf(path) === before) addStepSummary(path, outcome, output)
}

/** A container may have the variable but not the file, so a failure to write changes no exit code. */
function addStepSummary(path: string, outcome: CampaignOutcome, output: CliOutput): void {
  try {
    // With `--reporter markdown >> $GITHUB_STEP_SUMMARY`, standard output is this file and already has the summary.
    if (!isStandardOutput(path)) appendFileSync(path, cut(markdownOf(outcome), MAX_BYTES - (sizeOf(path) ?? 0)))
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

function isStandardOutput(path: string): boolean {
  const [file, stdout] = [statSync(path, { throwIfNoEntry: false }), fstatSync(1)]
  return file !== undefined && file.dev === stdout.dev && file.ino === stdout.ino
}
