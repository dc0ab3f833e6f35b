/** A stored report is either rendered or refused as bad input. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, expectTypeOf, it } from 'vitest'
import type * as z from 'zod/mini'
import { outcomeOfRun } from '../../reports/ci/junit.ts'
import type { ReportModel } from '../../reports/report-model.ts'
import { summaryMarkdown, terminalDigest } from '../../reports/text/terminal-digest.ts'
import { whyLines } from '../../reports/text/why-lines.ts'
import { TrialError } from '../../src/base/trial-error.ts'
import { storedPage } from '../../src/stored/run-folders/stored-page.ts'
import { readReportFile } from '../../src/stored/read-report.ts'
import type { reportSchema } from '../../src/stored/report-schema.ts'
import { emptyFolder, removeFolders, trial } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { damagedCopies } from './damage.ts'

afterAll(removeFolders)

const RELEASED = fileURLToPath(new URL('../released', import.meta.url))
const FILES = readdirSync(RELEASED, { recursive: true, encoding: 'utf8' })
  .filter(path => path.endsWith('report.json'))
  .map(path => join(RELEASED, path))
const OLDEST = join(RELEASED, 'run-folder/report.json')

const valueIn = (file: string) => JSON.parse(readFileSync(file, 'utf8'))

function rendered(model: ReportModel): string[] {
  outcomeOfRun(model, '')
  whyLines(model)
  return [terminalDigest(model, 'page.html', true), summaryMarkdown(model), storedPage(model, 'page.html')]
}

it('the schema accepts every report that the type allows', () => {
  type Loose<T> =
    T extends Record<string, never> ? object : T extends object ? { readonly [K in keyof T]: Loose<T[K]> } : T
  expectTypeOf<ReportModel>().toExtend<Loose<z.input<typeof reportSchema>>>()
})

it('the report of every release is read and rendered', () => {
  expect(FILES).toHaveLength(17)
  for (const model of FILES.map(readReportFile))
    for (const text of rendered(model)) expect(text).toContain(model.verdict.anomaly)
})

it('a report that does not say what its test expects gets its anomaly', () => {
  expect(readReportFile(OLDEST).reproduce.expect).toBe('duplicate')
})

it('a report is read after an editor has added a byte order mark', () => {
  const file = join(emptyFolder(), 'report.json')
  writeFileSync(file, `\uFEFF${readFileSync(OLDEST, 'utf8')}`)
  expect(readReportFile(file)).toEqual(readReportFile(OLDEST))
})

it('`trial report` names a damaged field', async () => {
  const cwd = emptyFolder()
  const report = valueIn(OLDEST)
  writeFileSync(join(cwd, 'a.json'), JSON.stringify({ ...report, verdict: { ...report.verdict, whatHappened: null } }))
  const { code, stderr } = await trial(cwd, 'report', 'a.json')
  expect(stderr).toContain("'a.json' contains no report: verdict.whatHappened must be a list")
  expect(code).toBe(64)
})

it('no damaged field makes a renderer throw', LONG, () => {
  const file = join(emptyFolder(), 'report.json')
  const crashes: string[] = []
  for (const { what, json } of damagedCopies(FILES.map(valueIn))) {
    writeFileSync(file, json)
    try {
      rendered(readReportFile(file))
    } catch (error) {
      if (!(error instanceof TrialError)) crashes.push(`${what}: ${error}`)
    }
  }
  expect(crashes).toEqual([])
})
