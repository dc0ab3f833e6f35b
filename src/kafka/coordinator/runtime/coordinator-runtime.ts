/**
 * The runtime of the group and share coordinators (Kafka: CoordinatorRuntime). It loads and unloads state partitions
 * when leadership moves. It runs the operations of a partition one after the other, appends the records of each
 * operation as one atomic batch, and responds when the high watermark has passed that batch.
 *
 *   partition       loading -> active -> (unloaded)          loading fails: failed until the next election
 *   operation       queued -> decided -> appended -> replayed -> committed (response sent)
 *
 * The coordinator epoch is the leader epoch of the partition. An election with a newer epoch unloads and reloads the
 * partition.
 *
 * Unlike Kafka's default, a batch does not linger for further operations (group.coordinator.append.linger.ms=0). A read
 * of committed state runs at once instead of in the queue, because appended records do not change that state.
 */
import { partitionForId } from '../../../base/java-hash.ts'
import { Future } from '../../../base/task.ts'
import type { Task } from '../../../base/task.ts'
import type { Millis } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { limit } from '../../../simulator/api/limit.ts'
import type { OutdatedValue } from '../../../simulator/api/observations/coordinator.ts'
import type { MetadataDelta } from '../../metadata/metadata-delta.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { buildEndTxnMarker } from '../../protocol/records/control-records.ts'
import { buildBatch } from '../../protocol/records/record-batch.ts'
import { DecodeError } from '../../protocol/wire.ts'
import type { VerificationGuard } from '../../storage/producers/verification.ts'
import { coordinatorError } from '../coordinator-errors.ts'
import { encodeCoordinatorKey, encodeCoordinatorValue } from '../coordinator-record.ts'
import type { CoordinatorRecord } from '../coordinator-record.ts'
import type { ElectedCoordinator } from '../elected-coordinator.ts'
import { loadState } from '../load-state.ts'
import type { StateLogs } from '../state-logs.ts'
import { CoordinatorContext } from './coordinator-context.ts'
import { LoadObserver } from './observe-load.ts'
import { Shard } from './shard.ts'
import type { CoordinatorState, DueTimer } from './shard.ts'

/** The result of an operation. */
export interface CoordinatorResult<T> {
  /** Appended atomically. */
  readonly records: readonly CoordinatorRecord[]
  readonly response: T
  /** Called when the records have been appended and applied to the state, before they are committed. */
  readonly onAppended?: () => void
  /** Called instead of `onAppended` when the log rejects the records. */
  readonly onRefused?: (errorCode: number) => void
}

export interface WriteOptions {
  /** How long the response may wait for the high watermark; default offsets.commit.timeout.ms. */
  readonly timeoutMs?: Millis
  /** For transactional records, which take effect when the transaction commits. */
  readonly producer?: { readonly producerId: number; readonly producerEpoch: number }
  /**
   * Proves to the log that the transaction was verified (KIP-890); undefined when the transaction is already open on
   * this partition.
   */
  readonly guard?: VerificationGuard | undefined
}

/** The end of a producer's transaction. */
export interface TransactionMarker {
  readonly producerId: number
  readonly producerEpoch: number
  /** Epoch of the transaction coordinator. */
  readonly coordinatorEpoch: number
  readonly commit: boolean
  /** With this version the log checks the marker's epoch, see ProducerAppend. Default 0. */
  readonly transactionVersion?: number
  /** How long the response may wait for the high watermark; default offsets.commit.timeout.ms. */
  readonly timeoutMs?: Millis
}

