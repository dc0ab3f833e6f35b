/**
 * The transactional ids that this broker coordinates: an in-memory copy of the partitions of `__transaction_state` that
 * it leads (Kafka: TransactionStateManager). A transition is written first, and applied when the record is
 * acknowledged. It is applied only if this broker still leads in the same coordinator epoch (the leader epoch).
 *
 * From the decision to the acknowledgement the transition is pending. Other requests then get CONCURRENT_TRANSACTIONS.
 */
import { partitionForId } from '../../../base/java-hash.ts'
import { Turn, type Task } from '../../../base/task.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { coordinatorError } from '../coordinator-errors.ts'
import { TRANSACTION_TOPIC } from '../internal-topics.ts'
import type { EndRequest } from './end-transaction.ts'
import { loadTransactions, type LoadedTransactions } from './load-transactions.ts'
import { LAST_EPOCH, TransactionMetadata } from './transaction-metadata.ts'
import type { TransactionFields } from './transaction-metadata.ts'
import { isFinished } from './transaction-state.ts'
import { TransactionWriter, type TransactionWriterOptions } from './transaction-writer.ts'

/** Replaces Short.MAX_VALUE in simulations where epochs run out. */
const FEW_EPOCHS = 6

export interface Coordinated {
  readonly coordinatorEpoch: number
  readonly metadata: TransactionMetadata
}

interface LedPartition {
  readonly coordinatorEpoch: number
  readonly ids: Map<string, TransactionMetadata>
}

export class TransactionStates {
  private readonly env: Env
  private readonly o: TransactionWriterOptions
  private readonly writer: TransactionWriter
  private readonly epochLimit: number
  private readonly led = new Map<number, LedPartition>()
  /** The epochs in which each partition is being loaded, in ascending order, each with the end of its load. */
  private readonly loading = new Map<number, Map<number, Turn>>()
  private isShutDown = false

  constructor(env: Env, o: TransactionWriterOptions) {
    this.env = env
    this.o = o
    this.writer = new TransactionWriter(env, o)
    this.epochLimit = env.buggify.has('few-epochs') ? FEW_EPOCHS : LAST_EPOCH
  }

  partitionFor(transactionalId: string): number {
    return partitionForId(transactionalId, this.o.server.transactionStateLogNumPartitions)
  }

  get isLoading(): boolean {
    return this.loading.size > 0
  }

  /** All transactional ids that are coordinated here, one partition after another. */
  *all(): Iterable<Coordinated> {
    for (const { coordinatorEpoch, ids } of this.led.values())
      for (const metadata of ids.values()) yield { coordinatorEpoch, metadata }
  }

  /**
   * Returns undefined for an unused id.
   * @throws ApiError COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR
   */
  find(transactionalId: string): Coordinated | undefined {
    const { coordinatorEpoch, ids } = this.require(transactionalId)
    const metadata = ids.get(transactionalId)
    return metadata === undefined ? undefined : { coordinatorEpoch, metadata }
  }

  /**
   * Returns the existing metadata, or creates it. Writes nothing.
   * @throws ApiError as `find`
   */
  findOrCreate(transactionalId: string, fields: TransactionFields): Coordinated {
    const { coordinatorEpoch, ids } = this.require(transactionalId)
    let metadata = ids.get(transactionalId)
    if (metadata === undefined)
      ids.set(transactionalId, (metadata = new TransactionMetadata(transactionalId, fields, this.epochLimit)))
    return { coordinatorEpoch, metadata }
  }

  private require(transactionalId: string): LedPartition {
    const partition = this.partitionFor(transactionalId)
    if (this.loading.has(partition)) throw new ApiError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
    const led = this.led.get(partition)
    if (led === undefined) throw new ApiError(ErrorCode.NOT_COORDINATOR)
    return led
  }

