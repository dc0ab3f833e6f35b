/**
 * Follows which committed records a partition loses, and which mechanisms had put them at risk.
 *
 * Most mechanisms are frequent and seldom lose a record. The risk is over once the mechanism has ended and every
 * replica that could be elected has all committed records. A later loss has another cause.
 *
 * The internal topics hold the state of transactions and groups, so a loss there is also reported as a mechanism of
 * its own, which may explain findings about them (`LOSS_OF_COORDINATOR_STATE`).
 */
import type { Observation, ObservationOf } from '../../src/simulator/api/observation.ts'
import type { Replica } from '../../src/simulator/api/observations/replica.ts'
import { ClusterShadow } from '../invariants/cluster-shadow.ts'
import type { PartitionShadow } from '../invariants/partition-shadow.ts'
import { ShadowLog } from '../invariants/shadow-log.ts'
import { canLoseCommitted, harmsOf, losesCommitted } from './consequences.ts'
import { onUnsafeCommit } from './dependence.ts'
import { type Detection, type Detectors, keyOf } from './detector.ts'
import { LOSS_OF_COORDINATOR_STATE } from './harms.ts'
import type { Mechanism, Mechanisms } from './mechanisms.ts'
import { ALL_OFFSETS, includes, type OffsetRange } from './offset-range.ts'
import type { PartitionRegistrations } from './partition-registrations.ts'
import type { ReplicaStates } from './replica-states.ts'

/** What became of the records that one mechanism put at risk. */
export interface LossRisk {
  /** A loss must begin at one of these offsets. Undefined: no record is at risk yet. */
  offsets: OffsetRange | undefined
  /** Infinity while the records are at risk. */
  endedAt: number
  readonly losses: { readonly offsets: OffsetRange; readonly time: number }[]
}

interface OpenRisk {
  readonly mechanism: Mechanism
  readonly risk: LossRisk
  /** Only the records that the node commits while the mechanism lasts are at risk. */
  readonly isOfCommits: boolean
  /** The mechanism as a clause, until a coordinator's loss is reported for it. */
  cause: string | undefined
}

interface Progress {
  /** The end of the latest leader's log at its election. */
  epochStart: number
  /** The highest high watermark of a leader. An election that loses records lowers it. */
  committedEnd: number
}

type OfLeader = ObservationOf<'became-leader' | 'high-watermark' | 'isr-committed'>

export class RecordLosses {
  /** The same model of the committed log as the monitors use. It gets only observations of logs. */
  private readonly cluster = new ClusterShadow([])
  private readonly progress = new Map<PartitionShadow, Progress>()
  /** By partition. */
  private readonly open = new Map<string, OpenRisk[]>()
  private readonly registrations: PartitionRegistrations
  private readonly replicas: ReplicaStates
  private readonly seen: Mechanisms
  private readonly follow = (event: Observation, node: string, time: number): void =>
    this.cluster.observe(event, node, time)

  readonly detectors: Detectors = {
    'process-started': this.follow,
    'log-append': this.follow,
    'log-start': this.follow,
    'log-cleaned': this.follow,
    'log-loaded': this.follow,
    'log-deleted': this.follow,
    'log-truncate': (event, node, time) => {
      this.follow(event, node, time)
      const { endOffset, highWatermark } = event
      if (endOffset >= highWatermark) return undefined
      const text = `truncates ${keyOf(event)} to offset ${endOffset}, below its high watermark`
      return this.lost(event, [endOffset, highWatermark], time, text)
    },
    'became-leader': (event, node, time) => this.elected(event, node, time),
    'high-watermark': (event, node, time) => (event.asLeader ? this.committed(event, node, time) : undefined),
    'isr-committed': (event, _node, time) => this.endRisks(event, event.maximalIsr, time),
  }

  constructor(registrations: PartitionRegistrations, replicas: ReplicaStates, seen: Mechanisms) {
    this.replicas = replicas
    this.registrations = registrations
    this.seen = seen
  }

  /** Begins to follow a mechanism if it can lose committed records. `event` has shown it. */
  watch(mechanism: Mechanism, { text }: Detection, event: Observation): void {
    const { issue, key, node, offsets = ALL_OFFSETS } = mechanism
    const harm = harmsOf(mechanism).find(losesCommitted)
    if (harm === undefined) return
    const isOfCommits = harm.depends === onUnsafeCommit
    const risk: LossRisk = { offsets: isOfCommits ? undefined : offsets, endedAt: Infinity, losses: [] }
    const cause = 'partition' in event && canLoseCommitted(issue) ? `${node} ${text.replace(/,$/, '')}` : undefined
    this.seen.risks.set(mechanism, risk)
    this.open.set(key, [...(this.open.get(key) ?? []), { mechanism, risk, isOfCommits, cause }])
  }

