/** Tests how the conditions and risks of trials are summed up and reported. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import type { Conditions } from '../../../src/config/conditions.ts'
import type { ConditionResults } from '../../../src/plan/conditions/condition-results.ts'
import { emptyFolder, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)

const passed = (conditions: Conditions): ConditionResults => ({ runs: [{ conditions, isValid: true }], risks: [] })
const risky = (conditions: Conditions, token: string): ConditionResults => ({
  runs: [{ conditions, isValid: false }],
  risks: [
    { conditions, anomaly: 'never-handled', title: '<i>', token, command: `trial replay ${token}`, report: null },
  ],
})
const RESULTS = [
  passed({ latency: 50, backlog: 600 }),
  risky({ latency: 1_000, backlog: 300 }, 't5large'),
  passed({ latency: 80 }),
  risky({ latency: 120, backlog: 300 }, 't5small'),
]

async function merged(results: readonly ConditionResults[], reporter: string, more = {}) {
  const cwd = emptyFolder()
  const lines = results.map((conditions, index) =>
    JSON.stringify({ workload: 'shop', verdict: 'valid', index, seed: `s${index}`, conditions, ...more }),
  )
  writeFileSync(join(cwd, 'trials.jsonl'), `${lines.join('\n')}\n`)
  const { code, stdout } = await trial(cwd, 'merge', 'trials.jsonl', '--reporter', 'pretty', `${reporter}=out`)
  return { code, stdout, file: readFileSync(join(cwd, 'out'), 'utf8') }
}

it.each([[RESULTS], [RESULTS.toReversed()]])('JSON has the extreme values in any order (%#)', async results => {
  expect(JSON.parse((await merged(results, 'json')).file)).toMatchObject({
    exitCode: 0,
    risks: [{ workload: 'shop', token: 't5small', require: "conditions: { latency: '120ms', backlog: 300 }" }],
    conditions: [{ largestPassed: { latency: 80, backlog: 600 }, smallestFailed: { latency: { latency: 120 } } }],
  })
})

it.each(['markdown', 'html', 'junit', 'github', 'agent'])('%s and the terminal show the smallest risk', async name => {
  const { code, stdout, file } = await merged(RESULTS, name)
  expect(code).toBe(0)
  for (const text of [stdout, file]) expect(text.match(/t5small|t5large/g)).toEqual(['t5small'])
})

it('a risk names the host whose clock is wrong', async () => {
  const wrongClocks = { text: '', clocks: [{ host: 'billing-2', by: 'clockSkew', aheadMs: 200 }] } as const
  const { runs, risks } = risky({ clockSkew: 200 }, 't5clock')
  const { stdout, file } = await merged([{ runs, risks: [{ ...risks[0]!, wrongClocks }] }], 'json')
  expect(stdout).toContain('billing-2')
  expect(JSON.parse(file).risks).toMatchObject([{ wrongClocks }])
})

it('the page has both values of a condition, and escapes the title of a risk', async () => {
  const { file } = await merged(RESULTS, 'html')
  expect(file.replace(/<\/?no-break>/g, '')).toMatch(/>latency<.*pill ok">80 ms<.*pill warn">120 ms \(risk\)</)
  expect(file).toContain('&lt;i&gt;')
})

it('a pass names a stated bound that no trial has reached', async () => {
  const withBound = (clockSkew: number) =>
    merged([{ ...passed({ clockSkew: 100 }), stated: { clockSkew } }], 'markdown')
  const named = expect.stringContaining('clockSkew')
  expect(await withBound(200)).toMatchObject({ stdout: named, file: named })
  expect(JSON.stringify(await withBound(100))).not.toContain('clockSkew')
})

it('a pass names a condition whose probe had no verdict, although a smaller value has passed', async () => {
  const { stdout, file } = await merged([{ ...passed({ latency: 50 }), undecided: { latency: 'REASON' } }], 'html')
  expect([stdout, file]).toEqual([expect.stringContaining('latency'), expect.stringContaining('REASON')])
})

it.each([
  ['large-amounts', 1],
  ['shared:value.sku', 0],
])('after the variant %s, a pass has %i notes about untested races', async (variant, length) => {
  const notes = [{ kind: 'race', amount: 0, text: 'no race', isOfBaseline: true }]
  const { file } = await merged([{ runs: [{ conditions: {}, variant, isValid: true }], risks: [] }], 'json', { notes })
  expect(JSON.parse(file).notes).toHaveLength(length)
})
