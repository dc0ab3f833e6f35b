/** Tests which evidence an entry of `expectedFailures` matches, and what a campaign says about its entries. */
import { expect, it } from 'vitest'
import type { CampaignOutcome } from '../../src/campaign/campaign-outcome.ts'
import { CampaignTally } from '../../src/campaign/campaign-tally.ts'
import { unmetLines } from '../../src/campaign/summary/expected-lines.ts'
import { withoutResult } from '../../src/campaign/subjects/trial-summary.ts'
import { entryLine, type ExpectedFailure, hasExpired, matches } from '../../src/config/expected-failure.ts'
import { defineWorkload } from '../../src/index.ts'
import { expectedMarks } from '../../src/trial/expected/expected-marks.ts'

const LOSS = { anomaly: 'never-handled', input: 'orders', sink: 'table bills', cause: 'commit-before-work' }
const ENTRY = { ...LOSS, reason: 'SHOP-7' }

it('matches only equal evidence, also if the entry leaves a field out', () => {
  expect(matches(ENTRY, LOSS)).toBe(true)
  for (const field of Object.keys(LOSS)) {
    expect(matches(ENTRY, { ...LOSS, [field]: 'other' }), field).toBe(false)
    expect(matches({ ...ENTRY, [field]: undefined }, LOSS), field).toBe(false)
    expect(matches(ENTRY, { ...LOSS, [field]: undefined }), field).toBe(false)
  }
})

it('matches a part of a message, and a loss after a crash only after a crash', () => {
  const anomaly = 'lost'
  expect(matches({ anomaly, message: 'never billed' }, { anomaly, message: 'Order was never billed.' })).toBe(true)
  expect(matches({ anomaly, message: 'never billed' }, { anomaly, message: 'Order was billed twice.' })).toBe(false)
  expect(matches({ anomaly }, { anomaly, message: 'Order was never billed.' })).toBe(false)
  expect(matches({ anomaly, after: 'crash' }, { anomaly })).toBe(false)
  expect(matches({ anomaly }, { anomaly, after: 'crash' })).toBe(true)
})

it('expires after its last day', () => {
  const entry = { ...ENTRY, expires: '2027-03-31' }
  expect(['2027-03-31', '2027-04-01'].map(today => hasExpired(entry, today))).toEqual([false, true])
})

it('prints a message with quotes as source code', () => {
  expect(entryLine({ anomaly: 'lost', message: "isn't \\" })).toBe(
    String.raw`{ anomaly: 'lost', message: "isn't \\", reason: '' }`,
  )
})

it.each([
  [{ reason: '' }, /reason/],
  [{ expires: '31.3.2027' }, /expires/],
  [{ expires: '2027-02-30' }, /expires/],
  [{ couse: 'dual-write' }, /couse/],
])('refuses an entry with %j', (fields, message) => {
  const expectedFailures = [{ ...ENTRY, ...fields }]
  const topics = [{ name: 'orders' }]
  expect(() => defineWorkload({ name: 'a', topics, clients: { async a() {} }, expectedFailures })).toThrow(message)
})

function tallyOf(entry: ExpectedFailure, trials: number, met: number): CampaignTally {
  const tally = new CampaignTally(true)
  for (let index = 0; index < trials; index++) {
    const marks = expectedMarks([entry], index < met ? [entry] : [])
    const { failure: _, clusterBug: __, ...trial } = withoutResult({ index, seed: String(index), workload: 'shop' }, 0)
    tally.add({ ...trial, verdict: 'valid', marks })
  }
  return tally
}

it('fails for an expired entry, although no trial has met it', () => {
  expect(tallyOf({ ...ENTRY, expires: '9999-01-01' }, 1, 0).exitCode(false)).toBe(0)
  expect(tallyOf({ ...ENTRY, expires: '2020-01-01' }, 1, 0).exitCode(false)).toBe(1)
})

it('points out an entry that a whole campaign has not met', () => {
  const lines = (trials: number, met: number, shard: string | null = null) =>
    unmetLines({ ...tallyOf(ENTRY, trials, met).result, ended: 'complete', campaign: { shard } } as CampaignOutcome)
  expect(lines(100, 0)).toEqual([expect.stringContaining('no trial of shop had the expected failure never-handled')])
  expect([...lines(100, 1), ...lines(3, 0), ...lines(100, 0, '1/2')]).toEqual([])
})