export interface RuntimeOptions<S extends CoordinatorState> {
  /** Name of the internal topic that holds the coordinator's state. */
  readonly topic: string
  readonly partitions: number
  readonly logs: StateLogs
  readonly writeTimeoutMs: Millis
  /** See ServerConfig#coordinatorLoadMs. */
  readonly loadMs: Millis
  readonly createState: () => S
  /** Called after a shard was loaded, before its first operation, for example to start timers. */
  readonly onLoaded?: (shard: Shard<S>) => void
  /** Called when a shard has loaded values whose keys have left the log. `without`: its state without these keys. */
  readonly onOutdated?: (shard: Shard<S>, values: readonly OutdatedValue[], without: S) => void
  /** Called when the committed state has advanced. It then includes the records up to `offset`. */
  readonly onCommitted?: (shard: Shard<S>, state: S, offset: number) => void
  /** Called when the records of an operation are committed, with the name of the operation. */
  readonly onWritten?: (operation: string, records: readonly CoordinatorRecord[]) => void
  /** Called after a loaded shard was unloaded. Its timers are already cancelled. */
  readonly onUnloaded?: (shard: Shard<S>) => void
}

const TIMER_RETRY_BACKOFF_MS = 500
/** `acks` of each append: only the leader's log. The runtime itself delays responses until the high watermark. */
const ACKS = 1

export class CoordinatorRuntime<S extends CoordinatorState> implements ElectedCoordinator {
  readonly topic: string
  private readonly env: Env
  private readonly options: RuntimeOptions<S>
  private readonly led = new Map<number, CoordinatorContext<S>>()

  constructor(env: Env, options: RuntimeOptions<S>) {
    this.env = env
    this.options = options
    this.topic = options.topic
  }

  // ---- leadership ----

  onElection(partition: number, leaderEpoch: number): void {
    const current = this.led.get(partition)
    if (current !== undefined && current.shard.coordinatorEpoch >= leaderEpoch) return
    this.unload(partition)
    const shard = new Shard<S>({
      env: this.env,
      partition,
      coordinatorEpoch: leaderEpoch,
      createState: this.options.createState,
      log: () => this.options.logs.leading(this.topic, partition),
      runTimer: (of, timer) => this.runTimer(of, timer),
      onCommitted: (state, offset) => this.options.onCommitted?.(shard, state, offset),
    })
    const context = new CoordinatorContext(this.env, shard)
    this.led.set(partition, context)
    this.env.spawn('coordinator-load', this.load(context))
  }

  onResignation(partition: number, leaderEpoch: number | undefined): void {
    const current = this.led.get(partition)
    if (current !== undefined && (leaderEpoch === undefined || current.shard.coordinatorEpoch < leaderEpoch))
      this.unload(partition)
  }

  onMetadata(_image: MetadataImage, _delta: MetadataDelta): void {
    // Only records change the state. Coordinators that assign partitions handle metadata themselves.
  }

  /** The shards that can run operations now. */
  activeShards(): Shard<S>[] {
    return [...this.led.values()].filter(({ phase }) => phase === 'active').map(({ shard }) => shard)
  }

  /** The state partition for this id. */
  partitionFor(id: string): number {
    return partitionForId(id, this.options.partitions)
  }

  // ---- operations ----

  /**
   * Queues an operation that may change state. The future completes with the operation's response when the high
   * watermark has passed the appended records. An operation without records waits for the last appended record.
   *
   * The future fails with ApiError: NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, an error
   * of the operation, or an error of the log. After an error, records that were already appended may still be
   * committed.
   */
  write<T>(
    partition: number,
    name: string,
    operation: (shard: Shard<S>) => CoordinatorResult<T>,
    options: WriteOptions = {},
  ): Future<T> {
    const result = new Future<T>()
    this.enqueue(partition, result, context => {
      const { shard } = context
      const decision = operation(shard)
      if (decision.records.length > 0) {
        this.append(shard, decision, options)
        result.onSettled(() => {
          if (!result.isFailed) this.options.onWritten?.(name, decision.records)
        })
      }
      const committed = this.awaitCommit(shard, shard.lastWrittenOffset, options.timeoutMs)
      context.respondWhen(committed, name, result, decision.response)
    })
    return result
  }

