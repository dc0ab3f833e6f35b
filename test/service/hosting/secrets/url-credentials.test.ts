/** A token in the URL of a call is masked wherever it shows, and the names that users paste have `*` for it. */
import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { afterAll, afterEach, expect, it } from 'vitest'
import { addSecret, forgetSecrets, masked, noteCode } from '../../../../src/base/secrets/secrets.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import type { SessionInput } from '../../../../src/plan/served-session.ts'
import { storedInputs } from '../../../../src/service/hosting/process/secrets/stored-inputs.ts'
import { RUNNER_HOST } from '../../../../src/service/hosting/workload/experiment-state.ts'
import { noteHeldCredentials } from '../../../../src/trial/process/held-credentials.ts'
import { secretsInData } from '../../../../src/trial/process/recording-warnings.ts'
import { resolveService } from '../../../../src/service/definition/resolve-service.ts'
import { Sinks } from '../../../../src/service/definition/sinks.ts'
import { RunCredentials } from '../../../../src/service/hosting/secrets/run-credentials.ts'
import { RunIds } from '../../../../src/service/hosting/secrets/run-ids.ts'
import { sideEffectOfCall } from '../../../../src/service/side-effects.ts'
import { withMaskedNames } from '../../../../src/stored/migrations/point-names.ts'
import { Masks } from '../../../../src/service/hosting/secrets/masks.ts'
import { stableMessage, stableName } from '../../../../src/trial/expected/stable-names.ts'
import { emptyFolder, filesIn, removeFolders, trial } from '../../../cli/run-cli.ts'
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
  ['/hooks/catch/18273645/3bq7xk2/', '/hooks/catch/18273645/[path]/'],
  ['/hook/839201748392017483920174', '/hook/[path]'],
  ['/hook/XKQZMWHTRB', '/hook/[path]'],
  ['/hook/xkQzmWht', '/hook/[path]'],
  ['/hook/4839-2017-4839', '/hook/[path]'],
  ['/hook/b825dc5c2be56ae264a1192551d8765d', '/hook/[path]'],
  ['/oauth2/v1.2.3/getById/user-42/2027-01-10/index.html', undefined],
  ['/orders/SHIPPED/CANCELLED/sendSMS/GetUserByID', undefined],
  ['/v1alpha1/shipping-confirmations/createShippingConfirmation/20270110/order1000001', undefined],
])('a call of %s is shown as %s', (path, shown = path) => {
  const ids = new RunIds()
  ids.addSent(1000001)
  new RunCredentials(true, ids).calls(callOf(path))
  expect(masked(HOST + path)).toBe(HOST + shown)
})

