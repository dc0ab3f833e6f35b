/**
 * The reference consumer (KafkaConsumer), with partitions assigned by the application or by its group. Everything but
 * heartbeats and metadata requests happens inside `poll` and other calls, as in the classic Java consumer: responses
 * that arrive in between wait for the next call.
 */
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import type { Micros, Millis } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { ConsumerConfig } from '../../config/client.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { PollingClient } from './polling-client.ts'
import type { BrokerRpc } from './broker-rpc.ts'
import { ClusterMetadata } from './cluster-metadata.ts'
import type { ConsumerRecord, EpochChange } from './completed-fetch.ts'
import { connectBrokers } from './connect.ts'
import type { ConsumerContext } from './consumer-context.ts'
import type { FetchState, PositionReset } from './fetch-state.ts'
import { Fetcher } from './fetcher.ts'
import type { Collected } from './fetcher.ts'
import { partitionName, type TopicPartition } from '../../base/names/partition-name.ts'
import { AssignedPartitions } from './group/assignment.ts'
import type { CommittedOffset } from './group/committed-offsets.ts'
import { GroupConsumer } from './group/group-consumer.ts'
import type { GroupMetadata, OffsetToCommit } from './group/group-metadata.ts'
import type { MembershipListener } from './group/membership-requests.ts'
import type { CommitOutcome } from './group/offset-commits.ts'
import type { RebalanceListener } from './group/subscription.ts'
import { PositionResolver } from './position-resolver.ts'
import { Wakeup } from './wakeup.ts'
import { isRegExp } from '../../base/runtime/built-ins.ts'
import { cutShort } from '../../simulator/api/force.ts'

export interface PollResult {
  readonly records: readonly ConsumerRecord[]
  /**
   * Positions that moved without a seek since the last poll, in order. This poll returns no records of these
   * partitions.
   */
  readonly resets: readonly PositionReset[]
  /** Where the leader epoch changed between two records read; after a seek also the epoch of the first record. */
  readonly epochChanges: readonly EpochChange[]
  /**
   * Never together with records. NO_OFFSET_FOR_PARTITION, OFFSET_OUT_OF_RANGE, LOG_TRUNCATION, CORRUPT_MESSAGE or
   * another of Kafka's error names.
   */
  readonly error?: string
}

/** The fetcher sends one fetch at a time to each broker; this leaves room for ListOffsets and metadata requests. */
const MAX_IN_FLIGHT = 100
/** Takes the place of a group's task in a consumer without a group. */
function* nothing(): Task<void> {}

const NOTHING: Collected = { records: [], advanced: false, epochChanges: [] }

export class Consumer {
  private readonly env: Env
  private readonly config: ConsumerConfig
  private readonly rpc: BrokerRpc
  private readonly coordinatorRpc: BrokerRpc
  private readonly metadata: ClusterMetadata
  private readonly wakeup: Wakeup
  private readonly client: PollingClient
  private readonly positions: PositionResolver
  private readonly fetcher: Fetcher
  private readonly assigned: AssignedPartitions
  private readonly states: ReadonlyMap<string, FetchState>
  private readonly group: GroupConsumer | undefined
  private resets: PositionReset[] = []
  private error: string | undefined = undefined
  private isPolling = false

