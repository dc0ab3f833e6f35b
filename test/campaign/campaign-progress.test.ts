/** Tests the phase of a campaign, and when its progress has an estimate of the remaining time. */
import { expect, it } from 'vitest'
import { CampaignProgress, type ProgressLimits } from '../../src/campaign/campaign-progress.ts'

function campaign(limits: Partial<ProgressLimits> = {}) {
  let now = 0
  let trials = 0
  const progress = new CampaignProgress({ planned: 100, timeMs: 0, jobs: 2, maxFailures: 0, ...limits }, () => now)
  const finish = (count: number, eachMs: number) => {
    for (let done = 0; done < count; done++) {
      now += eachMs
      progress.onTrialEnd(trials++)
    }
    return [progress.phase, progress.remainingMs(trials)]
  }
  return { progress, finish }
}

it('estimates from ten trials, without the first trial of each worker', () => {
  const { finish } = campaign()
  expect(finish(0, 0)).toEqual(['starting', undefined])
  expect(finish(2, 9_000)).toEqual(['running', undefined])
  expect(finish(9, 100)).toEqual(['running', undefined])
  expect(finish(1, 100)).toEqual(['running', 8_800])
})

it('gives no estimate while a failure is shrunk, and leaves that time out afterwards', () => {
  const { progress, finish } = campaign()
  finish(20, 100)
  progress.onShrinking(22, 1)
  expect(progress.line({ trials: 20, invalid: 0, unknown: 0 })).toMatch(/^shrinking.*: 20\/100 trials$/)
  expect(progress.line({ trials: 0, invalid: 0, unknown: 0 })).toMatch(/^shrinking[^:]*$/)
  expect(finish(2, 5_000)).toEqual(['shrinking', undefined])
  expect(finish(1, 60_000)).toEqual(['running', 7_700])
})

it('does not speak of a failure that is printed, while further runs add to its page', () => {
  const { progress, finish } = campaign()
  finish(20, 100)
  expect(progress.onShrinking(22, 1)).toBe(true)
  progress.onPrinted(22)
  expect(progress.onShrinking(22, 2)).toBe(false)
  expect(finish(3, 60_000)).toEqual(['running', 7_700])
})

it('gives no estimate for all trials when the failures will end the campaign sooner', () => {
  const { progress, finish } = campaign({ maxFailures: 2 })
  finish(20, 100)
  expect([1, 2].map(invalid => progress.line({ trials: 20, invalid, unknown: 0 }).includes('8 s'))).toEqual([
    true,
    false,
  ])
})

it('follows trials that become faster', () => {
  const { finish } = campaign()
  finish(20, 500)
  expect(finish(20, 100)).toEqual(['running', 6_000])
})

it('never estimates beyond the time limit', () => {
  expect(campaign({ timeMs: 3_000 }).finish(20, 100)).toEqual(['running', 1_000])
  expect(campaign({ planned: null, timeMs: 3_000 }).finish(1, 100)).toEqual(['running', 2_900])
  expect(campaign({ planned: null }).finish(20, 100)).toEqual(['running', undefined])
})

it('counts no replayed failure as a new trial', () => {
  const progress = new CampaignProgress({ planned: 1, timeMs: 0, jobs: 1, maxFailures: 0 })
  progress.replayed = 3
  expect(progress.line({ trials: 4, invalid: 3, unknown: 0 })).toMatch(/ 1\/1 trial$/)
})
