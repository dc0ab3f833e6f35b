/** Programs that do not work even without faults get no pass, and the line that would name an intended refusal. */
// @module-tag guard
import { readdirSync, readFileSync } from 'node:fs'
import { afterAll, expect, it } from 'vitest'
import { removeFolders, trial } from '../cli/run-cli.ts'
import { installed } from '../init/projects.ts'

afterAll(removeFolders)

const FOLDER = new URL('programs/without-faults/', import.meta.url)
const PROGRAMS = Object.fromEntries(
  readdirSync(FOLDER).map(name => [name, readFileSync(new URL(name, FOLDER), 'utf8')]),
)

async function run(fields: string, scenario = 'no fault') {
  const config = `import { defineService } from 'kafka-trial'
    import * as fc from '${import.meta.resolve('fast-check')}'
    export default { workloads: [defineService({ name: 'a', ${fields} })] }`
  const flags = 'run --seed 1 --seeds 1 --jobs 1 --conditions none --no-shrink --no-report --scenario'.split(' ')
  return outcomeOf(trial(installed({ ...PROGRAMS, 'trial.config.mjs': config }), ...flags, scenario))
}

async function outcomeOf(running: ReturnType<typeof trial>) {
  const { code, stdout, stderr } = await running
  return { code, text: (stdout + stderr).replace(/\s+/g, ' ') }
}

const unknown = (line: string) => ({ code: 2, text: expect.stringContaining(line) })

it('a typo turns every refund into a dead letter', async () => {
  const refunds = (more: string) => `entry: './refunds.mjs', sinks: { 'topic payments-dlq': { role: 'dead-letter' } },
    feeds: [{ name: 'payments', value: id => ({ id, type: id % 2 ? 'refund' : 'payment', amount: { cents: 1 } }), ${more} }]`
  expect(await run(refunds(''))).toEqual(unknown('`deadLettered: ({ value }) => …`'))
  expect(await run(refunds("deadLettered: ({ value }) => value.type === 'refund'"))).toMatchObject({ code: 0 })
})

it('a listed endpoint is never called', async () => {
  const silent = (entry: string) => `entry: './silent.mjs', feeds: [{ name: 'orders' }],
    sinks: { 'PUT http://store.example/orders/*': {}, ${entry} }`
  const line = "'PUT http://store.example/mails/*': { role: 'bookkeeping' }"
  expect(await run(silent("'PUT http://store.example/mails/*': {}"))).toEqual(unknown(line))
  expect(await run(silent(line))).toMatchObject({ code: 0 })
})

it('the only result is the topic of rejections', async () => {
  const fields = `entry: './all-rejected.mjs', feeds: [{ name: 'readings', value: id => ({ id, meter: 'meter' }) }],
    sinks: { 'topic readings.rejected': { delivery: 'at-least-once' } }`
  expect(await run(fields)).toEqual(unknown("`role: 'result'`"))
})

it('half of the additions of a suite throw', async () => {
  const fields = `entry: './deposits.mjs', writes: [{ name: 'deposits', partitions: 1 }],
    generator: id => fc.constant({ f: 'add', value: id % 2 ? 1 : 100 }), operations: [6, 6], finalOperations: [{ f: 'read' }],
    checkers: [{ name: 'linearizable', model: 'counter' }]`
  const outcome = await run(fields)
  expect(outcome).toEqual(unknown('throw new OperationFailed'))
  expect(outcome.text).toContain('Invalid topic')
})

it.skipIf(process.platform === 'win32')(
  'a command without a config sends every record to a topic that is not named',
  async () => {
    const flags = 'run --faults none --conditions none --instances 1 -- node router.mjs'.split(' ')
    expect(await outcomeOf(trial(installed(PROGRAMS), ...flags))).toEqual(unknown('`--writes orders.DLT`'))
  },
)
