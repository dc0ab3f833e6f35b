/** Explains why a token or plan file of a release no longer shows its anomaly. */
import { correctedRules } from '../trial/released/corrections.ts'
import { releasedFinding } from '../trial/released/released-engine.ts'
import { isOfFirstVersion, type Release } from '../trial/released/releases.ts'
import type { TrialResult } from '../trial/trial-result.ts'
import type { Reproduction } from './reproduction.ts'

/** @returns a sentence, or undefined when the run shows what it showed then, or is not of a release */
export async function correctedRule(reproduction: Reproduction, result: TrialResult): Promise<string | undefined> {
  const { release, plan, token, isWitness, isReported, recordedAnomalies } = reproduction
  if (release === undefined) return undefined
  const shows = (isMeant: (anomaly: string) => boolean): boolean =>
    result.findings.some(({ anomaly }) => isMeant(anomaly))
  const isInvalid = result.verdict === 'invalid'
  const gone = (what: string, mayHaveShown: (anomaly: string) => boolean): string =>
    `release ${release} showed ${what}, this version does not: ${why(correctedRules(release, plan, mayHaveShown))}`

  if (release === '8fd9719') {
    if (isInvalid || (isWitness !== undefined && shows(isWitness))) return undefined
    // The engine of this release is at hand, and tells what it showed.
    const finding = await releasedFinding(plan, [reproduction.workload])
    return finding && gone(`${finding.anomaly} here (${finding.title})`, anomaly => anomaly === finding.anomaly)
  }
  if (isWitness !== undefined) return shows(isWitness) ? undefined : gone('an anomaly here', isWitness)
  if (recordedAnomalies !== undefined) {
    const lost = recordedAnomalies.filter(
      ({ anomaly, isViolation }) =>
        !result.findings.some(now => now.anomaly === anomaly && (!isViolation || now.status === 'bad')),
    )
    const names = [...new Set(lost.map(({ anomaly }) => anomaly))]
    return names.length === 0 ? undefined : gone(`${names.join(', ')} here`, anomaly => names.includes(anomaly))
  }
  if (isInvalid) return undefined
  if (isReported !== undefined) return gone('a violation here', isReported)
  // A plan file alone does not tell what its run showed.
  if (token === undefined) return ofPlanFile(release, reproduction, result)
  // Later versions make a token without an anomaly only for a run that has passed.
  return isOfFirstVersion(release) ? gone('a violation here', () => true) : undefined
}

function ofPlanFile(release: Release, reproduction: Reproduction, { digests }: TrialResult): string | undefined {
  const rules = correctedRules(release, reproduction.plan, () => true)
  if (rules.length === 0 && reproduction.matchesHistory(digests)) return undefined
  return `release ${release} wrote this plan; if it showed a violation there: ${why(rules)}`
}

const why = (rules: readonly string[]): string =>
  rules.length > 0 ? `corrected since: ${rules.join('; or ')}` : 'no correction is listed for it'
