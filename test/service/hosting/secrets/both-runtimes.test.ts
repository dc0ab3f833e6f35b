// @module-tag guard
/** Plants a dummy secret in each source, for each runtime, and searches all that the commands print and write. */
import { mkdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { REPORTER_NAMES } from '../../../../src/cli/reporters/index.ts'
import { filesIn, removeFolders, trial } from '../../../cli/run-cli.ts'
import { dummiesIn, project } from './dummies.ts'

afterAll(removeFolders)

/** It puts every secret into its log, its calls and its records, and swallows errors, so that a report is written. */
const SERVICE = `const { Kafka } = require('kafkajs')
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: 0 })
const consumer = kafka.consumer({ groupId: 'partner', heartbeatInterval: 200, maxWaitTimeInMs: 100 })
const producer = kafka.producer()
const post = (path, body) => fetch('http://partner.test' + path, { method: 'POST', body })
process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
async function main() {
  const { access_token: login } = await (await post('/oauth/token')).json()
  const own = { a: process.env.SIGNING_SECRET, b: process.env.PARTNER, c: require('./config.json').apiKey, d: login, f: process.env.DOOR }
  console.log(own, Buffer.from('me:' + login).toString('base64'))
  // Only a command has a recording, and a replay of it learns no token from a response.
  if (process.argv[2] === 'early') {
    const key = ['DUM', 'MY', Math.random().toString(36).slice(2).replaceAll(/[0-9]/g, 'x'), '7Q'].join('')
    console.log('from the vault', key)
    await new Promise(resolve => setTimeout(resolve, 300))
    await post('/oauth/token?api_key=' + key)
  }
  await producer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ async eachMessage({ message }) {
    const { id, password } = JSON.parse(message.value)
    const all = { id, ...own, e: password }
    console.error(JSON.stringify({ text: JSON.stringify(all) }))
    await producer.send({ topic: 'audit', compression: 1, messages: [{ value: JSON.stringify(all) }] })
    await post('/sessions/' + encodeURIComponent(login) + '/' + encodeURIComponent(own.a) + '/' + own.f, JSON.stringify({ id }))
    await post('/orders?' + new URLSearchParams(all), JSON.stringify(all)).catch(() => {})
  } })
}
main()`

/** A function makes the token, so only the run can reveal it. */
const configOf = (program: string): string => `import { defineService } from 'kafka-trial'
export default { workloads: [defineService({
  name: 'partner', ${program}, instances: 1, records: [2, 2], strict: true,
  env: { SIGNING_SECRET: 'DUMMY/env+"1', DOOR: process.env.PARTNER_DOOR },
  envFile: 'deploy/partner.vars',
  feeds: [{ name: 'orders', partitions: 1, samples: { file: 'orders.jsonl', ids: ['value.id'] } }],
  writes: [{ name: 'audit', partitions: 1 }],
  responses: { 'POST partner.test/oauth/token': () => ({ access_token: 'DUMMY' + '-login/Token' }) },
  sinks: { 'POST http://partner.test/oauth/token': { role: 'bookkeeping' }, 'host partner.test': {}, 'topic audit': {} },
})] }`

const FILES = {
  'main.js': SERVICE,
  'package.json': '{}',
  'deploy/partner.vars': 'PARTNER=DUMMYfile\n',
  'config.json': '{ "apiKey": "DUMMYsettings0" }',
  'orders.jsonl': '{"id":1,"password":"DUMMYsample0"}\n',
}

const REPORTERS = ['pretty', ...REPORTER_NAMES.map(name => `${name}=reports/${name}.txt`)].join()
const RUN = ['run', '--seed', 'a', '--conditions', 'none', '--scenario', 'refuse before POST /orders', '--verbose']

it.each([
  ['an entry', "entry: './main.js'", ['--seeds', '2', '--jobs', '2', '--no-shrink']],
  ['a command', "command: ['node', 'main.js', 'early']", []],
])('no secret of %s is in the output, or in a file that the workflow uploads', async (_, program, flags) => {
  // Neither its name nor its look marks this one as a credential.
  vi.stubEnv('PARTNER_DOOR', 'dummy-winter')
  onTestFinished(() => void vi.unstubAllEnvs())
  const cwd = project({ ...FILES, 'trial.config.ts': configOf(program) })
  const leaks: string[] = []
  const run = async (exitCode: number, ...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await trial(cwd, ...args)
    expect(code, stdout + stderr).toBe(exitCode)
    leaks.push(...dummiesIn(stdout + stderr).map(one => `${one} in the output of ${args[0]}`))
    return stdout
  }
  const files = (): string[] => filesIn(join(cwd, 'reports')).map(file => join(cwd, 'reports', file))
  mkdirSync(join(cwd, 'reports'))

  await run(1, ...RUN, ...flags, '--reporter', REPORTERS)
  // These commands know only what they find in the project and in the stored run.
  const folder = dirname(files().find(file => basename(file) === 'report.html')!)
  await run(1, 'replay', folder, '--verbose', '--out', 'reports/again')
  const trace = await run(0, 'trace', folder, '--all', '--messages')

  for (const file of files().filter(one => basename(one) !== 'session.jsonl.gz'))
    leaks.push(...dummiesIn(readFileSync(file)).map(one => `${one} in ${basename(file)}`))
  expect([...new Set(leaks)]).toEqual([])
  for (const name of ['SIGNING_SECRET', 'PARTNER', 'apiKey', 'password', 'access_token', 'PARTNER_DOOR'])
    expect(trace).toContain(`[${name}]`)
})

it('the token of a login in a key of Redis is not in the replay token of a command', async () => {
  const cwd = project({
    'main.js': `const cache = new (require('ioredis'))(process.env.REDIS_URL)
      const kafka = new (require('kafkajs').Kafka)({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: 0 })
      const consumer = kafka.consumer({ groupId: 'a', heartbeatInterval: 200, maxWaitTimeInMs: 100 })
      process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
      fetch('http://partner.test/token', { method: 'POST' }).then(async response => {
        const { sid } = await response.json()
        await consumer.subscribe({ topic: 'orders', fromBeginning: true })
        await consumer.run({ eachMessage: ({ message }) => cache.rpush('sent:' + sid, message.value) })
      })`,
    'package.json': '{}',
    'trial.config.ts': `import { defineService } from 'kafka-trial'
      export default { workloads: [defineService({
        name: 'a', command: ['node', 'main.js'], instances: 1, feeds: [{ name: 'orders', partitions: 1 }], redis: true,
        strict: true, responses: { 'POST partner.test/token': () => ({ sid: 'DUM' + 'MY7Qz8kXw3' }) },
        sinks: { 'POST http://partner.test/token': { role: 'bookkeeping' }, 'key sent:*': {} },
      })] }`,
  })
  const flags = ['--conditions', 'none', '--scenario', 'kill after redis RPUSH sent:[sid]', '--no-report']
  const { code, stdout, stderr } = await trial(cwd, 'run', '--seed', 'a', ...flags)
  expect([code, stdout + stderr]).toEqual([1, expect.stringContaining(' r5-')])
  expect(dummiesIn(stdout + stderr)).toEqual([])
})
