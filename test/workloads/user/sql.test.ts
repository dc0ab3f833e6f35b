/** Tests the SQL database of users' clients. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { defineWorkload, type ScriptContext } from '../../../src/index.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { LONG } from '../../long.ts'

const out = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(out, { recursive: true, force: true }))
const calm = { seed: 'x', seeds: 1, shrinkBudget: 0, faults: [], out } as const

async function billing(context: ScriptContext): Promise<void> {
  const consumer = context.consumer({ groupId: 'billing', enableAutoCommit: false })
  consumer.subscribe(['events'])
  while (!context.isStopping) {
    const records = await consumer.poll(100)
    await context.sql(tx => {
      for (const { partition, offset } of records) tx.run('INSERT INTO bills VALUES (?, ?)', [partition, offset])
    })
    await consumer.commit()
  }
}
const schema = 'CREATE TABLE bills (part INTEGER, pos INTEGER, PRIMARY KEY (part, pos))'

it('keeps what clients wrote, and the check can query it', async () => {
  let written = 0
  let logged = 0
  const workload = defineWorkload({
    name: 'bills',
    schema,
    clients: { billing },
    narrowCheck: true,
    *check({ log, sql }) {
      logged = Object.values(log).flat().length
      written = Number(sql('SELECT count(*) AS n FROM bills WHERE part >= ?', [0])[0]!['n'])
      if (written !== logged) yield { anomaly: 'lost-bill', title: 'A record was not billed.' }
    },
  })
  expect(await runTrials({ workload, ...calm })).toMatchObject({ valid: 1 })
  expect(written).toBeGreaterThan(0)
  expect(written).toBe(logged)
}, 120_000)

it('names in the report the rows that a client wrote, with the line', LONG, async () => {
  const workload = defineWorkload({
    name: 'bills',
    schema,
    clients: { billing },
    *check({ sql }) {
      const [bill] = sql('SELECT part, pos FROM bills')
      yield { anomaly: 'wrong-bill', title: `Row bills/${bill!['part']}/${bill!['pos']} is wrong.` }
    },
  })
  await expect(runTrials({ workload, ...calm })).rejects.toThrow('is wrong')
  const report = readdirSync(out, { recursive: true }).find(file => String(file).endsWith('report.json'))
  const text = readFileSync(join(out, String(report)), 'utf8')
  expect(text).toMatch(/writes to its database bills\/\d+\/\d+: no row → /)
  expect(text).toContain('sql.test.ts:20')
})

it('needs a schema without errors', LONG, async () => {
  const run = (more: object): Promise<unknown> =>
    runTrials({ workload: defineWorkload({ name: 'bills', clients: { billing }, ...more }), ...calm })
  await expect(run({})).rejects.toThrow(/the workload has no SQL database/)
  await expect(run({ schema: 'CREATE TABEL x' })).rejects.toThrow(
    /the schema of workload 'bills' has an error: .*TABEL/,
  )
})
