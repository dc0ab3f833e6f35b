/**
 * Computes the PartitionChangeRecord that changes a partition towards a target, including the election, the ELR and the
 * epochs (Kafka: PartitionChangeBuilder, KIP-966 part 1). The first rule that applies elects the leader:
 *
 *   elected leader       | when                                                  | new ISR
 *   ---------------------|-------------------------------------------------------|----------------------
 *   preferred replica    | election 'preferred', and the replica is valid        | as for the first valid
 *   current leader       | valid                                                 | unchanged
 *   first valid replica  | valid = acceptable and in the ISR                     | unchanged
 *                        | or, when the ISR is empty, acceptable and in the ELR  | {leader}
 *   last known leader    | acceptable, ISR and ELR empty, exactly one recorded   | {leader}, RECOVERING
 *   first acceptable     | election 'unclean'                                    | {leader}, RECOVERING
 *   none (-1)            | otherwise; with ELR, the old leader is recorded as    | unchanged
 *                        | last known                                            |
 *
 * The leader epoch increases whenever the record contains a leader: after a change of leader, or when a replica leaves
 * the assignment. The partition epoch increases with every record.
 *
 * Unlike Kafka, metadata versions below 3.6 are not supported, where a smaller ISR also increased the leader epoch.
 */
import {
  directoryOf,
  NO_LEADER,
  NO_LEADER_CHANGE,
  NO_RECOVERY_CHANGE,
  recoveryStateValue,
} from '../metadata/partition-image.ts'
import type { LeaderRecoveryState, PartitionImage } from '../metadata/partition-image.ts'
import { metadataRecord } from '../protocol/metadata-records.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import { completeReassignment } from './partition-reassignment.ts'
import type { ReassignmentState } from './partition-reassignment.ts'

type ElectionKind = 'online' | 'preferred' | 'unclean'
/** The rule by which the leader was elected; `kept`: the leader is the same, in a new leader epoch. */
type ElectionReason = 'isr' | 'elr' | 'last-known-leader' | 'unclean' | 'preferred' | 'none' | 'kept'

/** The wanted state of a partition. Absent fields stay as they are. */
export interface PartitionTarget {
  readonly election?: ElectionKind
  readonly isr?: readonly number[]
  readonly replicas?: readonly number[]
  readonly removing?: readonly number[]
  readonly adding?: readonly number[]
  readonly leaderRecoveryState?: LeaderRecoveryState
  /** Brokers that may have lost data and therefore cannot be in an ELR. */
  readonly uncleanShutdownReplicas?: readonly number[]
  /** Assigns a replica to a log directory. */
  readonly directory?: { readonly brokerId: number; readonly id: string }
}

export interface PartitionRules {
  /** The broker is active, and the replica's log directory is online. */
  readonly isAcceptableLeader: (brokerId: number) => boolean
  /** min(min.insync.replicas, replication factor) */
  readonly minIsr: number
  /** Log directory of a new replica. */
  readonly defaultDirectory: (brokerId: number) => string
  /** eligible.leader.replicas.version > 0 */
  readonly elrEnabled: boolean
  /** With `--defect KAFKA-19522`: the last known leader is elected even if it is not acceptable. */
  readonly mayElectInactiveLastKnown?: boolean
  /** With `--fix elr-outlives-replica`: the ELR contains only replicas. */
  readonly elrOfReplicasOnly?: boolean
  /** With `--fix last-leader-outlives-replica`: the last known leader is a replica. */
  readonly lastLeaderOfReplicasOnly?: boolean
  /**
   * With `--fix elr-cleared-without-leader`, which keeps an ELR when min ISR is lowered: an election clears the ELR if
   * the new leader can commit without it.
   */
  readonly clearsElrAtElection?: boolean
}

export interface PartitionChange {
  readonly record: MetadataRecord
  /** The leader in the record, or NO_LEADER_CHANGE. */
  readonly leader: number
  /** undefined when the record contains no leader */
  readonly reason: ElectionReason | undefined
  /** Brokers in the new ELR that are no longer replicas. */
  readonly removedInElr: readonly number[]
}

interface Election {
  readonly leader: number
  readonly reason: ElectionReason
}

/** Leader, ISR and ELR of a partition after an election. */
interface Leadership {
  /** NO_LEADER_CHANGE: the record contains no leader, and `reason` is undefined. */
  readonly leader: number
  readonly reason: ElectionReason | undefined
  readonly isr: readonly number[]
  readonly elr: readonly number[]
  readonly isUnclean: boolean
}

