/** A run with faults counts even if its input is a variant and its result is unknown. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { emptyFolder, ENTRY, removeFolders, sharedProcess } from '../../../cli/run-cli.ts'
import { GUARD } from '../../../long.ts'

afterAll(removeFolders)
const trial = sharedProcess()

const FLAGS = ['--seed', '1', '--seeds', '1', '--jobs', '1', '--no-shrink', '--no-report', '--reporter', 'json']
const pathOf = (name: string): string => fileURLToPath(new URL(`../../programs/${name}`, import.meta.url))
const unknownWith = (variant: string) => ({ undecided: [{ command: expect.stringContaining(variant) }] })

function run(MISTAKE: string, ids: readonly string[], scenario: string, more: object = {}) {
  const samples = { file: pathOf('credits.jsonl'), ids, amounts: ['value.cents'] }
  const feeds = [{ name: 'credits', partitions: 1, samples }]
  const fields = { name: 'credits', entry: pathOf('credits.cjs'), env: { MISTAKE }, instances: 1, feeds }
  const folder = emptyFolder()
  writeFileSync(
    join(folder, 'trial.config.mjs'),
    `import { defineService } from ${JSON.stringify(ENTRY)}
    export default { workloads: [defineService(${JSON.stringify({ ...fields, ...more })})] }`,
  )
  return trial(folder, 'run', ...FLAGS, '--scenario', scenario)
}

it('does not pass a service that only sends an alert for a large amount that it loses', GUARD, async () => {
  const scenario = 'refuse before POST /credits'
  const result = { 'host pay.example.com': {} }
  const undeclared = await run('alert', ['value.id'], scenario, { sinks: result })
  expect(undeclared.code).toBe(2)
  expect(JSON.parse(undeclared.stdout)).toMatchObject(unknownWith('large-amounts'))
  const withHost = scenario.replace('/', 'pay.example.com/')
  const declared = await run('alert', ['value.id', 'value.account', 'key'], withHost, {
    sinks: { ...result, 'topic alerts': { role: 'bookkeeping' } },
  })
  expect(declared.code).toBe(1)
  expect(JSON.parse(declared.stdout)).toMatchObject({ failures: [{ anomaly: 'never-handled' }] })
})

it('does not pass a service that loses an update within a batch', GUARD, async () => {
  const migrations =
    'CREATE TABLE seen (id INTEGER PRIMARY KEY); CREATE TABLE accounts (id TEXT PRIMARY KEY, cents INT)'
  const ids = ['value.id', 'value.account', 'key']
  const sqlite = { file: './ledger.db', migrations }
  const sinks = { 'table accounts': {}, 'table seen': {} }
  const { code, stdout } = await run('stale-batch', ids, 'kill before OffsetCommit', { sqlite, sinks })
  expect(code).toBe(2)
  expect(JSON.parse(stdout)).toMatchObject(unknownWith('shared:value.account'))
})
