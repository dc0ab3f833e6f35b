/** Tests the causes of a service that rest on a prediction, and how causes and symptoms are printed. */
import { describe, expect, it } from 'vitest'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../../checkers/contract.ts'
import type { AskControl } from '../../../reports/causes/controls.ts'
import { findCauses } from '../../../reports/causes/find-causes.ts'
import type { Attempt } from '../../../reports/story/service/attempts.ts'
import { causeLines } from '../../../reports/text/cause-lines.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { ServiceTrace } from '../story/service-trace.ts'
import { FINDING } from '../story/story-parts.ts'

const A = 'client-3'
const B = 'client-4'
const ID = 1_000_017
const LATER = 1_000_018

function causesOf({ trace }: ServiceTrace, found: Partial<Finding>, control?: AskControl) {
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const finding = { ...FINDING, isUsers: true, isBuiltIn: true, guarantee: null, ...found } as const
  return findCauses({ finding, timeline, trace, nameOf: String, control }, () => undefined).map(({ cause }) => cause)
}

describe('a record whose call fails for ever', () => {
  function stalled(status: number, failsAlone: boolean, method?: string) {
    const call = { kind: 'service-called', method: 'POST', body: '' } as const
    const run = new ServiceTrace()
      .observe(1_000, A, { ...call, url: 'https://login.example/token', source: 'a.js:18' })
      .write(2_000, 'client-1', 'orders', 0, `${ID}`)
    if (method !== undefined)
      run.observe(5_000, A, { ...call, method, url: 'https://flags.example/', source: 'a.js:9' })
    for (let time = 10e6; time < 100e6; time += 10e6)
      run
        .read(time, A, 0)
        .observe(time + 1, A, { ...call, url: 'https://api.example/events', body: `${ID}`, status, source: 'a.js:18' })
        .observe(time + 2, A, { kind: 'service-threw', error: `Error: ${status}`, source: 'a.js:24' })
    const written = { isWrite: true, ids: [`${ID}`], end: {}, error: undefined } as unknown as Attempt
    const control: AskControl = () => ({ attempts: failsAlone ? [] : [written], inputs: [], hasStalled: failsAlone })
    const evidence = { unread: [{ partition: 'orders-0', offset: 0 }] }
    return causesOf(run, { anomaly: 'no-progress', evidence }, control)
  }

  it.each([
    [401, true, 'poison-record', 'a.js:24'],
    [401, false, 'expired-credential', 'a.js:18'],
  ])('with status %d, and failing in a new process: %s, gets %s', (status, failsAlone, code, source) => {
    expect(stalled(status, failsAlone).map(cause => [cause.code, cause.source])).toEqual([[code, source]])
  })

  it('gets no cause for another status', () => {
    expect(stalled(500, false)).toEqual([])
  })

  it('names a call as the login only if no other call could be it', () => {
    expect(stalled(401, false, 'GET')).toMatchObject([{ code: 'expired-credential', source: 'a.js:18' }])
    expect(stalled(401, false, 'POST')).toEqual([])
  })
})

it.each([
  ['only the later row', `{"id":${LATER}}`, ['row-overtaken']],
  ['both rows', `{"id":${ID}} {"id":${LATER}}`, []],
])('blames a statement that returns %s to a second relay: %s gives %j', (_, rows, codes) => {
  const TAKE = 'SELECT * FROM outbox FOR UPDATE SKIP LOCKED'
  const run = new ServiceTrace()
    .query(10_000, A, `INSERT INTO outbox VALUES (${ID})`, 'INSERT 0 1')
    .query(20_000, A, TAKE, `SELECT 1 {"id":${ID}}`)
    .query(30_000, B, `INSERT INTO outbox VALUES (${LATER})`, 'INSERT 0 1')
    .query(40_000, B, TAKE, `SELECT 1 ${rows}`)
    .bill(50_000, B, 0, `${LATER}`)
    .bill(60_000, A, 1, `${ID}`)
  const evidence = { id: ID, later: { id: LATER }, place: 'topic bills' }
  expect(causesOf(run, { anomaly: 'out-of-order', evidence }).map(({ code }) => code)).toEqual(codes)
})

it('blames a statement that was sent first, but ran after the other relay had taken the earlier row', () => {
  const TAKE = 'SELECT * FROM outbox FOR UPDATE SKIP LOCKED'
  const ended = { kind: 'service-query-ended', id: 0, error: null, isOpen: false, source: null } as const
  const run = new ServiceTrace()
    .query(10_000, A, `INSERT INTO outbox VALUES (${ID})`, 'INSERT 0 1')
    .query(20_000, A, `INSERT INTO outbox VALUES (${LATER})`, 'INSERT 0 1')
    .query(30_000, B, TAKE, null)
    .query(35_000, A, TAKE, `SELECT 1 {"id":${ID}}`)
    .observe(40_000, B, { ...ended, result: `SELECT 1 {"id":${LATER}}` })
    .bill(50_000, B, 0, `${LATER}`)
    .bill(60_000, A, 1, `${ID}`)
  const evidence = { id: ID, later: { id: LATER }, place: 'topic bills' }
  expect(causesOf(run, { anomaly: 'out-of-order', evidence })).toMatchObject([{ code: 'row-overtaken' }])
})

it('prints a cause once, and a symptom without advice', () => {
  const labelsOf = (...causes: Parameters<typeof causeOf>[]) =>
    causeLines(
      causes.map(one => causeOf(...one)),
      false,
    ).map(line => line.trim().split(' ')[0])
  expect(labelsOf(['poison-record', 'A', {}, 'a.js:1'], ['poison-record', 'B', {}, 'a.js:1'])).toEqual(['cause', 'fix'])
  expect(labelsOf(['overwritten', 'A', {}])).toEqual(['seen'])
  // A stored report may have a code that has been deleted since.
  const stored = { code: 'error-repeats' as never, text: 'A', fix: 'B', evidence: {} }
  expect(causeLines([stored])).toEqual(['  seen    A', '  docs    kafka-trial/docs/guides/common-mistakes.md'])
})
