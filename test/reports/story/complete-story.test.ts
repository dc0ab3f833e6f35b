/**
 * Tests that a finished story has the faults, the steps of its cause, its inputs and the relevant reads. A relay is a
 * program that polls an outbox table and forwards its rows.
 */
import { expect, it } from 'vitest'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { deliveriesIn } from '../../../reports/story/deliveries.ts'
import { faultStorySteps } from '../../../reports/story/fault-steps.ts'
import { namedInputStorySteps } from '../../../reports/story/input-steps.ts'
import { injectedErrorStorySteps } from '../../../reports/story/service-failures.ts'
import { deliveryStorySteps } from '../../../reports/story/state-steps.ts'
import { MAX_STORY_STEPS } from '../../../reports/story/complete-story.ts'
import { stepAt, type StoryStep } from '../../../reports/story/story.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { SMALL } from '../../plan/fixture.ts'
import { brokenRules, buildStory } from './checked-story.ts'
import { ServiceTrace } from './service-trace.ts'
import { FINDING } from './story-parts.ts'

const [ID, OTHER] = [1_000_017, 1_000_018]
const [SERVICE, RELAY] = ['client-3', 'client-4']
const MISSING: Finding = {
  ...FINDING,
  anomaly: 'never-handled',
  isUsers: true,
  isBuiltIn: true,
  evidence: { id: ID, missed: ['topic bills'] },
}

function inputOf({ trace }: ServiceTrace, faults = 0, host = SERVICE) {
  const fired = Array.from({ length: faults }, (_, id) => ({ id, hosts: [host] }))
  const timeline = buildTimeline(trace, { servers: [], faults: fired })
  return { plan: SMALL, finding: MISSING, timeline, trace, history: [] }
}

function afterPauses(count: number) {
  const run = new ServiceTrace()
  for (let id = 0; id < count; id++)
    run.observe(1_000 + id, SERVICE, { kind: 'fault', phase: 'start', id, fault: 'pause', text: `pause ${id}` })
  return inputOf(run.write(5e6, 'client-1', 'orders', 0, `{"id":${ID}}`).read(6e6, SERVICE, 0), count)
}

it.each([
  [1, false],
  [5, true],
])('a story shows all %i faults that came before the record (shrunk: %s)', (count, isMinimal) => {
  const input = { ...afterPauses(count), isMinimal }
  const story = buildStory(input)
  const others = story.filter(({ event }) => input.timeline.events[event ?? -1]?.kind !== 'fault')
  expect(story.length - others.length).toBe(count)
  expect(brokenRules(others, input)).toHaveLength(count)
})

it.each([
  [SERVICE, 20_000, ['stopped']],
  [SERVICE, 30_000, ['stopped', 'fault']],
  [RELAY, 20_000, ['stopped', 'fault']],
])(
  'a story shows a crash of %s at %i µs unless the cause already shows that process ending then',
  (host, time, kinds) => {
    const run = new ServiceTrace()
      .observe(20_000, SERVICE, { kind: 'process-stopped', how: 'crash', reason: 'killed' })
      .observe(time, host, { kind: 'fault', phase: 'start', id: 0, fault: 'crash', text: 'a crash' })
    const input = inputOf(run, 1, host)
    const { events } = input.timeline
    const end = events.findIndex(({ kind }) => kind === 'stopped')
    const story = buildStory({
      ...input,
      causeSteps: [stepAt({ code: 'process-ended' }, 'It ends.', end, events[end]!)],
    })
    expect(story.flatMap(({ event }) => events[event ?? -1]?.kind ?? [])).toEqual(kinds)
  },
)

it('a story keeps all steps of a cause, and only the first that is marked stays decisive', () => {
  const run = new ServiceTrace().write(0, 'client-1', 'orders', 0, `{"id":${ID}}`).read(5_000, SERVICE, 0)
  for (let nth = 0; nth <= MAX_STORY_STEPS; nth++) run.query(10_000 * (nth + 1), SERVICE, `SELECT ${nth}`, 'SELECT 1')
  const input = inputOf(run)
  const causeSteps = input.timeline.events
    .flatMap((event, index) =>
      event.code === 'service-queried' ? stepAt({ code: 'cause' }, event.text, index, event) : [],
    )
    .map((step, nth): StoryStep => (nth % 5 === 2 ? { ...step, isDecisive: true } : step))
  const story = buildStory({ ...input, causeSteps })
  expect(story.filter(({ code }) => code === 'cause')).toHaveLength(MAX_STORY_STEPS + 1)
  expect(story.filter(({ isDecisive }) => isDecisive)).toEqual([causeSteps[2]])
  expect(
    brokenRules(story.toSpliced(story.indexOf(story.find(step => step.isDecisive)!), 1), { ...input, causeSteps }),
  ).toHaveLength(3)
  expect(brokenRules([...story, causeSteps[0]!], { ...input, causeSteps })).toHaveLength(1)
})

it('a story shows the reads with which a relay skipped an uncommitted row', () => {
  const poll = (after: number): string => `SELECT * FROM events WHERE id > ${after}`
  const run = new ServiceTrace()
    .query(5_000, RELAY, poll(0), 'SELECT 0')
    .observe(10_000, SERVICE, { kind: 'service-requested', id: ID, method: 'POST', path: '/', body: '' })
    .query(20_000, SERVICE, 'BEGIN', 'BEGIN', true)
    .query(30_000, SERVICE, `INSERT INTO events (order_id) VALUES (${ID})`, 'INSERT 0 1', true)
    .query(40_000, RELAY, poll(0), 'SELECT 0')
    .query(50_000, RELAY, poll(0), `SELECT 1 {"id":2,"order_id":${OTHER}}`)
    .query(60_000, SERVICE, 'COMMIT', 'COMMIT')
    .query(70_000, RELAY, poll(2), 'SELECT 0')
    .query(80_000, RELAY, poll(2), 'SELECT 0')
  const story = buildStory(inputOf(run)).filter(({ time }) => time !== null)
  expect(story.map(({ code, time }) => [code, time])).toEqual([
    ['request', 10_000],
    ['written', 30_000],
    ['row-read', 50_000],
    ['transaction-ended', 61_000],
    ['row-read', 70_000],
  ])
})

