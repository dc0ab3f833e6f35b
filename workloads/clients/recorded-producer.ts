/** A reference producer that sends the records of a plan, and records each send in the history. */
import type { SendOperation } from '../../src/config/input.ts'
import { invariant } from '../../src/base/assert.ts'
import { all, Future, type Task } from '../../src/base/task.ts'
import { asReadBack } from '../../src/base/text/utf8.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../../src/config/client.ts'
import { DEFAULT_SERVER_CONFIG } from '../../src/config/cluster.ts'
import type { TopicSpec } from '../../src/config/workload.ts'
import type { Json } from '../../src/history/operation.ts'
import type { ClientContext } from '../contract.ts'
import { asSent, encodeRecord, type PayloadOf } from './records.ts'
import { acknowledgedLogName } from './topic-incarnations.ts'
import { UpstreamProducer } from './upstream-producer.ts'
import type { ProducerRecord } from '../../src/kafka/client/producer/producer.ts'
import type { SendResult } from '../../src/kafka/client/producer/send-result.ts'

export class RecordedProducer {
  private readonly context: ClientContext
  private readonly payload: PayloadOf
  private readonly producer: UpstreamProducer
  private readonly name: string
  private readonly begunSends: Set<number> | undefined
  private sequence = 0
  private readonly repeats: Future<void>[] = []

  /** `suffix` distinguishes the producers of one process, because order is guaranteed only within each. */
  constructor(context: ClientContext, payload: PayloadOf, suffix = '') {
    const { env, spec } = context
    invariant(spec.kind === 'producer', 'only producers send records')
    this.context = context
    this.payload = payload
    const config = { ...DEFAULT_PRODUCER_CONFIG, clientId: spec.host, ...spec.config }
    this.producer = new UpstreamProducer(context, config, topic => isCompacted(topic, context.topics))
    this.name = (env.incarnation === 0 ? spec.host : `${spec.host}#${env.incarnation}`) + suffix
    const deletesRecords = context.allOperations.some(({ f }) => f === 'delete-records')
    this.begunSends = deletesRecords ? context.runState.begunSends : undefined
  }

  /** The result says whether the send has succeeded. */
  send(operation: SendOperation): Future<boolean> {
    const settled = new Future<boolean>()
    this.sendThen(operation, ({ ok }) => settled.complete(ok))
    return settled
  }

  /** As `send`, with the whole result. */
  append(operation: SendOperation): Future<SendResult> {
    const settled = new Future<SendResult>()
    this.sendThen(operation, result => settled.complete(result))
    return settled
  }

  private sendThen(operation: SendOperation, onResult: (result: SendResult) => void): void {
    const { context, payload, producer } = this
    const record = encodeRecord(operation, payload)
    const partition = this.partitionOf(operation)
    const key = operation.partition === null ? operation.topic : `${operation.topic}-${operation.partition}`
    const invoked = context.recorder.invoke('send', [['send', key, operation.id]], {
      producer: this.name,
      sequence: this.sequence++,
      ...compactionFields(payload.envelope === undefined ? operation : asSent(operation, record), context.topics),
    })
    this.begunSends?.add(operation.id)
    const message = {
      topic: operation.topic,
      ...partition,
      key: record.key,
      value: record.value,
      headers: record.headers,
      ...(operation.ageMs !== undefined && { timestamp: context.env.wallClock() - operation.ageMs }),
    }
    producer.sendFillers(message, context.runState.fillers?.get(operation.id) ?? 0)
    const sent = producer.send(message, operation.isAborted)
    sent.onSettled(() => {
      const result = sent.result()
      if (result.ok && result.offset >= 0)
        invoked.ok([['send', acknowledgedLogName(context, result), [result.offset, operation.id]]])
      else if (result.ok) invoked.info('acks=0')
      else if (result.definite) invoked.fail(result.error)
      else invoked.info(result.error)
      if (!result.ok && context.facts.usesTransactions) context.runState.unplannedAbort.isPossible = true
      if (result.ok) this.repeat(operation, { ...message, partition: result.partition }, result.offset)
      onResult(result)
    })
  }

  *close(timeoutMs = 0): Task<void> {
    yield* all(this.repeats)
    yield* this.producer.close(timeoutMs)
  }

  private partitionOf({ topic, partition, isInAddedPartition }: SendOperation): Pick<ProducerRecord, 'partition'> {
    const { topics, facts } = this.context
    if (isInAddedPartition === true && facts.conditions.addedPartitions !== undefined)
      return { partition: topics.find(({ name }) => name === topic)!.partitions }
    return partition === null ? {} : { partition }
  }

  private repeat({ id, repeatsAfterUs }: SendOperation, record: ProducerRecord, offset: number): void {
    const { env, facts, runState } = this.context
    if (repeatsAfterUs === undefined || offset < 0 || facts.conditions.repeatedEvents === undefined) return
    const done = new Future<void>()
    this.repeats.push(done)
    env.timer(repeatsAfterUs, () => {
      runState.repeatedEvents.add(id, offset)
      this.producer.send(record).onSettled(() => done.complete())
    })
  }
}

export function isCompacted(topic: string, topics: readonly TopicSpec[]): boolean {
  return topics.find(({ name }) => name === topic)?.configs['cleanup.policy']?.includes('compact') === true
}

/** Fields of a send for the checker of compacted topics: the key, and for a tombstone how long the cleaner keeps it. */
function compactionFields(
  { topic, key, tombstone }: SendOperation,
  topics: readonly TopicSpec[],
): { readonly [key: string]: Json } {
  if (key === null || !isCompacted(topic, topics)) return {}
  const retention = topics.find(({ name }) => name === topic)?.configs['delete.retention.ms']
  return {
    recordKey: asReadBack(key),
    ...(tombstone === true
      ? { deleteRetentionMs: Number(retention ?? DEFAULT_SERVER_CONFIG.logCleanerDeleteRetentionMs) }
      : {}),
  }
}
