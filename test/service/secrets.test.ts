/** Tests that nothing which a trial of a service hands out holds a value of its `.env`. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, it } from 'vitest'
import { traceRun } from '../../src/replay/failure-report.ts'
import { forgetSecrets } from '../../src/base/secrets/secrets.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { traceLines } from '../../reports/trace/trace-lines.ts'
import { runTrial } from '../../src/trial/run-plan.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { folder } from './hosting/node/programs.ts'
import { GUARD } from '../long.ts'

afterEach(forgetSecrets)

const VALUES = 'SLACK_URL=https://hooks.example.test/services/DUMMY1\nAPI_KEY=DUMMY4\n'

/** Calls twice for each record, so that a finding names the address. */
const NOTIFIER = `
const { Kafka } = require('kafkajs')
const { SLACK_URL, API_KEY } = require('util').parseEnv(require('fs').readFileSync(process.argv[2], 'utf8'))
const kafka = new Kafka({ brokers: ['localhost:9092'], clientId: API_KEY, logLevel: 0 })
const [consumer, producer] = [kafka.consumer({ groupId: 'notifier' }), kafka.producer()]
process.once('SIGTERM', () => { throw new Error('stops with ' + API_KEY) })
async function eachMessage({ message }) {
  console.log({ API_KEY })
  for (const _ of [1, 2]) await fetch(SLACK_URL + '?key=' + API_KEY, { method: 'POST', body: message.value })
  await producer.send({ topic: 'sent', messages: [{ key: API_KEY, value: message.value }] })
}
producer.connect()
  .then(() => consumer.subscribe({ topic: 'orders', fromBeginning: true }))
  .then(() => consumer.run({ eachMessage }))`

function notifier(file: string, more: object = {}) {
  writeFileSync(join(folder, file), VALUES)
  writeFileSync(join(folder, 'notifier.cjs'), NOTIFIER)
  const workload = defineService({
    name: 'notifier',
    entry: join(folder, 'notifier.cjs'),
    cwd: folder,
    args: [file],
    instances: 1,
    records: [2, 2],
    feeds: [{ name: 'orders' }],
    writes: [{ name: 'sent' }],
    ...more,
  })
  return { workload, plan: generatePlan('secrets', { ...DEFAULT_GENERATE_OPTIONS, families: [] }, workload) }
}

it(
  'result, observations, trace and report are masked, with the verdict and digests of the real values',
  GUARD,
  async () => {
    const open = notifier('.env.example')
    const openTrace = new ColumnarTrace()
    const real = await runTrial(open.plan, open.workload, { trace: openTrace })
    // No file gives this run a secret. Only the token in its URL becomes one, when the call is made.
    expect(JSON.stringify(real.findings)).toContain('/services/[path]')
    expect([...traceLines(openTrace)].join()).toContain('DUMMY4')

    const { plan, workload } = notifier('.env')
    const observed: unknown[] = []
    const observers = [
      { wants: (kind: string) => kind === 'service-wrote', observe: (event: unknown) => observed.push(event) },
    ]
    const result = await runTrial(plan, workload, { observers })
    expect([result.verdict, result.digests]).toEqual(['invalid', real.digests])
    const size = { faults: 0, operations: 0, brokers: 0, clients: 0, virtualUs: 0 } as never
    const request = { plan, token: undefined, before: size, after: size, executions: 0, cutShort: false, remaining: [] }
    const run = await traceRun({ ...request, expected: real.digests }, workload)
    for (const shown of [result, observed, run.result, run.model, [...traceLines(run.trace)]]) {
      expect(JSON.stringify(shown).match(/.{0,80}DUMMY/)?.[0]).toBeUndefined()
      expect(JSON.stringify(shown)).toMatch(/\[(?:API_KEY|SLACK_URL)\]/)
    }
  },
)

it('the error of a migration is masked', async () => {
  const migrations = join(folder, 'migrate.cjs')
  writeFileSync(migrations, `process.loadEnvFile('.env'); throw new Error('denied: ' + process.env.API_KEY)`)
  const { plan, workload } = notifier('.env', { sqlite: { file: 'a.db', migrations } })
  const error = (await runTrial(plan, workload).catch((thrown: unknown) => thrown)) as Error & { readonly hint: string }
  for (const text of [error.message, error.stack, error.hint]) expect(text).toContain('denied: [API_KEY]')
})
