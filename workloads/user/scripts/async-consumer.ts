/** The reference consumer for users' `async` code, with promises, and Buffers instead of Uint8Arrays. */
import { partitionName, type TopicPartition } from '../../../src/base/names/partition-name.ts'
import { Future, Lock, type Task } from '../../../src/base/task.ts'
import { Consumer, type PollResult } from '../../../src/kafka/client/consumer.ts'
import type { CommittedOffset } from '../../../src/kafka/client/group/committed-offsets.ts'
import type { CommitOutcome } from '../../../src/kafka/client/group/offset-commits.ts'
import type { GroupMetadata, OffsetToCommit } from '../../../src/kafka/client/group/group-metadata.ts'
import { hasCallbacks } from '../../../src/kafka/client/group/subscription.ts'
import { type ConsumerConfig, DEFAULT_ADMIN_CONFIG } from '../../../src/config/client.ts'
import { AsyncAdmin } from './async-admin.ts'
import { offsetsText, partitionsText, spansOf, spansText } from './call-texts.ts'
import { checkHandler, checkPartitions, checkTime, checkTopics } from './check-arguments.ts'
import { consumed, type ConsumedRecord } from './consumed-record.ts'
import { KafkaError } from './kafka-errors.ts'
import type { Positions } from './script-activity.ts'
import type { TopicChanges } from './topic-changes.ts'
import type { MethodCall, UserCalls } from './user-calls.ts'
import { isRegExp } from '../../../src/base/runtime/built-ins.ts'

/**
 * Called for rebalances inside `poll`, `unsubscribe` and `shutDown`, which wait until the callback is done, for
 * instance with a commit.
 */
export interface AsyncRebalanceListener {
  onPartitionsAssigned?(partitions: readonly TopicPartition[]): Promise<void> | void
  onPartitionsRevoked?(partitions: readonly TopicPartition[]): Promise<void> | void
  /** Absent: lost partitions are reported as revoked. */
  onPartitionsLost?(partitions: readonly TopicPartition[]): Promise<void> | void
}

/** What `run` calls for each record. */
export interface RecordHandler<R extends ConsumedRecord = ConsumedRecord> {
  /** The record counts as handled when the promise is fulfilled. */
  eachMessage(payload: {
    readonly topic: string
    readonly partition: number
    readonly message: R
  }): Promise<void> | void
}

/** Observes a script's calls of its consumer. */
export interface ConsumerWatch {
  /** See `ScriptContext.isStopping`. */
  readonly isStopping: boolean
  subscribes(topics: readonly string[] | RegExp): void
  /** Called before each poll. False: the log will never have more records, and the script ends in this poll. */
  polls(): boolean
  returns(records: number): void
  closes(): void
}

const RUN_POLL_MS = 100

/** A consumer with promises. Concurrent calls run one after another, in the order of the calls. */
export class AsyncConsumer {
  private readonly calls: UserCalls
  private readonly consumer: Consumer
  private readonly config: ConsumerConfig
  private readonly positions: Positions & { returned: Map<string, number>; hasFetchedOffsets: boolean }
  private readonly watch: ConsumerWatch
  private readonly changes: TopicChanges
  private readonly turn = new Lock()
  /** For calls from a rebalance listener, because the surrounding poll holds `turn`. */
  private readonly listenerTurn = new Lock()
  private isInListener = false
  private admin: AsyncAdmin | undefined = undefined

  constructor(
    calls: UserCalls,
    config: ConsumerConfig,
    changes: TopicChanges,
    watchOf: (consumer: Positions) => ConsumerWatch,
  ) {
    this.changes = changes
    this.calls = calls
    this.config = config
    const consumer = new Consumer(calls.env, config)
    this.consumer = consumer
    this.positions = {
      get assignment() {
        return consumer.assignment
      },
      currentPosition: (topic, partition) => consumer.currentPosition(topic, partition),
      returned: new Map(),
      hasFetchedOffsets: false,
    }
    this.watch = watchOf(this.positions)
  }

  private inTurn<T>(call: MethodCall<T>, task: Task<T>): Promise<T> {
    const turn = this.isInListener ? this.listenerTurn : this.turn
    return this.calls.run(
      call,
      turn.holding(() => task),
    )
  }

  /** Runs a listener and waits for all calls that it has started on this consumer. */
  private *callListener(call: MethodCall<void>, callback: () => Promise<void> | void): Task<void> {
    this.isInListener = true
    try {
      yield* this.calls.follow(call, () => this.calls.edge.wrap(async () => callback())).wait()
    } finally {
      this.isInListener = false
    }
    yield* this.listenerTurn.holding(function* () {})
  }

