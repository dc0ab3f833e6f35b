/** Uses the exports and options that the released commit f946f5e9 has added. Compiling it is half of the test. */
import { defineService, uuidOf } from 'kafka-trial'
import type * as trial from 'kafka-trial'
import { type ReplayOptions, runTrials } from 'kafka-trial/vitest'

const json: trial.SchemaOptions = { json: { type: 'object' }, subject: 'invoices-value', registry: true }
const schema: trial.SchemaDefinition = json
const invoices: trial.WrittenTopicDefinition = { name: 'invoices', schema }
const registry: trial.RegistryDefinition = { subjects: { other: { json: { type: 'string' } } } }
const value = (id: number): trial.RecordData => ({ id: uuidOf(id) })
const headers: trial.RecordHeaders = { source: 'shop' }
const login: trial.RequestHeaders = { 'x-user': 7 }
const request: trial.RequestDefinition = { method: 'POST', path: '/orders', headers: login, body: value, port: 3000 }
const broken: readonly trial.BrokenKind[] = []
const late: trial.LateTopic = { name: 'orders-eu', like: 'orders' }
const limits: trial.ServiceLimits = { waitMs: 60_000, crashes: 10 }

const respond: trial.ResponseDefinition = (call: trial.HttpCall, response: trial.HttpResponse): trial.ResponseBody => {
  response.status = 201
  response.headers['location'] = call.url.pathname
  return [call.method, call.headers, call.body, call.json]
}

export const service = defineService({
  name: 'shop',
  entry: 'project/service.cjs',
  gracePeriodMs: 5_000,
  scales: false,
  feeds: [{ name: 'orders', value, key: id => `k${id % 3}`, headers, checked: true }],
  writes: [invoices],
  requests: [request],
  responses: { 'POST http://mail.example.com/mails': respond },
  registry,
  ordered: true,
  lateTopics: [late],
  backlog: 10,
  limits,
})

const row: trial.SeedRow = { id: 1 }
const seed: trial.Seed = { customers: [row] }
const mysql: trial.StoreDefinition = { server: 'mariadbd', migrations: 'CREATE TABLE customers (id int)' }
const redis: trial.RedisDefinition = { results: ['bill:*'], appendfsync: 'everysec' }

/** These are only compiled: the databases would need their servers. */
export const definitions: readonly trial.ServiceOptions[] = [
  { name: 'real', command: ['node', 'service.cjs'], ports: { 9092: 'kafka' }, mysql, redis, mongodb: true, seed },
  { name: 'strict', entry: 'service.cjs', brokenRecords: broken },
]
export const replayOptions: ReplayOptions = { expect: 'unseen', failOnClusterBug: true }

export function trafficOf(judged: trial.JudgedTrial): readonly (trial.ServiceCall | trial.SentRequest)[] {
  return [...judged.calls, ...judged.requests]
}

export function runInZooKeeperMode(out: string) {
  const options = { metadata: 'zookeeper', fixes: [], exotic: false, failOnClusterBug: true } as const
  return runTrials({ ...options, workload: 'produce-consume', seeds: 1, seed: 'a', chaosMs: 500, families: [], out })
}
