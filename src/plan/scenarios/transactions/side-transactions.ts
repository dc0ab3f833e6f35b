/**
 * Adds extra transactional producers ("side applications") to a workload. Each has its own transactional id, and a few
 * transactions that go wrong in one specific way. The general fault schedule reaches these situations only by luck,
 * because each needs the right combination of timeouts, operations and delays.
 *
 * They are added more often with transaction version 1, where more can go wrong because all transactions of a producer
 * share one epoch.
 */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { type Micros, msToUs, usToMs } from '../../../base/time.ts'
import type { BuggifySite } from '../../../config/buggify.ts'
import type { ProducerConfig } from '../../../config/client.ts'
import type { ClientSpec, OperationDraft, TopicSpec } from '../../../config/workload.ts'
import type { Focus } from '../../../nemesis/draw-action.ts'
import { micros } from '../../../nemesis/draw-fields.ts'
import { definitionOf, type Fault, type FaultAction, type Occurrence } from '../../../nemesis/fault.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import type { Scenario, ScenarioBounds, ScenarioParts } from '../scenario.ts'
import { drawOne } from '../../seed-random.ts'
import { nextHosts } from '../extension.ts'

/** Topic for the second partition of a transaction, if the workload writes to only one. */
const SIDE_TOPIC = 'journal'

/** The inputs from which a situation is generated. */
interface Stage {
  readonly bounds: ScenarioBounds
  readonly hosts: readonly [string, string, string]
  /** The partitions that the transactions may write to. There are at least two. */
  readonly places: readonly Focus[]
  /** A time between two percentages of request.timeout.ms. */
  readonly requests: (from: number, to: number) => Arbitrary<Micros>
}

type Transaction = Omit<Extract<OperationDraft, { f: 'transact' }>, 'f' | 'sends'> & { readonly to: readonly Focus[] }

interface Script {
  /**
   * The producer settings that differ from the workload's. The transaction timeout must not exceed four request
   * timeouts, because the plan's recovery time allows for no more.
   */
  readonly producer: Partial<ProducerConfig> & { readonly transactionTimeoutMs: number }
  readonly transactions: readonly Transaction[]
  readonly faults: readonly Omit<Fault, 'id'>[]
  readonly buggify?: readonly BuggifySite[]
}

interface Situation {
  /** Names the random stream and the transactional id. */
  readonly name: string
  readonly words: string
  /** Percentage of the plans with transactions, by transaction version. */
  readonly share: { readonly 1: number; readonly 2: number }
  readonly draw: (stage: Stage) => Arbitrary<Script>
}

const SITUATIONS: readonly Situation[] = [
  { name: 'slow-app', words: 'a producer beyond its timeout', share: { 1: 28, 2: 5 }, draw: beyondTimeout },
  { name: 'twin-app', words: 'a zombie producer', share: { 1: 30, 2: 5 }, draw: zombie },
  { name: 'hasty-app', words: 'a request after its transaction', share: { 1: 33, 2: 5 }, draw: lateRequest },
  { name: 'busy-app', words: 'a producer whose epochs run out', share: { 1: 0, 2: 6 }, draw: lastEpochs },
]

/** Time in which the first transactions of every side application are over, if no other fault fires. */
export const firstRoundUs = ({ requestTimeoutMs }: ScenarioBounds): Micros =>
  msToUs(Math.round(200 + 1.5 * requestTimeoutMs))

export const SIDE_APPLICATIONS = SITUATIONS.map((situation): Scenario => ({
  stream: situation.name,
  draw: (bounds, random) => drawSideApplication(situation, bounds, random),
}))

