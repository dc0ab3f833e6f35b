/** Tests which evidence an entry of `expectedFailures` matches, and what a campaign says about its entries. */
import { expect, it } from 'vitest'
import type { Finding } from '../../checkers/contract.ts'
import type { CampaignOutcome } from '../../src/campaign/campaign-outcome.ts'
import { CampaignTally } from '../../src/campaign/campaign-tally.ts'
import { experimentResultsOf } from '../../src/campaign/subjects/process/run-findings.ts'
import { SweepTally } from '../../src/campaign/subjects/simulation/sweep-trials.ts'
import { emptyTotals } from '../../src/campaign/subjects/totals.ts'
import { expectedLines, unmetLines, whyEntriesHideAll } from '../../src/campaign/summary/expected-lines.ts'
import { sweepLines } from '../../src/campaign/summary/sweep-lines.ts'
import { withoutResult } from '../../src/campaign/subjects/trial-summary.ts'
import { entryLine, type ExpectedFailure, hasExpired, matches } from '../../src/config/expected-failure.ts'
import { defineWorkload } from '../../src/index.ts'
import { sweepTable } from '../../src/plan/sweep/sweep-table.ts'
import { expectedMarks } from '../../src/trial/expected/expected-marks.ts'
import { statedEvidence } from '../../src/trial/expected/failure-evidence.ts'
import type { ProcessRun } from '../../src/trial/process/run-processes.ts'

const LOSS = {
  anomaly: 'never-handled',
  input: 'orders',
  sink: 'table bills',
  cause: 'swallowed-error',
  call: 'GET /a',
}
const ENTRY = { ...LOSS, reason: 'SHOP-7' }

it('matches only equal evidence, also if the entry leaves a field out', () => {
  expect(matches(ENTRY, LOSS)).toBe(true)
  for (const field of Object.keys(LOSS)) {
    expect(matches(ENTRY, { ...LOSS, [field]: 'other' }), field).toBe(false)
    expect(matches({ ...ENTRY, [field]: undefined }, LOSS), field).toBe(false)
    expect(matches(ENTRY, { ...LOSS, [field]: undefined }), field).toBe(false)
  }
})

it('matches a failure without faults only if the entry says that it needs none', () => {
  const accepts = (needsFault: boolean | undefined) =>
    [true, false].map(found =>
      matches({ ...LOSS, ...(needsFault !== undefined && { needsFault }) }, { ...LOSS, needsFault: found }),
    )
  expect([accepts(true), accepts(undefined), accepts(false)]).toEqual([
    [true, false],
    [true, false],
    [true, true],
  ])
})

it('matches a part of a message, and a loss after a crash only after a crash', () => {
  const anomaly = 'lost'
  expect(matches({ anomaly, message: 'never billed' }, { anomaly, message: 'Order was never billed.' })).toBe(true)
  expect(matches({ anomaly, message: 'never billed' }, { anomaly, message: 'Order was billed twice.' })).toBe(false)
  expect(matches({ anomaly }, { anomaly, message: 'Order was never billed.' })).toBe(false)
  expect(matches({ anomaly, after: 'crash' }, { anomaly })).toBe(false)
  expect(matches({ anomaly }, { anomaly, after: 'crash' })).toBe(true)
})

it('ignores the numbers and ids in the message of an entry', () => {
  const anomaly = 'lost'
  const title = 'Order 17 , Order 18 were never billed.'
  const [found] = statedEvidence({ anomaly, title, isUsers: true } as Finding, [])
  for (const message of [title, found!.message!, 'Order 4 were never'])
    expect(matches({ anomaly, message }, found!), message).toBe(true)
})

it('has no message for a title without words, and none of a nested record', () => {
  const messageOf = (title: string) =>
    statedEvidence({ anomaly: 'lost', title, isUsers: true } as Finding, [])[0]!.message
  expect(['3 != 4', 'Bad {"to":"ann","a":{"b":{"c":1}}}'].map(messageOf)).toEqual([undefined, 'Bad *'])
})

it.each([
  ['Id 1 names mail-6 and mail-7.', 'Id * names mail-* and mail-*.', 'Id names mail- and mail-.'],
  ['Orders 1, 2, 3 lack {"id":4}', 'Orders *, lack *', 'Orders lack'],
])('prints a star for each number in "%s", and matches an entry without stars', (title, printed, bare) => {
  const anomaly = 'lost'
  const [found] = statedEvidence({ anomaly, title, isUsers: true } as Finding, [])
  expect(found!.message).toBe(printed)
  for (const message of [title, printed, bare]) expect(matches({ anomaly, message }, found!), message).toBe(true)
  expect(matches({ anomaly, message: 'Id * lacks *' }, found!)).toBe(false)
})

const repeatIn = (place: string, more = {}) =>
  statedEvidence({ anomaly: 'handled-twice', isBuiltIn: true, evidence: { place, ...more } } as unknown as Finding, [])

