/** Tests that an entry of `expectedFailures` accepts the failure that has printed it, and no other bug. */
// @module-tag long
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { experimentToken } from '../../../src/stored/tokens/experiment-token.ts'
import { emptyFolder, ENTRY, removeFolders, sharedProcess } from '../run-cli.ts'
import { GUARD } from '../../long.ts'

afterAll(removeFolders)

/** It commits before it ships. With SKIPS, it also drops the first order after a restart. */
const SHIPPER = `const kafka = new (require('kafkajs').Kafka)({ brokers: process.env.KAFKA_BROKERS.split(',') })
const consumer = kafka.consumer({ groupId: 'shop', ...(process.env.REAL && { sessionTimeout: 6000, maxWaitTimeInMs: 100 }) })
let handled = 0
async function eachMessage({ topic, partition, message: { offset, value } }) {
  if (process.env.SKIPS && handled++ === 0 && offset !== '0') return
  await consumer.commitOffsets([{ topic, partition, offset: String(Number(offset) + 1) }])
  await fetch(process.env.SHOP_URL + '/shipments', { method: 'POST', body: value })
}
consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ autoCommit: false, eachMessage }))
`
/** It mails again after an error. With COUNTS, it then also stores a wrong number. */
const MAILER = `const kafka = new (require('kafkajs').Kafka)({ brokers: process.env.KAFKA_BROKERS.split(',') })
const consumer = kafka.consumer({ groupId: 'shop' })
const mails = {}
async function eachMessage({ message: { value } }) {
  const { id } = JSON.parse(value)
  await fetch('http://mail.example.com/mails', { method: 'POST', body: value })
  mails[id] = process.env.COUNTS ? (mails[id] ?? 0) + 1 : 1
  const body = JSON.stringify({ id, mails: mails[id] })
  if (!(await fetch('http://shop.example.com/counts/' + id, { method: 'PUT', body })).ok) throw new Error('not stored')
}
consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ eachMessage }))
`
/** It drops an order whose lookup fails. With SWALLOWS, it also drops one whose shipment fails. */
const LOOKER = `const kafka = new (require('kafkajs').Kafka)({ brokers: process.env.KAFKA_BROKERS.split(',') })
const consumer = kafka.consumer({ groupId: 'shop' })
async function eachMessage({ message: { value } }) {
  if (!(await fetch(process.env.SHOP_URL + '/stock/' + JSON.parse(value).id)).ok) return
  const { ok } = await fetch(process.env.SHOP_URL + '/shipments', { method: 'POST', body: value })
  if (!ok && !process.env.SWALLOWS) throw new Error('not shipped')
}
consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ eachMessage }))
`
const example = (file: string): string => readFileSync(join(PACKAGE, 'examples/wallet', file), 'utf8')
/** Some records after the first one that it applies twice, this wallet forgets its balance. With CAPS, it caps deposits. */
const FORGETFUL = example('wallet.ts')
  .replace('#balance = 0', '#balance = 0\n  #ids = new Set<string>()\n  #since = 0')
  .replace(
    'this.#balance += amount',
    `this.#balance += process.env.CAPS ? Math.min(amount, 90) : amount
    if ((this.#since > 0 || this.#ids.has(id)) && ++this.#since === 12 && process.env.FORGETS) this.#balance = 0
    this.#ids.add(id)`,
  )

