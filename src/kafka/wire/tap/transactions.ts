/**
 * Transactional producers outside: their transactional ids, which of them were fenced, and what each transaction wrote.
 */
import type { RecordedOperation } from '../../../history/history-recorder.ts'
import { ErrorCode, errorName, isRetriable } from '../../protocol/errors.ts'
import type { BatchOutcome } from './sent-batch.ts'
import type { TappedClient } from './session-tap.ts'
import type { TappedExchange, Subscriber } from './tap.ts'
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

export class TappedTransactions implements Subscriber<TappedClient> {
  private readonly producers = new Map<string, Producer>()
  private count = 0

  initProducerId({ request, onResponse, onLost }: TappedExchange<'initProducerId'>, client: TappedClient): void {
    const { transactionalId, transactionTimeoutMs: timeoutMs, producerId, producerEpoch } = request
    if (transactionalId === null) return
    const before = this.producers.get(producerName(producerId, producerEpoch))
    const name = before?.name ?? `${client.host}/${++this.count}`
    const init = client.history.invoke('init-transactions', { transactionalId, producer: name, timeoutMs })
    onLost(() => init.info('no answer'))
    onResponse(({ errorCode, ...given }) => {
      if (errorCode !== 0) return init.fail(errorName(errorCode))
      init.ok(null)
      this.abortOthers(transactionalId)
      const current = producerName(given.producerId, given.producerEpoch)
      this.producers.set(current, { name, transactionalId, current, transaction: undefined, isFenced: false })
    })
  }

  /** AddPartitionsToTxn of clients, which is version 3 at most: the transaction begins at its coordinator. */
  addPartitionsToTxn({ request, onResponse }: TappedExchange<'addPartitionsToTxn'>, client: TappedClient): void {
    const key = producerName(request.v3AndBelowProducerId, request.v3AndBelowProducerEpoch)
    this.transactionOf(key, client)
    onResponse(({ resultsByTopicV3AndBelow: topics }) => {
      for (const { resultsByPartition } of topics)
        for (const { partitionErrorCode } of resultsByPartition) this.noteError(key, client, partitionErrorCode)
    })
  }

  addOffsetsToTxn({ request, onResponse }: TappedExchange<'addOffsetsToTxn'>, client: TappedClient): void {
    const key = producerName(request.producerId, request.producerEpoch)
    this.transactionOf(key, client)
    onResponse(({ errorCode }) => this.noteError(key, client, errorCode))
  }

  /** Records that a producer sends in its transaction. */
  send(producer: string, client: TappedClient, log: string, names: readonly string[]): BatchOutcome {
    return this.transactionOf(producer, client).send(client, log, names)
  }

  /** Offsets that a producer commits in its transaction. */
  commitOffsets(producer: string, client: TappedClient, commit: RecordedOperation): void {
    this.transactionOf(producer, client).commitOffsets(commit)
  }

  /** A response to a producer: it may learn that it was fenced. */
  private noteError(key: string, { history }: TappedClient, errorCode: number): void {
    const producer = this.producers.get(key)
    // A request of an earlier epoch that comes late says nothing about the producer.
    if (!LOST_ID.has(errorCode) || producer === undefined || producer.isFenced || producer.current !== key) return
    producer.isFenced = true
    const value = { transactionalId: producer.transactionalId, producer: producer.name }
    history.invoke('fenced', value).ok(value)
  }

  endTxn({ request, onResponse }: TappedExchange<'endTxn'>, client: TappedClient): void {
    const { producerId, producerEpoch, committed } = request
    const key = producerName(producerId, producerEpoch)
    const producer = this.producers.get(key)
    const transaction = producer?.transaction
    if (committed && transaction !== undefined) transaction.openCommits++
    onResponse(({ errorCode, ...next }) => {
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
    })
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