it('shows no token of a webhook, and still tells two endpoints apart', () => {
  const url = 'https://chat.example.com/hook/aBcDeFgHiJkLmNoP'
  const error = statedEvidence({ anomaly: 'client-error', title: `request to ${url} failed` } as Finding, [])
  expect(JSON.stringify([repeatIn(`POST ${url}`), error])).not.toContain('aBcDeFgHiJkLmNoP')
  const at = (path: string) => repeatIn(`POST https://shop.example.com/${path}`)[0]!
  expect(matches(at('shipping-confirmations'), at('payment-confirmations'))).toBe(false)
  expect(matches(at('shipping-confirmations/1000001'), at('shipping-confirmations/1000002'))).toBe(true)
})

it('accepts no repeat whose copies differ in a further field', () => {
  const accepts = (old: readonly string[], now: readonly string[]) =>
    repeatIn('table charges', { differsIn: now }).every(found =>
      repeatIn('table charges', { differsIn: old }).some(entry => matches(entry, found)),
    )
  expect([accepts([], []), accepts(['note'], ['note'])]).toEqual([true, true])
  expect([accepts([], ['amount']), accepts(['note'], ['note', 'amount'])]).toEqual([false, false])
})

it('shows a simulated experiment that has failed as expected', () => {
  const tally = new SweepTally()
  const faults = [{ fault: 'kill', point: 'after OffsetCommit' }]
  const experiment = { faults, isInjected: true, points: [], sweep: [] }
  for (const met of [[], [ENTRY]])
    tally.add({
      index: 0,
      seed: '1',
      verdict: 'valid',
      wallMs: 1,
      marks: expectedMarks([ENTRY], met),
      experiment,
    } as never)
  expect(sweepLines(sweepTable('shop', tally.result!, [])).join('\n')).toContain('expected: failed as expected')
})

it('marks the experiment of real processes that has failed as expected', () => {
  const run = {
    plan: {},
    result: {
      findings: [],
      results: [],
      expected: [{ finding: { title: 'Record 1000002 is lost.', evidence: null } }],
    },
    runState: { experiments: { stored: new Map(), faultFree: new Set() } },
    finished: [1000001, 1000002].map(id => ({ experiment: [], ids: [id] })),
  } as unknown as ProcessRun
  expect(experimentResultsOf(run, 'valid').map(({ isExpected }) => isExpected)).toEqual([undefined, true])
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

it.each([
  [{ message: '404' }, /numbers and ids do not count/],
  [{ anomaly: 'limit-exceeded' }, /`limits`/],
  [{ anomaly: 'check-failed' }, /yield findings/],
  [{ anomaly: 'no-progress' }, /skips/],
])('refuses an entry with %j, which would hide other bugs', (fields, hint) => {
  const definition = { name: 'a', topics: [{ name: 'orders' }], expectedFailures: [{ ...ENTRY, ...fields }] }
  expect(() => defineWorkload({ ...definition, clients: { async a() {} } })).toThrow(
    expect.objectContaining({ hint: expect.stringMatching(hint) }),
  )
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

it('is unknown if an entry without a cause has accepted each of several trials', () => {
  const { cause: _, ...withoutCause } = ENTRY
  const hiding = tallyOf(withoutCause, 3, 3)
  expect(hiding.exitCode(false)).toBe(2)
  expect(hiding.problems).toEqual([expect.stringMatching(/no trial of shop was valid.*has no cause/)])
  const others = [tallyOf(withoutCause, 3, 2), tallyOf(withoutCause, 1, 1), tallyOf(ENTRY, 3, 3)]
  expect(others.map(tally => tally.exitCode(false))).toEqual([0, 0, 0])
})

it('says of an entry without a cause, whenever it is met, that it may accept another bug', () => {
  const { cause: _, ...withoutCause } = ENTRY
  const [without, withCause] = [withoutCause, ENTRY].map(entry => expectedLines(tallyOf(entry, 3, 1).result).join())
  expect(without).toContain('may have accepted another bug')
  expect(withCause).toMatch(/1 time: SHOP-7$/)
})

it('is unknown if such an entry has accepted each experiment of real processes', () => {
  const marks = expectedMarks([{ anomaly: 'lost', reason: 'SHOP-7' }], [])
  const workloads = { shop: { ...emptyTotals(), trials: 1, marks: { [Object.keys(marks)[0]!]: 2 } } }
  const valid = { faults: 1, isInjected: true, verdict: 'valid' }
  const expected = { ...valid, isExpected: true }
  const reasons = (...tried: object[]) =>
    whyEntriesHideAll({ workloads, passes: [{ workload: 'shop', tried }] as never })
  expect(reasons(expected, expected, { ...valid, faults: 0 })).toHaveLength(1)
  expect([reasons(expected, valid), reasons(expected)]).toEqual([[], []])
})

it('points out an entry that a whole campaign has not met', () => {
  const lines = (trials: number, met: number, shard: string | null = null) =>
    unmetLines({ ...tallyOf(ENTRY, trials, met).result, ended: 'complete', campaign: { shard } } as CampaignOutcome)
  expect(lines(100, 0)).toEqual([expect.stringContaining('no trial of shop had the expected failure never-handled')])
  expect([...lines(100, 1), ...lines(3, 0), ...lines(100, 0, '1/2')]).toEqual([])
})
