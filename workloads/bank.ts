/**
 * Transfers money between accounts on several partitions: each transfer is one transaction of two records, and a
 * read_committed reader adds them up. Kafka guarantees no snapshot across partitions. The reader therefore records the
 * balances only when it has seen both halves of every transfer. Then, and at the end, the total must be unchanged.
 */
import fc, { type Arbitrary } from 'fast-check'
import { partitionsOf } from '../checkers/known-issues/subjects.ts'
import type { Task } from '../src/base/task.ts'
import { US_PER_MS } from '../src/base/time.ts'
import { decodeUtf8, encodeUtf8 } from '../src/base/text/utf8.ts'
import type { ConsumerRecord } from '../src/kafka/client/completed-fetch.ts'
import { Consumer } from '../src/kafka/client/consumer.ts'
import { DEFAULT_CONSUMER_CONFIG } from '../src/config/client.ts'
import type { OperationDraft, WorkloadDraft, WorkloadShape } from '../src/config/workload.ts'
import { runAdmin, waitUntil } from './clients/client-script.ts'
import type { ClientContext, ClientRecorder } from './contract.ts'
import { drainTopics } from './clients/drain.ts'
import { plainName, plainPayload } from './clients/records.ts'
import { RecordedPolls } from './clients/recorded-polls.ts'
import {
  hasTransactions,
  runTransactions,
  TransactionalInstance,
  type Transacted,
  transact,
  transactedValue,
} from './clients/transact.ts'
import {
  clientHost,
  consumerSpec,
  inTimeOrder,
  KEEPS_RECORDS,
  operationCount,
  readTopic,
  scaledMs,
  topicSpec,
  transactionalApp,
} from './draft-parts.ts'
import type { BuiltInWorkload } from './kinds.ts'

const TOPIC = 'accounts'
const ACCOUNTS = ['ann', 'bob', 'cid', 'dee', 'eve']
const OPENING_BALANCE = 100
/** Header of a record: transfer, account, and the change of its balance. */
const CHANGE = 'change'
const POLL_MS = 50

interface Change {
  readonly transfer: number
  readonly account: string
  readonly amount: number
}

function partitionOf(account: string, partitions: number): number {
  return ACCOUNTS.indexOf(account) % partitions
}

/** Adds up the changes of all accounts, and tracks transfers of which it has seen only one half. */
class Ledger {
  private readonly balances = new Map(ACCOUNTS.map(account => [account, OPENING_BALANCE]))
  /** Transfers of which only one half was seen. */
  private readonly halves = new Set<number>()

  take(record: Pick<ConsumerRecord, 'headers'>): void {
    const header = record.headers.find(({ key }) => key === CHANGE)?.value
    if (header === undefined || header === null) return
    const { transfer, account, amount } = JSON.parse(decodeUtf8(header)) as Change
    this.balances.set(account, (this.balances.get(account) ?? 0) + amount)
    if (!this.halves.delete(transfer)) this.halves.add(transfer)
  }

  get isWhole(): boolean {
    return this.halves.size === 0
  }

  read(recorder: ClientRecorder): void {
    recorder.invoke('read', null).ok(Object.fromEntries(this.balances))
  }
}

function draw(shape: WorkloadShape): Arbitrary<WorkloadDraft> {
  return fc
    .record({ partitions: fc.constantFrom(2, 3, 3), apps: fc.integer({ min: 1, max: shape.closeUp ? 2 : 3 }) })
    .chain(({ partitions, apps: count }) => {
      const timeoutMs = scaledMs(shape, 1_500)
      const apps = Array.from({ length: count }, (_, index) =>
        transactionalApp(shape, clientHost(index), `teller-${index + 1}`, timeoutMs),
      )
      const reader = consumerSpec(shape, clientHost(count), { isolationLevel: 'read_committed' })
      const transfer: Arbitrary<OperationDraft> = fc
        .record({
          at: fc.integer({ min: 0, max: shape.chaosUs }),
          client: fc.constantFrom(...apps.map(({ host }) => host)),
          f: fc.constant('transfer' as const),
          accounts: fc.shuffledSubarray(ACCOUNTS, { minLength: 2, maxLength: 2 }),
          amount: fc.integer({ min: 1, max: 50 }),
        })
        .map(({ accounts: [from, to], ...rest }) => ({ ...rest, from: from!, to: to! }))
      const topic = topicSpec(shape, TOPIC, partitions, KEEPS_RECORDS)
      const transfers = fc.array(transfer, operationCount(shape, { closeUp: [5, 25], full: [15, 70] }))
      return transfers.map((drafts): WorkloadDraft => ({
        topics: [topic],
        clients: [...apps, reader],
        operations: inTimeOrder([readTopic(reader.host, topic), ...drafts]),
        settleMs: 2 * timeoutMs,
      }))
    })
}