  /**
   * Appends the marker that ends a producer's transaction on this partition. The response waits for the high watermark.
   */
  completeTransaction(partition: number, marker: TransactionMarker): Future<void> {
    const result = new Future<void>()
    this.enqueue(partition, result, context => {
      const { shard } = context
      const { producerId, producerEpoch, coordinatorEpoch, commit, transactionVersion = 0 } = marker
      const timestamp = this.env.wallClock()
      const batch = buildEndTxnMarker({ commit, timestamp, producerId, producerEpoch, coordinatorEpoch })
      const { lastOffset } = this.options.logs.append(this.topic, partition, batch, { transactionVersion }, ACKS)
      // Defect: another task applies the marker, possibly after the response was sent.
      if (this.env.defects.has('KAFKA-17507'))
        this.env.spawn('apply-marker', this.applyMarker(partition, marker, lastOffset))
      else shard.endTransaction(producerId, producerEpoch, commit, lastOffset)
      const committed = this.awaitCommit(shard, lastOffset, marker.timeoutMs)
      context.respondWhen(committed, 'complete-transaction', result, undefined)
    })
    return result
  }

  private *applyMarker(
    partition: number,
    { producerId, producerEpoch, commit }: TransactionMarker,
    offset: number,
  ): Task<void> {
    yield* this.env.pause('apply-marker')
    this.enqueue(partition, new Future<void>(), ({ shard }) =>
      // Later records may have been replayed in the meantime, and a shard needs ascending offsets.
      shard.endTransaction(producerId, producerEpoch, commit, Math.max(offset, shard.lastWrittenOffset)),
    )
  }

  /**
   * Runs a read-only operation at once. It should use `shard.committed()`.
   * @throws ApiError NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, or an error of the
   * operation
   */
  read<T>(partition: number, operation: (shard: Shard<S>) => T): T {
    const { shard } = this.active(partition)
    this.noteStaleReads(shard)
    this.noteRead(shard)
    return operation(shard)
  }

  /**
   * Queues a read-only operation on the latest state. The future completes when everything in that state is committed.
   * It fails with the same errors as the future of `write`.
   */
  readLatest<T>(partition: number, name: string, operation: (shard: Shard<S>) => T): Future<T> {
    return this.write(partition, name, shard => {
      this.noteRead(shard)
      return { records: [], response: operation(shard) }
    })
  }

  // ---- internal ----

  /**
   * A new leader's high watermark may be below that of its predecessor, and reads see only the state below it
   * (CoordinatorLoaderImpl, SnapshottableCoordinator). Until it has reached the loaded records, a read may miss an
   * acknowledged commit.
   *
   * For ListOffsets KIP-207 prevents this, but Kafka has no such check for coordinators: the known issue
   * coordinator-reads-stale-watermark. The fix of this name corrects it: the read then fails with a retriable error.
   */
  private noteStaleReads(shard: Shard<S>): void {
    const { partition, loadedOffset } = shard
    if (loadedOffset < (this.options.logs.leading(this.topic, partition)?.highWatermark ?? 0)) return
    if (this.env.fixes.has('coordinator-reads-stale-watermark'))
      throw new ApiError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    this.env.observe({ kind: 'coordinator-read-stale', topic: this.topic, partition, loadedOffset })
  }

  private noteRead({ partition, coordinatorEpoch }: Shard<S>): void {
    this.env.observe({ kind: 'coordinator-read', topic: this.topic, partition, coordinatorEpoch })
  }

  private active(partition: number): CoordinatorContext<S> {
    const context = this.led.get(partition)
    if (context === undefined) throw new ApiError(ErrorCode.NOT_COORDINATOR)
    context.checkActive()
    return context
  }

  /** Queues `event` on the partition. Errors fail `response`. */
  private enqueue(
    partition: number,
    response: Future<never> | Future<unknown>,
    event: (context: CoordinatorContext<S>) => void,
  ): void {
    let context: CoordinatorContext<S>
    try {
      context = this.active(partition)
    } catch (error) {
      response.fail(error)
      return
    }
    context.enqueue(response, event)
  }

