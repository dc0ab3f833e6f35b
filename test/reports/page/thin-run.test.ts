/** Tests what is left out of the page of a long run, and that indices still lead to the same messages and events. */
import { expect, it } from 'vitest'
import { packPage } from '../../../reports/page/pack-page.ts'
import type { PageData } from '../../../reports/page/page-data.ts'
import { thinRun } from '../../../reports/page/thin-run.ts'
import { unpackText } from '../../../reports/page/unpack.ts'
import { weighMessages } from '../../../reports/page/weigh-messages.ts'
import type { StoryStep } from '../../../reports/story/story.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import type { HostTimeline, Timeline, TimelineEvent } from '../../../reports/trace/timeline/timeline.ts'
import { LONG } from '../../long.ts'

const COUNT = 150_000
const EVERY_US = 1_000
const CAUSE = 10_000
const RESULT = 10_500

const HOST: HostTimeline = {
  name: 'broker-1',
  role: 'broker',
  process: [],
  isFenced: [],
  quorum: [],
  clockAhead: [],
  cannotReach: [],
}

const event = (time: number, message: number): TimelineEvent => ({
  time,
  host: 'broker-1',
  kind: 'truncated',
  weight: 2,
  text: `at ${time}`,
  label: '',
  about: [],
  row: 0,
  message,
  source: null,
  code: 'mark',
  fields: { kind: 'mark', name: 'any' },
  incarnation: 0,
  involved: [],
})

/** A message each millisecond; one of them led to another, and that to the only step of the story. */
function longRun(): { readonly timeline: Timeline; readonly story: readonly StoryStep[] } {
  const column = (value: (index: number) => number): Float64Array =>
    Float64Array.from({ length: COUNT }, (_, i) => value(i))
  const timeline: Timeline = {
    ...buildTimeline(new ColumnarTrace(), { servers: [], faults: [] }),
    end: COUNT * EVERY_US,
    hosts: [HOST],
    events: [event(5, 3), event(140_000_000, RESULT)],
    messages: {
      length: COUNT,
      from: column(() => 0),
      to: column(() => 0),
      sentAt: column(index => index * EVERY_US),
      arrivedAt: column(index => index * EVERY_US + 500),
      api: column(() => 0),
      apis: ['Fetch'],
      fate: column(index => (index === 77 ? 2 : 0)),
      partition: column(() => 0),
      partitions: [''],
      cause: column(index => (index === RESULT ? CAUSE : -1)),
      row: column(index => index),
    },
  }
  const step = {
    code: 'checker' as const,
    text: 'it truncates',
    time: 140_000_000,
    event: 1,
    operation: null,
    source: null,
    isAdded: false,
  }
  return { timeline, story: [step] }
}

it('keeps messages that led to something, were lost, or are near a step', LONG, () => {
  const run = longRun()
  const { timeline, story, omittedMessages } = thinRun({ ...run, weights: weighMessages(run.timeline, [2, 3]) })
  const { messages, events } = timeline
  const rows = Array.from(messages.row)
  expect(omittedMessages).toBe(COUNT - messages.length)
  expect(messages.length).toBeLessThan(3_000)
  for (const kept of [3, 77, CAUSE, RESULT, 139_500, 140_500]) expect(rows).toContain(kept)
  expect(rows).not.toContain(50_000)
  const result = events[story[0]!.event!]!.message
  expect(rows[result]).toBe(RESULT)
  expect(rows[messages.cause[result]!]).toBe(CAUSE)
})

it('packs what is left, with the bodies of messages that matter', async () => {
  const page: PageData = {
    ...longRun(),
    title: '',
    focus: null,
    omittedMessages: 0,
    operations: [],
    whatIf: null,
  }
  const { data, bodies } = packPage(page, row => `body ${row}`)
  const unpacked = await unpackText<PageData>(data)
  expect(unpacked.omittedMessages).toBeGreaterThan(140_000)
  const first = await unpackText<readonly string[]>(bodies.split('\n')[0]!)
  expect(first[0]).toBe('body 3')
  expect(data.length + bodies.length).toBeLessThan(60_000)
})
