/**
 * Tests real processes that write to PostgreSQL: a wrong total, a user's check, an outbox, dead letters, and a process
 * that exits when it is idle.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { Sweep } from '../../../../src/plan/sweep/sweep.ts'
import { experimentToken } from '../../../../src/stored/tokens/experiment-token.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../../../cli/run-cli.ts'
import { LONG } from '../../../long.ts'

const BILLER = [process.execPath, fileURLToPath(new URL('../../../service/programs/real-biller.cjs', import.meta.url))]
const TABLES = `CREATE TABLE bills (id int PRIMARY KEY, error_message text);
  CREATE TABLE outbox (id int PRIMARY KEY, error_message text, sent bool DEFAULT false);
  CREATE TABLE totals (cents int);
  INSERT INTO totals VALUES (0)`
const CHECK = `*check(trial) {
  const [bills, orders] = [trial.sql('SELECT id FROM bills').length, Object.values(trial.log).flat().length]
  if (bills !== orders) yield { anomaly: 'unbilled', title: bills + ' bills for ' + orders + ' orders.' }
}`
const TOTALS = "sinks: { 'table bills': {}, 'table totals': {} }"
const CONFIG = ['--config', 'trial.config.mjs']

afterAll(removeFolders)

function project(variant: string, extraFields: string): string {
  const folder = emptyFolder()
  const fields = {
    name: 'biller',
    command: BILLER,
    env: { VARIANT: variant },
    instances: 1,
    feeds: [{ name: 'orders' }],
  }
  writeFileSync(join(folder, 'schema.sql'), TABLES)
  writeFileSync(
    join(folder, 'trial.config.mjs'),
    `import { defineService } from ${JSON.stringify(ENTRY)}
    const fields = { ...${JSON.stringify(fields)}, postgres: { migrations: './schema.sql' }, ${extraFields} }
    export default { workloads: [defineService(fields)] }`,
  )
  return folder
}

async function run(variant: string, extraFields: string, ...flags: readonly string[]) {
  const commonFlags = [...CONFIG, '--seed', 'a', '--conditions', 'none', '--reporter', 'json']
  const { code, stdout, stderr } = await trial(project(variant, extraFields), 'run', ...commonFlags, ...flags)
  expect(stdout, stderr).not.toBe('')
  return { code, stderr, ...(JSON.parse(stdout) as { passes: readonly Sweep[]; failures: readonly object[] }) }
}

describe.skipIf(process.platform === 'win32')('a real process with PostgreSQL', LONG, () => {
  it('gets the verdict unknown if it writes only dead letters', async () => {
    const { code, stderr } = await run('logs-errors', `sinks: { 'table bills': { role: 'dead-letter' } }`)
    expect(code, stderr).toBe(2)
    expect(stderr).toContain('table bills')
  })

  it(
    'fails if it adds to a total twice, and its recording replays without the program',
    { timeout: 600_000 },
    async () => {
      const experiments = [[{ fault: 'cut', point: 'after postgres UPDATE totals (no id)' } as const]]
      const token = experimentToken({ workload: 'biller', anomaly: 'wrong-state', instances: 1, experiments })
      const folder = project('adds-again', TOTALS)
      const live = await trial(folder, 'replay', token, ...CONFIG, '--out', 'runs')
      const [stored = ''] = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(path =>
        path.endsWith('verdict.json'),
      )
      expect(live.code, live.stderr).toBe(1)
      expect(JSON.parse(readFileSync(join(folder, stored), 'utf8'))).toMatchObject({
        finding: { anomaly: 'wrong-state', evidence: { place: 'table totals', drift: 'surplus' } },
      })
      const withoutProcess = project('', `${TOTALS}, command: ['false']`)
      const replayed = await trial(withoutProcess, 'replay', join(folder, dirname(stored)), ...CONFIG, '--no-report')
      expect(replayed.code, replayed.stderr).toBe(1)
    },
  )

  it('fails if it writes more dead letters than its `limits` allow', async () => {
    const experiments = [[{ fault: 'cut', point: 'before postgres INSERT bills' } as const]]
    const token = experimentToken({ workload: 'biller', anomaly: 'limit-exceeded', instances: 1, experiments })
    const sinks = `writes: [{ name: 'failed' }], sinks: { 'topic failed': { role: 'dead-letter' } }`
    const folder = project('gives-up', `${sinks}, limits: { deadLetters: 0 }`)
    const { code, stdout, stderr } = await trial(folder, 'replay', token, ...CONFIG, '--no-report')
    expect(code, stderr).toBe(1)
    expect(stdout + stderr).toContain('limits.deadLetters')
  })

  it("passes a user's check, although it exits whenever it is idle", async () => {
    const { code, stderr, passes } = await run(
      'ends-when-idle',
      `instances: 2, sinks: { 'table bills': {} }, ${CHECK}`,
      '--rounds',
      '1',
    )
    expect(code, stderr).toBe(0)
    expect(passes[0]!.tried).toMatchObject([{ isInjected: true }])
  })

  it('passes when it is killed in the relay of its outbox', async () => {
    const { code, stderr, passes } = await run(
      'outbox',
      `sinks: { 'table outbox': {} }, allowed: ['handled-twice']`,
      '--rounds',
      '1',
    )
    expect(code, stderr).toBe(0)
    expect(passes[0]!.tried).toMatchObject([{ round: 'kill before postgres UPDATE outbox', isInjected: true }])
  })
})
