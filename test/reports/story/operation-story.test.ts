/** Tests what the story of a history adds to the steps of its checker. */
import { expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { storyOfOperations } from '../../../reports/story/operation-story.ts'
import type { Operation } from '../../../src/history/operation.ts'
import { buildTimeline } from '../../../src/trace/timeline/build-timeline.ts'
import { SMALL } from '../../plan/fixture.ts'
import { ServiceTrace } from './service-trace.ts'

const node = 'client-3'
const HISTORY = (['invoke', 'fail', 'invoke'] as const).map((type, index): Operation => ({
  index,
  type,
  node,
  process: 0,
  f: 'claim',
  value: 1,
  time: 10 * (index + 1),
}))

function storyOf({ trace }: ServiceTrace) {
  const steps = [{ text: 'It ends.', operation: 2, isReturn: true }]
  const finding = { steps, evidence: null, historyChecker: { name: 'mine', isBuiltIn: true } } as unknown as Finding
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  return storyOfOperations({ plan: SMALL, finding, timeline, trace, history: HISTORY, nameOf: String, isOfUser: true })
}

it.each([
  [false, [1, 2]],
  [true, [2]],
])('after an error that is definite (%s), has the operations %j', (definite, operations) => {
  const run = new ServiceTrace().observe(15, node, { kind: 'client-call-failed', call: 'send', error: 'NO', definite })
  expect(storyOf(run).map(({ operation }) => operation)).toEqual(operations)
})

it('ends an operation without a completion at the crash of its client', () => {
  const run = new ServiceTrace().observe(45, node, { kind: 'process-stopped', how: 'crash', reason: 'killed' })
  expect(storyOf(run)).toMatchObject([{ operation: 2, time: 45 }])
})