  /** `rpc`: connections for all requests, also those to the coordinator. By default the consumer opens its own. */
  constructor(env: Env, config: ConsumerConfig, rpc?: BrokerRpc) {
    this.env = env
    this.config = config
    this.rpc = rpc ?? connectBrokers(env, config, MAX_IN_FLIGHT)
    this.coordinatorRpc = rpc ?? connectBrokers(env, config, MAX_IN_FLIGHT)
    this.metadata = new ClusterMetadata(env, this.rpc, config)
    this.wakeup = new Wakeup(env)
    this.client = new PollingClient(this.rpc, this.wakeup, this.coordinatorRpc)
    const context: ConsumerContext = {
      env,
      config,
      rpc: this.rpc,
      coordinatorRpc: this.coordinatorRpc,
      metadata: this.metadata,
      client: this.client,
      wakeup: this.wakeup,
      onError: error => {
        this.error ??= error
      },
    }
    this.positions = new PositionResolver(context, reset => this.resets.push(reset))
    this.fetcher = new Fetcher(context, this.positions)
    this.assigned = new AssignedPartitions(config.groupId !== null, () => this.fetcher.retain(this.states))
    this.states = this.assigned.states
    this.group = config.groupId === null ? undefined : new GroupConsumer(context, config.groupId, this.assigned)
    this.metadata.onUpdate(() => this.wakeup.wake())
    this.metadata.start()
  }

  /** The assigned partitions, in order. */
  get assignment(): readonly TopicPartition[] {
    return this.assigned.partitions
  }

  /**
   * Replaces the assignment. Partitions in both assignments keep their positions and buffered records.
   * @throws TrialError while subscribed
   */
  assign(partitions: readonly TopicPartition[]): void {
    // Unreached: only code of users makes this mistake.
    if (this.group?.isMember === true)
      throw new TrialError('usage', 'A consumer that is subscribed cannot be assigned partitions.')
    for (const { topic } of partitions) this.metadata.add(topic)
    this.assigned.replace(partitions)
  }

  /**
   * Joins the group in the next polls, for these topics or for all topics with a name that matches the pattern as a
   * whole.
   * @throws TrialError without group.id
   */
  subscribe(topics: readonly string[] | RegExp, listener: RebalanceListener = {}): void {
    const pattern = isRegExp(topics) ? new RegExp(`^(?:${topics.source})$`, topics.flags.replace('g', '')) : undefined
    this.requireGroup('subscribe').subscribe({
      topics: isRegExp(topics) ? [] : [...new Set(topics)],
      pattern,
      listener,
    })
  }

  /** @throws TrialError without group.id */
  onMembershipRequest(listener: MembershipListener): void {
    this.requireGroup('onMembershipRequest').requests.listener = listener
  }

  /** Leaves the group and drops the assignment. */
  *unsubscribe(): Task<void> {
    yield* this.group?.unsubscribe(this.deadlineOf('unsubscribe')) ?? nothing()
    this.assigned.replace([])
  }

  /** Membership for `Producer#sendOffsetsToTransaction`. @throws TrialError without group.id */
  groupMetadata(): GroupMetadata {
    return this.requireGroup('groupMetadata').groupMetadata
  }

  /** Commits `offsets`, by default the positions of all partitions, and waits at most default.api.timeout.ms. */
  *commitSync(offsets?: readonly OffsetToCommit[]): Task<CommitOutcome> {
    const { commits } = this.requireGroup('commitSync')
    // Handle arrived responses first: they may change the state of the rebalance, on which the commit depends. With
    // defect KAFKA-19242 this happens only between two reads of that state (ClassicMember#commitIdentity).
    if (!this.env.defects.has('KAFKA-19242')) this.client.poll()
    return yield* commits.commitSync(offsets ?? this.assigned.allConsumed(), this.deadlineOf('commitSync'))
  }

  /** Tries once to commit. A later call of this consumer runs `onDone`, in order. */
  commitAsync(offsets?: readonly OffsetToCommit[], onDone: (outcome: CommitOutcome) => void = () => {}): void {
    this.requireGroup('commitAsync').commits.commitAsync(offsets ?? this.assigned.allConsumed(), onDone)
  }

  /** Committed offset of each partition, by partition name; null where nothing is committed. @throws ApiError */
  *committed(partitions: readonly TopicPartition[]): Task<ReadonlyMap<string, CommittedOffset | null>> {
    return yield* this.requireGroup('committed').committed.committed(partitions, this.deadlineOf('committed'))
  }