function* runTeller(context: ClientContext): Task<void> {
  if (hasTransactions(context)) return yield* runTransactions(context, plainPayload)
  const { env, recorder, stop, topics } = context
  const begin = env.now()
  const instance = new TransactionalInstance(context)
  const partitions = topics.find(({ name }) => name === TOPIC)?.partitions ?? 1
  for (const operation of context.operations) {
    if (operation.f !== 'transfer') continue
    yield* waitUntil(env, begin, operation.at)
    if (stop.isSettled || !(yield* instance.ready(() => stop.isSettled))) break
    const { id, from, to, amount } = operation
    const moved = recorder.invoke('transfer', { from, to, amount })
    const sends = [
      [from, -amount],
      [to, amount],
    ].map(([account, change], index): Transacted => ({
      topic: TOPIC,
      partition: partitionOf(account as string, partitions),
      key: account as string,
      value: transactedValue(id, index),
      headers: [
        {
          key: CHANGE,
          value: encodeUtf8(
            JSON.stringify({ transfer: id, account: account as string, amount: change as number } satisfies Change),
          ),
        },
      ],
    }))
    // `openUs: 0`: commits at once.
    const end = yield* transact(context, instance, { sends, end: 'commit', openUs: 0 }, plainPayload)
    if (end === 'ok') moved.ok(null)
    else if (end === 'fail') moved.fail('aborted')
    else moved.info('unknown')
  }
  yield* instance.close()
}

/** Reads from the beginning. After a crash the next process starts with an empty ledger and reads everything again. */
function* runReader(context: ClientContext): Task<void> {
  const { env, spec, recorder, stop, operations, recreated } = context
  const consume = operations.find(({ f }) => f === 'consume')
  if (spec.kind !== 'consumer' || consume?.f !== 'consume') return
  const consumer = new Consumer(env, { ...DEFAULT_CONSUMER_CONFIG, clientId: spec.host, ...spec.config })
  const ledger = new Ledger()
  const polls = new RecordedPolls(consumer, {
    env,
    recorder,
    recreated,
    nameOf: plainName,
    onRecord: record => ledger.take(record),
  })
  const assigned = consume.partitions.map(partition => ({ topic: TOPIC, partition }))
  recorder
    .invoke('assign', Object.fromEntries(assigned.map(({ topic, partition }) => [`${topic}-${partition}`, 'earliest'])))
    .ok(null)
  consumer.assign(assigned)
  for (const { topic, partition } of assigned) consumer.seekToBeginning(topic, partition)
  ledger.read(recorder)
  while (!stop.isSettled) {
    const count = yield* polls.poll(POLL_MS)
    if (count > 0 && ledger.isWhole) ledger.read(recorder)
    // Polls of buffered records take no virtual time: this pause lets the time go on.
    if (count > 0) yield* env.sleep(US_PER_MS).wait()
  }
  consumer.close()
}

export const bank: BuiltInWorkload = {
  kind: 'built-in',
  name: 'bank',
  property: 'transfers never change the total of all accounts',
  describes: 'transfers between accounts on several partitions, each in a transaction: the total never changes',
  draw,
  client: context => {
    if (context.spec.kind === 'admin') return runAdmin(context)
    return context.spec.kind === 'app' ? runTeller(context) : runReader(context)
  },
  *drain(context) {
    const ledger = new Ledger()
    const seen = new Set<string>()
    const result = yield* drainTopics(context, plainName, 'read_committed', record => {
      const place = `${record.topic}-${record.partition}@${record.offset}`
      // `drainTopics` may begin again, and then reads records a second time.
      if (!seen.has(place)) ledger.take(record)
      seen.add(place)
    })
    if (result.complete) ledger.read(context.recorder)
    return result
  },
  checkers: ['kafka-log', 'transactional-ids', 'bank', 'expiry'],
  requires: ['no-loss', 'read-stays', 'no-duplicate'],
  total: ACCOUNTS.length * OPENING_BALANCE,
  // A total is made of all accounts.
  subjectsOf: ({ checker }, topics) => (checker === 'bank' ? { partitions: partitionsOf(TOPIC, topics) } : {}),
}
