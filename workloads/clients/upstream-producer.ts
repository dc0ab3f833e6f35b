/**
 * The reference producer of a user's input. It gives the log the shape that the conditions of the plan ask for, with
 * transactions and fillers. Without these conditions it is a plain producer.
 */
import { all, Future, type Task } from '../../src/base/task.ts'
import type { Millis } from '../../src/base/time.ts'
import type { ProducerConfig } from '../../src/config/client.ts'
import { upperBoundSize } from '../../src/kafka/client/producer/producer-batch.ts'
import { Producer, type ProducerRecord } from '../../src/kafka/client/producer/producer.ts'
import type { SendResult } from '../../src/kafka/client/producer/send-result.ts'
import { fillerLike } from '../../src/kafka/protocol/records/filler.ts'
import type { Env } from '../../src/simulator/api/env.ts'
import type { ClientContext } from '../contract.ts'

/** The numbers of fillers before and after a record. Records take turns. */
const GAPS = [
  [2, 0],
  [1, 1],
  [0, 0],
  [3, 0],
] as const

interface Queued {
  readonly record: ProducerRecord
  readonly isAborted: boolean
  readonly result: Future<SendResult>
}

type Failure = Pick<Extract<SendResult, { ok: false }>, 'error' | 'definite'>

export class UpstreamProducer {
  private readonly env: Env
  private readonly config: ProducerConfig
  private readonly hasGaps: boolean
  private readonly isTransactional: boolean
  private readonly isCompacted: (topic: string) => boolean
  private producer: Producer
  private isInitialized = false
  private readonly queue: Queued[] = []
  /** Completes when the queue is empty. Undefined: no task works on it. */
  private working: Future<void> | undefined = undefined
  private turn = 0
  private unacknowledgedBytes = 0

  constructor(
    { env, facts, runState }: ClientContext,
    config: ProducerConfig,
    isCompacted = (_topic: string) => false,
  ) {
    this.env = env
    this.isCompacted = isCompacted
    const wantsGaps = facts.conditions.offsetGaps !== undefined
    this.hasGaps = wantsGaps && config.partitioner === 'default'
    if (wantsGaps && !this.hasGaps) runState.reducedConditions.offsetGaps = 0
    this.isTransactional = facts.usesTransactions === true && config.enableIdempotence
    this.config = this.isTransactional ? { ...config, transactionalId: `upstream-${env.node}` } : config
    this.producer = new Producer(env, this.config)
    // Readers may wait for a transaction that an earlier process has left open.
    if (this.isTransactional) this.work()
  }

  /** In a transaction, the result comes after the commit. @param isAborted has no effect without transactions */
  send(record: ProducerRecord, isAborted = false): Future<SendResult> {
    if (!this.isTransactional) return this.append(record)
    const result = new Future<SendResult>()
    this.queue.push({ record, isAborted, result })
    this.work()
    return result
  }

  /** Uses up offsets in the partition of a record that is sent next. */
  sendFillers(record: ProducerRecord, count: number): void {
    for (let sent = 0; sent < count; sent++) this.producer.send(fillerLike(record))
  }

  *close(timeoutMs: Millis): Task<void> {
    if (this.working !== undefined) yield* this.working.wait()
    yield* this.producer.close(timeoutMs)
  }

  private append(record: ProducerRecord): Future<SendResult> {
    const { producer, config } = this
    if (!this.hasGaps) return producer.send(record)
    const [before, after] = GAPS[this.turn++ % GAPS.length]!
    const filler = fillerLike(record)
    const bytes = sizeOf(record) + (before + after) * sizeOf(filler)
    this.unacknowledgedBytes += bytes
    // Fillers must share the batch of their record: compaction hardly ever leaves an empty batch at the end of a log.
    const fits = (record.partition ?? record.key) !== null && this.unacknowledgedBytes <= config.batchSize
    if (fits) this.sendFillers(record, before)
    const sent = producer.send(record)
    // The log cleaner would keep a later filler in place of the record.
    if (fits && after > 0 && !this.isCompacted(record.topic)) producer.send(filler)
    sent.onSettled(() => void (this.unacknowledgedBytes -= bytes))
    return sent
  }

  private work(): void {
    if (this.working === undefined) this.env.spawn('transactions', this.sendQueued((this.working = new Future())))
  }

  private *sendQueued(done: Future<void>): Task<void> {
    const { queue } = this
    // Records that are sent at the same time share a transaction.
    yield* this.env.sleep(1).wait()
    while (queue.length > 0 || !this.isInitialized) {
      const waiting = queue.length
      if (this.isInitialized) {
        const end = queue.findIndex(({ isAborted }) => isAborted !== queue[0]!.isAborted)
        yield* this.transact(queue.splice(0, end < 0 ? waiting : end))
        continue
      }
      const outcome = yield* this.producer.initTransactions()
      this.isInitialized = outcome.ok
      if (outcome.ok) continue
      fail(queue.splice(0, waiting), { error: outcome.error, definite: true })
      yield* this.replaceProducer()
      if (queue.length === 0) break
    }
    this.working = undefined
    done.complete()
  }

  private *transact(sends: readonly Queued[]): Task<void> {
    const { producer } = this
    const begun = producer.beginTransaction()
    const results = begun.ok ? yield* all(sends.map(({ record }) => this.append(record))) : []
    const commits = begun.ok && !sends[0]!.isAborted && results.every(({ ok }) => ok)
    const ended = begun.ok ? yield* commits ? producer.commitTransaction() : producer.abortTransaction() : begun
    if (!commits) fail(sends, { error: 'TRANSACTION_ABORTED', definite: true })
    else if (!ended.ok) fail(sends, { error: ended.error, definite: false })
    else sends.forEach(({ result }, index) => result.complete(results[index]!))
    if (!ended.ok) yield* this.replaceProducer()
  }

  /** The new producer fences the old one, which ends its transaction. */
  private *replaceProducer(): Task<void> {
    this.isInitialized = false
    yield* this.producer.close(0)
    this.producer = new Producer(this.env, this.config)
  }
}

const sizeOf = (record: ProducerRecord): number => upperBoundSize({ ...record, timestamp: 0 })

function fail(sends: readonly Queued[], failure: Failure): void {
  for (const { record, result } of sends) result.complete({ ok: false, topic: record.topic, partition: -1, ...failure })
}
