/** A campaign says that it has covered the schedule of a service only if each of its trials has run. */
import { expect, it } from 'vitest'
import type { CampaignOutcome } from '../../../../src/campaign/campaign-outcome.ts'
import { warningLines } from '../../../../src/campaign/campaign-warnings.ts'
import { coveredParts } from '../../../../src/campaign/summary/service-summary.ts'
import { SweepTally } from '../../../../src/campaign/subjects/simulation/sweep-trials.ts'
import { type TrialSummary, withoutResult } from '../../../../src/campaign/subjects/trial-summary.ts'

const LENGTH = 10
const faults = [{ fault: 'kill', point: 'before OffsetCommit' }] as const
const upTo = (length: number): number[] => [...Array(length).keys()]

/** The schedule has a random trial, one experiment, and eight trials with probes. */
function sweepOf(indices: readonly number[], changes: Record<number, Partial<TrialSummary>> = {}) {
  const tally = new SweepTally()
  for (const index of indices)
    tally.add({
      ...withoutResult({ index, seed: 'a', workload: 'orders' }, 0),
      verdict: 'valid',
      ...(index > 0 && { scheduleLength: LENGTH }),
      ...(index === 1 && { experiment: { faults, isInjected: true, points: [], sweep: ['kill before OffsetCommit'] } }),
      ...(index >= LENGTH ? { isAfterSchedule: true } : index > 1 && !(index in changes) && { hasProbes: true }),
      ...changes[index],
    } as Omit<TrialSummary, 'failure'>)
  return tally.result!
}

it.each([
  ['the whole schedule', upTo(10), undefined],
  ['a longer campaign', upTo(30), undefined],
  ['a shorter campaign', upTo(6), 4],
  ['two short campaigns that are merged', [...upTo(6), ...upTo(6)], 4],
  ['two shards of which one was slow', upTo(30).filter(index => index < 6 || index % 2 === 0), 2],
])('counts the trials that are left after %s', (_, indices, expected) => {
  const { trialsLeft, otherTrials } = sweepOf(indices)
  expect([trialsLeft, otherTrials !== undefined]).toEqual([expected, expected === undefined])
})

it.each([
  ['a complete sweep without its probes', 6, 6, true, null, 1],
  ['100 trials without the probes', 6, 100, false, null, 1],
  ['a short campaign, whose last line names its incomplete sweep', 6, 6, false, null, 0],
  ['a shard', 6, 100, true, '1/2', 0],
  ['the whole schedule', 10, 100, true, null, 0],
])('warns as needed after %s', (_, ran, trials, isComplete, shard, expected) => {
  const passes = [{ ...sweepOf(upTo(ran)), isComplete, workload: 'orders' }]
  const outcome = { passes, workloads: { orders: { invalid: 0, marks: {} } }, totals: { trials }, campaign: { shard } }
  expect(warningLines({ ...outcome, ended: 'complete' } as unknown as CampaignOutcome)).toHaveLength(expected)
})

it('says that risks were not searched for only if a failure has ended the campaign with its required trials', () => {
  const skips = (trials: number, verdict: TrialSummary['verdict']) =>
    sweepOf(upTo(trials), { 1: { verdict, requiredLength: 2 } }).skippedRisks === true
  expect([skips(2, 'invalid'), skips(2, 'valid'), skips(LENGTH, 'invalid')]).toEqual([true, false, false])
})

it('claims neither probes that were lost nor an experiment without a verdict', () => {
  const covered = (changes = {}) => coveredParts(sweepOf(upTo(LENGTH), changes)).join()
  expect(covered()).not.toMatch(/some of|without/)
  expect(covered({ 5: {} })).toContain('some of the probes')
  expect(covered({ 1: { verdict: 'unknown' } })).toContain('1 without a verdict')
})
