/**
 * Transactions over several partitions. Applications commit, abort, and hold transactions open past their timeout;
 * in some plans two instances share a transactional id and fence each other. Readers of both isolation levels and
 * plain producers run beside them. A read_committed reader must see all records of a committed transaction and none
 * of an aborted transaction.
 */
import fc, { type Arbitrary } from 'fast-check'
import type {
  ClientSpec,
  OperationDraft,
  TransactedSend,
  WorkloadDraft,
  WorkloadShape,
} from '../src/config/workload.ts'
import { runClient } from './clients/client-script.ts'
import { drainTopics } from './clients/drain.ts'
import { plainName, plainPayload } from './clients/records.ts'
import { runTransactions } from './clients/transact.ts'
import { useTransactionalIds } from './clients/use-transactional-ids.ts'
import {
  clientHost,
  consumerSpec,
  inTimeOrder,
  operationCount,
  producerSpec,
  readTopic,
  scaledMs,
  topicSpec,
  transactionalApp,
  trueIn,
} from './draft-parts.ts'
import type { BuiltInWorkload } from './kinds.ts'

const NAMES = ['orders', 'payments']
/**
 * Transaction timeouts, before `scaledMs` adapts them to the plan. Some are shorter than the faults and the pauses
 * within a transaction, so that they expire.
 */
const TIMEOUTS_MS = [500, 1_500, 1_500, 3_000, 6_000] as const
/**
 * Styles of the applications of a plan. `held`: most transactions stay open for a while, often past their timeout,
 * and then write to partitions that they have not used yet. `bursts`: an application hardly pauses between
 * transactions, so that the next begins while markers of the last are still being written. `contended`, in most plans
 * with a shared id: an instance nearly always has an open transaction when another takes over, and continues with new
 * partitions.
 *
 * `openUs`: pauses before the end of a transaction. `late`: numbers of sends after the pause. `follows`: percentage of
 * transactions directly behind another (see `inBursts`). `spread`: percentage that writes to several partitions.
 * `most`: largest transaction timeout in milliseconds, before `scaledMs`. `aborts`: percentage of aborts.
 */
const STYLES = {
  mixed: {
    openUs: [0, 0, 0, 0, 20_000, 200_000, 'past-timeout'],
    late: [0, 0, 1, 2],
    follows: 40,
    spread: 40,
    most: 6_000,
    aborts: 25,
  },
  held: {
    openUs: [20_000, 60_000, 200_000, 'past-timeout', 'past-timeout'],
    late: [0, 1, 1, 2],
    follows: 20,
    spread: 75,
    most: 1_500,
    aborts: 40,
  },
  contended: {
    openUs: [20_000, 60_000, 200_000, 400_000, 'past-timeout'],
    late: [1, 1, 2],
    follows: 0,
    spread: 90,
    most: 6_000,
    aborts: 15,
  },
  bursts: {
    openUs: [0, 0, 0, 0, 0, 0, 0, 20_000],
    late: [0, 0, 0, 1],
    follows: 90,
    spread: 40,
    most: 6_000,
    aborts: 40,
  },
} as const

type Style = (typeof STYLES)[keyof typeof STYLES]

function draw(shape: WorkloadShape): Arbitrary<WorkloadDraft> {
  return drawSettings(shape).chain(drawn => {
    const topics = NAMES.slice(0, drawn.topics).map(name => topicSpec(shape, name, drawn.partitions))
    const style = STYLES[drawn.shared && drawn.style !== 'bursts' ? 'contended' : drawn.style]
    const timeoutMs = scaledMs(shape, Math.min(drawn.timeoutMs, style.most))
    const { apps, consumers, producers } = clientsOf(shape, drawn, timeoutMs)
    const reads = consumers.flatMap(({ host }) => topics.map(topic => readTopic(host, topic)))
    const places = topics.flatMap(({ name, partitions }) =>
      Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition })),
    )
    // 1.5 times the transaction timeout, in microseconds.
    const pastTimeoutUs = Math.min(timeoutMs * 1_500, Math.floor(shape.chaosUs / 2))
    return fc
      .tuple(
        fc.array(
          drawTransaction(shape, apps, places, { ...style, pastTimeoutUs }),
          operationCount(shape, { closeUp: [3, 15], full: [10, 50] }),
        ),
        producers.length === 0 || shape.operations > 0
          ? fc.constant([])
          : fc.array(drawSend(shape, producers[0]!, places), { minLength: 0, maxLength: 20, size: 'max' }),
      )
      .map(([transactions, sends]) => ({
        topics,
        clients: [...apps, ...consumers, ...producers],
        operations: inTimeOrder([...reads, ...inBursts(transactions), ...sends]),
        // An open transaction must time out before the last stable offset can pass it.
        settleMs: 2 * timeoutMs,
      }))
  })
}

interface Settings {
  /** Numbers of topics, of partitions of each, and of applications. */
  readonly topics: number
  readonly partitions: number
  readonly apps: number
  /** All applications have the same transactional id. */
  readonly shared: boolean
  /** A producer without transactions writes too. */
  readonly plain: boolean
  /** A reader with isolation.level=read_uncommitted reads too. */
  readonly uncommitted: boolean
  readonly timeoutMs: number
  readonly style: 'mixed' | 'held' | 'bursts'
}

