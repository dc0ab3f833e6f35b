/** The page carries the nearest cause of each event that it explains. */
import { expect, it } from 'vitest'
import { eventCauses } from '../../../reports/page/event-causes.ts'
import { causesOf } from '../../../reports/trace/timeline/causes.ts'
import type { Timeline, TimelineEvent } from '../../../reports/trace/timeline/timeline.ts'

const event = (time: number, kind: TimelineEvent['kind'], weight: TimelineEvent['weight']): TimelineEvent => ({
  time,
  host: 'broker-1',
  kind,
  weight,
  text: kind,
  label: kind,
  about: ['orders-0'],
  row: time,
  message: -1,
  source: null,
  code: 'mark',
  fields: { kind: 'mark', name: 'any' },
  incarnation: 0,
  involved: [],
})

it('gives the same chain as the search', () => {
  const events = [event(10, 'elected', 1), event(20, 'appended', 0), event(30, 'truncated', 2), event(40, 'note', 1)]
  const timeline = {
    events,
    hosts: [{ name: 'broker-1', process: [] }],
    faults: [],
    messages: {},
    partitions: {},
  } as unknown as Timeline
  const { causes, carriers } = eventCauses(timeline)
  expect([...causes]).toEqual([-1, -1, 0, 2])
  expect([...carriers]).toEqual([-1, -1, -1, -1])
  expect(causesOf(timeline, 3).map(cause => cause.event)).toEqual([2, 0])
})
