/** What the page shows of a user's code: rows, log, ids of records, code frames, faults, and what it folds away. */
import { expect, it } from 'vitest'
import { idIn, withoutPayload } from '../../../reports/page/client/record-names.ts'
import { involvedParts } from '../../../reports/page/involved-parts.ts'
import { idsByOffset, withRecordNames } from '../../../reports/page/record-ids.ts'
import { renderPage } from '../../../reports/page/render-page.ts'
import { rowText, userOutput } from '../../../reports/page/user-output.ts'
import type { ReportModel } from '../../../reports/report-model.ts'
import { untimedStep } from '../../../reports/story/story.ts'
import type { Json, Operation } from '../../../src/history/operation.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import type { Timeline } from '../../../reports/trace/timeline/timeline.ts'
import { model } from '../model.ts'
import { ServiceTrace } from '../story/service-trace.ts'

const page = (more: Partial<ReportModel>): string =>
  renderPage({ model: { ...model(), ...more }, run: null, script: '', style: '' })

it('lists rows with the end of their transaction, and the log', () => {
  const { trace } = new ServiceTrace()
    .query(1_000, 'client-3', 'SELECT * FROM bills FOR UPDATE', 'SELECT 0', true)
    .query(3_000, 'client-3', 'INSERT INTO bills (id) VALUES (1000017)', 'INSERT 0 1', true)
    .query(5_000, 'client-3', 'ROLLBACK', 'ROLLBACK')
    .query(7_000, 'client-3', 'DELETE FROM bills WHERE id = 1000018', 'DELETE 1')
    .observe(9_000, 'client-3', { kind: 'service-wrote', line: '{"level":50,"msg":"no bill for 1000017"}' })
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const { rows, log } = userOutput({ timeline, trace }, { time: 0, id: '1000017' })
  expect(rows.lines.map(row => [row.contents, row.endedAt, row.failure !== '', row.isOfRecord])).toEqual([
    ['bills: id=1000017', 6_000, true, true],
    ['DELETE FROM bills WHERE id = 1000018', 8_000, false, false],
  ])
  expect(log.lines).toMatchObject([{ time: 9_000, contents: 'ERROR no bill for 1000017', isOfRecord: true }])
})

it('marks a write that the record has as lost', () => {
  const { trace } = new ServiceTrace().query(1_000, 'client-3', 'DELETE FROM bills', 'DELETE 1')
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const writes = [{ kind: 'statement', ids: new Set<number>(), sink: 'table bills', fate: 'lost', row: 0 }] as const
  const { rows } = userOutput({ timeline, trace, writes }, { time: 0, id: '' })
  expect(rows.lines).toMatchObject([{ failure: expect.stringContaining('power failure') }])
})

it('shows a statement as a row only if it is one', () => {
  expect(rowText(`INSERT INTO "shop"."bills" ("id", name) VALUES (1, 'a, (b''s)') RETURNING id`)).toBe(
    "bills: id=1, name='a, (b''s)'",
  )
  for (const rest of ['(1), (2)', '(now())', '(1) ON CONFLICT (id) DO UPDATE SET id = 2'])
    expect(rowText(`INSERT INTO bills (id) VALUES ${rest}`)).toBe(`INSERT INTO bills (id) VALUES ${rest}`)
})

it('names records by their ids', () => {
  expect(['v12||', 'k3: v12|k3|xxx…', 'commit'].map(withoutPayload)).toEqual(['12', 'k3: 12', 'commit'])
  expect(['k1: order-1000017', '{"paid":1,"orderId":"a7"}', 'text'].map(idIn)).toEqual(['1000017', 'a7', 'text'])
  const ok = (f: string, micro: Json): Operation => ({ index: 0, time: 0, process: 0, type: 'ok', f, value: [micro] })
  const polled = [
    [0, 5],
    [1, 7],
  ]
  const history = [ok('send', ['send', 'orders-0', [1, 6]]), ok('poll', ['poll', { 'orders-0': polled }])]
  expect(idsByOffset(history.map(one => withRecordNames(one, id => 1_000 + id)))).toEqual({
    'orders-0': { 0: 1_005, 1: null },
  })
})

it.each([7, null, 'ab', { to: 1 }, ['a', { to: 1 }]].map((one): [Json] => [one as Json]))(
  "leaves a suite's own send alone",
  one => {
    const send: Operation = { index: 0, time: 0, process: 0, type: 'ok', f: 'send', value: [one] }
    expect([withRecordNames(send, String), idsByOffset([send])]).toEqual([send, {}])
  },
)

it('folds replicas and quorum unless the story has them', () => {
  const timeline = {
    hosts: [
      { name: 'broker-1', role: 'broker' },
      { name: 'controller-101', role: 'controller' },
    ],
    events: [],
    activeController: [],
  }
  const involved = (host: string, isOfUser = true) =>
    involvedParts(timeline as unknown as Timeline, [{ ...untimedStep({ code: 'checker' }, ''), host }], isOfUser)
  expect(involved('client-3')).toEqual({ replicas: false, quorum: false })
  expect(involved('client-3', false)).toEqual({ replicas: true, quorum: false })
  expect(involved('broker-1')).toEqual({ replicas: true, quorum: false })
  expect(involved('controller-101')).toEqual({ replicas: false, quorum: true })
})

it('has the code of a step as text, without a script', () => {
  const whatHappened = [{ text: 'client-3 (billing) reads', source: 'a.ts:2' }]
  const html = page({
    verdict: { ...model().verdict, whatHappened },
    code: { 'a.ts': { 2: 'f(</code><img src=x>) + client-3' } },
    hostLabels: { hosts: { 'client-3': { label: 'billing-1', program: 'billing' } }, verbatim: [] },
  })
  expect(html).toContain('class="marked" data-line="2"><span>f(&lt;/code&gt;&lt;img src=x&gt;) + client-3<')
  expect(html).toContain('billing-1</span> reads')
})

it('lists the faults that fired, most of many behind a fold', () => {
  const firedFaults = Array.from({ length: 8 }, (_, nth) => `fault ${nth}`)
  const html = page({ story: { ...model().story, remaining: [] }, firedFaults })
  const lists = [...html.matchAll(/<ul class="faults">(.*?)<\/ul>/gs)]
  expect(lists.map(([, items]) => items!.split('<li>').length - 1)).toEqual([6, 2])
})