const NONE: readonly number[] = []

/** Returns the change towards `target`, or undefined when nothing changes. Absent fields of `target` stay unchanged. */
export function buildPartitionChange(
  topicId: string,
  partitionId: number,
  partition: PartitionImage,
  rules: PartitionRules,
  target: PartitionTarget,
): PartitionChange | undefined {
  const assignment = targetAssignment(partition, target)
  const { replicas, removing, adding } = assignment
  let eligible = nextElr(partition, assignment.isr, rules, target.uncleanShutdownReplicas ?? NONE)
  if (rules.elrOfReplicasOnly === true) eligible = eligible.filter(replica => replicas.includes(replica))
  const election = elect(partition, assignment, eligible, rules, target.election ?? 'online')
  const { leader, reason, isr, elr, isUnclean } = changeLeader(partition, assignment, eligible, election)

  // Without ELR the last ISR member is never removed. It marks which replica can be elected cleanly later.
  const isrChanges = isUnclean || ((isr.length > 0 || rules.elrEnabled) && !equal(isr, partition.isr))
  const directories = replicas.map(replica =>
    replica === target.directory?.brokerId
      ? target.directory.id
      : (directoryOf(partition, replica) ?? rules.defaultDirectory(replica)),
  )
  const keepsElr = rules.elrEnabled && (rules.clearsElrAtElection !== true || isr.length < rules.minIsr)
  const change = {
    topicId,
    partitionId,
    isr: isrChanges ? isr : null,
    leader,
    eligibleLeaderReplicas: changed(partition.elr, keepsElr ? elr : NONE),
    lastKnownElr: nextLastKnownLeader(partition, leader, replicas, rules),
    replicas: replicas.length > 0 ? changed(partition.replicas, replicas) : null,
    directories: replicas.length > 0 ? changed(partition.directories, directories) : null,
    removingReplicas: changed(partition.removingReplicas, removing),
    addingReplicas: changed(partition.addingReplicas, adding),
    leaderRecoveryState: nextRecoveryState(partition, target.leaderRecoveryState, isUnclean),
  }
  if (changesNothing(change)) return undefined
  return {
    record: metadataRecord('PartitionChangeRecord', change),
    leader,
    reason,
    removedInElr: (change.eligibleLeaderReplicas ?? NONE).filter(replica => !replicas.includes(replica)),
  }
}

/** Replicas and ISR after the change. A reassignment that can complete does so. */
function targetAssignment(partition: PartitionImage, target: PartitionTarget): ReassignmentState {
  const assignment = {
    replicas: target.replicas ?? partition.replicas,
    isr: target.isr ?? partition.isr,
    removing: target.removing ?? partition.removingReplicas,
    adding: target.adding ?? partition.addingReplicas,
  }
  const completed = completeReassignment(assignment)
  return completed === undefined ? assignment : { ...completed, removing: NONE, adding: NONE }
}

function changeLeader(
  partition: PartitionImage,
  { replicas, isr }: ReassignmentState,
  elr: readonly number[],
  { leader, reason }: Election,
): Leadership {
  if (leader === partition.leader) {
    // A new epoch with the same leader excludes the removed replica from the leader's fetch sessions.
    const needsEpoch = partition.replicas.some(replica => !replicas.includes(replica))
    return needsEpoch
      ? { leader, reason: 'kept', isr, elr, isUnclean: false }
      : { leader: NO_LEADER_CHANGE, reason: undefined, isr, elr, isUnclean: false }
  }
  if (reason === 'last-known-leader' || reason === 'unclean')
    return { leader, reason, isr: [leader], elr: NONE, isUnclean: true }
  if (elr.includes(leader))
    return { leader, reason, isr: [leader], elr: elr.filter(replica => replica !== leader), isUnclean: false }
  return { leader, reason, isr, elr, isUnclean: false }
}

function nextRecoveryState(
  partition: PartitionImage,
  target: LeaderRecoveryState | undefined,
  isUnclean: boolean,
): number {
  const current = partition.leaderRecoveryState
  if (target !== undefined && target !== current) return recoveryStateValue(target)
  return isUnclean && current !== 'RECOVERING' ? recoveryStateValue('RECOVERING') : NO_RECOVERY_CHANGE
}

