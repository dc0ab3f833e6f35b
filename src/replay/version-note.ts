/** Names the version that wrote a token or plan file whose anomaly is gone, since a corrected rule can end one. */
import { versionOf } from '../stored/migrations/releases.ts'
import type { TrialResult } from '../trial/trial-result.ts'
import { type Reproduction, reportedViolation } from './reproduction.ts'

/** @returns undefined if the run shows what it showed then, or is not of a release */
export function versionNoteOf(reproduction: Reproduction, result: TrialResult): string | undefined {
  const version = versionOf(reproduction.release)
  if (version === undefined || isAsRecorded(reproduction, result)) return undefined
  const stored = reproduction.token === undefined ? 'plan' : 'token'
  return `version ${version} wrote this ${stored}; the CHANGELOG.md of Kafka Trial lists what has changed since`
}

function isAsRecorded(reproduction: Reproduction, { findings, verdict, digests }: TrialResult): boolean {
  const { isWitness, isReported, expectedEvents } = reproduction
  if (isWitness !== undefined) return findings.some(({ anomaly }) => isWitness(anomaly))
  if (isReported !== undefined) return reportedViolation(reproduction, findings) !== undefined
  return verdict === 'invalid' || (expectedEvents !== undefined && reproduction.matchesHistory(digests))
}