const CONFIG = `import * as fc from 'fast-check'
import { defineService } from ${JSON.stringify(ENTRY)}
const reason = 'SHOP-7'
const loss = { anomaly: 'never-handled', input: 'orders', cause: 'commit-before-work', reason }
const repeat = { anomaly: 'handled-twice', input: 'orders', sink: 'POST http://mail.example.com/mails', cause: 'not-idempotent', reason }
const twice = { anomaly: 'nonlinearizable', checker: 'linearizable', operation: 'read', cause: 'retried-write', call: 'topic deposits', reason }
const anyWrongRead = { anomaly: 'nonlinearizable', checker: 'linearizable', operation: 'read', reason }
const older = { anomaly: 'never-handled', input: 'orders', cause: 'swallowed-error', reason }
const lookup = { ...older, call: 'GET http://shop.example.com/stock/*', needsFault: true }
const feeds = [{ name: 'orders', partitions: 1, value: id => JSON.stringify({ id }) }]
const SHOP_URL = 'http://shop.example.com'
const shop = (name, expectedFailures, env, more = { entry: './shipper.cjs' }) =>
  defineService({ name, feeds, records: [8, 8], instances: 1, expectedFailures, env: { SHOP_URL, ...env }, ...more })
const add = fc.integer({ min: 1, max: 100 }).map(value => ({ f: 'add', value }))
const wallet = (name, expectedFailures, env) => defineService({
  name, expectedFailures, env, entry: './client.ts', writes: [{ name: 'deposits', partitions: 1 }],
  generator: fc.oneof(fc.constant({ f: 'read' }), add), operations: [40, 40], finalOperations: [{ f: 'read' }],
  checkers: [{ name: 'linearizable', model: 'counter' }],
})
export default { workloads: [
  shop('new', []),
  shop('many', [], {}, { entry: './shipper.cjs', records: [20, 20] }),
  shop('accepted', [loss]),
  shop('skips', [loss], { SKIPS: '1' }),
  shop('expired', [{ ...loss, expires: '2020-02-29' }]),
  shop('blind-check', [loss], {}, { entry: './shipper.cjs', check: ({ calls }) => void calls.length }),
  shop('real', [loss], { REAL: '1' }, { command: ['node', 'shipper.cjs'] }),
  shop('mails', [repeat], {}, { entry: './mailer.cjs' }),
  shop('counts', [repeat], { COUNTS: '1' }, { entry: './mailer.cjs' }),
  shop('lookup', [lookup], {}, { entry: './looker.cjs' }),
  shop('older', [older], {}, { entry: './looker.cjs' }),
  shop('swallows', [lookup], { SWALLOWS: '1' }, { entry: './looker.cjs' }),
  shop('real-odd', [{ anomaly: 'odd', message: 'An order is odd.', reason }], { REAL: '1' }, {
    command: ['node', 'shipper.cjs'],
    defaultCheck: false,
    check: ({ calls }) => (calls.length > 0 ? [{ anomaly: 'odd', title: 'An order is odd.' }] : []),
    narrowCheck: true,
  }),
  wallet('caps', [twice, anyWrongRead], { CAPS: '1' }),
  wallet('wallet', [twice], {}),
  wallet('forgets', [twice], { FORGETS: '1' }),
] }
`
const KILL = 'kill after OffsetCommit'
const REFUSE = 'refuse before PUT shop.example.com/counts/{id}'
const LOOKUP = 'refuse before GET /stock/{id}'
const CUT = 'cut after Produce deposits'

const cwd = emptyFolder()
symlinkSync(join(PACKAGE, 'node_modules'), join(cwd, 'node_modules'))
const FILES = {
  'shipper.cjs': SHIPPER,
  'mailer.cjs': MAILER,
  'looker.cjs': LOOKER,
  'wallet.ts': FORGETFUL,
  'trial.config.mjs': CONFIG,
}
for (const [name, text] of Object.entries({ ...FILES, 'client.ts': example('client.ts') }))
  writeFileSync(join(cwd, name), text)
const trial = sharedProcess()
const FLAGS = '--config trial.config.mjs --seed 1 --jobs 1 --no-report --no-risks --conditions none'.split(' ')

async function printed(...words: readonly string[]) {
  const { code, stdout, stderr } = await trial(cwd, ...words)
  return { code, text: (stdout + stderr).replace(/\s+/g, ' ') }
}
const run = (name: string, scenario: string, ...flags: readonly string[]) =>
  printed('run', name, ...FLAGS, '-x', '1', '--scenario', scenario, ...flags)

