/** Tests which record a fetch has brought, if several have had its offset. */
import { expect, it } from 'vitest'
import { effectsOf, isRequest } from '../../../reports/chain/effects.ts'
import { leaderAppends } from '../../../reports/story/cluster/leader-appends.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { SuiteTrace } from './suite-trace.ts'

const COUNTER = { name: 'linearizable', model: 'counter' }

it('the story of a lost addition has no fetch of another record that has got its offset', () => {
  const { outline } = new SuiteTrace()
    .invoke(2, 'add', 5)
    .send(2, 'a: 5', 0)
    .end(2)
    .invoke(1, 'read')
    .send(1, 'b: 0', 0)
    .fetch(1, 0)
    .end(1, 0)
    .checkedBy(COUNTER)
  expect(outline).toContain('client-2 written')
  expect(outline).not.toContain('client-1 polled')
})

it('the story keeps the fetch of a record at whose offset a deposed leader has appended another', () => {
  const trace = new SuiteTrace().invoke(2, 'add', 5).send(2, 'a: 5', 0, false).send(2, 'a: 5', 1).end(2)
  trace.at(2).invoke(3, 'add', 7).send(3, 'c: 7', 0, false).send(3, 'c: 8', 1, false).end(3, 7, 'info')
  const { outline } = trace.at(1).fetch(1, 0, 1).invoke(1, 'read').end(1, 10).checkedBy(COUNTER)
  expect(outline).toContain('client-1 polled')
})

it('a reader that has fetched only the former record at an offset has begun after the present one', () => {
  const trace = new SuiteTrace().send(3, 'c: 0', 0).fetch(1, 0).invoke(2, 'add', 5).send(2, 'a: 5', 0).end(2)
  const { cause } = trace.beginAtEnd(1, 1).invoke(1, 'read').end(1, 0).checkedBy(COUNTER)
  expect(cause).toBe('begins-at-end')
})

const first = () => new SuiteTrace().send(2, 'first', 0)
const diverged = () => first().at(2).send(3, 'second', 0)

it.each([
  ['the first of two leaders has served it', diverged().at(1).serve(1, 0).fetch(1, 0), ['first']],
  ['the second of two leaders has served it', diverged().serve(1, 0).fetch(1, 0), ['second']],
  ['another client has got the other record', diverged().serve(1, 0).at(1).serve(4, 0).fetch(1, 0), ['second']],
  ['the client gets the other record later', diverged().serve(1, 0).fetch(1, 0).at(1).serve(1, 0), ['second']],
  ['the client has got the other record before', diverged().serve(1, 0).at(1).serve(1, 0).fetch(1, 0), ['first']],
  ['the log is truncated after the response', first().serve(1, 0).send(3, 'second', 0).fetch(1, 0), ['first']],
  ['the log is truncated after it', first().fetch(1, 0).send(3, 'second', 0), ['first']],
  ['the log is truncated before it', first().send(3, 'second', 0).fetch(1, 0), ['second']],
  ['the trace does not show which leader has served it', diverged().fetch(1, 0), ['first', 'second']],
])('finds the records of a fetch if %s', (_, { run: { trace } }, expected) => {
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const fetch = effectsOf({ timeline, trace }).find(effect => !isRequest(effect))!
  const brought = leaderAppends(timeline).filter(record => fetch.hasBrought(record))
  expect(brought.map(({ text }) => text)).toEqual(expected)
})
