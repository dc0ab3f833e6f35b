/**
 * Builds by hand the trace of a service that reads the topic `orders` and writes `bills`, for tests of its stories.
 * Times are in microseconds.
 */
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { buildBatch, crcOf, lastOffsetOf, stampOffsets } from '../../../src/kafka/protocol/records/record-batch.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

export class ServiceTrace {
  /** The leader asks the transaction coordinator first, so an append does not directly follow from its request. */
  verifiesPartitions = false
  readonly trace = new ColumnarTrace()
  /** The source line of each send. It is null for a real process, whose lines are unknown. */
  lineOfSends: string | null = 'billing.js:12'
  /** The broker treats a batch with an offset below this one as a duplicate. */
  duplicatesBelow = 0
  /** The broker that gets requests. Another one that has got some keeps its log, as a deposed leader does. */
  broker = 'broker-1'
  private frames = 0
  /** By broker, topic and offset, the batch that was written there last. */
  private readonly batches = new Map<string, Uint8Array>()
  /** For each host, this has how often its process has restarted, and the number of its next request. */
  private readonly processes = new Map<string, { incarnation: number; next: number }>()

  observe(time: number, host: string, event: Observation): this {
    const process = this.process(host)
    this.trace.observation(time, host, process.incarnation, event)
    if (event.kind === 'process-stopped') this.processes.set(host, { incarnation: process.incarnation + 1, next: 0 })
    return this
  }

  private process(host: string): { incarnation: number; next: number } {
    const process = this.processes.get(host) ?? { incarnation: 0, next: 0 }
    this.processes.set(host, process)
    return process
  }

  /** A client sends a record, and the broker stores it a millisecond later. */
  write(time: number, from: string, topic: string, offset: number, value: string, producerId = -1): this {
    const records = buildBatch({ records: [{ timestamp: offset, key: null, value: bytes(value) }] })
    const body = { acks: -1, topicData: [{ name: topic, partitionData: [{ index: 0, records }] }] }
    const id = ++this.frames
    const frame = { apiKey: ApiKey.Produce, apiVersion: 9, isResponse: false, correlationId: id, clientId: '', body }
    const traced = { id, connection: 1, from, to: this.broker, frame, size: records.length }
    this.trace.frame('sent', time, traced)
    this.trace.cause = this.trace.length - 1
    this.trace.frame('delivered', time + 1_000, traced)
    this.trace.cause = this.verifiesPartitions ? -1 : this.trace.length - 1
    stampOffsets(records, 0, offset, 0)
    this.batches.set(`${this.broker} ${topic} ${offset}`, records)
    const batch = { baseOffset: offset, lastOffset: lastOffsetOf(records, 0), crc: crcOf(records, 0), producerId }
    if (offset < this.duplicatesBelow) {
      const producer = { producerId, producerEpoch: 0, firstSequence: 0 }
      const replica = { topic, topicId: topic, partition: 0, baseOffset: offset }
      this.observe(time + 1_000, this.broker, { kind: 'duplicate-batch', ...replica, ...producer })
    } else this.append(time + 1_000, topic, { ...batch, isControl: false })
    this.trace.cause = -1
    return this
  }

  /** The leader of bills-0 writes a commit or abort marker. */
  mark(time: number, offset: number, producerId: number, commit: boolean): this {
    const batch = { baseOffset: offset, lastOffset: offset, crc: commit ? 1 : 2, producerId, isControl: true }
    return this.append(time, 'bills', batch).observe(time, this.broker, {
      kind: 'marker-written',
      topic: 'bills',
      topicId: 'bills',
      partition: 0,
      producerId,
      producerEpoch: 0,
      coordinatorEpoch: 0,
      commit,
      offset,
      firstOffset: offset,
      transactionVersion: 2,
    })
  }

  private append(
    time: number,
    topic: string,
    batch: Pick<ObservationOf<'log-append'>['batch'], 'baseOffset' | 'lastOffset' | 'crc' | 'producerId' | 'isControl'>,
  ): this {
    return this.observe(time, this.broker, {
      kind: 'log-append',
      topic,
      topicId: topic,
      partition: 0,
      asLeader: true,
      batch: {
        leaderEpoch: 0,
        producerEpoch: -1,
        baseSequence: -1,
        lastSequence: -1,
        recordCount: 1,
        maxTimestamp: batch.baseOffset,
        sizeInBytes: 100,
        ...batch,
      },
    })
  }

