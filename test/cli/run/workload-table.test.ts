/** Tests that the summary of a campaign says what was tested, under which faults, and with which result. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { checkedProperties } from '../../../src/campaign/checked-properties.ts'
import { bank } from '../../../workloads/bank.ts'
import { BUILT_IN_WORKLOADS } from '../../../workloads/index.ts'
import { emptyFolder, removeFolders, trial } from '../run-cli.ts'
import { defineService } from '../../../src/index.ts'

afterAll(removeFolders)

async function merged(...trials: readonly object[]) {
  const cwd = emptyFolder()
  const campaign = { baseSeed: 's', settings: '', build: 'b', trials: trials.length, shard: null, defects: ['KIP-101'] }
  const usual = { workload: 'a', verdict: 'valid', property: 'x < y', operations: 7, campaign }
  const lines = trials.map((one, index) => `${JSON.stringify({ ...usual, index, seed: `s${index}`, ...one })}\n`)
  writeFileSync(join(cwd, 'trials.jsonl'), lines.join(''))
  const { stdout } = await trial(cwd, 'merge', 'trials.jsonl', '--reporter', 'pretty,html=page.html')
  return { stdout, page: readFileSync(join(cwd, 'page.html'), 'utf8') }
}

it('has a row for each workload and counts the faults, on the terminal and on the page', async () => {
  const marks = { 'fault partition': 1, 'fault crash': 2, 'fault clock-step': 3, 'fault pause': 4 }
  const others = ['invalid', 'unknown'].map((verdict, at) => ({ workload: `b${at}`, verdict }))
  const { stdout, page } = await merged({ marks }, { marks }, ...others)
  expect(stdout).toMatch(/^PASS +a +2 +14 +x < y\nFAIL +b0 .*\nUNKNOWN +b1 /m)
  expect(page).toMatch(/PASS.*>a<.*x &(?:lt|#60); y.*>14<.*>2</)
  for (const text of [stdout, page]) {
    expect(text).toMatch(/2 network.* 4 crash.* 6 clock.* 8 other/)
    expect(text).not.toContain('KIP-101')
  }
})

it('names a defect that no trial has found', async () => {
  for (const text of Object.values(await merged({}))) expect(text).toMatch(/KIP-101.*not found/)
})

it('claims the property of a workload only if its checkers run', () => {
  expect([...checkedProperties(BUILT_IN_WORKLOADS).values()]).toEqual(BUILT_IN_WORKLOADS.map(one => one.property))
  expect(checkedProperties([bank], ['kafka-log']).get('bank')).toBe('limited to the checkers kafka-log')
  expect(checkedProperties([bank], []).get('bank')).toMatch(/^nothing/)
  expect(checkedProperties([defineService({ name: 'shop', command: ['shop'] })]).size).toBe(0)
})
