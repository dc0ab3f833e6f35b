/** Tests that folding neither drops a step of the finding nor gives its mark to another step. */
import { expect, it } from 'vitest'
import type { UserRun } from '../../../reports/story/action.ts'
import { Rank, type RankedAction, shortened } from '../../../reports/story/shorten-story.ts'
import { stepAt } from '../../../reports/story/story.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { ServiceTrace } from './service-trace.ts'

function shownOf(ranks: readonly number[], sqlOf: (nth: number) => string) {
  const service = new ServiceTrace()
  for (const nth of ranks.keys()) service.query(10_000 * (nth + 1), 'client-3', sqlOf(nth), 'INSERT 0 1')
  const { trace } = service
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const actions = timeline.events
    .flatMap((event, at) => (event.code === 'service-queried' ? { event, at } : []))
    .map(({ event, at }, nth): RankedAction => {
      return { step: stepAt({ code: 'event' }, sqlOf(nth), at, event), at, events: [at], rank: ranks[nth]! }
    })
  return shortened(actions, { timeline, trace, history: [] } as Partial<UserRun> as UserRun).shown
}

it('keeps a marked step among its repeats, and marks no other', () => {
  const shown = shownOf([0, 0, Rank.Own, 0, 0], () => 'INSERT INTO bills VALUES (1)')
  expect(shown.map(({ rank }) => rank)).toEqual([0, Rank.Own, 0])
})

it('keeps all steps of the finding, however many are alike', () => {
  const ranks = Array.from({ length: 30 }, () => Rank.Own)
  expect(shownOf(ranks, nth => `INSERT INTO bills VALUES (${nth})`)).toHaveLength(30)
})