  logOf(replica: Replica, node: string): Readonly<ShadowLog> {
    return this.cluster.partitionOf(replica)?.replica(node).log ?? new ShadowLog()
  }

  private elected(event: ObservationOf<'became-leader'>, node: string, time: number): readonly Detection[] | void {
    const partition = this.cluster.partitionOf(event)
    // A broker that reads old metadata may still take over an epoch that has ended.
    if (partition === undefined || event.leaderEpoch < partition.leaderEpoch) return undefined
    this.follow(event, node, time)
    const progress = this.progressOf(partition)
    const { committedEnd } = progress
    // The log of a new leader may be long enough, but hold other records.
    const first = Math.min(event.logEndOffset, this.cluster.mismatch?.offset ?? Infinity)
    progress.epochStart = event.logEndOffset
    if (first >= committedEnd) return this.endRisks(event, event.isr, time)
    progress.committedEnd = first
    return this.lost(event, [first, committedEnd], time, `leads ${keyOf(event)} without the committed offset ${first}`)
  }

  private committed(event: ObservationOf<'high-watermark'>, node: string, time: number): readonly Detection[] | void {
    const partition = this.cluster.partitionOf(event)
    if (partition === undefined) return undefined
    this.follow(event, node, time)
    for (const { mechanism, risk, isOfCommits } of this.open.get(keyOf(event)) ?? []) {
      if (isOfCommits && mechanism.node === node && (mechanism.time === time || mechanism.endedAt > time))
        risk.offsets = [risk.offsets?.[0] ?? event.previous, event.offset - 1]
    }
    const progress = this.progressOf(partition)
    const isDeposed = event.leaderEpoch < partition.leaderEpoch
    const first = Math.min(isDeposed ? progress.epochStart : Infinity, this.cluster.mismatch?.offset ?? Infinity)
    if (first < event.offset) {
      const text = `commits offset ${event.offset - 1} of ${keyOf(event)}, which another leader lacks`
      return this.lost(event, [first, event.offset], time, text)
    }
    progress.committedEnd = Math.max(progress.committedEnd, event.offset)
    return this.endRisks(event, event.maximalIsr, time)
  }

  /** Takes the leader's ISR as well as the controller's, because the latest registration may never be committed. */
  private endRisks(event: OfLeader, isr: readonly number[], time: number): void {
    const open = this.open.get(keyOf(event))
    if (open?.some(({ mechanism }) => mechanism.endedAt < time) !== true) return
    const partition = this.cluster.partitionOf(event)!
    if (event.leaderEpoch < Math.max(partition.leaderEpoch, this.registrations.leaderEpochOf(event))) return
    const { committedEnd } = this.progressOf(partition)
    const isComplete = (brokerId: number): boolean => {
      const { log } = partition.replica(this.replicas.hostOf(brokerId))
      return log.end >= committedEnd && partition.committed.verify(log, committedEnd) === undefined
    }
    if (![...isr, ...this.registrations.candidatesOf(event)].every(isComplete)) return
    for (const { mechanism, risk } of open) if (mechanism.endedAt < time) risk.endedAt = time
    const remaining = open.filter(({ risk }) => risk.endedAt > time)
    this.open.set(keyOf(event), remaining)
  }

  /** `offsets` includes the offset after the lost records, which clients may have as their position. */
  private lost(
    where: OfLeader | ObservationOf<'log-truncate'>,
    offsets: OffsetRange,
    time: number,
    text: string,
  ): readonly Detection[] {
    const key = keyOf(where)
    return (this.open.get(key) ?? []).flatMap((open): Detection[] => {
      const { mechanism, risk, cause } = open
      // After a first loss the logs differ, so each further election may lose other records.
      if (risk.losses.length === 0 && !includes(risk.offsets, offsets[0])) return []
      risk.losses.push({ offsets, time })
      if (cause === undefined || !LOSS_OF_COORDINATOR_STATE.has(where.topic)) return []
      open.cause = undefined
      const { issue, since } = mechanism
      const told = `${text}: the coordinator loses state. Before that, ${cause}`
      return [{ issue, keys: [key], since, affectsCoordinator: true, coordinatorTopic: where.topic, text: told }]
    })
  }

  private progressOf(partition: PartitionShadow): Progress {
    let progress = this.progress.get(partition)
    if (progress === undefined) this.progress.set(partition, (progress = { epochStart: 0, committedEnd: 0 }))
    return progress
  }
}
