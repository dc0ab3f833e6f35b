/**
 * Runs the `transact` operations of a transactional application, one after another: begins, sends, commits or aborts.
 * After an error it reacts as an application should: it aborts the transaction if possible, repeats a commit with an
 * unknown outcome, and replaces a producer that was fenced or has failed.
 *
 * In the history a transaction is one operation `txn` of sends. It is `fail` only if the commit was never requested
 * or was certainly rejected; any other failed commit is `info`.
 */
import { Future, type Task } from '../../src/base/task.ts'
import { type Micros, US_PER_MS } from '../../src/base/time.ts'
import { asReadBack } from '../../src/base/text/utf8.ts'
import { Producer } from '../../src/kafka/client/producer/producer.ts'
import type { SendResult } from '../../src/kafka/client/producer/send-result.ts'
import type { TransactionOutcome } from '../../src/kafka/client/transaction/transaction-outcome.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../../src/config/client.ts'
import type { PlanOperation, TopicSpec } from '../../src/config/workload.ts'
import type { Env } from '../../src/simulator/api/env.ts'
import type { Json } from '../../src/history/operation.ts'
import type { RecordHeader } from '../../src/kafka/protocol/records/record-batch.ts'
import { waitUntil } from './client-script.ts'
import { isCompacted } from './recorded-producer.ts'
import type { ClientContext, OpenOperation } from '../contract.ts'
import { recordIfFenced, recordInit } from './recorded-fencing.ts'
import { encodeRecord, type PayloadOf } from './records.ts'

type TransactOperation = Extract<PlanOperation, { f: 'transact' }>

const RETRY_MS = 50
/** Delay before a fenced instance restarts, which in turn fences the other instance. */
const RESTART_MS = 400
/** Time for a closing producer to abort its open transaction. */
const CLOSE_MS = 500

/** Values are unique in a trial: plain sends use the ids of their operations, which are smaller. */
export function transactedValue(operation: number, index: number): number {
  return (operation + 1_000) * 1_000 + index
}

/** True for a side application: it runs transactions of its own while the workload's applications do other work. */
export const hasTransactions = ({ operations }: ClientContext): boolean => operations.some(({ f }) => f === 'transact')

export function* runTransactions(context: ClientContext, payload: PayloadOf): Task<void> {
  const { env, spec, stop } = context
  const begin = env.now()
  const instance = new TransactionalInstance(context)
  for (const operation of context.operations) {
    if (operation.f !== 'transact') continue
    yield* waitUntil(env, begin, operation.at)
    // Transactions that are held open delay later transactions, and some of these have no time left.
    if (stop.isSettled) break
    if (!(yield* instance.ready(() => stop.isSettled))) break
    const sends = operation.sends.map(({ topic, partition, key }, index): Transacted => ({
      topic,
      partition,
      key,
      value: transactedValue(operation.id, index),
      headers: [],
    }))
    yield* transact(context, instance, { ...operation, sends }, payload)
  }
  if (spec.kind === 'app') yield* instance.close()
}

/** One record of a transaction; `value` is its name in the history. */
export interface Transacted {
  readonly topic: string
  readonly partition: number
  readonly key: string | null
  readonly value: number
  /** Headers beside the header `id`. */
  readonly headers: readonly RecordHeader[]
}

export interface PlannedTransaction extends Pick<TransactOperation, 'isTooLarge' | 'closes'> {
  readonly sends: readonly Transacted[]
  readonly end: TransactOperation['end']
  /** Pause before the transaction ends; 0: none. */
  readonly openUs: Micros
  /** Number of sends after the pause of `openUs`. */
  readonly late?: number
}

/** The producer of one application, replaced whenever it has become unusable. */
export class TransactionalInstance {
  private readonly context: ClientContext
  private current: Producer | undefined = undefined
  /** Number of producers created so far. */
  private made = 0

  constructor(context: ClientContext) {
    this.context = context
  }

  get producer(): Producer {
    return this.current!
  }

  /** Identifies the producer for the checkers: order is guaranteed only within one producer. */
  get name(): string {
    const { env, spec } = this.context
    return `${spec.host}${env.incarnation === 0 ? '' : `#${env.incarnation}`}${this.made === 1 ? '' : `/${this.made}`}`
  }

  /**
   * Creates a producer that can begin a transaction, if there is none. Returns false when `isOver` ended the
   * attempts.
   */
  *ready(isOver: () => boolean): Task<boolean> {
    const { env, spec, recorder } = this.context
    if (spec.kind !== 'app') return false
    while (this.current === undefined) {
      const producer = new Producer(env, {
        ...DEFAULT_PRODUCER_CONFIG,
        clientId: spec.host,
        ...spec.config,
        ...spec.producer,
      })
      this.made++
      const invoked = recordInit(recorder, this.name, spec.producer)
      let outcome = yield* producer.initTransactions()
      while (!outcome.ok && outcome.remedy === 'retry' && !isOver()) {
        yield* env.sleep(RETRY_MS * US_PER_MS).wait()
        outcome = yield* producer.initTransactions()
      }
      if (outcome.ok) {
        invoked.ok(null)
        this.current = producer
        return true
      }
      invoked.info(outcome.error)
      yield* producer.close(0)
      if (isOver()) return false
      yield* env.sleep(RESTART_MS * US_PER_MS).wait()
    }
    return true
  }