function drawSideApplication(
  { name, words, share, draw }: Situation,
  bounds: ScenarioBounds,
  random: Random,
): ScenarioParts {
  const { clients, topics, families, firstId, requestTimeoutMs, earlier } = bounds
  const version = earlier.get('transactions')?.server?.transactionVersion === 1 ? 1 : 2
  if (drawOne(fc.integer({ min: 0, max: 99 }), random) >= share[version]) return {}
  const model = clients.find(client => client.kind === 'app' && client.producer.transactionalId !== undefined)
  // The last topic is the output of a pipeline.
  const output = topics.at(-1)
  if (model?.kind !== 'app' || output === undefined) return {}
  const extra: TopicSpec[] = output.partitions > 1 ? [] : [{ ...output, name: SIDE_TOPIC }]
  const percent = (hundredths: number): Micros => Math.round(msToUs(requestTimeoutMs * hundredths) / 100)
  const stage: Stage = {
    bounds,
    hosts: nextHosts(clients),
    places: [output, ...extra].flatMap(({ name: topic, partitions }) =>
      Array.from({ length: partitions }, (_, partition) => ({ topic, partition })),
    ),
    requests: (from, to) => fc.integer({ min: from, max: to }).map(percent),
  }
  const { producer, transactions, faults, buggify = [] } = drawOne(draw(stage), random)
  const apps = [...new Set(transactions.map(({ client }) => client))].sort().map((host): ClientSpec => ({
    host,
    kind: 'app',
    config: model.config,
    producer: { ...model.producer, ...producer, transactionalId: name },
    consumer: { isolationLevel: 'read_committed' },
  }))
  // No key is written twice, so compaction removes no committed record.
  const drafts = transactions.map(({ to, ...transaction }, index): OperationDraft => ({
    ...transaction,
    f: 'transact',
    sends: to.map((place, position) => ({ ...place, key: `${name}-${index}-${position}` })),
  }))
  const isFirst = SITUATIONS.every(other => earlier.get(other.name)?.drafts === undefined)
  return {
    drafts,
    words: [words],
    addedTopics: isFirst ? extra : [],
    addedClients: apps,
    faults: faults
      .filter(({ action }) => families.includes(definitionOf(action.kind).family))
      .map((fault, index) => ({ id: firstId + index, ...fault })),
    buggify,
  }
}

/** A transaction that commits at once. A producer's first one also obtains its producer id and its connections. */
const quick = (client: string, at: Micros, to: readonly Focus[]): Transaction => ({
  at,
  client,
  to,
  end: 'commit',
  openUs: 0,
})

/** Generates two times: one while the cluster is still healthy (prelude.ts), and one among the other faults. */
function twoTimes({ bounds: { chaosUs } }: Stage): Arbitrary<[Micros, Micros]> {
  return fc.tuple(micros(100, 180), fc.integer({ min: Math.floor(chaosUs * 0.5), max: Math.floor(chaosUs * 0.85) }))
}

/** Writes, waits, and then mostly writes again, to a new partition or to the same one, before it ends. */
function interrupted({ places }: Stage): Arbitrary<Pick<Transaction, 'to' | 'late' | 'end'>> {
  return fc
    .record({
      two: fc.shuffledSubarray([...places], { minLength: 2, maxLength: 2 }),
      afterwards: fc.constantFrom('new', 'new', 'new', 'new', 'new', 'new', 'same', 'nothing'),
      end: fc.constantFrom<Transaction['end']>(...Array<'commit'>(7).fill('commit'), 'abort'),
    })
    .map(({ two, afterwards, end }) => ({
      to: afterwards === 'same' ? [two[0]!, two[0]!] : two,
      end,
      ...(afterwards === 'nothing' ? {} : { late: 1 }),
    }))
}

/** The producer resumes just before, while or after the coordinator aborts its transaction for a timeout. */
function beyondTimeout(stage: Stage): Arbitrary<Script> {
  const { bounds, hosts, places, requests } = stage
  const checkUs = msToUs(bounds.server.transactionAbortTimedOutTransactionCleanupIntervalMs)
  const round = fc.record({ work: interrupted(stage), checks: fc.integer({ min: 50, max: 200 }) })
  return fc
    .record({ timeoutUs: requests(30, 60), times: twoTimes(stage), rounds: fc.tuple(round, round) })
    .map(({ timeoutUs, times, rounds }) => ({
      producer: { transactionTimeoutMs: Math.round(usToMs(timeoutUs)) },
      transactions: rounds.flatMap(({ work, checks }, index) => [
        { ...work, at: times[index]!, client: hosts[0], openUs: timeoutUs + Math.round((checkUs * checks) / 100) },
        quick(hosts[0], times[index]!, places.slice(0, 1)),
      ]),
      faults: [],
    }))
}

/**
 * A second instance requests the transactional id in the middle of a transaction, and the coordinator aborts that. The
 * second instance then mostly stalls or dies before it has its epoch, while the first goes on. Later they swap roles.
 */
function zombie(stage: Stage): Arbitrary<Script> {
  const { bounds, hosts, places, requests } = stage
  const round = fc.record({
    work: interrupted(stage),
    openUs: requests(40, 90),
    arrives: fc.integer({ min: 25, max: 60 }),
    stop: fc.constantFrom('pause', 'pause', 'crash', 'crash', 'partition', 'partition', 'none'),
    stopUs: requests(60, 150),
  })
  return fc.record({ times: twoTimes(stage), rounds: fc.tuple(round, round) }).map(({ times, rounds }) => ({
    producer: { transactionTimeoutMs: 3 * bounds.requestTimeoutMs },
    transactions: [
      quick(hosts[0], 0, places),
      ...rounds.flatMap(({ work, openUs, arrives }, index) => [
        { ...work, at: times[index]!, client: hosts[index]!, openUs },
        quick(hosts[1 - index]!, times[index]! + Math.round((openUs * arrives) / 100), places.slice(0, 1)),
      ]),
    ],
    faults: rounds.flatMap(({ stop, stopUs }, index) => {
      const host = hosts[1 - index]!
      return stop === 'none' ? [] : [{ when: step(host, 'takeover'), action: stopOf(stop, host, stopUs) }]
    }),
  }))
}

