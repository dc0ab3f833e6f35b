/** A token in the URL of a call is masked wherever it shows, and the names that users paste have `*` for it. */
import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { afterAll, afterEach, expect, it } from 'vitest'
import { addSecret, forgetSecrets, masked } from '../../../../src/base/secrets/secrets.ts'
import { Sinks } from '../../../../src/service/definition/sinks.ts'
import { RunCredentials } from '../../../../src/service/hosting/secrets/run-credentials.ts'
import { RunIds } from '../../../../src/service/hosting/secrets/run-ids.ts'
import { withMaskedNames } from '../../../../src/stored/migrations/point-names.ts'
import { Masks } from '../../../../src/service/hosting/secrets/masks.ts'
import { stableMessage, stableName } from '../../../../src/trial/expected/stable-names.ts'
import { filesIn, removeFolders, trial } from '../../../cli/run-cli.ts'
import { GUARD } from '../../../long.ts'
import { dummiesIn, project } from './dummies.ts'

afterEach(forgetSecrets)
afterAll(removeFolders)

const HOST = 'https://chat.test'
const TOKEN = 'DUMMY9xQ2mZ7rT4vK8pL3w'
const UUID = '3fa85f64-5717-4562-b3fc-2c963f66afa6'
const callOf = (path: string) => ({ method: 'POST', url: HOST + path, headers: {}, body: '{"id":1000001}' })

it.each([
  [`/services/${TOKEN}`, '/services/[path]'],
  ['/hook/aBcDeFgHiJkLmNoP', '/hook/[path]'],
  ['/hooks/dummyhooking4example7token', '/hooks/[path]'],
  [`/ping/${UUID}`, '/ping/[path]'],
  [`/invoke?version=2&sig=${TOKEN}`, '/invoke?version=2&sig=[sig]'],
  ['/v1alpha1/shipping-confirmations/createShippingConfirmation/20270110/order1000001', undefined],
])('a call of %s is shown as %s', (path, shown = path) => {
  new RunCredentials().calls(callOf(path))
  expect(masked(HOST + path)).toBe(HOST + shown)
})

it('an id of the input or of a response is no credential, unless it is a secret already', () => {
  const ids = new RunIds()
  const run = new RunCredentials(true, ids)
  ids.add(Buffer.from(`{"order":"${UUID}"}`))
  run.gets(callOf('/payments'), { headers: { location: '/payments/pay_8kXw3Qz71b' } })
  run.calls(callOf(`/hooks/${TOKEN}`))
  run.gets(callOf(`/hooks/${TOKEN}`), { body: `{"hook":"${TOKEN}"}` })
  const path = `/invoice-${UUID}.pdf/pay_8kXw3Qz71b/`
  run.calls(callOf(path + TOKEN))
  expect(masked(path + TOKEN)).toBe(`${path}[path]`)
})

it('the result files of a command keep what may be an id, because they are still to be checked', () => {
  const run = new RunCredentials()
  run.calls(callOf(`/objects/${UUID}`))
  expect(run.masksOfResults().hideAlike(UUID)).toBe(UUID)
})

it.each([
  [`${HOST}/services/${TOKEN}`, undefined, `${HOST}/services/*`],
  [`${HOST}/shipping-confirmations`, undefined, `${HOST}/shipping-confirmations`],
  [`${HOST}/services/${TOKEN}`, 'SLACK_URL', 'https://*/services/*'],
  [`${HOST}/open/sesame`, 'WEBHOOK_URL', 'https://*/open/*'],
])('the line for %s from %s has no mask, and names that sink', (url, name, pattern) => {
  if (name !== undefined) addSecret({ name, value: url, source: 'environment' })
  const sink = `POST ${url}`
  const line = new Sinks({ sinks: {}, writes: [] }).line(sink, { optional: true })
  expect(masked(line)).toBe(`'POST ${pattern}': { optional: true }`)
  expect(
    new Sinks({ sinks: { [`POST ${pattern}`]: { role: 'result', optional: true } }, writes: [] }).of(sink).optional,
  ).toBe(true)
})

