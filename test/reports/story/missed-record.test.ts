/**
 * Tests that the story for a user's own check says why a record was missed or repeated, and omits irrelevant events.
 */
import { expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import { isIrrelevantTo, withoutRedundantClientSteps } from '../../../reports/story/irrelevant-events.ts'
import { missedRecordStorySteps } from '../../../reports/story/missed-record.ts'
import { untimedStep } from '../../../reports/story/story.ts'
import { clientActivity } from '../../../reports/story/observed-events.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import type { PartitionTimeline, Timeline } from '../../../reports/trace/timeline/timeline.ts'
import { SMALL } from '../../plan/fixture.ts'
import { FINDING, textOf } from './story-parts.ts'

type Events = readonly (readonly [ms: number, host: string, Observation])[]

const PARTITION = { topic: 'orders', partition: 0 }
const MISSING = { title: 'Order 17 was never billed.', key: 'orders-0', offset: 4 }
const CRASH: Observation = { kind: 'process-stopped', how: 'crash', reason: 'killed' }
const memberOf = (host: string): string => `${host}-J2cgvHAWSnqJb2oFEYhmLw`

const polled = (offset: number): Observation => ({
  kind: 'client-polled',
  partitions: [{ ...PARTITION, firstOffset: offset, lastOffset: offset }],
  source: null,
})
const wrote = (key: string): Observation => ({
  kind: 'database-written',
  rows: [{ key, previous: null, value: '1', source: null }],
  source: null,
})
const committed = (host: string, offset: number): Observation => ({
  kind: 'offset-committed',
  groupId: 'billing',
  memberId: memberOf(host),
  producerId: -1,
  offsets: [{ ...PARTITION, offset }],
})

function runOf(events: Events) {
  const trace = new ColumnarTrace()
  for (const [ms, host, event] of events) trace.observation(ms * 1000, host, 0, event)
  return { trace, timeline: buildTimeline(trace, { servers: [], faults: [] }) }
}

const storyText = (events: Events, finding: Partial<Finding>, plan = SMALL): string =>
  textOf(buildStory({ plan, finding: { ...FINDING, ...finding }, history: [], ...runOf(events) }))

it('a story shows that a client moved on without writing a row, and that a later commit covers the record', () => {
  const events: Events = [
    [1, 'client-1', polled(4)],
    [2, 'client-1', polled(5)],
    [3, 'client-1', wrote('billed/18')],
    [4, 'broker-1', committed('client-1', 6)],
  ]
  const story = storyText(events, MISSING)
  expect(story).toContain('client-1 has written no row for record 17, and goes on at offset 5')
  expect(story).toContain('record 17 counts as done, like every record before that offset.')
})

it('a story says when a commit took effect after its client had died', () => {
  const events: Events = [
    [1, 'client-1', polled(4)],
    [2, 'client-1', CRASH],
    [3, 'broker-1', committed('client-1', 5)],
  ]
  expect(storyText(events, MISSING)).toContain('counts as done. It had sent the request before it died.')
})

it('a story names the owner of a partition when another member commits for it', () => {
  const run = runOf([
    [1, 'client-1', polled(4)],
    [2, 'broker-1', committed('client-1', 5)],
    [3, 'broker-1', committed('client-2', 2)],
  ])
  const members = { one: { host: 'client-1', assigned: [[0, { epoch: 1, partitions: ['orders-0'] }]] } } as const
  const timeline = { ...run.timeline, groups: { billing: { ...run.timeline.groups['billing']!, members } } }
  const story = buildStory({ ...run, timeline, plan: SMALL, finding: { ...FINDING, ...MISSING }, history: [] })
  expect(story.filter(({ text }) => text.includes('belongs to client-1 by then'))).toMatchObject([{ time: 3000 }])
})

it('a story shows what a crashed script had written when the finding names no record', () => {
  const plan = { ...SMALL, operations: [{ id: 0, at: 0, f: 'run', client: 'client-1', script: 'job' }] } as Plan
  const events: Events = [
    [1, 'client-1', wrote('begun')],
    [2, 'client-1', CRASH],
    [3, 'client-1', { kind: 'process-started', wiped: false }],
  ]
  expect(storyText(events, { title: 'It was never done.' }, plan).split('\n')).toEqual([
    'client-1 (job) crashes, after it has written begun.',
    'client-1 (job) starts again from the beginning of its code, and writes no row from then on.',
  ])
})

it('a story does not mention rows for a crashed client when the trace has none', () => {
  const plan = { ...SMALL, operations: [{ id: 0, at: 0, f: 'run', client: 'client-1', script: 'billing' }] } as Plan
  const events: Events = [
    [2, 'client-1', CRASH],
    [3, 'client-1', { kind: 'process-started', wiped: false }],
  ]
  expect(storyText(events, { title: 'The services never read all records.' }, plan).split('\n')).toEqual([
    'client-1 (billing) crashes.',
    'client-1 (billing) starts again from the beginning of its code.',
  ])
})

/** Returns the story's explanation of why record 17, which was appended at offset 4 after 2 ms, was missed. */
function whyMissed(events: Events, partition: Partial<PartitionTimeline>, hosts: Timeline['hosts'] = []): string {
  const { trace, timeline: plain } = runOf(events)
  const empty = { registration: [], replicas: {}, records: {}, contents: {} }
  const timeline = { ...plain, hosts, partitions: { 'orders-0': { ...empty, ...partition } } }
  const record = { partition: 'orders-0', offset: 4, writtenAt: 2000 }
  const run = { finding: FINDING, timeline, trace, nameOf: String }
  const steps = missedRecordStorySteps(
    { id: '17', name: 'record 17', row: null, record },
    record,
    clientActivity(timeline, trace),
    run,
  )
  return textOf(steps.map(({ step }) => step))
}

it('a story says when a consumer missed a record because it kept its position from a deleted topic', () => {
  const events: Events = [
    [1, 'client-1', polled(5)],
    [3, 'client-1', polled(6)],
  ]
  expect(whyMissed(events, { registration: [[1500, null]] })).toContain('17: it has kept its position from the deleted')
  expect(whyMissed(events, {})).toContain('at offset 6, after record 17.')
})

it('a story says when a record was unreadable for long because a replica in the ISR was down', () => {
  const isr = ['broker-1', 'broker-2']
  const readableAt = (time: number): Partial<PartitionTimeline> => ({
    registration: [[0, { leader: 'broker-1', epoch: 0, isr, elr: [], replicas: isr }]],
    replicas: { 'broker-1': { role: [], highWatermark: [[time, 5]], lastStableOffset: [], logStart: [], batches: [] } },
  })
  const events: Events = [[1, 'client-1', polled(3)]]
  const hosts = [{ name: 'broker-2', process: [[1000, { status: 'down', why: '' }]] }] as unknown as Timeline['hosts']
  expect(whyMissed(events, readableAt(900_000), hosts)).toMatch(
    /cannot read record 17 until 0.900 s: .* broker-2 is down\./,
  )
  expect(whyMissed(events, readableAt(3000), hosts)).not.toContain('cannot read')
})

it('a story omits failed commits if a commit rewound the group, and lost partitions if the client left', () => {
  const left = untimedStep({ code: 'left-group', client: 'client-1' }, '')
  const failed = untimedStep({ code: 'commit-failed', client: 'client-2', error: 'REBALANCE_IN_PROGRESS' }, '')
  const [own, other] = [1, 2].map(id =>
    untimedStep({ code: 'partitions-lost', client: `client-${id}`, group: 'billing' }, ''),
  )
  const rewind = {
    step: untimedStep({ code: 'committed-back', client: 'client-2', partition: 'orders-0', offset: 2 }, ''),
    priority: 9,
  }
  expect(withoutRedundantClientSteps([left, own!, other!, failed], [])).toEqual([left, other, failed])
  expect(withoutRedundantClientSteps([left, failed], [rewind])).toEqual([left])
})

it('isIrrelevantTo rules out superseded commits, late deletions, rebalances of one client and appends', () => {
  // Each row has an event's kind, host and code, and whether it is irrelevant. Its position is its time.
  const events = (
    [
      ['retention', 'broker-1', 'log-start', false],
      ['committed-offset', 'client-1', 'client-committed', true],
      ['committed-offset', 'client-1', 'client-committed', false],
      ['watermark', 'broker-1', 'high-watermark', true],
      ['group', 'broker-1', 'group-state', true],
      ['group', 'broker-1', 'member-left', true],
      ['polled', 'client-1', 'client-position-reset', false],
      ['retention', 'broker-1', 'log-start', true],
      ['retry', 'client-2', 'client-retry', true],
    ] as const
  ).map(([kind, host, code, isIrrelevant], time) => ({
    kind,
    host,
    code,
    isIrrelevant,
    time,
    fields: { to: 'PreparingRebalance' },
    about: ['orders-0', 'billing'],
  }))
  const groups = { billing: { members: { one: { host: 'client-1' } } } }
  const timeline = { events, groups, partitions: { 'orders-0': {} } } as unknown as Timeline
  const steps = [{ ...untimedStep({ code: 'offset-out-of-range', partition: 'orders-0' }, ''), time: 6 }]
  const isIrrelevant = isIrrelevantTo({ isAboutReading: true }, steps, timeline)
  expect(events.map((_, index) => isIrrelevant(index))).toEqual(events.map(event => event.isIrrelevant))
  expect(isIrrelevantTo({ isAboutReading: false }, steps, timeline)(3)).toBe(false)
  expect([4, 5].map(isIrrelevantTo({ isAboutReading: false }, [], timeline))).toEqual([true, false])
  const reset = untimedStep({ code: 'no-committed-offset', partition: 'orders-0' }, '')
  expect(isIrrelevantTo({ isAboutReading: false }, [reset], timeline)(5)).toBe(true)
})
