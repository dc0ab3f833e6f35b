/** Tests the last stage of stories with runs whose draft lacks a fault, a cause's steps or the reads of a relay. */
import { expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { MAX_STORY } from '../../../reports/story/story-rules.ts'
import { stepAt, type StoryStep } from '../../../reports/story/story.ts'
import { buildTimeline } from '../../../src/trace/timeline/build-timeline.ts'
import { SMALL } from '../../plan/fixture.ts'
import { breachesOf, buildStory } from './checked-story.ts'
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

function inputOf({ trace }: ServiceTrace, faults = 0) {
  const fired = Array.from({ length: faults }, (_, id) => ({ id, hosts: [SERVICE] }))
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
])('tells all of %i faults from before the record (shrunk: %s)', (count, isMinimal) => {
  const input = { ...afterPauses(count), isMinimal }
  const story = buildStory(input)
  const others = story.filter(({ event }) => input.timeline.events[event ?? -1]?.kind !== 'fault')
  expect(story.length - others.length).toBe(count)
  expect(breachesOf(others, input)).toHaveLength(count)
})

it('keeps all steps of a cause, and is decided by the first that is marked', () => {
  const run = new ServiceTrace().write(0, 'client-1', 'orders', 0, `{"id":${ID}}`).read(5_000, SERVICE, 0)
  for (let nth = 0; nth <= MAX_STORY; nth++) run.query(10_000 * (nth + 1), SERVICE, `SELECT ${nth}`, 'SELECT 1')
  const input = inputOf(run)
  const ofCauses = input.timeline.events
    .flatMap((event, at) => (event.code === 'service-queried' ? stepAt({ code: 'cause' }, event.text, at, event) : []))
    .map((step, nth): StoryStep => (nth % 5 === 2 ? { ...step, isDecisive: true } : step))
  const story = buildStory({ ...input, ofCauses })
  expect(story.filter(({ code }) => code === 'cause')).toHaveLength(MAX_STORY + 1)
  expect(story.filter(({ isDecisive }) => isDecisive)).toEqual([ofCauses[2]])
  expect(
    breachesOf(story.toSpliced(story.indexOf(story.find(one => one.isDecisive)!), 1), { ...input, ofCauses }),
  ).toHaveLength(3)
  expect(breachesOf([...story, ofCauses[0]!], { ...input, ofCauses })).toHaveLength(1)
})

it('shows the reads with which a relay has passed an uncommitted row', () => {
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
    ['request', 30_000],
    ['row-read', 50_000],
    ['transaction-ended', 61_000],
    ['row-read', 70_000],
  ])
})
