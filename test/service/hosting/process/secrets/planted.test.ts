/** Plants dummy secrets in each place from which a real process takes them, and searches all that a user may share. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { REPORTER_NAMES } from '../../../../../src/cli/reporters/index.ts'
import { filesIn, removeFolders, trial } from '../../../../cli/run-cli.ts'
import { GUARD } from '../../../../long.ts'
import tokens from '../../../../released/f946f5e9/tokens.json' with { type: 'json' }
import { releasedProject } from '../../../../released/project.ts'
import { CLIENT, dummiesIn, project } from '../../secrets/dummies.ts'

afterAll(removeFolders)

/** It commits before it calls, so that a report is written. Its `commitSync` makes `init` write a `command`. */
const SERVICE = `const { readFileSync } = require('fs')
const { Kafka } = require('${CLIENT}')
process.loadEnvFile()
const token = readFileSync('application.yml', 'utf8').trim().split(' ')[1]
const headers = { authorization: 'Bearer ' + token, 'x-partner': process.env.PARTNER_AUTH, 'x-own': 'DUMMYsource0' }
const password = process.env.CACHE_PASSWORD
const cache = new (require('ioredis'))(process.env.REDIS_URL, { password })
const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: 0 })
const consumer = kafka.consumer({ groupId: 'notes', heartbeatInterval: 200, maxWaitTimeInMs: 100 })
console.log(token, process.env.PARTNER_AUTH, process.env.CHAT_URL, process.env.DOOR)
require('http2').connect('http://grpc.test').on('error', () => {})
async function eachMessage({ topic, partition, message }) {
  const order = JSON.parse(message.value)
  await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }])
  console.log(order)
  await cache.get('rate')
  await fetch(process.env.CHAT_URL, { method: 'POST', headers,
    body: JSON.stringify({ text: order.id, token, door: process.env.DOOR, login: order.password }) })
}
exports.commit = () => consumer.commitSync()
process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
consumer.subscribe({ topic: 'orders', fromBeginning: true })
  .then(() => consumer.run({ autoCommit: false, eachMessage }))`

const FILES = {
  'main.js': SERVICE,
  'package.json': JSON.stringify({
    name: 'notes',
    scripts: { start: 'API_TOKEN=DUMMYscript0 node main.js --password DUMMYflag0' },
    dependencies: { [CLIENT]: '*' },
  }),
  '.env': 'CACHE_PASSWORD=DUMMYredis0\nCHAT_URL=https://chat.test/hooks/DUMMYhook0\n',
  'orders.jsonl': '{"id":1,"password":"DUMMYsample0"}\n',
  'application.yml': 'token: DUMMYyaml0\n',
  'compose.yml': 'services:\n  notes:\n    environment:\n      PARTNER_AUTH: Bearer DUMMYcompose0\n',
}

/** The service gets all its real values, and only a call that has them is accepted. */
const BY_HAND = `import { defineService } from 'kafka-trial'
export default { workloads: [defineService({
  name: 'notes', command: ['node', 'main.js'], instances: 1,
  feeds: [{ name: 'orders', samples: { file: 'orders.jsonl', ids: ['value.id'] } }],
  redis: true,
  env: { PARTNER_AUTH: 'Bearer DUMMYcompose0', DOOR: process.env.PARTNER_DOOR },
  responses: {
    'POST chat.test/hooks/DUMMYhook0': (call, response) => {
      if (call.headers['x-own'] !== 'DUMMYsource0' || call.json.token !== 'DUMMYyaml0') response.status = 401
    },
    '*': (call, response) => { response.status = 404 },
  },
})] }`

/** Runs a command line that fails and writes below `out`. */
async function expectNoSecrets(cwd: string, ...args: readonly string[]) {
  mkdirSync(join(cwd, 'out'))
  const { code, stdout, stderr } = await trial(cwd, ...args, '--out', 'out')
  expect(code, stdout + stderr).toBe(1)
  const files = filesIn(join(cwd, 'out'))
  const leaks = files.flatMap(file => dummiesIn(readFileSync(join(cwd, 'out', file))).map(one => `${one} in ${file}`))
  expect([...dummiesIn(stdout + stderr), ...leaks]).toEqual([])
  const folder = join('out', dirname(files.find(file => file.endsWith('session.jsonl.gz'))!))
  return { stderr, folder, token: /r5-[\w-]+/.exec(stdout + stderr)![0] }
}

const REPORTERS = ['pretty', ...REPORTER_NAMES.map(name => `${name}=out/${name}.txt`)].join()
const RUN = ['run', '--seed', 'a', '--faults', 'kill', '--reporter', REPORTERS]

describe.skipIf(process.platform === 'win32')('planted secrets', GUARD, () => {
  it('are not in what init writes, nor in the results of its config', async () => {
    const cwd = project(FILES)
    const { stdout, stderr } = await trial(cwd, 'init', '--no-try')
    const config = readFileSync(join(cwd, 'trial.config.ts'), 'utf8')
    expect(config).toMatch(/command: .*--password[^]*PARTNER_AUTH/)
    expect(dummiesIn(config + stdout + stderr)).toEqual([])
    await expectNoSecrets(cwd, ...RUN)
  })

  it('are not in the results of a service that uses them, which replay without them', async () => {
    vi.stubEnv('PARTNER_DOOR', 'dummy-winter')
    onTestFinished(() => void vi.unstubAllEnvs())
    const cwd = project({ ...FILES, 'trial.config.ts': BY_HAND })
    const { stderr, folder, token } = await expectNoSecrets(cwd, ...RUN)
    expect(stderr).toContain('HTTP/2')
    for (const name of ['.env', 'trial.config.ts'])
      writeFileSync(join(cwd, name), readFileSync(join(cwd, name), 'utf8').replace('DUMMYhook0', 'Rotated1'))
    expect(await trial(cwd, 'replay', token, '--no-report')).toMatchObject({ code: 1 })
    rmSync(join(cwd, '.env'))
    expect(await trial(cwd, 'replay', folder, '--no-report')).toMatchObject({ code: 1 })
    // A check gets no verdict if it reads what the recording cannot give back.
    for (const [read, code] of [
      ['call.headers.accept', 0],
      ["call.headers['x-own']", 2],
      ['call.url', 2],
    ] as const) {
      const check = `defaultCheck: false, *check({ calls }) { calls.map(call => ${read}) },`
      writeFileSync(join(cwd, 'trial.config.ts'), BY_HAND.replace('responses:', `${check} responses:`))
      expect(await trial(cwd, 'replay', folder, '--no-report'), read).toMatchObject({ code })
    }
  })

  it('are not repeated by the replay of a released token that holds one', async () => {
    const { run } = tokens.find(token => dummiesIn(token.run).length > 0)!
    await expectNoSecrets(releasedProject('f946f5e9'), 'replay', run)
  })
})
