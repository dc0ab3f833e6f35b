/** Tests that `trial why` traces a lost update back from what both clients read and wrote. */
import { expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import { whatBroke } from '../../../reports/story/what-broke.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { SMALL } from '../../plan/fixture.ts'

it('whatBroke returns the reads and the writes of both clients for a lost update', () => {
  const finding: Finding = {
    anomaly: 'lost-update',
    checker: SMALL.workload,
    status: 'bad',
    title: 'total is 1, but 2 orders were booked.',
    guarantee: null,
    evidence: null,
    steps: [],
    contradiction: '',
  }
  const read: Observation = {
    kind: 'database-read',
    rows: [{ key: 'total', value: null, source: null }],
    statements: [],
    source: null,
  }
  const write = (previous: string | null): Observation => ({
    kind: 'database-written',
    rows: [{ key: 'total', previous, value: '1', source: null }],
    source: null,
  })
  const trace = new ColumnarTrace()
  trace.observation(1_000, 'client-1', 0, read)
  trace.observation(2_000, 'client-2', 0, read)
  trace.observation(3_000, 'client-1', 0, write(null))
  trace.observation(4_000, 'client-2', 0, write('1'))
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const story = buildStory({ plan: SMALL, finding, timeline, trace, history: [] })
  const texts = whatBroke(finding, { timeline, trace, history: [], story }).map(event => timeline.events[event]!.text)
  expect(texts).toEqual([
    'reads from its database total: no row',
    'reads from its database total: no row',
    'writes to its database total: no row → 1',
    'writes to its database total: 1 → 1',
  ])
})
