/**
 * One replica of one partition on this broker, as leader or follower (Kafka: Partition).
 *
 * Roles come only from metadata images (`makeLeader`, `makeFollower`). An update with an older partition epoch is
 * ignored. Only a larger leader epoch restarts replication; with an equal leader epoch, only assignment and ISR change
 * (KAFKA-13790).
 *
 * Invariants: partition epoch and leader epoch never decrease. On a leader the high watermark never decreases; it
 * advances only while the committed ISR has min.insync.replicas members (KIP-966), and never beyond the log end of a
 * member of the maximal ISR (KIP-497).
 *
 * Code that holds leaderIsrUpdateLock in Kafka is synchronous here, so no other task can interrupt it and no lock is
 * needed. Other tasks can run at the pause points (`env.pause`), which are only where Kafka has released that lock.
 */
import type { Task } from '../../../base/task.ts'
import type { Millis } from '../../../base/time.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import type { PartitionImage } from '../../metadata/metadata-image.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { AppendInfo } from '../../storage/append-info.ts'
import type { AppendProof } from '../../storage/producers/verification.ts'
import { expandIsr, observeCommittedIsr } from './isr-changes.ts'
import { isFetchBeforeRegistration, needsExpandIsr } from './isr-membership.ts'
import { committedIsr } from './isr-state.ts'
import type { IsrState } from './isr-state.ts'
import { catchUpHighWatermark, maybeIncrementHighWatermark } from './high-watermark.ts'
import { effectiveMinIsr } from './min-isr.ts'
import type { PartitionHost, HostedLog } from './partition-host.ts'
import { RemoteReplica } from './remote-replica.ts'
import type { FollowerFetch } from './remote-replica.ts'

export interface LeaderAppend {
  readonly info: AppendInfo
  readonly highWatermarkAdvanced: boolean
}

export class Partition {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  /** Key in maps and purgatories. */
  readonly key: string
  log: HostedLog
  leaderEpoch = -1
  partitionEpoch = 0
  /** -1: no leader; undefined: no role yet, or closed. */
  leaderId: number | undefined = undefined
  /** Log end offset when this broker became leader in `leaderEpoch`; undefined on followers. */
  leaderEpochStartOffset: number | undefined = undefined
  isrState: IsrState = committedIsr([])
  replicas: readonly number[] = []
  isClosed = false
  readonly host: PartitionHost
  private readonly followers = new Map<number, RemoteReplica>()

  constructor(host: PartitionHost, o: { topic: string; topicId: string; partition: number; log: HostedLog }) {
    this.host = host
    this.topic = o.topic
    this.topicId = o.topicId
    this.partition = o.partition
    this.key = partitionName(o.topicId, o.partition)
    this.log = o.log
  }

  get isLeader(): boolean {
    return this.leaderId === this.host.brokerId
  }

  /** The leader's view of its followers; empty on followers. */
  get remoteReplicas(): Iterable<RemoteReplica> {
    return this.followers.values()
  }

  remoteReplica(brokerId: number): RemoteReplica | undefined {
    return this.followers.get(brokerId)
  }

  // ---- roles ----

  /**
   * Makes this replica the leader, or applies new metadata if it already is the leader. Returns false for metadata with
   * an older partition epoch, or after `close`.
   */
  makeLeader(registration: PartitionImage): boolean {
    if (this.isClosed) return false
    if (registration.partitionEpoch < this.partitionEpoch) return this.ignoreStaleMetadata()
    const { env } = this.host
    const now = env.wallClock()
    const isNewLeader = !this.isLeader
    this.updateAssignment(registration)
    this.isrState = this.isrAfterMetadata(registration)
    this.partitionEpoch = registration.partitionEpoch
    const isNewEpoch = this.isNewLeaderEpoch(registration)
    if (isNewEpoch) this.startLeaderEpoch(registration, isNewLeader || this.mustForgetFollowers(registration), now)
    this.leaderId = this.host.brokerId
    if (isNewEpoch) {
      env.observe({
        kind: 'became-leader',
        ...this.names(),
        leaderEpoch: this.leaderEpoch,
        partitionEpoch: this.partitionEpoch,
        logEndOffset: this.log.logEndOffset,
        highWatermark: this.log.highWatermark,
        isr: registration.isr,
      })
      this.log.producers.observe()
    } else {
      observeCommittedIsr(this)
    }
    if (maybeIncrementHighWatermark(this, now)) this.completeDelayedRequests()
    return true
  }

