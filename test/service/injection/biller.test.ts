/** Real processes with PostgreSQL: a user's check, an outbox, a failure path, and a process that ends when it is idle. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import type { Pass } from '../../../src/base/pass.ts'
import { emptyFolder, ENTRY, removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'

const BILLER = [process.execPath, fileURLToPath(new URL('../programs/real-biller.cjs', import.meta.url))]
const TABLES = `CREATE TABLE bills (id int PRIMARY KEY, error_message text);
  CREATE TABLE outbox (id int PRIMARY KEY, error_message text, sent bool DEFAULT false)`
const CHECK = `*check(trial) {
  const [bills, orders] = [trial.sql('SELECT id FROM bills').length, Object.values(trial.log).flat().length]
  if (bills !== orders) yield { anomaly: 'unbilled', title: bills + ' bills for ' + orders + ' orders.' }
}`

afterAll(removeFolders)

async function run(variant: string, more: string, ...flags: readonly string[]) {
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
    const fields = { ...${JSON.stringify(fields)}, postgres: { migrations: './schema.sql' }, ${more} }
    export default { workloads: [defineService(fields)] }`,
  )
  const { code, stdout, stderr } = await trial(
    folder,
    'run',
    '--config',
    'trial.config.mjs',
    '--reporter',
    'json',
    ...flags,
  )
  expect(stdout, stderr).not.toBe('')
  return { code, stderr, ...(JSON.parse(stdout) as { passes: readonly Pass[]; failures: readonly object[] }) }
}

describe.skipIf(process.platform === 'win32')('a real process with PostgreSQL', LONG, () => {
  it('gets no verdict if it only logs errors', async () => {
    const { code, stderr } = await run('logs-errors', '', '--faults', 'none')
    expect(code, stderr).toBe(2)
    expect(stderr).toContain('expected a number')
  })

  it("passes a user's check, although it ends whenever it is idle", async () => {
    const { code, stderr, passes } = await run('ends-when-idle', `instances: 2, ${CHECK}`, '--rounds', '1')
    expect(code, stderr).toBe(0)
    expect(passes[0]!.tried).toMatchObject([{ isInjected: true }])
  })

  it('gets a fault in the relay of its outbox', async () => {
    const { code, stderr, passes } = await run('outbox', `allowed: ['handled-twice']`, '--rounds', '1')
    expect(code, stderr).toBe(0)
    expect(passes[0]!.tried).toMatchObject([{ round: 'kill before postgres UPDATE outbox', isInjected: true }])
  })
})