  /** Like `find`, but returns the error code instead of throwing. */
  lookUp(transactionalId: string): Coordinated | number | undefined {
    try {
      return this.find(transactionalId)
    } catch (error) {
      if (error instanceof ApiError) return error.code
      throw error
    }
  }

  // ---- transitions ----

  /**
   * Writes a transition that was prepared in `coordinatorEpoch`, waits for its acknowledgement, and applies it. Returns
   * NONE or the error for the client. After an error the transition is dropped, unless `keepsPendingOn` returns true
   * because the caller will retry.
   */
  *write(
    transactionalId: string,
    coordinatorEpoch: number,
    next: TransactionFields,
    keepsPendingOn: (errorCode: number) => boolean = () => false,
  ): Task<number> {
    const before = this.lookUp(transactionalId)
    if (typeof before === 'number') return before
    if (before === undefined || before.coordinatorEpoch !== coordinatorEpoch) return ErrorCode.NOT_COORDINATOR
    const { status, offset } = yield* this.writer.write(this.partitionFor(transactionalId), transactionalId, next)
    yield* this.env.pause('transaction-acknowledged')
    if (status !== ErrorCode.NONE) {
      const errorCode = forClient(status)
      const failed = this.lookUp(transactionalId)
      if (typeof failed === 'object' && failed.coordinatorEpoch === coordinatorEpoch && !keepsPendingOn(errorCode))
        failed.metadata.clearPending()
      return errorCode
    }
    const now = this.lookUp(transactionalId)
    if (typeof now === 'number') return now
    if (now === undefined || now.coordinatorEpoch !== coordinatorEpoch) return ErrorCode.NOT_COORDINATOR
    now.metadata.complete(next)
    this.observe(transactionalId, coordinatorEpoch, offset, next)
    return ErrorCode.NONE
  }

  /**
   * Confirms an error that the coordinator derived from its memory. The two errors below reject a producer id or epoch,
   * which the producer may have received from a newer coordinator. Kafka does not check whether this broker still is
   * the coordinator: a known issue. The fix deposed-coordinator-answers corrects it: the coordinator first writes
   * a tombstone for the empty id, which no producer uses, and returns the error only if that record is acknowledged.
   */
  *confirmed(transactionalId: string, errorCode: number, end?: EndRequest): Task<number> {
    if (errorCode !== ErrorCode.INVALID_PRODUCER_ID_MAPPING && errorCode !== ErrorCode.PRODUCER_FENCED) return errorCode
    const partition = this.partitionFor(transactionalId)
    const led = this.led.get(partition)
    if (led === undefined) return errorCode
    if (this.env.fixes.has('deposed-coordinator-answers'))
      return (yield* this.writer.writeTombstones(partition, [''])).status === ErrorCode.NONE
        ? errorCode
        : ErrorCode.NOT_COORDINATOR
    const found = this.lookUp(transactionalId)
    const fields = typeof found === 'object' && errorCode === ErrorCode.PRODUCER_FENCED && found.metadata.fields
    this.env.observe({
      kind: 'coordinator-read',
      topic: TRANSACTION_TOPIC,
      partition,
      coordinatorEpoch: led.coordinatorEpoch,
      ...(end &&
        fields && {
          fencedEnd: {
            clientVersion: end.clientVersion,
            state: fields.state,
            hasCurrentEpoch: end.producerEpoch === fields.producerEpoch,
          },
        }),
    })
    return errorCode
  }

  // ---- leadership ----

  /**
   * Loads the partition, unless it is already loaded or loading in this epoch. `onLoaded` gets the decided transactions
   * that still need markers. Returns whether loading has begun.
   */
  load(partition: number, coordinatorEpoch: number, onLoaded: (prepared: readonly Coordinated[]) => void): boolean {
    if (
      this.led.get(partition)?.coordinatorEpoch === coordinatorEpoch ||
      this.loading.get(partition)?.has(coordinatorEpoch) === true
    )
      return false
    const epochs = this.loading.get(partition) ?? new Map<number, Turn>()
    const previous = [...epochs.values()].at(-1)
    const ended = new Turn()
    this.loading.set(partition, epochs.set(coordinatorEpoch, ended))
    const read = this.read(partition, coordinatorEpoch, previous, onLoaded)
    this.env.spawn('load-transactions', completeAfter(read, ended))
    return true
  }