  assign(partitions: readonly { readonly topic: string; readonly partition: number }[]): void {
    checkPartitions(partitions)
    const call = { name: 'assign', given: () => partitionsText(partitions) }
    this.calls.now(call, () => this.consumer.assign(partitions))
  }

  /**
   * Joins the consumer's group in the next polls, for these topics or for all topics with a name that matches as a
   * whole.
   */
  subscribe(topics: readonly string[] | RegExp, listener: AsyncRebalanceListener = {}): void {
    const source = this.calls.currentLine()
    const calling = (name: keyof AsyncRebalanceListener) => {
      const callback = listener[name]
      return (partitions: readonly TopicPartition[]): Task<void> | undefined => {
        const call = { name, given: () => partitionsText(partitions), source }
        return callback === undefined ? undefined : this.callListener(call, () => callback.call(listener, partitions))
      }
    }
    checkTopics(topics)
    this.watch.subscribes(topics)
    const call = { name: 'subscribe', given: () => (isRegExp(topics) ? String(topics) : topics.join(', ')) }
    const callbacks = {
      onPartitionsAssigned: calling('onPartitionsAssigned'),
      onPartitionsRevoked: calling('onPartitionsRevoked'),
      onPartitionsLost: calling(listener.onPartitionsLost === undefined ? 'onPartitionsRevoked' : 'onPartitionsLost'),
    }
    this.calls.now(call, () => this.consumer.subscribe(topics, hasCallbacks(listener) ? callbacks : {}))
  }

  unsubscribe(): Promise<void> {
    return this.inTurn({ name: 'unsubscribe' }, this.consumer.unsubscribe())
  }

  /** The assigned partitions, in order. */
  get assignment(): readonly TopicPartition[] {
    return this.consumer.assignment
  }

  /** Membership for a producer's `sendOffsetsToTransaction`. */
  groupMetadata(): GroupMetadata {
    return this.consumer.groupMetadata()
  }

  /** Commits `offsets`, by default all positions, and retries retriable errors. Rejects with KafkaError. */
  async commit(offsets?: readonly OffsetToCommit[]): Promise<void> {
    const call = { name: 'commit', given: () => offsetsText(offsets) }
    const outcome = await this.inTurn(call, this.consumer.commitSync(offsets))
    if (!outcome.ok) throw this.failedCommit(outcome)
  }

  /** Tries once to commit. A later call of this consumer runs `onDone`, without an error after a success. */
  commitAsync(offsets?: readonly OffsetToCommit[], onDone: (error?: KafkaError) => void = () => {}): void {
    const { env, edge } = this.calls
    void this.calls.follow({ name: 'commitAsync', given: () => offsetsText(offsets) }, () => {
      const done = new Future<CommitOutcome>()
      this.consumer.commitAsync(offsets, outcome => {
        done.complete(outcome)
        // The user's callback runs at the edge, not on the consumer's stack.
        const error = outcome.ok ? undefined : this.failedCommit(outcome)
        env.spawn('commit-callback', edge.wrap(async () => onDone(error)).wait())
      })
      return done
    })
  }

  private failedCommit({ error, definite }: { readonly error: string; readonly definite: boolean }): KafkaError {
    this.calls.env.observe({ kind: 'client-call-failed', call: 'commit', error, definite })
    return new KafkaError(error, definite)
  }

  /** The committed offset of each partition, in order; null where nothing is committed. */
  async committed(partitions: readonly TopicPartition[]): Promise<readonly (CommittedOffset | null)[]> {
    this.positions.hasFetchedOffsets = true
    const call = { name: 'committed', given: () => partitionsText(partitions) }
    const found = await this.inTurn(call, this.consumer.committed(partitions))
    return partitions.map(({ topic, partition }) => found.get(partitionName(topic, partition)) ?? null)
  }

  seek(topic: string, partition: number, offset: number): void {
    this.move('seek', topic, partition, offset)
  }

  seekToBeginning(topic: string, partition: number): void {
    this.move('seekToBeginning', topic, partition)
  }

  seekToEnd(topic: string, partition: number): void {
    this.move('seekToEnd', topic, partition)
  }

  pause(topic: string, partition: number): void {
    this.move('pause', topic, partition)
  }

  resume(topic: string, partition: number): void {
    this.move('resume', topic, partition)
  }

