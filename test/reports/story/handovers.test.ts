/**
 * Tests that the story of a workload shows the rebalance and the fencing before its finding, and that no step is
 * repeated.
 */
import { describe, expect, it } from 'vitest'
import { MAX_STORY_STEPS } from '../../../reports/story/complete-story.ts'
import { type StoryStep, untimedStep, withoutRepeats } from '../../../reports/story/story.ts'
import { LONG, NIGHTLY } from '../../long.ts'
import { storedPlan, tracedRun } from '../own-workloads.ts'
import { lease, leaseWithChecker, windows } from './handover-workloads.ts'

const withCodes = (story: readonly StoryStep[], ...codes: StoryStep['code'][]): StoryStep[] =>
  story.filter(({ code, isDecisive }) => isDecisive === true || codes.includes(code))

describe('the story of a workload', LONG, () => {
  it("shows the revocation before a redelivery, and the record's commit only once", async () => {
    const { story } = await tracedRun(storedPlan('revoked-window'), windows)
    expect(withCodes(story, 'revoked', 'assigned', 'fenced', 'committed')).toMatchObject([
      { code: 'revoked', source: expect.stringMatching(/handover-workloads\.ts:\d+$/) },
      { code: 'assigned' },
      { code: 'polled', isRepeat: true, isDecisive: true },
      { code: 'committed', partition: 'amounts-0', offset: 10 },
    ])
    expect(story.length).toBeLessThanOrEqual(MAX_STORY_STEPS)
  })

  const HANDOVER = ['member-removed', 'assigned', 'producer-initialized', 'fenced', 'record-missed'] as const
  const BEFORE_TICKET = [
    { code: 'member-removed' },
    { code: 'assigned' },
    { code: 'producer-initialized' },
    { code: 'fenced', client: 'client-1', fenced: 'client-2' },
  ]

  it('shows how a paused leader is replaced and then fences its successor', async () => {
    const { story } = await tracedRun(storedPlan('lease-pause'), lease)
    expect(withCodes(story, ...HANDOVER)).toMatchObject([
      ...BEFORE_TICKET,
      { code: 'sent', isRepeat: true, isDecisive: true },
    ])
  })

  it('shows the same handover before an operation that a history checker rejects', NIGHTLY, async () => {
    const { story } = await tracedRun(storedPlan('lease-pause'), leaseWithChecker)
    expect(withCodes(story, ...HANDOVER)).toMatchObject([...BEFORE_TICKET, { code: 'returned', isDecisive: true }])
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
