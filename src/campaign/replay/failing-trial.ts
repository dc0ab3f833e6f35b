/** Runs a stored plan to get the failure with which shrinking begins. */
import { reportedViolation, type Reproduction } from '../../replay/reproduction.ts'
import { runAttributed } from '../../trial/attribution/attribute-findings.ts'
import type { FailedTrial } from '../../trial/shrink-failure.ts'
import { firstBad } from '../../trial/trial-result.ts'

/**
 * @param anomaly absent: the one that was reported, or else the first that fails
 * @returns undefined if the run does not show it
 */
export async function replayedFailure(reproduction: Reproduction, anomaly?: string): Promise<FailedTrial | undefined> {
  const { plan, workload } = reproduction
  const result = await runAttributed(plan, workload, {})
  const finding =
    anomaly === undefined
      ? (reportedViolation(reproduction, result.findings) ?? firstBad(result))
      : result.findings.find(one => one.anomaly === anomaly)
  return finding && { plan, workload, result, finding }
}
