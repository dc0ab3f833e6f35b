/** Tests the exit codes of campaigns whose `check` cannot fail, reads a topic's name, or does not await an assertion. */
// @module-tag long
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { PACKAGE } from '../../../src/base/package-folder.ts'
import { GUARD } from '../../long.ts'
import { emptyFolder, ENTRY, removeFolders, sharedProcess } from '../run-cli.ts'

afterAll(removeFolders)

const SERVICE = `const kafka = new (require('kafkajs').Kafka)({ brokers: process.env.KAFKA_BROKERS.split(',') })
const eachMessage = ({ message }) => fetch('http://shop.example.com/' + JSON.parse(message.value).id, { method: 'PUT' })
const consumer = kafka.consumer({ groupId: 'shop' })
consumer.subscribe({ topic: 'orders', fromBeginning: true }).then(() => consumer.run({ eachMessage }))
`
const CONFIG = `import assert from 'node:assert/strict'
import { defineService, defineWorkload } from ${JSON.stringify(ENTRY)}
// It commits before it bills, so a crash loses orders.
async function billing(context) {
  const consumer = context.consumer({ groupId: 'billing', enableAutoCommit: false })
  consumer.subscribe(['orders'])
  while (!context.isStopping) {
    const records = await consumer.poll(100)
    await consumer.commit()
    await context.transaction(tx => records.forEach(({ offset }) => tx.put('bills/' + offset, 'billed')))
  }
  await consumer.shutDown()
}
const billed = (name, check, more) =>
  defineWorkload({ name, topics: [{ name: 'orders', partitions: 1 }], records: [10, 20], clients: { billing }, check, ...more })
const reading = key => ({ log, database }) => {
  for (const { offset } of log[key] ?? []) assert.ok(database.has('bills/' + offset))
}
const feeds = [{ name: 'orders', value: id => JSON.stringify({ id }) }]
const shop = (name, check, start = { entry: './main.cjs' }) => defineService({ name, ...start, feeds, records: [4, 4], instances: 1, check })
export default { workloads: [
  billed('control', reading('orders-0')),
  billed('log-by-topic', reading('orders')),
  billed('misspelled', reading('order-0')),
  billed('narrow', reading('order-0'), { narrowCheck: true }),
  billed('async-for-each', ({ log, database }) => {
    log['orders-0']?.forEach(async ({ offset }) => assert.ok(database.has('bills/' + offset)))
  }),
  shop('asserts', ({ calls }) => assert.ok(calls.length > 0)),
  shop('forgets', ({ calls }) => { calls.length > 0 }),
  shop('real', ({ log }) => { Object.keys(log).length > 0 }, { command: ['node', 'main.cjs'] }),
] }
`
const KILL = ['--scenario', 'kill before database COMMIT']
const CALM = ['--faults', 'none', '--conditions', 'none']

const cwd = emptyFolder()
symlinkSync(join(PACKAGE, 'node_modules'), join(cwd, 'node_modules'))
writeFileSync(join(cwd, 'main.cjs'), SERVICE)
writeFileSync(join(cwd, 'trial.config.mjs'), CONFIG)
const trial = sharedProcess()
const FLAGS = '--config trial.config.mjs --seed 1 --seeds 3 -x 1 --no-shrink --no-report'.split(' ')

async function run(name: string, flags: readonly string[], jobs = '1') {
  const { code, stdout, stderr } = await trial(cwd, 'run', name, ...FLAGS, '--jobs', jobs, ...flags)
  return { code, text: (stdout + stderr).replace(/\s+/g, ' ') }
}

it.each([
  ['control', KILL, 1, 'check-failed'],
  ['control', ['--faults', 'none'], 0, 'PASS'],
  ['async-for-each', KILL, 1, 'An assertion failed'],
  ['log-by-topic', KILL, 64, "reads the topic 'orders' in `log`"],
  ['narrow', KILL, 0, 'PASS'],
  ['asserts', CALM, 0, 'PASS'],
  ['real', CALM, 2, '[check-accepts-damage]'],
])('%s with %j ends with %i', async (name, flags, code, text) => {
  expect(await run(name, flags)).toEqual({ code, text: expect.stringContaining(text) })
})

it('does not pass a check that accepts a lost result', GUARD, async () => {
  const text = expect.stringContaining('add `narrowCheck: true` [check-accepts-damage]')
  expect(await run('forgets', CALM)).toEqual({ code: 2, text })
})

it('gives a check that cannot fail the same reason with any number of threads', async () => {
  const reasons = []
  for (const jobs of ['1', '2']) {
    const { code, text } = await run('misspelled', KILL, jobs)
    expect(code, text).toBe(2)
    reasons.push(/the `check` of misspelled found nothing wrong in \d+ copies/.exec(text)![0])
  }
  expect(reasons[1]).toBe(reasons[0])
})
