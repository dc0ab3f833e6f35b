/**
 * Attributes findings about a service to causes outside its code: a loss or duplicate that Kafka's configuration
 * permits (a breach), or a known bug of the service's client library.
 */
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { type CheckFindingsOptions, type UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import { SKIPPED_BY_NEW_GROUP } from './ids/record-findings.ts'
import type { Finding } from '../../../checkers/contract.ts'
import type { ActivityRecord } from '../record/service-record.ts'
import { NO_RECOVERY_PROBLEM, type RecoveryVerdict } from './progress/recovery.ts'
import type { TrafficRecord } from '../record/traffic-record.ts'
import { causeOfLack, causeOfSurplus } from '../record/seen-offsets.ts'
import { ClientBugs } from './client-bugs.ts'

/** Returns the id of the input record or request. Only findings of the default check have one. */
const idOf = (finding: UserFinding): number | undefined => serviceEvidence(finding).id

/**
 * Returns a function that finds the breach, such as a lost or duplicated record, that has caused a finding of the
 * default check. The finding names an id, and the recorded traffic shows at which offsets that id has been.
 */
export function breachFinder(
  { seenOffsets }: TrafficRecord,
  userFindings: readonly UserFinding[],
): NonNullable<CheckFindingsOptions['breachesOf']> {
  return (found, breaches, log) => {
    const id = idOf(found)
    if (id === undefined || breaches.length === 0 || userFindings.includes(found)) return undefined
    // Any of the records that wrote a row or a key may explain its value.
    if ('difference' in serviceEvidence(found) || 'impossible' in serviceEvidence(found)) return undefined
    const isLoss = found.anomaly === 'never-handled' || found.anomaly === SKIPPED_BY_NEW_GROUP
    return [isLoss ? causeOfLack(seenOffsets, id, breaches, log) : causeOfSurplus(seenOffsets, id, breaches, log)]
  }
}

interface ObservedClients {
  readonly traffic: TrafficRecord
  readonly activity: ActivityRecord
  readonly recovery?: RecoveryVerdict
}

/**
 * Returns a function that adds known bugs of the service's client library to a finding.
 * @param stalls the built-in `no-progress` findings; a user's check may yield others with the same name
 */
export function clientBugAttributor(
  userFindings: readonly UserFinding[],
  stalls: readonly UserFinding[],
  { traffic, activity: { failedPrograms }, recovery = NO_RECOVERY_PROBLEM }: ObservedClients,
): NonNullable<CheckFindingsOptions['attribute']> {
  const { neverRead: unread, wasRebalancing, livelock } = traffic
  const bugs = new ClientBugs(traffic)
  return (finding, found) => {
    if (stalls.includes(found) && livelock !== undefined) return bugs.mention(finding)
    if (stalls.includes(found)) return bugs.ofStall(finding, { unread, failedPrograms, wasRebalancing })
    if (recovery.findings.some(one => one === found)) return attributeRefusals(finding, recovery.traffic!)
    if (userFindings.includes(found)) return bugs.ofOwnCheck(finding)
    return (found.anomaly === 'handled-twice' || found.anomaly === 'commit-off-by-one') && idOf(found) !== undefined
      ? bugs.ofRepetition(finding, idOf(found)!)
      : bugs.mention(finding)
  }
}

/**
 * Adds known bugs of the client library to a finding about a service that keeps refusing its input. A service cannot
 * accept anything while its client keeps sending on a connection that has gone silent.
 */
export function attributeRefusals(finding: Finding, traffic: TrafficRecord) {
  const bugs = new ClientBugs(traffic)
  const failedPrograms = [...traffic.sights].flatMap(([program, seen]) =>
    seen.has('silent connection') ? program : [],
  )
  return bugs.ofStall(finding, { unread: [], failedPrograms, wasRebalancing: false })
}