function stopOf(kind: 'pause' | 'crash' | 'partition', host: string, durationUs: Micros): FaultAction {
  const target = { host }
  if (kind === 'pause') return { kind, target, durationUs }
  return kind === 'crash'
    ? { kind, machine: false, target, durationUs }
    : { kind, shape: 'one', direction: 'out', target, durationUs }
}

const step = (host: string, phase: string, nth = 1, after: Micros = 0): Occurrence => ({
  on: { kind: 'client-transaction', phase, host },
  nth,
  after,
})

/**
 * Holds a request until its transaction has ended, so that it arrives while the markers are written, after that, or
 * during the next transaction. The producer aborts after one failed Produce attempt, and retries other requests.
 */
function lateRequest(stage: Stage): Arbitrary<Script> {
  const { bounds, hosts, places, requests } = stage
  const [host] = hosts
  const some = fc.shuffledSubarray([...places], { minLength: 1, maxLength: 2 })
  const round = fc.record({
    apiKey: fc.constantFrom(...Array<ApiKey>(10).fill(ApiKey.Produce), ApiKey.AddPartitionsToTxn, ApiKey.EndTxn),
    to: some,
    next: some,
    nextEnd: fc.constantFrom<Transaction['end']>('commit', 'commit', 'commit', 'commit', 'abort'),
    nextOpenUs: requests(10, 40),
    nextAfterUs: fc.oneof(fc.constant(0), requests(60, 120)),
    lateUs: fc.oneof(requests(0, 5), requests(5, 30), requests(5, 60)),
  })
  return fc
    .record({ patienceUs: requests(25, 50), times: twoTimes(stage), rounds: fc.tuple(round, round) })
    .map(({ patienceUs, times, rounds }) => {
      const patienceMs = Math.round(usToMs(patienceUs))
      return {
        producer: {
          transactionTimeoutMs: 3 * bounds.requestTimeoutMs,
          requestTimeoutMs: patienceMs,
          deliveryTimeoutMs: patienceMs,
          lingerMs: 0,
        },
        transactions: [
          quick(host, 0, places),
          ...rounds.flatMap(({ to, next, nextEnd, nextOpenUs, nextAfterUs }, index) => [
            quick(host, times[index]!, to),
            { at: times[index]! + nextAfterUs, client: host, to: next, end: nextEnd, openUs: nextOpenUs },
          ]),
        ],
        faults: rounds.map(({ apiKey, lateUs }, index) => ({
          when: step(host, 'begin', 2 + 2 * index),
          action: {
            kind: 'hold-message',
            target: { host },
            isSender: true,
            peers: 'brokers',
            apiKeys: [apiKey],
            isResponse: false,
            durationUs: 3 * msToUs(bounds.requestTimeoutMs),
          },
          until: step(host, apiKey === ApiKey.Produce ? 'abort' : 'commit', 1, lateUs),
        })),
      }
    })
}

/**
 * Exhausts the producer epoch. With `few-epochs`, the sixth transaction ends with a new producer id (transaction
 * version 2). The coordinator crashes between that decision and its completion, or just after, and the producer
 * continues.
 */
function lastEpochs({ bounds, hosts: [host], places }: Stage): Arbitrary<Script> {
  const transaction = fc.record({
    to: fc.shuffledSubarray([...places], { minLength: 1, maxLength: 2 }),
    end: fc.constantFrom<Transaction['end']>('commit', 'commit', 'commit', 'abort'),
  })
  return fc
    .record({
      transactions: fc.array(transaction, { minLength: 9, maxLength: 14, size: 'max' }),
      after: fc.oneof(fc.constant(0), micros(0, 8)),
      downUs: fc.oneof(micros(5, 100), micros(100, bounds.server.brokerSessionTimeoutMs)),
    })
    .map(({ transactions, after, downUs }) => ({
      producer: { transactionTimeoutMs: 4 * bounds.requestTimeoutMs },
      // The short pause ensures that the records are sent before an abort.
      transactions: transactions.map(drawn => ({ ...drawn, at: 0, client: host, openUs: 1 })),
      faults: [
        {
          when: { on: { kind: 'mark', name: 'transaction-ends-with-new-producer-id' }, nth: 1, after },
          action: { kind: 'crash', machine: false, target: { role: 'subject', pick: 0 }, durationUs: downUs },
        },
      ],
      buggify: ['few-epochs'],
    }))
}