  /**
   * Kafka runs all loads on one thread (the scheduler of TransactionStateManager), so the state of an older epoch never
   * replaces that of a newer one. Unlike Kafka, loads read at the same time. A load only waits for `previous`, the load
   * of its partition in an older epoch, before its state is used.
   */
  private *read(
    partition: number,
    coordinatorEpoch: number,
    previous: Turn | undefined,
    onLoaded: (prepared: readonly Coordinated[]) => void,
  ): Task<void> {
    const isCurrent = (): boolean => !this.isShutDown && this.loading.get(partition)?.has(coordinatorEpoch) === true
    const loaded = yield* loadTransactions(this.env, this.o, partition, this.epochLimit, isCurrent)
    const { ids, offsets, lastOffset } = loaded
    if (previous !== undefined && isCurrent()) yield* previous.wait()
    if (!isCurrent()) return
    if (!loaded.isWhole) {
      // Leadership has moved, and `unload` will follow soon, or the log is unreadable. Kafka serves requests from the
      // partial state: a known issue.
      if (this.env.fixes.has('half-loaded-coordinator')) return
      this.observeHalfLoaded(partition, coordinatorEpoch, loaded)
    }
    // Kafka serves requests before the loaded records are replicated. It may then verify partitions of a transaction
    // whose record is lost later: a known issue.
    const isUnreplicated = lastOffset >= this.highWatermark(partition)
    if (
      isUnreplicated &&
      this.env.fixes.has('verified-before-replication') &&
      (!(yield* this.writer.awaitReplication(partition, coordinatorEpoch, lastOffset)) || !isCurrent())
    )
      return
    this.led.set(partition, { coordinatorEpoch, ids })
    this.doneLoading(partition, coordinatorEpoch)
    this.env.observe({ kind: 'coordinator-loaded', topic: TRANSACTION_TOPIC, partition, coordinatorEpoch, lastOffset })
    const highWatermark = this.highWatermark(partition)
    for (const [transactionalId, { fields }] of ids)
      this.observe(transactionalId, coordinatorEpoch, offsets.get(transactionalId)!, fields, highWatermark)
    const prepared = [...ids.values()]
      .filter(({ fields: { state } }) => state === 'PrepareCommit' || state === 'PrepareAbort')
      .map(metadata => ({ coordinatorEpoch, metadata }))
    if (prepared.some(({ metadata: { transactionalId } }) => offsets.get(transactionalId)! >= highWatermark)) {
      // Kafka does not wait, although these decisions can still be lost: a known issue
      // (markers-before-replication).
      this.env.observe({ kind: 'mark', name: 'unreplicated-decision-resumed' })
      if (
        this.env.fixes.has('markers-before-replication') &&
        !(yield* this.writer.awaitReplication(partition, coordinatorEpoch, lastOffset))
      )
        return
    }
    onLoaded(prepared)
  }

  private observeHalfLoaded(partition: number, coordinatorEpoch: number, loaded: LoadedTransactions): void {
    this.env.observe({
      kind: 'coordinator-half-loaded',
      partition,
      coordinatorEpoch,
      lastOffset: loaded.lastOffset,
      partitions: [...new Set([...loaded.ids.values()].flatMap(({ fields }) => [...fields.partitions.keys()]))],
    })
  }

  private highWatermark(partition: number): number {
    return this.o.stateLogs.leading(TRANSACTION_TOPIC, partition)?.highWatermark ?? 0
  }