  /**
   * The ISR after a metadata update. Known issue pending-isr-overwritten: metadata with the same partition epoch
   * replaces a pending ISR change (Partition#makeLeader, #updateAssignmentAndIsr). The controller may still accept that
   * change. Until the metadata record of that change arrives, the leader's ISR may be too small.
   */
  private isrAfterMetadata(registration: PartitionImage): IsrState {
    const { env } = this.host
    const hasSameEpochs =
      registration.partitionEpoch === this.partitionEpoch && registration.leaderEpoch === this.leaderEpoch
    if (this.isrState.kind === 'committed' || !hasSameEpochs) return committedIsr(registration.isr)
    if (env.fixes.has('pending-isr-overwritten')) return this.isrState
    env.observe({
      kind: 'isr-proposal-forgotten',
      ...this.names(),
      leaderEpoch: this.leaderEpoch,
      proposed: this.isrState.proposed.map(member => member.brokerId),
    })
    return committedIsr(registration.isr)
  }

  /**
   * True if the leader epoch is new. An update of the ISR alone keeps the known state of the followers, and their
   * fetchers.
   */
  private isNewLeaderEpoch(registration: PartitionImage): boolean {
    if (this.host.env.defects.has('KAFKA-13790')) return true
    return registration.leaderEpoch > this.leaderEpoch
  }

  /**
   * Known issue follower-offsets-outlive-epoch: a leader that leads again without having heard of the epochs in
   * between keeps the end offsets of its followers (Partition#makeLeader, Replica#resetReplicaState). They may have
   * truncated their uncommitted records meanwhile. True only with the fix.
   */
  private mustForgetFollowers({ leaderEpoch }: PartitionImage): boolean {
    if (leaderEpoch <= this.leaderEpoch + 1) return false
    const ahead = [...this.followers.values()].filter(({ state }) => state.logEndOffset > this.log.highWatermark)
    if (ahead.length === 0) return false
    const { env } = this.host
    if (env.fixes.has('follower-offsets-outlive-epoch')) return true
    const followers = ahead.map(({ brokerId }) => brokerId)
    env.observe({ kind: 'follower-offsets-kept', ...this.names(), leaderEpoch, followers })
    return false
  }

  private startLeaderEpoch(registration: PartitionImage, isNewLeader: boolean, now: Millis): void {
    const startOffset = this.log.logEndOffset
    // The epoch cache gets an entry even if no record is ever appended in this epoch. A follower may have records of an
    // epoch between this epoch and the last epoch in this log, and the leader must detect the divergence (KAFKA-7415).
    if (!this.host.env.defects.has('KAFKA-7415')) this.log.assignEpochStart(registration.leaderEpoch, startOffset)
    for (const follower of this.followers.values()) {
      follower.reset({
        now,
        leaderEndOffset: startOffset,
        isNewLeader,
        isInSync: registration.isr.includes(follower.brokerId),
      })
    }
    this.leaderEpoch = registration.leaderEpoch
    this.leaderEpochStartOffset = startOffset
    if (startOffset > this.log.highWatermark)
      this.host.env.observe({ kind: 'mark', name: 'leader-elected-with-unreplicated-tail' })
  }

  /**
   * Makes this replica a follower of `registration.leader` (-1: no leader). Returns true when the leader epoch is new,
   * so that fetching must restart.
   */
  makeFollower(registration: PartitionImage): boolean {
    if (this.isClosed) return false
    if (registration.partitionEpoch < this.partitionEpoch) return this.ignoreStaleMetadata()
    const isNewEpoch = this.isNewLeaderEpoch(registration)
    this.leaderId = registration.leader
    this.leaderEpoch = registration.leaderEpoch
    this.leaderEpochStartOffset = undefined
    this.partitionEpoch = registration.partitionEpoch
    this.replicas = registration.replicas
    this.followers.clear()
    this.isrState = committedIsr([])
    if (isNewEpoch) {
      this.host.env.observe({
        kind: 'became-follower',
        ...this.names(),
        leaderEpoch: this.leaderEpoch,
        leader: registration.leader,
        logEndOffset: this.log.logEndOffset,
      })
    }
    return isNewEpoch
  }

  /**
   * Called when the replica leaves this broker or the broker shuts down. Later reads and writes are rejected.
   */
  close(): void {
    this.isClosed = true
    this.leaderId = undefined
    this.leaderEpochStartOffset = undefined
    this.followers.clear()
    this.replicas = []
    this.isrState = committedIsr([])
  }

  private updateAssignment(registration: PartitionImage): void {
    this.replicas = registration.replicas
    for (const id of registration.replicas) {
      if (id !== this.host.brokerId && !this.followers.has(id)) this.followers.set(id, new RemoteReplica(id))
    }
    for (const id of this.followers.keys()) if (!registration.replicas.includes(id)) this.followers.delete(id)
  }

