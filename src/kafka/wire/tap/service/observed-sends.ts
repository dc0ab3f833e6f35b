/** Produce requests of a service. */
import { type OfLine, sendRequest } from '../../../../simulator/api/observations/service.ts'
import { ErrorCode, errorName } from '../../../protocol/errors.ts'
import {
  baseSequenceOf,
  batchPositions,
  producerIdOf,
  readRecords,
  recordCountOf,
} from '../../../protocol/records/record-batch.ts'
import { type Decoded, recordText } from '../../../protocol/records/record-text.ts'
import { unlessMalformed, type WriteResult, type Written } from '../decode.ts'
import type { TappedExchange, Subscriber } from '../tap.ts'
import type { ServiceContext } from './observed-service.ts'

interface SentBatch {
  readonly topic: string
  readonly partition: number
  readonly count: number
  readonly producerId: number
  readonly baseSequence: number
}

/** What became of the earlier attempts to send a batch. */
interface Attempts {
  count: number
  errorCode: number
}

export class ObservedSends implements Subscriber<string> {
  private readonly context: ServiceContext
  private count = 0
  /** Batches of idempotent producers without a success, by producer, sequence and partition. */
  private readonly attempts = new Map<string, Attempts>()

  constructor(context: ServiceContext) {
    this.context = context
  }

  write({ request: { partitions }, onResponse }: TappedExchange<'write'>): void {
    const sent = new Map<Written, SentBatch>()
    for (const written of partitions) {
      const { records } = written
      if (records === null || batchPositions(records).length === 0) continue
      sent.set(written, {
        ...this.context.partition(written),
        count: recordCountOf(records, 0),
        producerId: producerIdOf(records, 0),
        baseSequence: baseSequenceOf(records, 0),
      })
    }
    const line = this.context.line()
    const id = this.count++
    this.observeSent(id, partitions, line)
    for (const batch of sent.values()) this.observeRetry(batch)
    onResponse(results => {
      for (const result of results) {
        const batch = sent.get(result.written)
        if (batch === undefined) continue
        this.settle(batch, result.errorCode)
        if (this.context.env.isTraced) this.observeAnswer(id, batch, result, line)
      }
    })
  }

  private observeSent(id: number, partitions: readonly Written[], line: OfLine): void {
    const { env } = this.context
    if (!env.isTraced) return
    const batches = partitions.map(({ records, ...named }) => {
      const place = this.context.partition(named)
      const decoded = this.context.decoderOf(place.topic)
      const texts = records === null ? [] : batchPositions(records).flatMap(at => textsOf(records, at, decoded))
      return { ...place, records: texts }
    })
    env.cause = env.observe({ kind: 'service-sent', id, batches, ...line })
  }

  /** Batches of producers without an id cannot be told from others. */
  private observeRetry(batch: SentBatch): void {
    if (batch.producerId < 0) return
    const { topic, partition, producerId, baseSequence } = batch
    const name = nameOf(batch)
    const earlier = this.attempts.get(name)
    if (earlier === undefined) {
      this.attempts.set(name, { count: 1, errorCode: ErrorCode.REQUEST_TIMED_OUT })
      return
    }
    const { errorCode, count: attempt } = earlier
    this.context.env.observe({
      kind: 'client-retry',
      topic,
      partition,
      errorCode,
      producerId,
      baseSequence,
      attempt,
    })
    earlier.count++
    earlier.errorCode = ErrorCode.REQUEST_TIMED_OUT
  }

  private settle(batch: SentBatch, errorCode: number): void {
    const attempts = this.attempts.get(nameOf(batch))
    if (errorCode === 0 || errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) this.attempts.delete(nameOf(batch))
    else if (attempts !== undefined) attempts.errorCode = errorCode
  }

  private observeAnswer(
    id: number,
    { topic, partition, count }: SentBatch,
    { errorCode, baseOffset }: WriteResult,
    line: OfLine,
  ): void {
    const { env } = this.context
    if (errorCode !== 0) {
      const request = sendRequest(`${topic}-${partition}`)
      env.observe({ kind: 'service-refused', request, error: errorName(errorCode), ...line })
    } else if (baseOffset >= 0) {
      const lastOffset = baseOffset + count - 1
      env.observe({ kind: 'service-stored', id, topic, partition, firstOffset: baseOffset, lastOffset, ...line })
    }
  }
}

const nameOf = ({ producerId, baseSequence, topic, partition }: SentBatch): string =>
  `${producerId} ${baseSequence} ${topic}-${partition}`

/** Empty for bytes that are no records: the broker refuses them. */
const textsOf = (records: Uint8Array, at: number, decoded: Decoded | undefined): string[] =>
  unlessMalformed(() =>
    readRecords(records, at).map(({ key, value, headers }) => recordText(key, value, decoded, headers)),
  ) ?? []
