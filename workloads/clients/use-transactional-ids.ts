/**
 * Checks after healing that each transactional id of a trial is still usable. A new application takes over the id,
 * commits, begins again at once while the markers of the commit may still be in progress, aborts, and commits once
 * more. No other application uses the id by then, so nothing should fence the producer, except a request of a former
 * owner that arrives late. Because of such requests, an id counts as unusable only after several failed attempts.
 */
import type { Task } from '../../src/base/task.ts'
import { US_PER_MS } from '../../src/base/time.ts'
import { Producer } from '../../src/kafka/client/producer/producer.ts'
import type { TransactionOutcome } from '../../src/kafka/client/transaction/transaction-outcome.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../../src/config/client.ts'
import type { ClientSpec } from '../../src/config/workload.ts'
import type { Json } from '../../src/history/operation.ts'
import type { DrainContext, OpenOperation } from '../contract.ts'
import { recordInit } from './recorded-fencing.ts'
import { encodeRecord, type PayloadOf } from './records.ts'

const RETRY_MS = 50
const ATTEMPTS = 3
/** Transaction timeout of the new application: longer than any delay that can remain after healing. */
const TIMEOUT_MS = 60_000
/** Value of the first record that this check sends: above the values of all other records. */
const FIRST_VALUE = 2_000_000_000

type App = Extract<ClientSpec, { kind: 'app' }>

/**
 * Returns the error of the last attempt for the first id that failed in every attempt, or undefined if all ids work.
 * A call with a retriable error is repeated without a limit, so this waits until the id's coordinator is available.
 */
export function* useTransactionalIds(context: DrainContext, payload: PayloadOf): Task<string | undefined> {
  const ids = new Map<string, App>()
  for (const client of context.clients)
    if (client.kind === 'app' && typeof client.producer.transactionalId === 'string')
      ids.set(client.producer.transactionalId, client)
  let value = FIRST_VALUE
  for (const [transactionalId, app] of ids) {
    let refusal: string | undefined = ''
    for (let attempt = 1; attempt <= ATTEMPTS && refusal !== undefined; attempt++) {
      const name = `drain ${transactionalId}/${attempt}`
      const config = {
        ...DEFAULT_PRODUCER_CONFIG,
        clientId: 'drain',
        ...app.config,
        ...app.producer,
        bootstrapServers: context.bootstrapServers,
        transactionTimeoutMs: TIMEOUT_MS,
      }
      const producer = new Producer(context.env, config)
      const takeover = { name, producer, invoked: recordInit(context.recorder, name, config) }
      refusal = yield* takeOver(context, takeover, payload, () => value++)
      yield* producer.close(0)
    }
    if (refusal !== undefined) return `${transactionalId}: ${refusal}`
  }
  return undefined
}

interface Takeover {
  /** Name of the producer in the history. */
  readonly name: string
  readonly producer: Producer
  /** The recorded `initTransactions`. */
  readonly invoked: OpenOperation
}

/** Takes over an id and ends three transactions. Returns the error of the call that failed. */
function* takeOver(
  context: DrainContext,
  { name, producer, invoked }: Takeover,
  payload: PayloadOf,
  nextValue: () => number,
): Task<string | undefined> {
  const { recorder, topics } = context
  const [topic] = topics
  if (topic === undefined) return undefined
  const ready = yield* untilDecided(context, () => producer.initTransactions())
  if (!ready.ok) {
    invoked.info(ready.error)
    return `initTransactions: ${ready.error}`
  }
  invoked.ok(null)
  for (const end of ['commit', 'abort', 'commit'] as const) {
    const value = nextValue()
    const key = `${topic.name}-0`
    const transaction = recorder.invoke('txn', [['send', key, value]] satisfies Json, { producer: name, ends: end })
    const begun = producer.beginTransaction()
    const record = encodeRecord({ id: value, key: null, size: 0 }, payload)
    const sent = begun.ok
      ? producer.send({ topic: topic.name, partition: 0, key: null, value: record.value, headers: record.headers })
      : undefined
    const ended = !begun.ok
      ? begun
      : yield* untilDecided(context, () =>
          end === 'commit' ? producer.commitTransaction() : producer.abortTransaction(),
        )
    if (!ended.ok) {
      // The producer never asked to commit, or its request certainly had no effect: the record stays uncommitted.
      if (end === 'abort' || ended.definite) transaction.fail(ended.error)
      else transaction.info(ended.error)
      return `${end}: ${ended.error}`
    }
    if (end === 'abort') transaction.fail('aborted')
    else {
      const result = sent?.isSettled === true ? sent.result() : undefined
      transaction.ok([['send', key, [result?.ok === true ? result.offset : null, value]]])
    }
  }
  return undefined
}

/** Repeats a call until it succeeds or fails permanently. */
function* untilDecided({ env }: DrainContext, call: () => Task<TransactionOutcome>): Task<TransactionOutcome> {
  for (;;) {
    const outcome = yield* call()
    if (outcome.ok || outcome.remedy !== 'retry') return outcome
    yield* env.sleep(RETRY_MS * US_PER_MS).wait()
  }
}