function changesNothing(change: {
  readonly leader: number
  readonly leaderRecoveryState: number
  readonly isr: readonly number[] | null
  readonly eligibleLeaderReplicas: readonly number[] | null
  readonly lastKnownElr: readonly number[] | null
  readonly replicas: readonly number[] | null
  readonly removingReplicas: readonly number[] | null
  readonly addingReplicas: readonly number[] | null
  readonly directories: readonly string[] | null
}): boolean {
  return (
    change.leader === NO_LEADER_CHANGE &&
    change.leaderRecoveryState === NO_RECOVERY_CHANGE &&
    change.isr === null &&
    change.eligibleLeaderReplicas === null &&
    change.lastKnownElr === null &&
    change.replicas === null &&
    change.removingReplicas === null &&
    change.addingReplicas === null &&
    change.directories === null
  )
}

/**
 * Computes the new ELR. When the ISR falls below min ISR, replicas that leave the ISR stay eligible, because the high
 * watermark cannot advance any more. When the ISR reaches min ISR, the ELR becomes empty
 * (PartitionChangeBuilder#maybePopulateTargetElr).
 *
 * As in Kafka, members stay in the ELR even if they are no longer replicas: a known issue, with a fix.
 */
function nextElr(
  partition: PartitionImage,
  isr: readonly number[],
  rules: PartitionRules,
  uncleanShutdown: readonly number[],
): readonly number[] {
  if (!rules.elrEnabled) return partition.elr
  if (isr.length >= rules.minIsr) return NONE
  const candidates = [...partition.elr, ...partition.isr.filter(replica => !partition.elr.includes(replica))].sort(
    (a, b) => a - b,
  )
  return candidates.filter(replica => !isr.includes(replica) && !uncleanShutdown.includes(replica))
}

function elect(
  partition: PartitionImage,
  { replicas, isr }: ReassignmentState,
  elr: readonly number[],
  rules: PartitionRules,
  kind: ElectionKind,
): Election {
  const isInSync = (replica: number): boolean => isr.includes(replica) || (isr.length === 0 && elr.includes(replica))
  const isValid = (replica: number): boolean => isInSync(replica) && rules.isAcceptableLeader(replica)

  const preferred = replicas[0]
  if (kind === 'preferred' && preferred !== undefined && isValid(preferred))
    return { leader: preferred, reason: 'preferred' }
  if (isValid(partition.leader)) return { leader: partition.leader, reason: 'kept' }
  const clean = replicas.find(isValid)
  if (clean !== undefined) return { leader: clean, reason: isr.includes(clean) ? 'isr' : 'elr' }
  const lastKnown = electableLastKnownLeader(partition, isr, elr, rules)
  if (lastKnown !== undefined) return { leader: lastKnown, reason: 'last-known-leader' }
  if (kind === 'unclean') {
    const any = replicas.find(rules.isAcceptableLeader)
    if (any !== undefined) return { leader: any, reason: 'unclean' }
  }
  return { leader: NO_LEADER, reason: 'none' }
}

function electableLastKnownLeader(
  partition: PartitionImage,
  isr: readonly number[],
  elr: readonly number[],
  rules: PartitionRules,
): number | undefined {
  if (!rules.elrEnabled || isr.length > 0 || elr.length > 0) return undefined
  const [lastKnown] = partition.lastKnownElr
  if (lastKnown === undefined || partition.lastKnownElr.length !== 1) return undefined
  return rules.isAcceptableLeader(lastKnown) || rules.mayElectInactiveLastKnown === true ? lastKnown : undefined
}

/**
 * The last known leader is recorded when a partition loses its leader, and removed at the next election; null:
 * unchanged.
 *
 * As in Kafka (PartitionChangeBuilder#maybeUpdateLastKnownLeader), it stays even if it is no longer a replica: a known
 * issue, with a fix.
 */
function nextLastKnownLeader(
  partition: PartitionImage,
  leader: number,
  replicas: readonly number[],
  rules: PartitionRules,
): readonly number[] | null {
  if (!rules.elrEnabled) return null
  const { lastKnownElr } = partition
  let next = lastKnownElr
  if (leader === NO_LEADER && lastKnownElr.length === 0) next = [partition.leader]
  else if (leader >= 0) next = NONE
  if (rules.lastLeaderOfReplicasOnly === true) next = next.filter(replica => replicas.includes(replica))
  return changed(lastKnownElr, next)
}

/** The value for a record: null when `next` equals `current`. */
function changed<T>(current: readonly T[], next: readonly T[]): readonly T[] | null {
  return equal(current, next) ? null : next
}

function equal<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((value, index) => value === b[index])
}