  private append(shard: Shard<S>, decision: CoordinatorResult<unknown>, { producer, guard }: WriteOptions): void {
    const timestamp = this.env.wallClock()
    const { records } = decision
    const batch = buildBatch({
      records: records.map(record => ({
        timestamp,
        key: encodeCoordinatorKey(record),
        value: encodeCoordinatorValue(record),
      })),
      ...(producer === undefined ? {} : { ...producer, isTransactional: true }),
    })
    let firstOffset: number
    try {
      firstOffset = this.options.logs.append(this.topic, shard.partition, batch, { guard }, ACKS).firstOffset
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      decision.onRefused?.(error.code)
      throw new ApiError(coordinatorError(error.code))
    }
    const { producerId = -1, producerEpoch = -1 } = producer ?? {}
    records.forEach((record, index) =>
      shard.record(record, { offset: firstOffset + index, timestamp, producerId, producerEpoch }),
    )
    decision.onAppended?.()
  }

  /** Waits until the high watermark has passed `offset`, and completes with an error code. */
  private awaitCommit(
    { partition, coordinatorEpoch }: Shard<S>,
    offset: number,
    timeoutMs: Millis = this.options.writeTimeoutMs,
  ): Future<number> {
    return this.options.logs.awaitHighWatermark(this.topic, partition, offset, coordinatorEpoch, timeoutMs)
  }

  private runTimer(shard: Shard<S>, { name, operation, retries, take }: DueTimer): void {
    const done = this.write(shard.partition, 'timer', current => ({
      // After a new election the partition has another shard, with its own timers.
      records: current === shard && take() ? operation() : [],
      response: undefined,
      // The log rejected the records for now, so the timer's operation is still due.
      onRefused: () => {
        if (retries) shard.schedule(name, limit(this.env, TIMER_RETRY_BACKOFF_MS, 50), operation)
      },
    }))
    done.onSettled(() => {
      if (done.isFailed) this.env.observe({ kind: 'mark', name: 'coordinator-timer-failed' })
    })
  }

  private *load(context: CoordinatorContext<S>): Task<void> {
    const { shard } = context
    const { partition, coordinatorEpoch } = shard
    const isCurrent = (): boolean => context.phase === 'loading'
    const observer = new LoadObserver(shard)
    try {
      const find = () => {
        // In another leader epoch another shard loads the log.
        const log = this.options.logs.leading(this.topic, partition)
        if (log?.leaderEpoch !== coordinatorEpoch) return undefined
        observer.follow(log.segments)
        return log
      }
      const loaded = yield* loadState(this.env, this.topic, { find, isCurrent, readMs: this.options.loadMs }, observer)
      if (!loaded || !isCurrent()) return
      const values = observer.outdatedValues
      if (values.length > 0) this.options.onOutdated?.(shard, values, observer.replayOthers(this.options.createState()))
      context.phase = 'active'
      shard.loaded()
      this.env.observe({
        kind: 'coordinator-loaded',
        topic: this.topic,
        partition,
        coordinatorEpoch,
        lastOffset: shard.lastWrittenOffset,
      })
      this.options.onLoaded?.(shard)
    } catch (error) {
      if (!(error instanceof ApiError || error instanceof DecodeError)) throw error
      context.phase = 'failed'
      this.env.observe({ kind: 'mark', name: 'coordinator-load-failed' })
    }
  }

  private unload(partition: number): void {
    const context = this.led.get(partition)
    if (context === undefined) return
    this.led.delete(partition)
    const wasActive = context.phase === 'active'
    context.unload()
    this.env.observe({
      kind: 'coordinator-unloaded',
      topic: this.topic,
      partition,
      coordinatorEpoch: context.shard.coordinatorEpoch,
    })
    if (wasActive) this.options.onUnloaded?.(context.shard)
  }
}
