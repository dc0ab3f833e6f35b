/** Tests that the regression test for a workload of a test file uses only names which that file has beside the test. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { reproduceLines } from '../../src/replay/reproduce-lines.ts'
import { emptyFolder, removeFolders } from '../cli/run-cli.ts'

afterAll(removeFolders)

const TOKEN = `t6${'a'.repeat(30)}`
const RUN = { target: TOKEN, anomaly: 'lost', expect: 'valid', point: { workload: 'shop', at: 'Produce a' } }

function offeredFor(source: string, pattern: string): string {
  const file = join(emptyFolder(), 'a.test.ts')
  writeFileSync(file, source)
  return reproduceLines({ ...RUN, home: { test: { runner: 'vitest', file, pattern } } }).vitest
}

it('has the names of the test that has failed', () => {
  const source = `it('pays', () => runTrials({ workload: other }))
    describe('a shop', () => it('pays', async () => void (await run({ seeds: 3, workload: myShop }))))`
  expect(offeredFor(source, 'a shop.+pays$').split('\n').slice(1)).toEqual([
    "it('lost does not come back', async () => {",
    "  await run({ workload: myShop, at: 'Produce a' })",
    '}, 600_000)',
  ])
})

it.each([
  ['declared in the test', "test('pays', () => { const workload = shop(); return runTrials({ workload }) })"],
  ['built in the call', "test('pays', () => runTrials({ workload: shop() }))"],
  ['passed to a helper', "test('pays', () => check(shop))"],
  ['a row of a table', "test.each([shop])('pays', workload => runTrials({ workload }))"],
])('is an option of the failed test if the workload is %s', (_, source) => {
  expect(offeredFor(source, 'pays$').split('\n').at(-1)).toBe(`regressions: ['${TOKEN}'],`)
})
