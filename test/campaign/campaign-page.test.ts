/** In campaigns that really run, no table of the page shows as passed what a failure or a risk contradicts. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import type { CampaignOutcome } from '../../src/campaign/campaign-outcome.ts'
import type { CampaignRisk } from '../../src/campaign/campaign-risks.ts'
import { nameOfFault } from '../../src/plan/sweep/sweep-table.ts'
import { folderWith } from '../cli/project-folder.ts'
import { ENTRY, removeFolders, trial } from '../cli/run-cli.ts'
import { GUARD } from '../long.ts'

afterAll(removeFolders)

const program = (name: string): string =>
  JSON.stringify(fileURLToPath(new URL(`../service/programs/${name}`, import.meta.url)))

const configOf = (fields: string) => ({
  'trial.config.mjs': `import fc from ${JSON.stringify(import.meta.resolve('fast-check'))}
import { defineConfig, defineService } from ${JSON.stringify(ENTRY)}
export default defineConfig({ workloads: [defineService({ ${fields} })] })`,
})

const BILLING =
  configOf(`name: 'billing', entry: ${program('mistakes.cjs')}, writes: [{ name: 'bills', partitions: 1 }],
  feeds: [{ name: 'orders', key: () => 'commits-first', value: id => JSON.stringify({ orderId: id }) }]`)

const NOTICES =
  configOf(`name: 'notices', entry: ${program('notices.mjs')}, feeds: [{ name: 'notices', partitions: 1 }],
  writes: [{ name: 'error-log' }], instances: 1, records: [8, 8],
  sinks: { 'POST http://push.test/push': {}, 'topic error-log': { role: 'dead-letter' } }`)

const COUNTER = configOf(`name: 'counter', entry: ${program('local-counter.cjs')},
  writes: [{ name: 'additions', partitions: 1 }], checkers: [{ name: 'linearizable', model: 'counter' }],
  generator: fc.constantFrom({ f: 'read' }, { f: 'add', value: 1 })`)

type Results = Pick<CampaignOutcome, 'failures' | 'passes'> & { readonly risks: readonly CampaignRisk[] }

const partsOf = (html: string, tag: string): string[] =>
  [...html.matchAll(new RegExp(`<(${tag})\\b[^>]*>(.*?)</\\1>`, 'gs'))].map(match => match[2]!)

/** The rows of all tables, each with its cells by the headings of their columns. */
const rowsOf = (page: string): Record<string, string>[] =>
  partsOf(page, 'table').flatMap(table => {
    const [head, ...rows] = partsOf(table, 'tr').map(row => partsOf(row, 't[hd]').map(textOf))
    return rows.map(cells => Object.fromEntries(head!.map((name, at) => [name, cells[at]!])))
  })

const textOf = (html: string): string =>
  html.replace(/<[^>]*>/g, '').replace(/&#(\d+);/g, (_, code) => String.fromCodePoint(Number(code)))

/** Returns the cells that a failure or a risk contradicts if they say "passed", by the kind of their table. */
function contradicted({ failures, risks, passes = [] }: Results, page: string) {
  const rows = rowsOf(page)
  const seeds = failures.flatMap(({ seed, others }) => [seed, ...others.map(one => one.seed)])
  const tried = passes.flatMap(sweep => sweep.tried).filter(({ faults }) => faults === 1)
  const experiments = tried.filter(
    ({ seed, round }) => seeds.includes(seed!) || risks.some(one => one.faults === round),
  )
  return {
    workloads: failures.map(({ workload }) => rows.find(row => row['workload'] === workload)!),
    faults: experiments.map(({ round }) => {
      const [fault, ...point] = round.split(' ')
      return rows.find(row => row['injection point'] === point.join(' '))![nameOfFault(fault!)]!
    }),
  }
}

it.each([
  ['a suite', COUNTER, ['--seeds', '10', '-x', '1'], 'workloads'],
  ['a service', BILLING, ['--seeds', '2', '--faults', 'kill', '--no-risks'], 'faults'],
  ['a service with a risk', NOTICES, ['--seeds', '1', '--faults', 'refuse', '--conditions', 'none'], 'faults'],
  ['the cluster', {}, ['--defect', 'KAFKA-13790', '--seeds', '300', '-x', '1'], 'workloads'],
] as const)('the page of %s passes nothing that has failed or led to a risk', GUARD, async (_, files, flags, table) => {
  const cwd = folderWith(files)
  const seed = `tables${process.env['TEST_SEED'] ?? ''}`
  const common = ['--seed', seed, '--jobs', '1', '--no-shrink', '--no-report', '--reporter', 'json,html=page.html']
  const { stdout, stderr } = await trial(cwd, 'run', ...flags, ...common)
  expect(stdout, stderr).not.toBe('')
  const cells = contradicted(JSON.parse(stdout) as Results, readFileSync(join(cwd, 'page.html'), 'utf8'))
  expect(cells[table], 'the campaign has found something for this table').not.toEqual([])
  for (const row of cells.workloads)
    expect([row['result'], row['invalid']]).not.toContainEqual(expect.stringMatching(/^(PASS|0)$/))
  for (const cell of cells.faults) expect(cell).toMatch(/^(?!passed)./)
})
