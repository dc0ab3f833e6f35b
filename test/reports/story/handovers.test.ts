/**
 * Tests that the story of a workload shows the rebalance and the fencing before its finding, and that no step is
 * repeated.
 */
import { describe, expect, it } from 'vitest'
import { MAX_STORY_STEPS } from '../../../reports/story/shorten-story.ts'
import { type StoryStep, untimedStep, withoutRepeats } from '../../../reports/story/story.ts'
import { LONG } from '../../long.ts'
import { storedPlan, tracedRun } from '../own-workloads.ts'
import { lease, leaseWithChecker, windows } from './handover-workloads.ts'

const has = (story: readonly StoryStep[], pattern: RegExp): number => story.findIndex(({ text }) => pattern.test(text))

describe('the story of a workload', LONG, () => {
  it('shows how a partition passes to the consumer that reads its record again', async () => {
    const { story } = await tracedRun(storedPlan('revoked-window'), windows)
    expect(has(story, /takes over amounts-0|gets amounts-0 again/)).toBeGreaterThan(0)
    expect(story.findLastIndex(({ text }) => /reads .* again/.test(text))).toBeGreaterThan(
      has(story, /takes over|in a rebalance/),
    )
    expect(story.length).toBeLessThanOrEqual(MAX_STORY_STEPS)
  })

  it.for([lease, leaseWithChecker])('shows how a paused leader fences its successor %#', async workload => {
    const { story } = await tracedRun(storedPlan('lease-pause'), workload)
    expect(has(story, /client-1 .*gets a producer id/), story.map(({ text }) => text).join('\n')).toBeGreaterThan(
      has(story, /^Fault: .*paused/),
    )
  })
})

describe('withoutRepeats', () => {
  const step = (text: string, more: object = {}): StoryStep => ({
    ...untimedStep({ code: 'polled' }, text),
    time: 5,
    ...more,
  })
  const commit = { code: 'committed', client: 'client-1', partition: 'orders-0', offset: 3 }

  it.each([
    ['the same text and time', step('a'), step('a')],
    ['the same event', step('a', { event: 1 }), step('b', { event: 1 })],
    ['the same commit and no event', step('a', commit), step('b', commit)],
  ])('merges two steps with %s into one that stays decisive', (_, first, second) => {
    expect(withoutRepeats([first, { ...second, isDecisive: true }])).toEqual([{ ...first, isDecisive: true }])
  })

  it('prefers a specific step to a generic one about the same event, even if the generic one comes first', () => {
    const explained = step('b', { event: 1 })
    expect(withoutRepeats([step('a', { code: 'event', event: 1 }), explained])).toEqual([explained])
  })

  it.each([
    ['the same text at different times', step('a'), step('a', { time: 6 })],
    ['commits of different partitions at one time', step('a', commit), step('b', { ...commit, partition: 'orders-1' })],
    [
      'different texts of a checker about one event',
      step('a', { event: 1, isAdded: false }),
      step('b', { event: 1, isAdded: false }),
    ],
  ])('keeps both steps if they have %s', (_, first, second) => {
    expect(withoutRepeats([first, second])).toEqual([first, second])
  })
})
