/**
 * The line that announces a failure as soon as it is seen. Shrinking it and telling its story may take minutes, and a
 * user or a CI job that ends the campaign meanwhile must be left with a name that reproduces it. It names no cause,
 * because shrinking may change that.
 */
import type { Workload } from '../../workloads/contract.ts'
import { maskedSentences } from '../base/secrets/secrets.ts'
import type { SeededFailure } from './run-store/report-failure.ts'
import { labelledTitle } from './user-code.ts'
import { shortened } from '../base/text/shortened.ts'
import { asUserWorkload } from '../../workloads/kinds.ts'

/** A user's check may put whole rows into a title. The story has all of it. */
const LONGEST_TITLE = 160

export function shortTitle(finding: SeededFailure['finding'], plan: SeededFailure['plan'], workload: Workload): string {
  const title = maskedSentences(labelledTitle(finding, plan, asUserWorkload(workload)?.userCode))
  return shortened(title.replace(/\s+/g, ' '), LONGEST_TITLE)
}

/** @param name how to find the run again, such as its seed */
export const earlyLine = (
  { finding, plan }: Pick<SeededFailure, 'finding' | 'plan'>,
  workload: Workload,
  name: string,
): string => `found ${finding.anomaly} in ${workload.name}, ${name}: ${shortTitle(finding, plan, workload)}`
