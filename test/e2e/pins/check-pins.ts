/**
 * Replays the pin of the tutorial against each version of billing, and the seed, token and plan file of a `command`
 * service before and after its fix. `--only billing` or `--only command` runs one part.
 */
import assert from 'node:assert/strict'
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import type { ReportedFailure } from '../../../src/replay/run-store/report-failure.ts'
import { emptyFolder, ENTRY, type Outcome, paste, removeFolders, trial } from '../../cli/run-cli.ts'

const COMMIT = 'await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])'
const SEND = "await producer.send({ topic: 'bills', messages: [{ value: message.value }] })"

const service = (steps: readonly string[]): string => `import { Kafka } from 'kafkajs'
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: 0 })
const consumer = kafka.consumer({ groupId: 'biller', heartbeatInterval: 200, maxWaitTimeInMs: 100 })
const producer = kafka.producer()
process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
await producer.connect()
await consumer.subscribe({ topic: 'orders', fromBeginning: true })
await consumer.run({ autoCommit: false, eachMessage: async ({ topic, partition, message }) => { ${steps.join('; ')} } })`

const CONFIG = `import { defineService } from ${JSON.stringify(ENTRY)}
export default { workloads: [defineService({
  name: 'biller', command: ['node', 'main.mjs'], instances: 1, allowed: ['handled-twice'],
  feeds: [{ name: 'orders' }], writes: [{ name: 'bills' }],
})] }`

const TEST = `import { replayToken } from ${JSON.stringify(ENTRY.replace('index.js', 'api/vitest/index.js'))}
console.log((await replayToken(process.argv[2], { expect: 'valid', config: 'own.config.mjs' })).verdict)`

function project(...steps: readonly string[]): string {
  const cwd = emptyFolder()
  const files = { 'main.mjs': service(steps), 'own.config.mjs': CONFIG, 'test.mjs': TEST }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text)
  symlinkSync(resolve('node_modules'), join(cwd, 'node_modules'))
  return cwd
}

function expectOutcome(name: string, { code, stdout, stderr }: Outcome, fails: boolean): void {
  const text = stdout + stderr
  assert.deepEqual([code, text.includes('FAIL never-handled')], [fails ? 1 : 0, fails], `${name}: ${text}`)
  console.log(`${fails ? 'fails' : 'passes'}: ${name}`)
}

async function checkCommand(): Promise<void> {
  const cwd = project(COMMIT, SEND)
  const copy = project(COMMIT, SEND)
  const fixed = project(SEND, COMMIT)
  const flags = ['--config', 'own.config.mjs', '--faults', 'kill', '--reporter', 'pretty,json=results.json']
  expectOutcome('the campaign', await trial(cwd, 'run', ...flags), true)
  const { failures } = JSON.parse(readFileSync(join(cwd, 'results.json'), 'utf8')) as { failures: ReportedFailure[] }
  const { seed, command, token, report } = failures[0]!
  const file = join(cwd, dirname(report!), 'repro.trial.json')
  expectOutcome('its seed', await trial(cwd, 'replay', seed), true)
  expectOutcome('its command in a copy', await paste(copy, command), true)
  expectOutcome('its token in a test', await paste(copy, `node test.mjs ${token}`), true)
  expectOutcome('its plan file in a test, after the fix', await paste(fixed, `node test.mjs '${file}'`), false)
}

async function checkBilling(): Promise<void> {
  const { FIXED, replayTutorialPin, STILL_WRONG } = await import('../../trial/pins/billing-versions.ts')
  for (const [name, source] of Object.entries({ ...STILL_WRONG, ...FIXED })) {
    const { run, pin } = await replayTutorialPin(source)
    const outcome = run.finding?.anomaly ?? run.result.verdict
    assert.equal(outcome, name in FIXED ? 'valid' : 'never-handled', name)
    console.log(`${outcome}: ${name}; runs with moved faults: ${pin?.runs ?? 0}`)
  }
}

const { only } = parseArgs({ options: { only: { type: 'string' } } }).values
try {
  if (only !== 'command') await checkBilling()
  if (only !== 'billing') await checkCommand()
} finally {
  removeFolders()
}