function drawSettings(shape: WorkloadShape): Arbitrary<Settings> {
  return fc.record({
    topics: fc.constantFrom(1, 1, 2),
    partitions: fc.constantFrom(1, 2, 3, 3),
    apps: fc.integer({ min: 1, max: shape.closeUp ? 2 : 3 }),
    shared: trueIn(40),
    plain: fc.boolean(),
    uncommitted: fc.boolean().map(drawn => shape.pinned.uncommittedReader ?? drawn),
    timeoutMs: fc.constantFrom(...TIMEOUTS_MS),
    style: fc.constantFrom('mixed' as const, 'held' as const, 'bursts' as const),
  })
}

interface Clients {
  readonly apps: readonly ClientSpec[]
  readonly consumers: readonly ClientSpec[]
  readonly producers: readonly ClientSpec[]
}

function clientsOf(
  shape: WorkloadShape,
  { apps: count, shared, plain, uncommitted }: Settings,
  timeoutMs: number,
): Clients {
  const apps = Array.from({ length: count }, (_, index) =>
    transactionalApp(shape, clientHost(index), shared ? 'shared' : `app-${index + 1}`, timeoutMs),
  )
  const levels = uncommitted ? (['read_committed', 'read_uncommitted'] as const) : (['read_committed'] as const)
  const consumers = levels.map((isolationLevel, index) =>
    consumerSpec(shape, clientHost(count + index), { isolationLevel }),
  )
  return { apps, consumers, producers: plain ? [producerSpec(shape, clientHost(count + consumers.length))] : [] }
}

interface Place {
  readonly topic: string
  readonly partition: number
}

const drawKey = fc.option(
  fc.integer({ min: 0, max: 9 }).map(n => `k${n}`),
  { nil: null },
)

function drawTransaction(
  shape: WorkloadShape,
  apps: readonly ClientSpec[],
  places: readonly Place[],
  style: Style & { readonly pastTimeoutUs: number },
): Arbitrary<Following> {
  return fc
    .record({
      at: fc.integer({ min: 0, max: shape.chaosUs }),
      client: fc.constantFrom(...apps.map(({ host }) => host)),
      f: fc.constant('transact' as const),
      sends: drawTransactedSends(places, style.spread),
      end: trueIn(style.aborts).map(isAborted => (isAborted ? ('abort' as const) : ('commit' as const))),
      openUs: fc.constantFrom(...style.openUs).map(us => (us === 'past-timeout' ? style.pastTimeoutUs : us)),
      late: fc.constantFrom(...style.late),
      follows: trueIn(style.follows),
    })
    .map(({ late, ...transaction }) => (late === 0 ? transaction : { ...transaction, late }))
}

/**
 * Some transactions have no records, because ending an empty transaction is a special case (KAFKA-18464). `spread`
 * percent of all transactions write once to each of several partitions: late sends then go to partitions that are new
 * to the transaction.
 */
function drawTransactedSends(places: readonly Place[], spread: number): Arbitrary<readonly TransactedSend[]> {
  const anywhere = fc.tuple(fc.constantFrom(...places), drawKey).map(([place, key]) => ({ ...place, key }))
  const onceToEach = fc
    .tuple(fc.shuffledSubarray([...places], { minLength: Math.min(2, places.length) }), drawKey)
    .map(([chosen, key]) => chosen.map(place => ({ ...place, key })))
  return fc.oneof(
    { weight: 10, arbitrary: fc.constant([]) },
    { weight: 90 - spread, arbitrary: fc.array(anywhere, { minLength: 1, maxLength: 5, size: 'max' }) },
    { weight: spread, arbitrary: onceToEach },
  )
}

function drawSend(shape: WorkloadShape, producer: ClientSpec, places: readonly Place[]): Arbitrary<OperationDraft> {
  return fc
    .record({
      at: fc.integer({ min: 0, max: shape.chaosUs }),
      client: fc.constant(producer.host),
      f: fc.constant('send' as const),
      place: fc.constantFrom(...places),
      key: drawKey,
      size: fc.constant(0),
    })
    .map(({ place, ...send }) => ({ ...send, ...place }))
}

type Following = Extract<OperationDraft, { f: 'transact' }> & { readonly follows: boolean }

/**
 * Gives a transaction that `follows` the time and the application of the transaction before it. The application then
 * begins it at once, when the markers of the previous transaction may not be written yet.
 */
function inBursts(drafts: readonly Following[]): OperationDraft[] {
  let before: OperationDraft | undefined
  return [...drafts]
    .sort((a, b) => a.at - b.at)
    .map(({ follows, ...draft }) => {
      before = follows && before !== undefined ? { ...draft, at: before.at, client: before.client } : draft
      return before
    })
}

export const transactions: BuiltInWorkload = {
  kind: 'built-in',
  name: 'transactions',
  property: 'transactions are atomic, and aborted writes stay hidden',
  describes:
    'transactions over several partitions that are committed, aborted, timed out or fenced, with readers of both ' +
    'isolation levels',
  draw,
  client: context =>
    context.spec.kind === 'app' ? runTransactions(context, plainPayload) : runClient(context, plainPayload),
  *drain(context) {
    const refused = yield* useTransactionalIds(context, plainPayload)
    return {
      ...(yield* drainTopics(context, plainName, 'read_committed')),
      ...(refused === undefined ? {} : { refused }),
    }
  },
  checkers: ['kafka-log', 'transactional-ids', 'expiry'],
}
