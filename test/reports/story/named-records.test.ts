/** Tests that a story follows all records that a user's check names. */
import { expect, it } from 'vitest'
import { buildStory } from '../../../reports/story/build-story.ts'
import { SMALL } from '../../plan/fixture.ts'
import { runOf } from './service-stories.ts'
import { ServiceTrace } from './service-trace.ts'

const READER = 'client-3'

it.each([2, 30])('marks the read of each of %d named records, and of no other', count => {
  const run = new ServiceTrace()
  for (let offset = 0; offset < 40; offset++)
    run
      .write(900_000 + offset * 200_000, 'client-1', 'orders', offset, `{"id":${1_000_010 + offset}}`)
      .read(1_000_000 + offset * 200_000, READER, offset)
  const { finding, timeline, trace } = runOf(run, 'The sum is wrong.', SMALL.workload, {}, false)
  const records = Array.from({ length: count }, (_, offset) => ({ key: 'orders-0', offset }))
  const plan = { ...SMALL, operations: [{ id: 0, at: 0, client: READER, f: 'run', script: 'billing' } as const] }
  const story = buildStory({ plan, finding: { ...finding, records }, timeline, trace, history: [] })
  const marked = story.flatMap(({ text, isOnChain }) => (isOnChain && /reads offset (\d+)/.exec(text)?.[1]) || [])
  expect(marked).toEqual(records.map(({ offset }) => String(offset)))
})