it.each([TOKEN, 'aBcDeFgHiJkLmNoP', '[path]', '[path~2]', '[HOOK.path]', '[masked:abcdefghijkl]'])(
  'an entry of expectedFailures has a star for %s',
  token => {
    expect(stableName(`POST ${HOST}/hook/${token}`)).toBe(`POST ${HOST}/hook/*`)
    expect(stableMessage(`no response from ${HOST}/hook/${token}?sig=${token}`)).toBe(`no response from ${HOST}/hook/*`)
  },
)

it('a message has a star for a secret and for its mask, and keeps other brackets', () => {
  addSecret({ name: 'API_KEY', value: 'sesame', source: 'environment' })
  expect(stableMessage('[billing] refuses key:sesame and key:[API_KEY]')).toBe('[billing] refuses key:* and key:*')
})

it('an older token of a command finds the injection point whose path it spells out', () => {
  const stored = [[{ fault: 'kill', point: `after POST /hook/${TOKEN}` }]] as const
  expect(withMaskedNames(stored, ['after POST /hook/*'], { masks: new Masks([]), settings: [] })).toEqual([
    [{ fault: 'kill', point: 'after POST /hook/*' }],
  ])
})

/** It posts the id of each order to a webhook, and so posts it again after a kill. */
const SERVICE = `const kafka = new (require('kafkajs').Kafka)({ brokers: process.env.KAFKA_BROKERS.split(','), logLevel: 0 })
const consumer = kafka.consumer({ groupId: 'alerts', heartbeatInterval: 200, maxWaitTimeInMs: 100 })
process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
const hook = 'http://chat.test/services/' + 'DUM' + 'MY9xQ2mZ7rT4vK8pL3w'
consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({
  async eachMessage({ message }) {
    const { customer } = JSON.parse(message.value)
    const { account } = await (await fetch('http://shop.test/customers/' + customer + '?order=' + JSON.parse(message.value).id)).json()
    await fetch('http://shop.test/accounts/' + account)
    await fetch(hook, { method: 'POST', body: message.value })
    console.log('posted to', hook)
  },
}))`

it.each([
  ['an entry', "entry: './main.js'", ['--seeds', '2', '--jobs', '2', '--no-shrink']],
  ['a command', "command: ['node', 'main.js']", []],
])(
  'the token of the webhook of %s is in no output and no report, but its ids are',
  GUARD,
  async (_, program, flags) => {
    const cwd = project({
      'main.js': SERVICE,
      'package.json': '{}',
      'trial.config.ts': `import { defineService } from 'kafka-trial'
      export default { workloads: [defineService({
        name: 'alerts', ${program}, instances: 1, records: [2, 2], sinks: { 'host chat.test': {} },
        feeds: [{ name: 'orders', partitions: 1, value: id => JSON.stringify({ id, customer: '${UUID}' }) }],
        responses: { 'GET shop.test/customers': () => ({ account: 'acc_8kXw3Qz71b' }) },
      })] }`,
    })
    const scenario = ['--conditions', 'none', '--scenario', 'kill after POST /services/*']
    const first = await trial(
      cwd,
      'run',
      '--seed',
      'a',
      ...scenario,
      ...flags,
      '--reporter',
      'pretty,json=reports.json',
    )
    expect(first.code, first.stdout + first.stderr).toBe(1)
    const files = (): string[] => filesIn(join(cwd, 'reports')).map(file => join(cwd, 'reports', file))
    const folder = dirname(files().find(file => basename(file) === 'report.html')!)
    const replay = await trial(cwd, 'replay', folder, '--verbose', '--out', 'reports/again')
    const trace = await trial(cwd, 'trace', folder, '--all')
    expect([replay.code, trace.code]).toEqual([1, 0])

    const uploaded = [join(cwd, 'reports.json'), ...files().filter(one => basename(one) !== 'session.jsonl.gz')]
    const printed = [first, replay, trace].map(({ stdout, stderr }) => stdout + stderr)
    expect([...printed, ...uploaded.map(file => readFileSync(file))].flatMap(one => dummiesIn(one))).toEqual([])
    expect(first.stdout).toContain("sink: 'POST http://chat.test/services/*'")
    for (const path of ['/services/[path]', `/customers/${UUID}`, '/accounts/acc_8kXw3Qz71b'])
      expect(trace.stdout).toContain(path)
  },
)