it('a story shows the reads with which a relay took two rows in the wrong order', () => {
  const run = new ServiceTrace()
    .query(10_000, SERVICE, `INSERT INTO events (order_id) VALUES (${ID})`, 'INSERT 0 1')
    .query(20_000, SERVICE, `INSERT INTO events (order_id) VALUES (${OTHER})`, 'INSERT 0 1')
    .query(30_000, RELAY, 'SELECT * FROM events', `SELECT 1 {"order_id":${OTHER}}`)
    .query(40_000, RELAY, 'SELECT * FROM events', `SELECT 1 {"order_id":${ID}}`)
  const evidence = { id: ID, later: { id: OTHER }, request: 'POST /', place: 'topic bills' }
  const story = buildStory({ ...inputOf(run), finding: { ...MISSING, anomaly: 'out-of-order', evidence } })
  expect(story.filter(({ code }) => code === 'row-read').map(({ time }) => time)).toEqual([30_000, 40_000])
})

/**
 * Builds a run with four successive database faults. The second refuses a connection of `client` while the service
 * handles the record.
 */
function withRefusalOf(client: string) {
  const run = new ServiceTrace().write(0, 'client-1', 'orders', 0, `{"id":${ID}}`)
  const refusal = {
    client,
    operation: 'connect',
    error: 'too-many-connections',
    subject: 'a new session',
    ids: [],
  } as const
  for (let id = 0; id < 4; id++) {
    const fault = { kind: 'fault', id, fault: 'sql-error', text: `error ${id}` } as const
    run.observe((id + 1) * 1e6, 'postgres', { ...fault, phase: 'start' })
    if (id === 1)
      run
        .read(2.1e6, SERVICE, 0)
        .observe(2.2e6, 'postgres', { kind: 'dependency-failed', ...refusal })
        .observe(2.3e6, SERVICE, { kind: 'service-wrote', line: 'never mind', source: 'billing.js:20' })
        .commit(2.4e6, SERVICE, 1, null)
    run.observe((id + 1.5) * 1e6, 'postgres', { ...fault, phase: 'stop' })
  }
  return { ...inputOf(run, 4, 'postgres'), nameOf: String }
}

it.each([
  [SERVICE, [2e6], [null, 'billing.js:20']],
  [RELAY, [], []],
])(
  'a story shows a refused connection of %s and its fault only if that process handles the record',
  (client, times, sources) => {
    const input = withRefusalOf(client)
    const delivery = deliveriesIn(input)[0]!
    const faults = faultStorySteps(MISSING, { ...input, story: deliveryStorySteps(delivery, input) })
    expect(faults.map(({ time }) => time)).toEqual(times)
    expect(injectedErrorStorySteps(delivery, input).map(({ source }) => source)).toEqual(sources)
  },
)

it('a story follows those writers of a row that the cause names, or else the first one', () => {
  const sent = { isRequest: false, text: 'orders', host: 'client-1', record: null }
  const inputs = [0, 1, 2, 3].map(nth => ({ ...sent, id: ID + nth, time: nth, operation: nth }))
  const writers = inputs.map(({ id }) => ({ id, deliveries: 1 }))
  const evidence = { id: ID, place: 'table totals', difference: 'changed', row: {}, values: [], diff: [], writers }
  const input = { ...inputOf(new ServiceTrace()), inputs, finding: { ...MISSING, anomaly: 'wrong-state', evidence } }
  const cause = causeOf('lost-update', '', { place: evidence.place, ids: [ID + 1, ID + 3] })
  expect(buildStory({ ...input, cause }).map(({ operation }) => operation)).toEqual([1, 3])
  expect(buildStory(input).map(({ operation }) => operation)).toEqual([0])
})

it('namedInputSteps omits the request of an API call, which has a step of its own', () => {
  const request = { kind: 'service-requested', id: ID, method: 'GET', path: '/a', body: '' } as const
  const run = { ...inputOf(new ServiceTrace().observe(10_000, SERVICE, request)), nameOf: String }
  const finding = { ...MISSING, anomaly: 'nonlinearizable', evidence: { id: ID, impossible: { id: ID } } }
  expect(namedInputStorySteps(run, undefined)).toHaveLength(1)
  expect(namedInputStorySteps({ ...run, finding }, undefined)).toEqual([])
})

it('a story shows what the last writer of a wrong row had read of it', () => {
  const run = new ServiceTrace()
    .query(10_000, SERVICE, "SELECT sum FROM totals WHERE name = 'ab'", 'SELECT 1 {"sum":1}')
    .query(20_000, RELAY, "SELECT sum FROM totals WHERE name = 'ab'", 'SELECT 1 {"sum":1}')
    .query(9e6, SERVICE, "UPDATE totals SET sum = 2 WHERE name = 'ab'", 'UPDATE 1')
  const row = { place: 'table totals', row: { name: 'ab' } }
  const evidence = { ...row, difference: 'changed', values: [], diff: [], writers: [] }
  const story = buildStory({ ...inputOf(run), finding: { ...MISSING, anomaly: 'wrong-state', evidence } })
  expect(story.filter(({ code }) => code === 'row-read').map(({ time }) => time)).toEqual([10_000])
})
