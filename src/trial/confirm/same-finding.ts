/** Decides whether a run on other servers shows the failure that is to be confirmed. */
import type { Finding } from '../../../checkers/contract.ts'
import { CHECKERS } from '../../../checkers/index.ts'
import type { NamedFinding } from '../../stored/plans/plan-file.ts'
import type { TrialResult } from '../trial-result.ts'

export type WantedFinding = NamedFinding

/** Monitors look inside simulated servers, so they have nothing to see on real ones. */
export const isOfMonitor = ({ checker }: Finding): boolean =>
  CHECKERS.some(({ name, kind }) => name === checker && kind === 'monitor')

/**
 * The same guarantee on the same partition: a lost record is `lost-write` if another has taken its offset, and
 * otherwise `unseen`. Without a guarantee of Kafka, and for a user's check, the anomaly itself must be the same. So
 * must a lack of progress, which names whatever guarantee it depends on.
 */
export function isSameFinding(wanted: WantedFinding, other: WantedFinding): boolean {
  const isExact = ({ guarantee, isUsers, anomaly }: WantedFinding): boolean =>
    !guarantee || isUsers === true || anomaly === 'no-progress'
  return (
    (isExact(wanted) || isExact(other) ? wanted.anomaly === other.anomaly : wanted.guarantee === other.guarantee) &&
    wanted.key === other.key &&
    (wanted.status === 'allowed') === (other.status === 'allowed')
  )
}

export function findIn({ findings }: Pick<TrialResult, 'findings'>, wanted: WantedFinding): Finding | undefined {
  const same = findings.filter(other => isSameFinding(wanted, other))
  return same.find(({ anomaly }) => anomaly === wanted.anomaly) ?? same[0]
}
