/**
 * The transaction coordinator (KIP-98, KIP-360, KIP-890; Kafka: TransactionCoordinator). Each broker has one, for the
 * transactional ids in the state partitions that it leads. It assigns producer ids and epochs, and stores the
 * partitions of each transaction. It decides whether the transaction commits or aborts, and has the markers written.
 * Each change is committed to the log of the state partition before the response is sent.
 *
 * A newer producer instance or a timeout fences the old producer: the coordinator aborts its transaction with the next
 * epoch.
 */
import type { Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import type { Millis } from '../../../base/time.ts'
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { HighestVersions } from '../../rpc/rpc-client.ts'
import type { ElectedCoordinator } from '../elected-coordinator.ts'
import { TRANSACTION_TOPIC } from '../internal-topics.ts'
import { checkLateAdd, checkLateInit, type ProducerSender } from '../late-requests.ts'
import type { StateLogs } from '../state-logs.ts'
import { prepareEnd } from './end-transaction.ts'
import type { EndRequest } from './end-transaction.ts'
import { MarkerChannel } from './marker-channel.ts'
import { TransactionAges } from './transaction-ages.ts'
import { newTransaction, NO_EPOCH, NO_PRODUCER_ID, supportsEpochBump } from './transaction-metadata.ts'
import type { PartitionSet, TransactionFields, TransactionMetadata } from './transaction-metadata.ts'
import { raiseEpoch } from './raise-epoch.ts'
import { isPrepared } from './transaction-state.ts'
import { TransactionStates } from './transaction-states.ts'
import type { Coordinated } from './transaction-states.ts'

export interface TransactionCoordinatorOptions {
  readonly server: ServerConfig
  readonly image: MetadataImage
  readonly stateLogs: StateLogs
  readonly highestVersions?: HighestVersions | undefined
  /** The finalized transaction.version. */
  readonly transactionVersion: () => number
  /** Returns undefined when no block of producer ids is available. */
  readonly nextProducerId: () => number | undefined
}

export interface ProducerIdAndEpoch {
  readonly producerId: number
  readonly producerEpoch: number
}

/** Result of InitProducerId and EndTxn. After an error, producer id and epoch are -1. */
export interface Ended extends ProducerIdAndEpoch {
  readonly errorCode: number
}

const NO_PRODUCER: ProducerIdAndEpoch = { producerId: -1, producerEpoch: -1 }

export class TransactionCoordinator implements ElectedCoordinator {
  readonly topic = TRANSACTION_TOPIC
  readonly states: TransactionStates
  private readonly env: Env
  private readonly o: TransactionCoordinatorOptions
  private readonly markers: MarkerChannel
  private readonly ages: TransactionAges
  private isStarted = false

  constructor(env: Env, o: TransactionCoordinatorOptions) {
    this.env = env
    this.o = o
    this.states = new TransactionStates(env, o)
    this.ages = new TransactionAges(env)
    this.markers = new MarkerChannel(env, { ...o, states: this.states })
  }

  /**
   * Starts the periodic search for timed-out transactions and expired transactional ids. Not needed before the first
   * election.
   */
  private start(): void {
    if (this.isStarted) return
    this.isStarted = true
    const {
      transactionAbortTimedOutTransactionCleanupIntervalMs,
      transactionRemoveExpiredTransactionCleanupIntervalMs,
    } = this.o.server
    this.env.spawn(
      'transaction-abort',
      this.every(transactionAbortTimedOutTransactionCleanupIntervalMs, () => this.abortTimedOut()),
    )
    this.env.spawn(
      'transactional-id-expiration',
      this.every(transactionRemoveExpiredTransactionCleanupIntervalMs, () => this.states.removeExpired()),
    )
  }

  // ---- leadership ----

  onElection(partition: number, leaderEpoch: number): void {
    this.start()
    // When loading begins, drop the markers of an earlier leadership: `resume` adds all that are still missing.
    if (this.states.load(partition, leaderEpoch, prepared => this.resume(prepared)))
      this.markers.removePartition(partition)
  }

  onResignation(partition: number, leaderEpoch: number | undefined): void {
    this.states.unload(partition, leaderEpoch)
    this.markers.removePartition(partition)
  }

  onMetadata(): void {}

  shutdown(): void {
    this.states.shutdown()
  }

  /** Continues transactions that a previous coordinator has decided. Their markers may or may not have been written. */
  private resume(prepared: readonly Coordinated[]): void {
    for (const { coordinatorEpoch, metadata } of prepared) {
      this.env.observe({
        kind: 'mark',
        name:
          metadata.fields.state === 'PrepareCommit' ? 'commit-resumed-after-failover' : 'abort-resumed-after-failover',
      })
      if (metadata.fields.nextProducerId !== NO_PRODUCER_ID)
        this.env.observe({ kind: 'mark', name: 'new-producer-id-resumed-after-failover' })
      this.markers.add(coordinatorEpoch, metadata, metadata.prepareComplete(this.env.wallClock()))
    }
  }

  // ---- InitProducerId ----

  /**
   * Assigns a producer id and epoch to a producer instance, and fences the previous instance. `expected`: the id and
   * epoch of a producer that continues after an error (KIP-360). `sender`: the requesting connection, if known.
   */
  *initProducerId(
    transactionalId: string,
    timeoutMs: Millis,
    expected: ProducerIdAndEpoch | undefined,
    sender?: ProducerSender,
  ): Task<Ended> {
    try {
      if (transactionalId === '') throw new ApiError(ErrorCode.INVALID_REQUEST)
      if (timeoutMs <= 0 || timeoutMs > this.o.server.transactionMaxTimeoutMs)
        throw new ApiError(ErrorCode.INVALID_TRANSACTION_TIMEOUT)
      // An expected epoch shows whether the request is outdated. Without it only the order of the requests does.
      if (expected === undefined && sender !== undefined) checkLateInit(this.env, transactionalId, sender)
      const now = this.env.wallClock()
      const sendOrder = sender?.sendOrder ?? 0
      const { coordinatorEpoch, metadata } =
        this.states.find(transactionalId) ??
        this.states.findOrCreate(transactionalId, newTransaction(this.newProducerId(), timeoutMs, now))
      if (metadata.pendingState !== undefined) throw new ApiError(ErrorCode.CONCURRENT_TRANSACTIONS)
      const { fields } = metadata
      if (expected !== undefined && !this.isKnown(expected, { coordinatorEpoch, metadata }))
        throw new ApiError(ErrorCode.PRODUCER_FENCED)
      if (isPrepared(fields.state)) throw new ApiError(ErrorCode.CONCURRENT_TRANSACTIONS)
      if (fields.state === 'Ongoing') {
        if (expected !== undefined) this.checkEpoch(expected, metadata, sendOrder)
        this.env.observe({ kind: 'mark', name: 'ongoing-transaction-fenced-by-new-instance' })
        // Defect: delayed writes of the old instance have the same epoch as the marker, so they are not fenced.
        const epoch = metadata.prepareFence({ raisesEpoch: !this.env.defects.has('KAFKA-9600') })
        yield* this.env.pause('producer-fenced')
        const aborted = yield* this.endTransaction(transactionalId, this.fence(fields.producerId, epoch))
        // The caller retries, and then gets an epoch that is one higher.
        throw new ApiError(aborted.errorCode === ErrorCode.NONE ? ErrorCode.CONCURRENT_TRANSACTIONS : aborted.errorCode)
      }
      const next = this.prepareInit({ coordinatorEpoch, metadata }, timeoutMs, expected, now, sendOrder)
      const errorCode = yield* this.states.write(transactionalId, coordinatorEpoch, next)
      return errorCode === ErrorCode.NONE
        ? { errorCode, producerId: next.producerId, producerEpoch: next.producerEpoch }
        : { errorCode, ...NO_PRODUCER }
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return { errorCode: error.code, ...NO_PRODUCER }
    }
  }

  /**
   * Checks only the producer id; `prepareIncrementEpoch` checks the epoch. The previous id is valid, too, if its epochs
   * are used up: the coordinator has replaced it, and the producer may not know that yet.
   */
  private isKnown(expected: ProducerIdAndEpoch, { metadata }: Coordinated): boolean {
    const { producerId, previousProducerId, producerEpoch } = metadata.fields
    if (producerEpoch === NO_EPOCH || expected.producerId === producerId) return true
    return expected.producerId === previousProducerId && metadata.isExhausted(expected.producerEpoch)
  }

  /**
   * During an open transaction Kafka does not check the epoch in an InitProducerId request. A fenced producer can
   * therefore abort its successor's transaction (TransactionCoordinator#prepareInitProducerIdTransit): a known
   * issue. The fix stale-epoch-fences corrects it: the request then fails with PRODUCER_FENCED.
   */
  private checkEpoch(
    { producerId, producerEpoch }: ProducerIdAndEpoch,
    { transactionalId, fields }: TransactionMetadata,
    sendOrder: number,
  ): void {
    if (producerId === fields.producerId && producerEpoch === fields.producerEpoch) return
    if (this.env.fixes.has('stale-epoch-fences')) throw new ApiError(ErrorCode.PRODUCER_FENCED)
    this.env.observe({ kind: 'stale-epoch-taken', transactionalId, sendOrder })
  }

  private prepareInit(
    { metadata }: Coordinated,
    timeoutMs: Millis,
    expected: ProducerIdAndEpoch | undefined,
    now: Millis,
    sendOrder: number,
  ): TransactionFields {
    if (
      metadata.isEpochExhausted &&
      (expected === undefined || expected.producerEpoch === metadata.fields.producerEpoch)
    ) {
      this.env.observe({ kind: 'mark', name: 'producer-epochs-exhausted' })
      return metadata.prepareRotation(this.newProducerId(), timeoutMs, now, expected !== undefined)
    }
    return raiseEpoch(this.env, metadata, timeoutMs, { expectedEpoch: expected?.producerEpoch, sendOrder }, now)
  }

  private newProducerId(): number {
    const producerId = this.o.nextProducerId()
    if (producerId === undefined) throw new ApiError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, 'no producer ids at hand')
    return producerId
  }

  // ---- partitions ----

  /**
   * Adds partitions to the producer's transaction. The first partition begins the transaction. `sender`: the requesting
   * connection, if it is that of the producer and not of a partition leader.
   */
  *addPartitions(
    transactionalId: string,
    producer: ProducerIdAndEpoch,
    partitions: PartitionSet,
    clientVersion: number,
    sender?: ProducerSender,
  ): Task<number> {
    try {
      if (transactionalId === '') throw new ApiError(ErrorCode.INVALID_REQUEST)
      const coordinated = this.states.find(transactionalId)
      if (coordinated === undefined) throw new ApiError(ErrorCode.INVALID_PRODUCER_ID_MAPPING)
      const { coordinatorEpoch, metadata } = coordinated
      // Check this first: under version 2 the producer may already know an id and epoch that are still pending here.
      if (metadata.pendingState !== undefined) throw new ApiError(ErrorCode.CONCURRENT_TRANSACTIONS)
      checkProducer(coordinated, producer)
      if (isPrepared(metadata.fields.state)) throw new ApiError(ErrorCode.CONCURRENT_TRANSACTIONS)
      const isOngoing = metadata.fields.state === 'Ongoing'
      if (sender !== undefined) checkLateAdd(this.env, transactionalId, sender, isOngoing)
      if (isOngoing && [...partitions.keys()].every(name => metadata.fields.partitions.has(name))) return ErrorCode.NONE
      const next = metadata.prepareAddPartitions(partitions, this.env.wallClock(), clientVersion)
      return yield* this.states.write(transactionalId, coordinatorEpoch, next)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return error.code
    }
  }

  /**
   * Checks whether the partitions are in the transaction. Returns an error code for each partition name. Pending
   * partitions do not count; the partition leader will verify again.
   */
  verifyPartitions(
    transactionalId: string,
    producer: ProducerIdAndEpoch,
    partitions: PartitionSet,
  ): Map<string, number> {
    const verdict = this.verify(transactionalId, producer)
    // No transaction is open in the epoch of the batch.
    if (verdict === ErrorCode.PRODUCER_FENCED || (typeof verdict !== 'number' && verdict.size === 0))
      this.env.observe({ kind: 'mark', name: 'batch-after-end-of-transaction' })
    return new Map(
      [...partitions.keys()].map(name => {
        if (typeof verdict === 'number') return [name, verdict]
        return [name, verdict.has(name) ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE]
      }),
    )
  }

  private verify(transactionalId: string, producer: ProducerIdAndEpoch): PartitionSet | number {
    try {
      if (transactionalId === '') throw new ApiError(ErrorCode.INVALID_REQUEST)
      const coordinated = this.states.find(transactionalId)
      if (coordinated === undefined) throw new ApiError(ErrorCode.INVALID_PRODUCER_ID_MAPPING)
      checkProducer(coordinated, producer)
      const { fields } = coordinated.metadata
      if (isPrepared(fields.state)) throw new ApiError(ErrorCode.CONCURRENT_TRANSACTIONS)
      return fields.partitions
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return error.code
    }
  }

  // ---- end of a transaction ----

  /** Decides the transaction. Returns when the decision is durable, before its markers are written. */
  *endTransaction(transactionalId: string, request: EndRequest): Task<Ended> {
    let coordinated: Coordinated | undefined
    let next: TransactionFields | undefined
    try {
      if (transactionalId === '') throw new ApiError(ErrorCode.INVALID_REQUEST)
      coordinated = this.states.find(transactionalId)
      if (coordinated === undefined) throw new ApiError(ErrorCode.INVALID_PRODUCER_ID_MAPPING)
      next = prepareEnd(coordinated.metadata, request, {
        now: this.env.wallClock(),
        defects: this.env.defects,
        nextProducerId: () => this.newProducerId(),
      })
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return { errorCode: error.code, ...NO_PRODUCER }
    }
    const { coordinatorEpoch, metadata } = coordinated
    if (next === undefined) return { errorCode: ErrorCode.NONE, ...producerOf(metadata.fields, request) }
    this.env.observe({
      kind: 'transaction-decided',
      transactionalId,
      commit: request.commit,
      isAsked: request.isFromClient,
    })
    const errorCode = yield* this.states.write(transactionalId, coordinatorEpoch, next)
    if (errorCode !== ErrorCode.NONE) {
      // The fence is not in the log, so the next fence must not raise the epoch once more.
      const now = this.states.lookUp(transactionalId)
      if (!request.isFromClient && typeof now === 'object' && now.coordinatorEpoch === coordinatorEpoch)
        now.metadata.hasFailedFence = true
      return { errorCode, ...NO_PRODUCER }
    }
    if (next.nextProducerId !== NO_PRODUCER_ID)
      this.env.observe({ kind: 'mark', name: 'transaction-ends-with-new-producer-id' })
    const complete = metadata.prepareComplete(this.env.wallClock())
    this.markers.add(coordinatorEpoch, metadata, complete)
    return { errorCode, ...producerOf(complete, request) }
  }

  /** The request by which the coordinator itself aborts the transaction of a fenced producer. */
  private fence(producerId: number, producerEpoch: number): EndRequest {
    return { producerId, producerEpoch, commit: false, isFromClient: false, clientVersion: this.o.transactionVersion() }
  }

  /** Treats the open transactions of these ids as if their timeouts were over. */
  timeOutEarly(transactionalIds: ReadonlySet<string>): void {
    this.env.spawn('transaction-abort', this.abortTimedOut(transactionalIds))
  }

  private *abortTimedOut(forced?: ReadonlySet<string>): Task<void> {
    const late = [...this.states.all()].filter(
      ({ metadata }) =>
        metadata.pendingState === undefined &&
        metadata.fields.state === 'Ongoing' &&
        (forced?.has(metadata.transactionalId) ?? this.ages.ageMs(metadata) > metadata.fields.timeoutMs),
    )
    for (const { metadata, coordinatorEpoch } of late) {
      yield* this.env.pause('transaction-timed-out')
      const { transactionalId } = metadata
      const current = this.states.lookUp(transactionalId)
      if (typeof current !== 'object' || current.coordinatorEpoch !== coordinatorEpoch || current.metadata !== metadata)
        continue
      if (metadata.pendingState !== undefined || metadata.fields.state !== 'Ongoing') continue
      this.env.observe({ kind: 'mark', name: 'transaction-timed-out' })
      const { timeoutMs } = metadata.fields
      const timeout = { transactionalId, timeoutMs, wallClock: this.env.wallClock() }
      this.env.observe({ kind: 'transaction-timed-out', ...timeout, ...(forced && { isForced: true }) })
      // Defect: the producer does not notice the abort. It continues in its epoch with what looks like a new
      // transaction.
      const epoch = metadata.prepareFence({ raisesEpoch: !this.env.defects.has('KAFKA-6119') })
      this.env.spawn('abort-timed-out', this.abandon(transactionalId, this.fence(metadata.fields.producerId, epoch)))
    }
  }

  private *abandon(transactionalId: string, request: EndRequest): Task<void> {
    yield* this.endTransaction(transactionalId, request)
  }

  private *every(intervalMs: Millis, round: () => Task<void>): Task<void> {
    for (;;) {
      yield* this.env.sleep(msToUs(intervalMs)).wait()
      yield* round()
    }
  }
}

function checkProducer({ metadata: { fields } }: Coordinated, { producerId, producerEpoch }: ProducerIdAndEpoch): void {
  if (fields.producerId !== producerId) throw new ApiError(ErrorCode.INVALID_PRODUCER_ID_MAPPING)
  if (fields.producerEpoch !== producerEpoch) throw new ApiError(ErrorCode.PRODUCER_FENCED)
}

/** The producer id and epoch that a version 2 client uses from now on; -1 for older clients, which keep theirs. */
function producerOf({ producerId, producerEpoch }: TransactionFields, request: EndRequest): ProducerIdAndEpoch {
  return supportsEpochBump(request.clientVersion) ? { producerId, producerEpoch } : NO_PRODUCER
}
