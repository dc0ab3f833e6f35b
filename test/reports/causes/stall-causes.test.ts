/** Tests that a stall has the same cause in both runtimes, whatever the words of the service's error are. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { Fault } from '../../../src/nemesis/fault.ts'
import type { ServiceDefinition } from '../../../src/service/definition/definition.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'
import { run, service } from '../planted-mistakes.ts'

const LEDGER = fileURLToPath(new URL('../../service/programs/ledger.cjs', import.meta.url))
const PLUG = 'order has no plug type'
const CONNECTOR = 'order has no connector type'

afterAll(removeFolders)

async function causesOf(fields: Partial<ServiceDefinition>, faults: readonly Omit<Fault, 'id'>[] = []) {
  const workload = service(fields)
  const base = baselinePlan(workload, 3)
  const second = base.operations.filter(({ f }) => f === 'send')[1]
  const operations = base.operations.map(one =>
    one === second && one.f === 'send' && fields.brokenRecords ? { ...one, broken: 'truncated' as const } : one,
  )
  const timing = { ...base.timing, settleUs: 120_000_000 }
  return (await run('k', faults, workload, { ...base, operations, timing })).causes
}

describe('a simulated service', LONG, () => {
  const stock = (MISTAKE: string, MESSAGE: string) => ({
    entry: '../service/programs/stock.cjs',
    env: { MISTAKE, MESSAGE },
    postgres: { migrations: 'CREATE TABLE seen (id int PRIMARY KEY)' },
  })
  const secondWrite = (error: 'terminated' | 'deadlock'): Omit<Fault, 'id'> => ({
    when: { on: { kind: 'dependency-used', name: 'write' }, nth: 2, after: 0 },
    action: {
      kind: 'sql-error',
      target: { role: 'subject', pick: 0 },
      operation: 'write',
      error,
      once: true,
      durationUs: 0,
    },
  })

  it.each([{ MESSAGE: 'connection timed out' }, { MESSAGE: 'ERROR connection timed out', LOGS: '1' }])(
    'has a poison record if no connection has failed: %o',
    async env => {
      expect(await causesOf({ entry: LEDGER, env, writes: [], brokenRecords: true })).toMatchObject([
        { code: 'poison-record', evidence: { offset: 1 } },
      ])
    },
  )

  it('has not restored a connection that has failed, although its error blames the record', async () => {
    expect(await causesOf(stock('keeps-client', PLUG), [secondWrite('terminated')])).toMatchObject([
      { code: 'connection-not-restored', evidence: { offset: 1, error: `Error: ${PLUG}` } },
    ])
  })

  it('has no cause if it repeats an injected error, although that blames the connection', async () => {
    expect(await causesOf(stock('never-rolls-back', 'connection lost'), [secondWrite('deadlock')])).toEqual([])
  })
})

describe.skipIf(process.platform !== 'linux')('a campaign with broken records', LONG, () => {
  const simulated = { entry: LEDGER, records: [8, 12] }
  const real = { command: [process.execPath, LEDGER], isolate: true, instances: 1 }
  const conditions = { brokenRecords: true }

  async function campaign(fields: object, env: object, ...flags: string[]) {
    const folder = emptyFolder()
    const given = { name: 'ledger', env: { KAFKA_BROKERS: '{kafka}', ...env }, sinks: {}, ...fields }
    writeFileSync(
      join(folder, 'trial.config.mjs'),
      `import { defineService } from ${JSON.stringify(ENTRY)}
      const feeds = [{ name: 'orders', value: orderId => ({ cents: 1250, orderId }) }]
      export default { workloads: [defineService({ feeds, ...${JSON.stringify(given)} })] }`,
    )
    const usual = ['--config', 'trial.config.mjs', '--seed', '1', '--jobs', '1', '--no-shrink', '--reporter', 'json']
    const { code, stdout } = await trial(folder, 'run', ...usual, ...flags)
    return { code, ...JSON.parse(stdout) }
  }

  const SEEDS = ['--faults', 'kill', '--seeds', '3', '-x', '1']
  // The stated bounds are tried after the first experiments.
  const ENOUGH_SEEDS = ['--faults', 'kill', '--seeds', '30', '-x', '1']
  const ALONE = ['--faults', 'none', '--conditions', 'brokenRecords']

  it.each([
    ['a field', { ...simulated, brokenRecords: true }, PLUG, SEEDS],
    ['an error about a connector', { ...simulated, brokenRecords: true }, CONNECTOR, SEEDS],
    ['a condition', { ...simulated, conditions }, PLUG, ENOUGH_SEEDS],
    ['a real process', { ...real, conditions, recoveryMs: 20_000 }, PLUG, ALONE],
  ])('names the poison record with %s', async (_, fields, MESSAGE, flags) => {
    const { code, failures } = await campaign(fields, { MESSAGE }, ...flags)
    expect([code, failures[0].anomaly, failures[0].causes[0].code]).toEqual([1, 'no-progress', 'poison-record'])
  })

  it('does not pass a stalled process whose log line is no error', async () => {
    const env = { MESSAGE: 'the order has failed', LOGS: '1' }
    expect(await campaign({ ...real, conditions }, env, ...ALONE)).toMatchObject({ code: 2, failures: [] })
  })
})