it.each([
  [
    'new',
    KILL,
    1,
    "{ anomaly: 'never-handled', input: 'orders', cause: 'commit-before-work', needsFault: true, reason: '' },",
  ],
  ['many', 'refuse before POST /shipments', 1, "{ anomaly: 'never-handled', input: 'orders', cause: "],
  ['expired', KILL, 1, 'of expired expired after 2020-02-29'],
  ['blind-check', KILL, 2, '[check-accepts-damage]'],
  ['real', KILL, 0, 'real failed as expected with never-handled'],
  ['mails', REFUSE, 0, 'mails failed as expected with handled-twice'],
  ['lookup', LOOKUP, 0, 'lookup failed as expected with never-handled'],
  ['older', LOOKUP, 1, 'is refused, because it does not name its call'],
  ['real-odd', KILL, 1, "message: 'An order is odd.', needsFault: false"],
  ['caps', CUT, 1, "operation: 'read', needsFault: false"],
  ['wallet', CUT, 0, 'wallet failed as expected with nonlinearizable'],
  ['forgets', CUT, 1, 'FAIL nonlinearizable'],
])('%s with %s ends with %i', async (name, scenario, code, text) => {
  expect(await run(name, scenario, '--seeds', name === 'forgets' ? '2' : '1', '--no-shrink')).toEqual({
    code,
    text: expect.stringContaining(text),
  })
})

it.each([
  ['counts', REFUSE, 'FAIL wrong-state'],
  ['swallows', 'refuse before POST /shipments', "call: 'POST http://shop.example.com/shipments'"],
])('the entry of %s accepts no other bug', GUARD, async (name, scenario, text) => {
  expect(await run(name, scenario, '--seeds', '1', '--no-shrink')).toEqual({
    code: 1,
    text: expect.stringContaining(text),
  })
})

it('fails for another loss in the same trial, and does not shrink it into the expected one', GUARD, async () => {
  const { code, text } = await run('skips', KILL, '--seeds', '1')
  expect(code, text).toBe(1)
  expect(text).not.toContain("cause: 'commit-before-work'")
  const [, token] = / replay (t\w{40,})/.exec(text)!
  const replayed = await printed('replay', token!, '--config', 'trial.config.mjs')
  expect(replayed).toEqual({ code: 1, text: expect.stringContaining('failed as expected') })
})

it('lists an expected failure in the merged reports of shards', async () => {
  for (const shard of [1, 2]) {
    const { code, text } = await run(
      'accepted',
      KILL,
      '--seeds',
      '2',
      '--shard',
      `${shard}/2`,
      '--reporter',
      `jsonl=${shard}.jsonl`,
    )
    expect(code, text).toBe(0)
  }
  const { code, text } = await printed(
    'merge',
    '1.jsonl',
    '2.jsonl',
    '--reporter',
    'json=a.json,junit=a.xml,html=a.html',
  )
  expect(code, text).toBe(0)
  const written = (name: string): string => readFileSync(join(cwd, name), 'utf8')
  expect(JSON.parse(written('a.json'))).toMatchObject({
    valid: 0,
    expected: 2,
    expectedFailures: [{ workload: 'accepted', cause: 'commit-before-work', reason: 'SHOP-7', times: 2 }],
  })
  for (const name of ['a.xml', 'a.html']) expect(written(name)).toContain('accepted failed as expected with')
})

it('fails the token of real processes if its accepted failure also occurs without faults', async () => {
  const pinned = {
    workload: 'real-odd',
    anomaly: 'odd',
    instances: 1,
    experiments: [[{ fault: 'kill', point: 'after OffsetCommit' } as const]],
  }
  const { code, text } = await printed('replay', experimentToken(pinned), '--config', 'trial.config.mjs')
  expect(code, text).toBe(1)
  expect(text).toContain('FAIL odd')
})
