/** Writes the project of a generated service, with its schema and samples, and takes it through `trial init`. */
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { withAcceptedLines } from '../accept-lines.ts'
import { hasOutbox, mayRepeatOutput, type Service } from '../../service/verdict/traits.ts'
import { trial } from '../stores/projects.ts'
import { programOf } from './program.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))

function schemaOf(service: Service): string {
  const { guard, total, history, timer, cache } = service
  const serial = 'BIGSERIAL PRIMARY KEY'
  const time = 'TIMESTAMPTZ NOT NULL DEFAULT now()'
  const tables = [
    `plans (pk ${serial}, id TEXT UNIQUE NOT NULL, customer_id TEXT NOT NULL, cents INT NOT NULL, ` +
      `currency TEXT NOT NULL, status TEXT NOT NULL, version INT NOT NULL, updated_at ${time})`,
    guard === 'inbox' && 'inbox (event_id TEXT PRIMARY KEY)',
    guard === 'offsets' && 'positions (part TEXT PRIMARY KEY, last_offset BIGINT NOT NULL)',
    total !== 'none' && 'revenue (name TEXT PRIMARY KEY, cents BIGINT NOT NULL)',
    history !== 'none' &&
      `ledger (id ${serial}, plan ${history === 'by-id' ? 'TEXT' : 'BIGINT'} NOT NULL, change INT, at ${time})`,
    hasOutbox(service) && `outbox (id ${serial}, payload JSONB NOT NULL, sent BOOLEAN NOT NULL DEFAULT false)`,
    timer === 'heartbeat' && `workers (name TEXT PRIMARY KEY, seen_at ${time})`,
    timer === 'snapshot' && 'dashboard (name TEXT PRIMARY KEY, value BIGINT NOT NULL)',
    cache === 'redis' && "settings AS SELECT 'EUR' AS currency",
  ]
  return tables.flatMap(table => (table === false ? [] : `CREATE TABLE ${table};\n`)).join('')
}

const uuidOf = (text: string): string =>
  createHash('sha256')
    .update(text)
    .digest('hex')
    .replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-4$3-8$4-$5')

type Sample = readonly [type: string, plan: number, customer: number, version: number, cents?: number]

const eventOf = ({ eventId }: Service, [type, plan, customer, version, cents]: Sample) => ({
  ...(eventId === 'present' && { eventId: uuidOf(`${type} ${plan}`) }),
  type,
  planId: `plan_${plan}`,
  customerId: `cus_${customer}`,
  version,
  cents,
})

/** Returns the records as `kcat -J` prints them. */
function samplesOf(service: Service): string {
  const hasLifecycle = service.input === 'lifecycle'
  const topics: Record<string, readonly (Sample | false)[]> = {
    'plan-events': [
      ['created', 8841, 17, 1, 900],
      ['created', 8842, 17, 1, 1500],
      service.ignores === 'one-type' && ['viewed', 8841, 17, 1],
      ['created', 8843, 52, 1, 700],
      service.deadLetters === 'invalid' && ['migrated', 8844, 61, 1, 400],
      hasLifecycle && ['changed', 8841, 17, 2, 2900],
      hasLifecycle && ['cancelled', 8841, 17, 3],
      hasLifecycle && ['changed', 8843, 52, 2, 1100],
    ],
    'partner-events': [service.secondInput === 'topic' && ['created', 9107, 73, 1, 1200]],
  }
  const records = Object.entries(topics).flatMap(([topic, samples]) =>
    samples
      .filter(sample => sample !== false)
      .map((sample, offset) => {
        const event = eventOf(service, sample)
        const ts = 1798e9 + offset * 60_000
        return { topic, partition: 0, offset, tstype: 'create', ts, key: event.planId, payload: JSON.stringify(event) }
      }),
  )
  return records.map(record => `${JSON.stringify(record)}\n`).join('')
}

/** @param folder is empty. The project uses the packages of this repository. */
export function writeProject(service: Service, folder: string): void {
  const dependencies = { kafkajs: '^2.2.4', pg: '^8', ...(service.cache === 'redis' && { ioredis: '^5' }) }
  const { type: _type, version: _version, ...request } = eventOf(service, ['created', 9311, 88, 1, 600])
  const files = {
    'main.js': programOf(service).source,
    'schema.sql': schemaOf(service),
    'samples.jsonl': samplesOf(service),
    'package.json': JSON.stringify({ name: 'plans', type: 'module', scripts: { start: 'node main.js' }, dependencies }),
    ...(service.secondInput === 'requests' && { 'request.json': JSON.stringify(request) }),
  }
  mkdirSync(join(folder, 'node_modules'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  for (const name of [...Object.keys(dependencies), 'kafka-trial-pglite'])
    symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name), 'dir')
  symlinkSync(ROOT, join(folder, 'node_modules/kafka-trial'), 'dir')
}

/** Runs `trial init`, accepts its proposals, and makes the only other edit that a user should need: `delivery` for a topic that may repeat. */
export async function initProject(service: Service, folder: string) {
  const requests = service.secondInput === 'requests' ? ['--request', 'POST /plans=request.json'] : []
  const result = withAcceptedLines(folder, await trial(folder, ['init', '--record', 'samples.jsonl', ...requests]))
  if (result.code === 0 && mayRepeatOutput(service)) {
    const path = join(folder, 'trial.config.ts')
    const sink = "'topic plan-changes'"
    writeFileSync(path, readFileSync(path, 'utf8').replace(`${sink}: {}`, `${sink}: { delivery: 'at-least-once' }`))
  }
  return result
}
