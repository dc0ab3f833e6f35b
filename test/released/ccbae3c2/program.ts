/** Uses the exports and options that the released commit ccbae3c2 has added. Compiling it is half of the test. */
import fc from 'fast-check'
import { defineService, fromResponse } from 'kafka-trial'
import type * as trial from 'kafka-trial'
import { runTrials } from 'kafka-trial/vitest'
import type { ReplayOptions, RequestName, RunTrialsOptions, ScenarioStep } from 'kafka-trial/vitest'

const facts: trial.ClusterFacts = { brokers: 3, zones: 3, release: '4.3', metadata: 'kraft', set: { acks: 'all' } }
const cluster: trial.ClusterDefinition = { files: ['project/server.properties'], ...facts }
const samples: trial.SamplesDefinition = {
  file: 'project/orders.jsonl',
  ids: ['value.orderId'],
  amounts: ['value.cents'],
  shared: [],
}
const invoices: trial.SinkDefinition = { role: 'result', ignore: [], allowed: ['handled-twice'] }

const service = defineService({
  name: 'shop',
  entry: 'project/service.cjs',
  cluster,
  feeds: [{ name: 'orders', samples, replicationFactor: 3 }],
  writes: [{ name: 'invoices' }],
  sinks: { 'topic invoices': invoices },
  defaultCheck: true,
  check: async ({ calls }) => calls.length === 0,
})

export function runWithoutFaults(out: string) {
  const options = { faults: 'none', jobs: 1, shrink: false, unknown: 'fail', report: 'never', trace: 'off' } as const
  return runTrials({ ...options, workload: service, seeds: 1, seed: 'a', signal: new AbortController().signal, out })
}

const open: trial.RequestStep = { name: 'open', method: 'POST', path: '/orders' }
const pay: trial.RecordStep = { topic: 'payments', value: id => ({ id, order: fromResponse('open', 'body.id') }) }
const order: trial.EntityDefinition = { name: 'order', steps: fc.constant<trial.EntityStep[]>([open, pay]) }
const isolate: trial.IsolationDefinition = { passThrough: [] }
const database: trial.OwnDatabase = { name: 'shop', migrations: 'CREATE TABLE orders (id int)' }
const after: RequestName = 'OffsetCommit'
const step: ScenarioStep = { fault: 'broker-crash', after, nth: 2, leaderOf: 'orders', partition: 0 }

/** The rest is only compiled. */
export const definition: trial.ServiceOptions = {
  name: 'real',
  services: { shop: { command: ['node', 'service.cjs'], database, ready: /listening/ } },
  postgres: { server: 'postgres' },
  entities: [order],
  isolate,
  outageMs: 5_000,
  recoveryMs: 60_000,
}
export const runOptions: readonly Omit<RunTrialsOptions, 'workload'>[] = [
  { scenario: [step], config: 'trial.config.ts', rounds: 1, isolate: true, allowRealServers: false },
  { time: '1m', untilFailure: true, maxFailures: 1, shard: '1/2', verifyDeterminism: true },
  { search: 'learning', corpus: 'corpus.json', saveCorpus: 'corpus.json', requireMarks: 'marks.json' },
  { nodes: 3, ops: 10, simTime: '1s', configuration: 'acks-1', defect: [], fix: [] },
]
export const replayOptions: ReplayOptions = { expect: 'valid', exact: true }