  private move(
    name: 'seek' | 'seekToBeginning' | 'seekToEnd' | 'pause' | 'resume',
    topic: string,
    partition: number,
    offset = 0,
  ): void {
    const given = (): string => `${partitionName(topic, partition)}${name === 'seek' ? `, ${offset}` : ''}`
    this.calls.now({ name, given }, () => this.consumer[name](topic, partition, offset))
  }

  /** Offset of the next record to read. Rejects with the client's error when there is no valid position in time. */
  position(topic: string, partition: number): Promise<number> {
    const given = (): string => partitionName(topic, partition)
    this.positions.hasFetchedOffsets = true
    return this.inTurn({ name: 'position', given }, this.consumer.position(topic, partition))
  }

  /**
   * The end offset of each partition, in order: the high watermark, or for a consumer with `read_committed` the last
   * stable offset. Rejects with KafkaError when an offset cannot be fetched.
   */
  async endOffsets(
    partitions: readonly { readonly topic: string; readonly partition: number }[],
  ): Promise<readonly number[]> {
    this.positions.hasFetchedOffsets = true
    this.admin ??= new AsyncAdmin(this.calls, { ...DEFAULT_ADMIN_CONFIG, ...this.config }, this.changes, 'wait')
    const found = await this.admin.listOffsets(
      partitions.map(({ topic, partition }) => ({ topic, partition, which: 'latest' })),
      this.config.isolationLevel,
    )
    return found.map(({ offset }) => offset)
  }

  /** Returns records, or none after `timeoutMs`. Rejects with KafkaError; polling may continue after it. */
  async poll(timeoutMs: number): Promise<readonly ConsumedRecord[]> {
    checkTime('poll', timeoutMs)
    const { env, edge } = this.calls
    // This promise never settles: the supervisor of the script ends the process.
    if (!this.watch.polls()) return edge.toPromise(new Future<readonly ConsumedRecord[]>(), env)
    const call: MethodCall<PollResult> = {
      name: 'poll',
      given: () => String(timeoutMs),
      result: ({ records }, source) => {
        const partitions = spansOf(records)
        if (partitions.length > 0) env.observe({ kind: 'client-polled', partitions, source })
        return spansText(partitions)
      },
    }
    const result = await this.inTurn(call, this.consumer.poll(timeoutMs))
    for (const { topic, partition, offset } of result.records)
      this.positions.returned.set(partitionName(topic, partition), offset + 1)
    this.watch.returns(result.records.length)
    const strategy = this.config.autoOffsetReset
    const group = this.config.groupId === null && ({ hasNoGroup: true } as const)
    for (const reset of result.resets) env.observe({ kind: 'client-position-reset', ...reset, strategy, ...group })
    // The failure is definite (`true`), because a failed poll has returned no records.
    if (result.error !== undefined) throw new KafkaError(result.error, true)
    return result.records.map(consumed)
  }

  /**
   * Polls until the client has to stop, passes the records to `eachMessage` one after another, and closes the consumer.
   * A member of a group commits when all records of a poll are handled; with `enableAutoCommit: false` your handler has
   * to commit. A refused commit does not end the loop, because the group gives the records to a member again; errors of
   * the handler and of `poll` do.
   */
  async run({ eachMessage }: RecordHandler): Promise<void> {
    checkHandler(eachMessage)
    const commits = this.config.enableAutoCommit && this.config.groupId !== null
    let hasToCommit = false
    while (!this.watch.isStopping) {
      const records = await this.poll(RUN_POLL_MS)
      for (const message of records) await eachMessage({ topic: message.topic, partition: message.partition, message })
      hasToCommit ||= commits && records.length > 0
      if (hasToCommit) hasToCommit = !(await this.triesToCommit())
    }
    await this.shutDown()
  }

  private async triesToCommit(): Promise<boolean> {
    try {
      await this.commit()
      return true
    } catch (error) {
      if (error instanceof KafkaError) return false
      throw error
    }
  }

  /** Commits (auto-commit), leaves the group unless static, and closes. */
  async shutDown(timeoutMs = 30_000): Promise<void> {
    this.watch.closes()
    await this.inTurn({ name: 'shutDown' }, this.consumer.shutDown(timeoutMs))
    this.admin?.close()
  }

  /** Closes at once like a crash: without a commit, and the group notices when the session expires. */
  close(): void {
    this.watch.closes()
    this.calls.now({ name: 'close' }, () => this.consumer.close())
    this.admin?.close()
  }
}
