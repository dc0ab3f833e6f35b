/** Reporter for programs that read text: short and complete. */
import { plainText } from '../../base/text/plain-text.ts'
import {
  allFound,
  allProblems,
  type CampaignOutcome,
  clusterBugLines,
  failureText,
} from '../../campaign/campaign-outcome.ts'
import { riskLines } from '../../campaign/campaign-risks.ts'
import { warningLines } from '../../campaign/campaign-warnings.ts'
import { lossLines } from '../../campaign/summary/allowed-lines.ts'
import { noteLines, sideEffectLines } from '../../campaign/summary/campaign-summary.ts'
import { textReporter } from './reporter.ts'
import { expectedLines } from '../../campaign/summary/expected-lines.ts'
import { proposedLines } from '../../campaign/summary/proposed-entries.ts'

export const AGENT = textReporter('agent', agentOf, { isData: false })

function agentOf(outcome: CampaignOutcome): string {
  const { totals, campaign, planned, ended } = outcome
  const { trials, valid, invalid, unknown, known } = totals
  const lines = [
    `trials=${trials} valid=${valid} invalid=${invalid} unknown=${unknown} known=${known} ` +
      (totals.expected === undefined ? '' : `expected=${totals.expected} `) +
      `baseSeed=${campaign.baseSeed}` +
      (ended === 'complete' ? '' : ` ended=${ended} planned=${planned ?? 'unlimited'}`),
    ...warningLines(outcome),
    ...expectedLines(outcome),
    ...lossLines(totals),
    ...sideEffectLines(outcome),
    ...noteLines(outcome),
    ...riskLines(outcome),
    ...allProblems(outcome),
    ...clusterBugLines(outcome),
    ...allFound(outcome).flatMap(failure => [`--- ${failure.workload} seed=${failure.seed}`, failureText(failure)]),
    ...proposedLines(outcome),
    '',
  ]
  return plainText(lines.join('\n'))
}