  /**
   * Returns records, or none after `timeoutMs`. Returns early when a position moved or an error occurred.
   * @throws TrialError while another task polls this consumer (a consumer is not thread-safe)
   */
  *poll(timeoutMs: Millis): Task<PollResult> {
    // Unreached: only code of users makes this mistake.
    if (this.isPolling)
      throw new TrialError('usage', 'Two polls of one consumer at a time: a consumer is not for two threads.')
    this.isPolling = true
    try {
      return yield* this.pollUntil(timeoutMs)
    } finally {
      this.isPolling = false
    }
  }

  private *pollUntil(timeoutMs: Millis): Task<PollResult> {
    const deadline = this.env.now() + msToUs(timeoutMs)
    for (;;) {
      const { maxPollIntervalMs, requestTimeoutMs } = this.config
      const stall = this.client.stallBeforePoll(this.env, this.group?.isMember ? maxPollIntervalMs : requestTimeoutMs)
      if (stall !== undefined) yield* stall
      this.client.poll()
      const checkGroupAt = this.group === undefined ? Infinity : yield* this.group.poll()
      let hasCommitted = !this.commitsUnreturnedRecords && this.commitIfDue()
      const checkPositionsAt = Math.min(checkGroupAt, this.update())
      // A poll returns either records or an error, so records stay buffered while an error waits to be returned.
      // `advanced`: a position has moved, perhaps only past records that are not returned, such as markers.
      const { records, advanced, epochChanges } = this.error === undefined ? this.collect() : NOTHING
      if (this.commitsUnreturnedRecords) hasCommitted = this.commitIfDue()
      if (hasCommitted && records.length > 0)
        this.env.observe({ kind: 'mark', name: 'poll-commits-and-returns-records' })
      const checkFetchesAt = this.fetcher.sendFetches(this.states)
      if (records.length > 0 || advanced) return { records, epochChanges, resets: this.takeResets() }
      const { error } = this
      if (error !== undefined) {
        this.error = undefined
        return { records, epochChanges, resets: this.takeResets(), error }
      }
      if (this.resets.length > 0 || this.env.now() >= deadline)
        return { records, epochChanges, resets: this.takeResets() }
      yield* this.wakeup.waitUntil(Math.min(deadline, checkPositionsAt, checkFetchesAt))
    }
  }

  /** Takes buffered records, except those of a topic that must be read from its beginning (OffsetOrigins). */
  private collect(): Collected {
    const collected = this.fetcher.collect(this.states)
    const replaced = this.group?.origins.reads(collected.records) ?? []
    if (replaced.length === 0) return collected
    for (const { topic, partition } of replaced) this.seekToBeginning(topic, partition)
    const isKept = (record: TopicPartition): boolean =>
      !replaced.some(({ topic, partition }) => topic === record.topic && partition === record.partition)
    return { ...collected, records: collected.records.filter(isKept) }
  }

  /**
   * Offset of the next record to read. Waits until the position is valid.
   * @throws ApiError REQUEST_TIMED_OUT after default.api.timeout.ms; OFFSET_OUT_OF_RANGE when an error is pending,
   * such as a missing position with auto.offset.reset=none
   */
  *position(topic: string, partition: number): Task<number> {
    const state = this.stateOf(topic, partition)
    const deadline = this.deadlineOf('position')
    for (;;) {
      const next = this.update()
      if (state.hasValidPosition) return state.position!.offset
      if (this.error !== undefined) {
        this.error = undefined
        throw new ApiError(ErrorCode.OFFSET_OUT_OF_RANGE)
      }
      if (this.env.now() >= deadline) throw new ApiError(ErrorCode.REQUEST_TIMED_OUT)
      yield* this.wakeup.waitUntil(Math.min(deadline, next))
    }
  }

  /** The next offset to read if it is known now; sends no request. */
  currentPosition(topic: string, partition: number): number | undefined {
    const state = this.stateOf(topic, partition)
    return state.hasValidPosition ? state.position!.offset : undefined
  }

