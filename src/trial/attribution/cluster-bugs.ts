/**
 * Tells our failures from the user's. A trial of a user's code, or a served session, may show that the simulated
 * servers broke a rule: a cluster bug. Its finding stays `bad`, so that it is shrunk and gets a token like any other.
 * Campaigns and commands decide whether it fails a run. A finding that the user's code could have caused is never one.
 */
import { CLIENT_RULES } from '../../../checkers/clients/client-rules.ts'
import type { CheckResult, Finding, Verdict } from '../../../checkers/contract.ts'
import { evidenceOf } from '../../../checkers/evidence/evidence.ts'
import { MONITORS } from '../../../checkers/invariants/invariants.ts'
import type { Json } from '../../history/operation.ts'
import type { TrialResult } from '../trial-result.ts'
import { coded, deriveVerdict } from '../../../checkers/verdict.ts'
import type { ReasonCode } from '../../../checkers/catalogue/reason-codes.ts'

/** What clients see when servers lose records. A client library can cause these too, by reusing a sequence number. */
const LOSSES = new Set(['lost-write', 'vanished-read', 'inconsistent-offsets', 'offset-regression'])

/** These checkers report on both servers and clients. */
const OF_BOTH = new Set(['liveness', 'broker-assertion'])

const isBad = ({ status }: Finding): boolean => status === 'bad'

export function isAboutServers(finding: Finding): boolean {
  const { checker, anomaly, key, isUsers } = finding
  if (isUsers === true || checker === CLIENT_RULES.name) return false
  if (checker === 'broker-assertion') return anomaly === 'broker-assertion'
  // A partition has not recovered, or the cluster never started.
  if (checker === 'liveness') return key !== undefined || evidenceOf(finding).waitedUs !== undefined
  // In the classic protocol a client's assignor chooses the owners.
  if (anomaly === 'two-owners' && evidenceOf(finding).protocol === 'classic') return false
  return MONITORS.some(({ name }) => name === checker)
}

/** True if findings about the servers explain what the drain or a client saw, on the very same partitions. */
function isConsequence(finding: Finding, causes: readonly Finding[], isServed: boolean): boolean {
  const { checker, anomaly, key, isUsers } = finding
  if (isUsers === true) return false
  const partitionsOf = (isLiveness: boolean): (Json | undefined)[] =>
    causes.filter(cause => (cause.checker === 'liveness') === isLiveness).map(cause => cause.key)
  // A session guarantees to fail when its clients have lost a record.
  if (checker === 'kafka-log')
    return !isServed && LOSSES.has(anomaly) && key !== undefined && partitionsOf(false).includes(key)
  const unread = checker === 'liveness' ? evidenceOf(finding).unread : undefined
  return Array.isArray(unread) && unread.length > 0 && unread.every(one => partitionsOf(true).includes(one))
}

/**
 * Sets `isClusterBug`, and puts these findings behind the other bad ones: the first bad finding is the one reported.
 */
export function markClusterBugs(findings: readonly Finding[], isServed: boolean): readonly Finding[] {
  const causes = findings.filter(finding => isBad(finding) && isAboutServers(finding))
  const bugs = [...causes, ...findings.filter(finding => isBad(finding) && isConsequence(finding, causes, isServed))]
  return [
    ...findings.filter(finding => isBad(finding) && !bugs.includes(finding)),
    ...bugs.map((finding): Finding => ({ ...finding, isClusterBug: true })),
    ...findings.filter(finding => !isBad(finding)),
  ]
}

export interface UserVerdict {
  readonly verdict: Verdict
  /** Why the verdict is `unknown`. */
  readonly reason?: string
  readonly reasonCode?: ReasonCode | undefined
}

type Checked = Pick<TrialResult, 'findings' | 'results' | 'drained'>

/** The verdict on the user's code if all bad findings are cluster bugs; undefined for any other trial. */
export function besideClusterBugs(result: Checked): UserVerdict | undefined {
  const bad = result.findings.filter(isBad)
  if (bad.length === 0 || bad.some(({ isClusterBug }) => isClusterBug !== true)) return undefined
  const why = whyUnchecked(result)
  const reason = why && `the simulated cluster broke a rule (${bad[0]!.anomaly}), and ${why}`
  const findings = result.findings.filter(({ isClusterBug }) => isClusterBug !== true)
  return { verdict: deriveVerdict({ findings, reason }), ...coded('cluster-bug', reason) }
}

function whyUnchecked({ results, drained }: Checked): string | undefined {
  if (!drained) return 'the records could not be read to their end, so your code was not checked'
  const unknown = results.find(({ reason }) => reason !== undefined)
  if (unknown !== undefined) return `${unknown.checker} could not decide: ${unknown.reason}`
  return results.some(hasUnlisted) ? 'so often that findings about your code may be missing' : undefined
}

/** A checker lists only its first findings. */
const hasUnlisted = ({ checker, bad = {}, findings }: CheckResult): boolean =>
  OF_BOTH.has(checker) && Object.values(bad).reduce((sum, count) => sum + count, 0) > findings.length