  private ignoreStaleMetadata(): false {
    this.host.env.observe({ kind: 'mark', name: 'stale-metadata-ignored' })
    return false
  }

  // ---- leader: writes ----

  /**
   * Appends records of a client or of a coordinator. Throws ApiError: NOT_LEADER_OR_FOLLOWER, NOT_ENOUGH_REPLICAS
   * (nothing was appended), or an error of the log. `proof`: the verification guard of a transaction, or the
   * transaction version of a marker.
   */
  appendAsLeader(
    records: Uint8Array,
    acks: number,
    origin: 'client' | 'coordinator' = 'client',
    proof?: AppendProof,
  ): LeaderAppend {
    if (!this.isLeader) throw new ApiError(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    if (acks === -1 && this.isUnderMinIsr()) {
      this.host.env.observe({ kind: 'mark', name: 'produce-refused-below-min-isr' })
      throw new ApiError(ErrorCode.NOT_ENOUGH_REPLICAS)
    }
    const info = this.log.appendAsLeader(records, this.leaderEpoch, origin, proof)
    return { info, highWatermarkAdvanced: maybeIncrementHighWatermark(this, this.host.env.wallClock()) }
  }

  /**
   * Checks whether an acks=all append up to `requiredOffset` (exclusive) is complete
   * (Partition#checkEnoughReplicasReachOffset). Returns the error code of the response; undefined: keep waiting.
   */
  checkEnoughReplicasReachOffset(requiredOffset: number): number | undefined {
    if (!this.isLeader) return ErrorCode.NOT_LEADER_OR_FOLLOWER
    if (this.log.highWatermark < requiredOffset) return undefined
    if (this.isrState.maximalIsr.length >= effectiveMinIsr(this.host, this)) return ErrorCode.NONE
    this.host.env.observe({ kind: 'mark', name: 'produce-after-append-not-enough' })
    return ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND
  }

  /** Counts only the committed ISR, because the controller may still reject a proposed member. */
  isUnderMinIsr(): boolean {
    return this.isrState.isr.length < effectiveMinIsr(this.host, this)
  }

  // ---- leader: follower fetches ----

  /**
   * Records a validated follower fetch, which may expand the ISR and advance the high watermark
   * (Partition#updateFollowerFetchState). Throws NOT_LEADER_OR_FOLLOWER for a fetch of an earlier incarnation of the
   * follower (KIP-903). A fetch without a broker epoch (-1) is not checked, and does not count at all with
   * `--fix fetch-without-broker-epoch`.
   */
  *recordFollowerFetch(follower: RemoteReplica, fetch: FollowerFetch): Task<void> {
    const { env } = this.host
    if (isFetchBeforeRegistration(env.defects, fetch.brokerEpoch) && env.fixes.has('fetch-without-broker-epoch')) return
    const aliveEpoch = this.aliveBrokerEpoch(follower.brokerId)
    if (fetch.brokerEpoch !== -1 && aliveEpoch !== undefined && aliveEpoch > fetch.brokerEpoch) {
      env.observe({ kind: 'mark', name: 'fetch-of-stale-broker-epoch' })
      throw new ApiError(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    }
    const { logEndOffset: previousEnd, logStartOffset: previousStart } = follower.state
    follower.recordFetch(fetch)
    if (fetch.logStartOffset > previousStart) this.host.delayedDeleteRecords.checkAndComplete(this.key)
    if (needsExpandIsr(this, follower)) yield* expandIsr(this, follower)
    // Kafka checks the high watermark only if the follower has advanced. `catchUpHighWatermark` reports a high
    // watermark that this rule leaves behind, or advances it with `--fix watermark-waits-for-write`.
    if (previousEnd === follower.state.logEndOffset) catchUpHighWatermark(this, fetch.timeMs)
    else if (this.isLeader && maybeIncrementHighWatermark(this, fetch.timeMs)) {
      yield* env.pause('high-watermark-moved')
      this.completeDelayedRequests()
    }
  }

  completeDelayedRequests(): void {
    this.host.delayedFetch.checkAndComplete(this.key)
    this.host.delayedProduce.checkAndComplete(this.key)
    this.host.delayedDeleteRecords.checkAndComplete(this.key)
  }

  private aliveBrokerEpoch(brokerId: number): number | undefined {
    const broker = this.host.image.brokers.get(brokerId)
    return broker === undefined || broker.fenced ? undefined : broker.brokerEpoch
  }

  names(): { topicId: string; topic: string; partition: number } {
    return { topicId: this.topicId, topic: this.topic, partition: this.partition }
  }
}