  /** The log start that the leader reported for the last reset, if that went to the beginning; sends no request. */
  resetLogStart(topic: string, partition: number): number | undefined {
    return this.stateOf(topic, partition).resetLogStart
  }

  /**
   * Continues at `offset`. With `leaderEpoch` (of the record before `offset`; -1: unknown), the consumer first
   * validates the position, with the leader known before this call, even if `leaderEpoch` is newer (KafkaConsumer#seek
   * reads the leader before it notes the epoch).
   */
  seek(topic: string, partition: number, offset: number, leaderEpoch = -1): void {
    const leader = this.metadata.currentLeader(topic, partition)
    if (leaderEpoch >= 0) this.metadata.observeLeaderEpoch(topic, partition, leaderEpoch)
    this.stateOf(topic, partition).seekUnvalidated({ offset, offsetEpoch: leaderEpoch, leader })
    this.env.observe({ kind: 'client-seek', topic, partition })
  }

  seekToBeginning(topic: string, partition: number): void {
    this.seekTo(topic, partition, 'earliest')
  }

  seekToEnd(topic: string, partition: number): void {
    this.seekTo(topic, partition, 'latest')
  }

  pause(topic: string, partition: number): void {
    this.stateOf(topic, partition).isPaused = true
  }

  resume(topic: string, partition: number): void {
    this.stateOf(topic, partition).isPaused = false
  }

  /** Closes at once, without a commit or a LeaveGroup: the group notices when the session expires. See `shutDown`. */
  close(): void {
    this.group?.abandon()
    this.assigned.states.clear()
    this.metadata.close()
    this.rpc.close()
    this.coordinatorRpc.close()
  }

  /**
   * Commits (auto-commit), leaves the group unless static, and closes; waits at most `timeoutMs`
   * (KafkaConsumer#close).
   */
  *shutDown(timeoutMs: Millis): Task<void> {
    yield* this.group?.close(this.deadlineOf('close', timeoutMs)) ?? nothing()
    this.close()
  }

  private commitIfDue(): boolean {
    return this.group?.commitIfDue() ?? false
  }

  /** Defect KAFKA-18641: auto-commit covers records that the same poll has yet to return. */
  private get commitsUnreturnedRecords(): boolean {
    return this.env.defects.has('KAFKA-18641')
  }

  private requireGroup(call: string): GroupConsumer {
    // Unreached: only code of users makes this mistake.
    if (this.group === undefined) throw new TrialError('usage', `${call} needs a consumer with a group.id.`)
    return this.group
  }

  private deadlineOf(call: string, timeoutMs: Millis = this.config.defaultApiTimeoutMs): Micros {
    return this.env.now() + msToUs(cutShort(this.env, 'call-timeout', call, timeoutMs))
  }

  private takeResets(): PositionReset[] {
    const { resets } = this
    this.resets = []
    return resets
  }

  private seekTo(topic: string, partition: number, strategy: 'earliest' | 'latest'): void {
    const state = this.stateOf(topic, partition)
    // Without a reason, `poll` does not report the reset: the application requested it.
    state.awaitReset({ strategy, from: state.position?.offset ?? -1, reason: undefined })
    this.env.observe({ kind: 'client-seek', topic, partition })
  }

  /** Handles responses and updates the positions. Returns when to call it again at the latest. */
  private update(): Micros {
    this.client.poll()
    const committedAt = this.group?.committed.initialize(this.states) ?? Infinity
    return Math.min(committedAt, this.positions.update(this.states))
  }

  /** @throws TrialError when the partition is not assigned */
  private stateOf(topic: string, partition: number): FetchState {
    const state = this.states.get(partitionName(topic, partition))
    // Unreached: only code of users makes this mistake.
    if (state === undefined)
      throw new TrialError('usage', `Partition ${partitionName(topic, partition)} is not assigned to this consumer.`)
    return state
  }
}