  /**
   * The service sends a bill, which is stored at `offset` unless that is null. A `producerId` makes the send
   * transactional.
   */
  bill(time: number, host: string, offset: number | null, value: string, producerId?: number): this {
    const batches = [{ topic: 'bills', partition: 0, records: [value] }]
    this.observe(time, host, { kind: 'service-sent', id: this.process(host).next++, batches, source: this.lineOfSends })
    return offset === null ? this : this.write(time, host, 'bills', offset, value, producerId)
  }

  /** The service learns that its last bill is stored. */
  confirm(time: number, host: string, offset: number): this {
    const id = this.process(host).next - 1
    const offsets = { topic: 'bills', partition: 0, firstOffset: offset, lastOffset: offset }
    return this.observe(time, host, { kind: 'service-stored', id, ...offsets, source: null })
  }

  /** The broker answers a Fetch request with its batch at this offset. */
  serve(time: number, to: string, topic: string, offset: number): this {
    const records = this.batches.get(`${this.broker} ${topic} ${offset}`)!
    const body = { responses: [{ topic, partitions: [{ partitionIndex: 0, errorCode: 0, records }] }] }
    const id = ++this.frames
    const frame = { apiKey: ApiKey.Fetch, apiVersion: 12, isResponse: true, correlationId: id, clientId: '', body }
    const traced = { id, connection: 1, from: this.broker, to, frame, size: records.length }
    this.trace.frame('sent', time, traced)
    this.trace.frame('delivered', time + 1_000, traced)
    return this
  }

  read(time: number, host: string, firstOffset: number, lastOffset = firstOffset, topic = 'orders'): this {
    const partitions = [{ topic, partition: 0, firstOffset, lastOffset }]
    return this.observe(time, host, { kind: 'client-polled', partitions, source: null, isFetched: true })
  }

  /**
   * The service runs a statement on its one connection. A null `result` means that it gets no response, and `isOpen`
   * that a transaction is open afterwards.
   */
  query(time: number, host: string, sql: string, result: string | null, isOpen = false): this {
    const id = this.process(host).next++
    const source = 'billing.js:14'
    this.observe(time, host, { kind: 'service-queried', id, connection: 0, sql, source })
    if (result === null) return this
    const end = { kind: 'service-query-ended', id, result, error: null, isOpen, source } as const
    return this.observe(time + 1_000, host, end)
  }

  /** The service runs a Redis script, whose first key is in the sink `place`. */
  script(time: number, host: string, sql: string, place: string, result: string): this {
    const id = this.process(host).next++
    this.observe(time, host, { kind: 'service-queried', id, connection: 0, sql, place, source: null })
    const end = { kind: 'service-query-ended', id, result, error: null, isOpen: false, source: null } as const
    return this.observe(time + 1_000, host, end)
  }

  /** The latest statement, which has had no response yet, gets an error. */
  fail(time: number, host: string, error: string): this {
    const id = this.process(host).next - 1
    return this.observe(time, host, { kind: 'service-query-ended', id, result: '', error, isOpen: false, source: null })
  }

  /** SQLite commits a statement with `count` writes to its write-ahead log. */
  committed(time: number, host: string, sql: string, count: number): this {
    this.query(time, host, sql, null)
    const writes = { path: 'data/a.db-wal', count }
    const end = { id: this.process(host).next - 1, result: '1 row changed', error: null, isOpen: false, writes }
    return this.observe(time, host, { kind: 'service-query-ended', ...end, source: null })
  }

  /** The service commits an offset, and the coordinator stores it. A null `source` means an auto-commit. */
  commit(
    time: number,
    host: string,
    offset: number,
    source: string | null,
    transactionalId: string | null = null,
  ): this {
    const offsets = [{ topic: 'orders', partition: 0, offset }]
    const groupId = 'billing'
    this.observe(time, host, { kind: 'service-commits', groupId, offsets, transactionalId, source })
    // The Java consumer begins its member id with its client id.
    const memberId = `${host}-J2cgvHAWSnqJb2oFEYhmLw`
    return this.observe(time + 1_000, 'broker-1', {
      kind: 'offset-committed',
      groupId,
      memberId,
      producerId: -1,
      offsets,
    })
  }
}