it('digits that look like the id of a record keep no token open, in a header or in the name of a sink', () => {
  const call = { ...callOf('/hook/b825dc5c2be56ae264a1192551d8765d'), headers: { 'x-api-key': 'k7Qa1192551dZ' } }
  new RunCredentials().calls(call)
  expect(masked([sideEffectOfCall(call).sink, 'k7Qa1192551dZ'])).toEqual([`POST ${HOST}/hook/[path]`, '[x-api-key]'])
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

it('an id of the input stays one between the words that a service adds', () => {
  const ids = new RunIds()
  ids.add('{"customer":"4711-0815"}')
  new RunCredentials(true, ids).calls(callOf('/user-4711-0815.json'))
  expect(masked('/user-4711-0815.json')).toBe('/user-4711-0815.json')
})

it('a replay finds the tokens of a recording in its calls, unless the recording lists them', () => {
  new RunCredentials().calls({ ...callOf(`/accounts/${UUID}`), hasListedTokens: true })
  new RunCredentials().calls(callOf(`/hook/${TOKEN}`))
  expect(masked([UUID, TOKEN])).toEqual([UUID, '[path]'])
})

it('the result files of a command keep what may be an id, because they are still to be checked', () => {
  const run = new RunCredentials()
  run.calls(callOf(`/objects/${UUID}`))
  expect(run.masksOfResults().hideAlike(UUID)).toBe(UUID)
})

it.each([
  [`${HOST}/services/${TOKEN}`, undefined, `${HOST}/services/*`],
  [`${HOST}/shipping-confirmations`, undefined, `${HOST}/shipping-confirmations`],
  [`${HOST}/services/${TOKEN}`, 'SLACK_URL', 'https://[SLACK_URL.host]/services/*'],
  [`${HOST}/open/sesame`, 'WEBHOOK_URL', 'https://[WEBHOOK_URL.host]/open/*'],
])('the line for %s from %s has no secret, and names that sink', (url, name, pattern) => {
  if (name !== undefined) addSecret({ name, value: url, source: 'environment' })
  const sink = `POST ${url}`
  const line = new Sinks({ sinks: {}, writes: [] }).line(sink, { optional: true })
  expect(masked(line)).toBe(`'POST ${pattern}': { optional: true }`)
  expect(
    new Sinks({ sinks: { [`POST ${pattern}`]: { role: 'result', optional: true } }, writes: [] }).of(sink).optional,
  ).toBe(true)
})

it.each([
  ['https://pay.example', 'pay.example'],
  ['https://pay.example:8443/v1', 'pay.example:8443'],
  ['pay.example', 'pay.example'],
  ['https://ledger.example,https://pay.example', 'pay.example'],
])('the line for the host of %s applies to no other host', (value, host) => {
  addSecret({ name: 'PAY_URL', value, source: 'environment' })
  const line = new Sinks({ sinks: {}, writes: [] }).line(`POST https://${host}/v1/events`, { optional: true })
  expect([masked(line), line.includes('pay.example')]).toEqual([line, false])
  const sinks = new Sinks({ sinks: { [line.split("'")[1]!]: { role: 'result', optional: true } }, writes: [] })
  expect([host, 'ledger.example'].map(one => sinks.of(`POST https://${one}/v1/events`).optional)).toEqual([true, false])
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

function recordingOf(token: string, statement: string) {
  const run = new RunCredentials()
  const call = callOf(`/hook/${token}`)
  run.calls(call)
  const bytes = (text: string): string => Buffer.from(text).toString('base64')
  const events = [
    { kind: 'data', id: 0, bytes: bytes(statement) },
    { kind: 'call', id: 1, method: 'POST', url: call.url, headers: {}, bytes: bytes(call.body), status: 200 },
    { kind: 'line', text: `posted to ${call.url}` },
  ]
  const inputs: SessionInput[] = events.map(event => [0, 'service', 'a', event])
  noteHeldCredentials(inputs, host => host === 'a', run)
  inputs.push([0, 'service', RUNNER_HOST, { used: [sideEffectOfCall(call).sink] }])
  const service = { definition: resolveService({ name: 'a', feeds: [] }), folder: emptyFolder() }
  const warnings = secretsInData({ served: { inputs } } as unknown as Plan, service)
  return { stored: [...storedInputs(inputs)].map(input => input[3] as Record<string, string>), warnings }
}

it.each([TOKEN, '3bq7xk2', 'b825dc5c2be56ae264a1192551d8765d'])(
  'a stored recording has one fingerprint for %s, in its calls, its output and its sinks',
  token => {
    const { stored, warnings } = recordingOf(token, 'select 1')
    const [, call, line, reference] = stored
    expect(JSON.stringify(stored)).not.toContain(token.slice(0, 7))
    expect(call!['url']).toMatch(/\/hook\/\[masked:[^/]+\]$/)
    expect(line!['text']).toBe(`posted to ${call!['url']}`)
    expect(reference!['used']).toEqual([sideEffectOfCall({ ...callOf(''), url: call!['url']! }).sink])
    expect([stableName(`POST ${call!['url']}`), warnings]).toEqual([`POST ${HOST}/hook/*`, []])
  },
)

it.each([
  ['a statement', `insert into hooks values ('${TOKEN}')`, []],
  ['the definition', 'select 1', [`sinks: { 'POST ${HOST}/hook/${TOKEN}': {} }`]],
])('a recording keeps a token that %s has too, and the run warns of it', (_, statement, code) => {
  noteCode(code)
  const { stored, warnings } = recordingOf(TOKEN, statement)
  expect([stored[1]!['url'], stored[0]!['credentials']]).toEqual([`${HOST}/hook/${TOKEN}`, [['path', TOKEN]]])
  expect(warnings).toEqual([expect.stringContaining("add 'path' to `harmless`")])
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

    const uploaded = [join(cwd, 'reports.json'), ...files()]
    const printed = [first, replay, trace].map(({ stdout, stderr }) => stdout + stderr)
    expect([...printed, ...uploaded.map(file => readFileSync(file))].flatMap(one => dummiesIn(one))).toEqual([])
    expect(first.stdout).toContain("sink: 'POST http://chat.test/services/*'")
    for (const path of ['/services/[path]', `/customers/${UUID}`, '/accounts/acc_8kXw3Qz71b'])
      expect(trace.stdout).toContain(path)
  },
)
