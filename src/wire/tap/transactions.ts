/**
 * Transactional producers outside: their transactional ids, which of them were fenced, and what each transaction wrote.
 */
import type { Frame } from '../../env/network.ts'
import type { RecordedOperation } from '../../history/history-recorder.ts'
import { ErrorCode, errorName, isRetriable } from '../../protocol/errors.ts'
import type {
  AddOffsetsToTxnRequest,
  AddOffsetsToTxnResponse,
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
  EndTxnRequest,
  EndTxnResponse,
  InitProducerIdRequest,
  InitProducerIdResponse,
} from '../../protocol/generated/types.ts'
import type { Outcome } from './sent-batch.ts'
import type { TakeResponse, TappedClient } from './tap.ts'
import { Transaction } from './transaction.ts'

/** The name of a producer id and epoch in maps. */
export const producerName = (id: number, epoch: number): string => `${id}/${epoch}`

/** One producer instance, which may get several epochs. */
interface Producer {
  readonly name: string
  readonly transactionalId: string
  /** Its newest producer id and epoch. */
  current: string
  transaction: Transaction | undefined
  isFenced: boolean
}

/**
 * Errors after which a producer no longer owns its transactional id. Coordinators return the last one to old clients.
 */
const LOST_ID: ReadonlySet<number> = new Set([
  ErrorCode.PRODUCER_FENCED,
  ErrorCode.INVALID_PRODUCER_ID_MAPPING,
  ErrorCode.INVALID_PRODUCER_EPOCH,
])

export class Transactions {
  private readonly producers = new Map<string, Producer>()
  private count = 0

  initProducerId({ body }: Frame, client: TappedClient): TakeResponse | undefined {
    const {
      transactionalId,
      transactionTimeoutMs: timeoutMs,
      producerId,
      producerEpoch,
    } = body as InitProducerIdRequest
    if (transactionalId === null) return undefined
    const before = this.producers.get(producerName(producerId, producerEpoch))
    const name = before?.name ?? `${client.host}/${++this.count}`
    const init = client.history.invoke('init-transactions', { transactionalId, producer: name, timeoutMs })
    return response => {
      if (response === undefined) return init.info('no answer')
      const { errorCode, ...given } = response as InitProducerIdResponse
      if (errorCode !== 0) return init.fail(errorName(errorCode))
      init.ok(null)
      this.abortOthers(transactionalId)
      const current = producerName(given.producerId, given.producerEpoch)
      this.producers.set(current, { name, transactionalId, current, transaction: undefined, isFenced: false })
    }
  }

  /** AddPartitionsToTxn of clients, which is version 3 at most: the transaction begins at its coordinator. */
  addPartitions({ body }: Frame, client: TappedClient): TakeResponse {
    const request = body as AddPartitionsToTxnRequest
    const key = producerName(request.v3AndBelowProducerId, request.v3AndBelowProducerEpoch)
    this.transactionOf(key, client)
    return response => {
      const topics = (response as AddPartitionsToTxnResponse | undefined)?.resultsByTopicV3AndBelow ?? []
      for (const { resultsByPartition } of topics)
        for (const { partitionErrorCode } of resultsByPartition) this.noteError(key, client, partitionErrorCode)
    }
  }

  addOffsets({ body }: Frame, client: TappedClient): TakeResponse {
    const { producerId, producerEpoch } = body as AddOffsetsToTxnRequest
    const key = producerName(producerId, producerEpoch)
    this.transactionOf(key, client)
    return response => this.noteError(key, client, (response as AddOffsetsToTxnResponse | undefined)?.errorCode ?? 0)
  }

  /** Records that a producer sends in its transaction. */
  send(producer: string, client: TappedClient, log: string, names: readonly string[]): Outcome {
    return this.transactionOf(producer, client).send(client, log, names)
  }

  /** Offsets that a producer commits in its transaction. */
  commitOffsets(producer: string, client: TappedClient, commit: RecordedOperation): void {
    this.transactionOf(producer, client).commitOffsets(commit)
  }

  /** An answer to a producer: it may learn that it was fenced. */
  private noteError(key: string, { history }: TappedClient, errorCode: number): void {
    const producer = this.producers.get(key)
    // A request of an earlier epoch that comes late says nothing about the producer.
    if (!LOST_ID.has(errorCode) || producer === undefined || producer.isFenced || producer.current !== key) return
    producer.isFenced = true
    const value = { transactionalId: producer.transactionalId, producer: producer.name }
    history.invoke('fenced', value).ok(value)
  }

  endTransaction({ body }: Frame, client: TappedClient): TakeResponse {
    const { producerId, producerEpoch, committed } = body as EndTxnRequest
    const key = producerName(producerId, producerEpoch)
    const producer = this.producers.get(key)
    const transaction = producer?.transaction
    if (committed && transaction !== undefined) transaction.openCommits++
    return response => {
      if (response === undefined) return
      const { errorCode, ...next } = response as EndTxnResponse
      // The coordinator may have committed all the same, and the client asks again.
      if (isRetriable(errorCode)) return
      if (committed && transaction !== undefined) transaction.openCommits--
      if (producer !== undefined && producer.transaction === transaction) {
        producer.transaction = undefined
        if (errorCode !== 0) transaction?.failed(errorName(errorCode))
        else if (committed) transaction?.committed()
        else transaction?.failed('aborted', true)
      }
      this.noteError(key, client, errorCode)
      // Since KIP-890 every transaction has an epoch of its own.
      if (errorCode === 0 && producer !== undefined && next.producerId >= 0) {
        producer.current = producerName(next.producerId, next.producerEpoch)
        this.producers.set(producer.current, producer)
      }
    }
  }

  /** Nothing follows any more. */
  finish(): void {
    for (const producer of this.producers.values()) {
      producer.transaction?.failed('not ended')
      producer.transaction = undefined
    }
  }

  /** A new producer with the id ends the transaction of its predecessor. */
  private abortOthers(transactionalId: string): void {
    for (const producer of this.producers.values()) {
      if (producer.transactionalId !== transactionalId) continue
      producer.transaction?.failed('a newer producer has the transactional id')
      producer.transaction = undefined
    }
  }

  private transactionOf(key: string, client: TappedClient): Transaction {
    let producer = this.producers.get(key)
    if (producer === undefined) {
      producer = { name: key, transactionalId: '', current: key, transaction: undefined, isFenced: false }
      this.producers.set(key, producer)
    }
    return (producer.transaction ??= new Transaction(client, producer.name))
  }
}