  /** Records that the producer was fenced, if `outcome` shows it. */
  noteFencing(outcome: TransactionOutcome): void {
    const { spec, recorder } = this.context
    if (spec.kind === 'app') recordIfFenced(recorder, this.name, spec.producer, outcome)
  }

  /** Closes a fenced or failed producer and waits before the restart. */
  *discard(): Task<void> {
    yield* this.close()
    yield* this.context.env.sleep(RESTART_MS * US_PER_MS).wait()
  }

  *close(timeoutMs = 0): Task<void> {
    const producer = this.current
    this.current = undefined
    if (producer !== undefined) yield* producer.close(timeoutMs)
  }
}

/** Runs one transaction and returns its outcome in the history. */
export function* transact(
  { env, recorder, stop, topics }: ClientContext,
  instance: TransactionalInstance,
  { sends, end, openUs, late = 0, isTooLarge, closes }: PlannedTransaction,
  payload: PayloadOf,
): Task<'ok' | 'fail' | 'info'> {
  const { producer } = instance
  const invoked = recorder.invoke(
    'txn',
    sends.map(({ topic, partition, value }): Json => ['send', `${topic}-${partition}`, value]),
    { producer: instance.name, ends: end, ...recordKeysOf(sends, topics) },
  )
  const begun = producer.beginTransaction()
  if (!begun.ok) return yield* giveUp(instance, invoked, begun, false)
  const send = ({ topic, partition, key, value, headers }: Transacted): Future<SendResult> => {
    const record = encodeRecord({ id: value, key, size: 0 }, payload)
    return producer.send({
      topic,
      partition,
      key: record.key,
      value:
        isTooLarge && value === sends.at(-1)!.value
          ? new Uint8Array(DEFAULT_PRODUCER_CONFIG.maxRequestSize)
          : record.value,
      headers: [...record.headers, ...headers],
    })
  }
  const early = Math.max(0, sends.length - late)
  const sent = sends.slice(0, early).map(send)
  if (openUs > 0) {
    yield* producer.flush()
    yield* sleepUnless(env, stop, openUs)
  }
  sent.push(...sends.slice(early).map(send))
  if (end === 'abort' && closes) {
    invoked.fail('aborted')
    yield* instance.close(CLOSE_MS)
    return 'fail'
  }
  // An intended abort is handled like a failure that requires one.
  if (end === 'abort')
    return yield* giveUp(instance, invoked, { ok: false, error: 'aborted', remedy: 'abort', definite: true }, false)
  let outcome = yield* producer.commitTransaction()
  while (!outcome.ok && outcome.remedy === 'retry' && !stop.isSettled) {
    yield* env.sleep(RETRY_MS * US_PER_MS).wait()
    outcome = yield* producer.commitTransaction()
  }
  if (!outcome.ok) return yield* giveUp(instance, invoked, outcome, !outcome.definite)
  invoked.ok(
    sends.map(({ topic, partition, value }, index): Json => {
      const result = sent[index]!.isSettled ? sent[index]!.result() : undefined
      return ['send', `${topic}-${partition}`, [result?.ok === true ? result.offset : null, value]]
    }),
  )
  return 'ok'
}

/**
 * Keys of the sends for the checker of compacted topics, in order; null: the topic is not compacted, or the record has
 * no key.
 */
function recordKeysOf(sends: readonly Transacted[], topics: readonly TopicSpec[]): { readonly [key: string]: Json } {
  const keys = sends.map(({ topic, key }) => (isCompacted(topic, topics) && key !== null ? asReadBack(key) : null))
  return keys.every(key => key === null) ? {} : { recordKeys: keys }
}

/** Sleeps, but only until `stop` settles. */
function* sleepUnless(env: Env, stop: Future<void>, us: Micros): Task<void> {
  const over = new Future<void>()
  const timer = env.timer(us, () => over.complete())
  stop.onSettled(() => over.complete())
  yield* over.wait()
  timer.cancel()
}

/**
 * Ends a transaction that failed or has an unknown outcome (`mayBeCommitted`). Then the instance is ready for the next
 * transaction, or has no producer, and `ready` creates one.
 */
function* giveUp(
  instance: TransactionalInstance,
  invoked: OpenOperation,
  outcome: Extract<TransactionOutcome, { ok: false }>,
  mayBeCommitted: boolean,
): Task<'fail' | 'info'> {
  const end = mayBeCommitted ? 'info' : 'fail'
  instance.noteFencing(outcome)
  if (mayBeCommitted) invoked.info(outcome.error)
  else invoked.fail(outcome.error)
  const aborted = outcome.remedy === 'abort' ? yield* instance.producer.abortTransaction() : outcome
  if (aborted !== outcome) instance.noteFencing(aborted)
  if (!aborted.ok) yield* instance.discard()
  return end
}