  /**
   * This broker stops serving the partition, because another broker leads it in `coordinatorEpoch`. Loading stops for
   * all epochs up to that epoch. Without `coordinatorEpoch`, this broker has no replica of the partition any more, and
   * loading stops for all epochs.
   */
  unload(partition: number, coordinatorEpoch: number | undefined): void {
    if (coordinatorEpoch === undefined) this.loading.delete(partition)
    else this.doneLoading(partition, coordinatorEpoch)
    const led = this.led.get(partition)
    if (led === undefined) return
    this.led.delete(partition)
    this.env.observe({
      kind: 'coordinator-unloaded',
      topic: TRANSACTION_TOPIC,
      partition,
      coordinatorEpoch: led.coordinatorEpoch,
    })
  }

  /**
   * Kafka lets a load finish before it closes the logs (TransactionCoordinator#shutdown), so no partial state results.
   * Unlike Kafka, this abandons the load. The next coordinator sends the markers that are missing.
   */
  shutdown(): void {
    this.isShutDown = true
  }

  /** Includes older epochs: under a fix, their loads may have ended without a state. */
  private doneLoading(partition: number, coordinatorEpoch: number): void {
    const epochs = this.loading.get(partition)
    if (epochs === undefined) return
    for (const epoch of epochs.keys()) if (epoch <= coordinatorEpoch) epochs.delete(epoch)
    if (epochs.size === 0) this.loading.delete(partition)
  }

  // ---- expiry ----

  /** Writes tombstones for ids that were not used for `transactional.id.expiration.ms`, and removes them. */
  *removeExpired(): Task<void> {
    for (const [partition, led] of this.led) {
      const oldest = this.env.wallClock() - this.o.server.transactionalIdExpirationMs
      const expired = [...led.ids.values()].filter(
        ({ pendingState, fields }) =>
          pendingState === undefined && isFinished(fields.state) && fields.updatedMs <= oldest,
      )
      if (expired.length === 0) continue
      const epochs = expired.map(metadata => metadata.prepareDead().producerEpoch)
      const { status: errorCode, offset } = yield* this.writer.writeTombstones(
        partition,
        expired.map(({ transactionalId }) => transactionalId),
      )
      yield* this.env.pause('transactional-ids-expired')
      expired.forEach((metadata, index) => {
        const current = this.led.get(partition)
        if (current !== led || current.ids.get(metadata.transactionalId) !== metadata) return
        if (
          errorCode === ErrorCode.NONE &&
          metadata.pendingState === 'Dead' &&
          metadata.fields.producerEpoch === epochs[index]
        ) {
          led.ids.delete(metadata.transactionalId)
          this.env.observe({ kind: 'mark', name: 'transactional-id-expired' })
          this.observe(metadata.transactionalId, led.coordinatorEpoch, offset, { ...metadata.fields, state: 'Dead' })
        } else {
          metadata.clearPending()
        }
      })
    }
  }

  /** `highWatermark`: Infinity for a record that was acknowledged, because it is replicated. */
  private observe(
    transactionalId: string,
    coordinatorEpoch: number,
    offset: number,
    fields: TransactionFields,
    highWatermark = Infinity,
  ): void {
    const { state, producerId, producerEpoch, nextProducerId, clientVersion } = fields
    this.env.observe({
      kind: 'transaction-state',
      transactionalId,
      coordinatorEpoch,
      offset,
      isReplicated: offset < highWatermark,
      state,
      producerId,
      producerEpoch,
      nextProducerId,
      clientVersion,
      partitions: [...fields.partitions.keys()],
    })
  }
}

function* completeAfter(task: Task<void>, ended: Turn): Task<void> {
  yield* task
  ended.complete()
}

/**
 * Translates log errors for the client. This includes errors after the append, because the record may still be lost
 * (TransactionStateManager#appendTransactionToLog).
 */
function forClient(errorCode: number): number {
  return errorCode === ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND
    ? ErrorCode.COORDINATOR_NOT_AVAILABLE
    : coordinatorError(errorCode)
}
