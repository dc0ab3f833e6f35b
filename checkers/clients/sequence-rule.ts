/**
 * One producer id, epoch and sequence number never carry different records, if the first of them may have been stored.
 * A broker would take the second for a retry, acknowledge it, and not store it.
 */
import type { Micros } from '../../src/base/time.ts'
import { recordName } from '../../src/history/record-name.ts'
import { ErrorCode } from '../../src/kafka/protocol/errors.ts'
import { refusesBeforeAppend } from '../../src/kafka/protocol/produce-errors.ts'
import {
  baseSequenceOf,
  crcOf,
  isValidBatch,
  producerEpochOf,
  producerIdOf,
  readRecords,
  recordCountOf,
} from '../../src/kafka/protocol/records/record-batch.ts'
import { type Answered, type Asked, entry } from '../invariants/rules/watch.ts'
import type { ClientWire, ReportRule, WireClient } from './client-wire.ts'

/** A broker remembers five batches of a producer. Each may have been sent several times. */
const REMEMBERED = 16
const HEADER_BYTES = 61

interface Attempt {
  readonly exchange: Asked<'Produce'>
  readonly bytes: Uint8Array
  readonly sequence: number
  readonly end: number
  readonly time: Micros
}

export class SequenceRule {
  private readonly wire: ClientWire
  private readonly report: ReportRule
  /** By client and partition, the latest attempts that may have been stored. */
  private readonly attempts = new Map<WireClient, Map<string, Attempt[]>>()

  constructor(wire: ClientWire, report: ReportRule) {
    this.wire = wire
    this.report = report
    wire.watch.sent('Produce', exchange => {
      for (const topic of exchange.request.topicData)
        for (const { index, records } of topic.partitionData)
          if (records !== null && records.length >= HEADER_BYTES && producerIdOf(records, 0) >= 0)
            this.sends(exchange, wire.keyOf(topic, index), records)
    })
    wire.watch.responded('Produce', exchange => this.forgetRefused(exchange))
    wire.watch.delivered('InitProducerId', exchange => this.forgetGivenAgain(exchange))
  }

  private sends(exchange: Asked<'Produce'>, key: string, bytes: Uint8Array): void {
    const client = this.wire.clientOf(exchange)
    const own = entry(this.attempts, client, () => new Map())
    const attempts = entry(own, key, () => [])
    const sequence = baseSequenceOf(bytes, 0)
    const attempt = { exchange, bytes, sequence, end: sequence + recordCountOf(bytes, 0), time: exchange.sentAt }
    const earlier = attempts.findLast(other => mayConflict(other, attempt))
    if (earlier !== undefined) this.compare(client, key, earlier, attempt)
    if (attempts.push(attempt) > REMEMBERED) attempts.shift()
  }

  /** Bytes are not enough, because some libraries give a retry new timestamps. */
  private compare(client: WireClient, key: string, earlier: Attempt, later: Attempt): void {
    const first = namesIn(earlier)
    const second = namesIn(later)
    const before = (at: number): string | undefined => first[later.sequence + at - earlier.sequence]
    const at = second.findIndex((name, index) => (before(index) ?? name) !== name)
    if (at < 0) return
    const producer = `producer id ${producerIdOf(later.bytes, 0)} and epoch ${producerEpochOf(later.bytes, 0)}`
    const sequence = `sequence number ${later.sequence + at}`
    const text = `${client.host} sends record ${before(at)} to ${key} with ${producer}, and ${sequence}.`
    this.report({
      rule: 'sequence-reused',
      client,
      key,
      records: second,
      what: `sends record ${second[at]} to ${key} with ${sequence}, which it has used for record ${before(at)}`,
      before: [{ time: earlier.time, text }],
    })
  }

  /**
   * A new producer begins at sequence number 0, and cannot know what an earlier producer has sent. If a coordinator
   * that has lost records gives it an epoch that was used before, the cluster is at fault, not the client.
   */
  private forgetGivenAgain(exchange: Answered<'InitProducerId'>): void {
    const { errorCode, producerId, producerEpoch } = exchange.response
    const own = this.attempts.get(this.wire.clientOf(exchange))
    if (own === undefined || errorCode !== ErrorCode.NONE || exchange.request.producerId >= 0) return
    const isKept = ({ bytes }: Attempt): boolean =>
      producerIdOf(bytes, 0) !== producerId || producerEpochOf(bytes, 0) < producerEpoch
    for (const [key, attempts] of own) own.set(key, attempts.filter(isKept))
  }

  private forgetRefused(exchange: Answered<'Produce'>): void {
    for (const topic of exchange.response.responses)
      for (const { index, errorCode } of topic.partitionResponses) {
        if (errorCode === ErrorCode.NONE || !refusesBeforeAppend(errorCode)) continue
        const own = this.attempts.get(this.wire.clientOf(exchange))
        const key = this.wire.keyOf(topic, index)
        const attempts = own?.get(key) ?? []
        const refused = attempts.find(one => one.exchange === exchange)
        // No record of a fenced epoch is acknowledged any more, whatever its sequence number. The Java client gives
        // the numbers of the refused batch to the next (TxnPartitionEntry#adjustSequencesDueToFailedBatch).
        const isFenced = errorCode === ErrorCode.INVALID_PRODUCER_EPOCH || errorCode === ErrorCode.PRODUCER_FENCED
        const isKept = (one: Attempt): boolean =>
          one.exchange !== exchange && !(isFenced && refused !== undefined && haveOneEpoch(one, refused))
        // A broker that does not know the producer has none of its batches, and expects sequence number 0.
        own?.set(key, errorCode === ErrorCode.UNKNOWN_PRODUCER_ID ? [] : attempts.filter(isKept))
      }
  }
}

const mayConflict = (a: Attempt, b: Attempt): boolean =>
  a.sequence < b.end && b.sequence < a.end && crcOf(a.bytes, 0) !== crcOf(b.bytes, 0) && haveOneEpoch(a, b)

const haveOneEpoch = (a: Attempt, b: Attempt): boolean =>
  producerEpochOf(a.bytes, 0) === producerEpochOf(b.bytes, 0) && producerIdOf(a.bytes, 0) === producerIdOf(b.bytes, 0)

/** Empty for bytes that are no records, which a broker refuses. */
function namesIn({ bytes }: Attempt): readonly string[] {
  try {
    return isValidBatch(bytes, 0) ? readRecords(bytes, 0).map(recordName) : []
  } catch {
    return []
  }
}
