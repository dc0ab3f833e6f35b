/** Tests that the story of a workload shows the rebalance and the fencing before its finding, and no step twice. */
import { describe, expect, it } from 'vitest'
import { MAX_STORY_STEPS } from '../../../reports/story/complete-story.ts'
import { type StoryStep, untimedStep, withoutRepeats } from '../../../reports/story/story.ts'
import { LONG, NIGHTLY } from '../../long.ts'
import { storedPlan, tracedRun } from '../own-workloads.ts'
import { lease, leaseWithChecker, windows } from './handover-workloads.ts'

const withCodes = (story: readonly StoryStep[], ...codes: StoryStep['code'][]): StoryStep[] =>
  story.filter(({ code, isDecisive }) => isDecisive === true || codes.includes(code))

describe('the story of a workload', LONG, () => {
  it('names the revocation before a record comes again, and its commit once', async () => {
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

  it('shows the same before the operation that a history checker cannot explain', NIGHTLY, async () => {
    const { story } = await tracedRun(storedPlan('lease-pause'), leaseWithChecker)
    expect(withCodes(story, ...HANDOVER)).toMatchObject([...BEFORE_TICKET, { code: 'returned', isDecisive: true }])
  })
})

describe('steps that tell the same', () => {
  const step = (text: string, more: object = {}): StoryStep => ({
    ...untimedStep({ code: 'polled' }, text),
    time: 5,
    ...more,
  })
  const commit = { code: 'committed', client: 'client-1', partition: 'orders-0', offset: 3 }

  it.each([
    ['one sentence at one time', step('a'), step('a')],
    ['one event', step('a', { event: 1 }), step('b', { event: 1 })],
    ['one commit without an event', step('a', commit), step('b', commit)],
  ])('are one step, which stays decisive: %s', (_, first, second) => {
    expect(withoutRepeats([first, { ...second, isDecisive: true }])).toEqual([{ ...first, isDecisive: true }])
  })

  it('lose the step that only repeats its event, even if it comes first', () => {
    const explained = step('b', { event: 1 })
    expect(withoutRepeats([step('a', { code: 'event', event: 1 }), explained])).toEqual([explained])
  })

  it.each([
    ['one sentence at two times', step('a'), step('a', { time: 6 })],
    ['two commits at one time', step('a', commit), step('b', { ...commit, partition: 'orders-1' })],
    ['two sentences of a checker', step('a', { event: 1, isAdded: false }), step('b', { event: 1, isAdded: false })],
  ])('do not include %s', (_, first, second) => {
    expect(withoutRepeats([first, second])).toEqual([first, second])
  })
})
