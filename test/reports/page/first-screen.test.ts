/** Tests what the page says first, and how the diagram places steps and names the state of hosts. */
import { expect, it } from 'vitest'
import { cutOf } from '../../../reports/page/client/cut-off.ts'
import { placeSteps, STEP_RADIUS } from '../../../reports/page/client/diagram/step-marks.ts'
import type { DrawnStep } from '../../../reports/page/client/drawn-steps.ts'
import { TimeView } from '../../../reports/page/client/time-view.ts'
import { renderPage } from '../../../reports/page/render-page.ts'
import type { ReportModel, VerdictSection } from '../../../reports/report-model.ts'
import { shownHeaders } from '../../../src/service/hosting/shown-headers.ts'
import type { Timeline } from '../../../reports/trace/timeline/timeline.ts'
import { sqlLabel } from '../../../reports/trace/words/services.ts'
import { accessOf } from '../../../src/base/sql/classify.ts'
import { model } from '../model.ts'

const page = (verdict: Partial<VerdictSection>, more: Partial<ReportModel> = {}): string =>
  renderPage({
    model: { ...model(), ...more, verdict: { ...model().verdict, ...verdict } },
    run: null,
    script: '',
    style: '',
  })
const partOf = (html: string, id: string): string => new RegExp(`<div id="${id}">(.*?)</div>`, 's').exec(html)![1]!

it('has cause, settings, fix and source line, and no box for what is unknown', () => {
  const causes = [{ code: 'not-idempotent', text: 'CAUSE', fix: 'FIX', source: 'a.ts:2', evidence: {} }] as const
  const html = page({ causes, settings: { text: 'SETTINGS', needed: [] } }, { code: { 'a.ts': { 2: 'SOURCE' } } })
  for (const id of ['cause', 'settings', 'fix', 'source']) expect(partOf(html, id)).toContain(id.toUpperCase())
  for (const id of ['cause', 'fix']) expect(page({})).not.toContain(`id="${id}"`)
})

it('leads with the contradiction of a history, and shows it once', () => {
  const body = page({ whyImpossible: 'WHY' }, { historyChecker: { name: 'set', isBuiltIn: true } }).split('<main')[1]!
  expect([partOf(body, 'contradiction').includes('WHY'), body.includes('class="why"')]).toEqual([true, false])
})

it('is green only if nothing went wrong', () => {
  const badge = (verdict: Partial<VerdictSection>): string[] =>
    /class="badge (\w+)" data-outcome="([\w-]+)"/.exec(page(verdict))!.slice(1)
  expect(badge({})).toEqual(['bad', 'invalid'])
  expect(badge({ excuse: 'allowed', anomaly: 'unseen' })).toEqual(['bad', 'allowed'])
  expect(badge({ excuse: 'allowed', anomaly: 'valid', badge: 'VALID' })).toEqual(['warn', 'allowed'])
  expect(badge({ excuse: 'known', badge: 'VALID' })).toEqual(['warn', 'known'])
  expect(badge({ badge: 'UNKNOWN' })).toEqual(['warn', 'unknown'])
  expect(badge({ badge: 'UNKNOWN', excuse: 'known' })).toEqual(['warn', 'unknown'])
  expect(badge({ badge: 'VALID' })).toEqual(['good', 'valid'])
})

it('says whether the cluster is simulated', () => {
  expect(page({})).toContain('data-simulated="true"')
  expect(page({}, { realKafka: { version: '4.3', startedAt: '', logs: [] } })).toContain('data-simulated="false"')
})

it("treats a user's anomaly alike, whatever its name", () => {
  const own = (anomaly: string): string =>
    page({ anomaly, promise: null }, { isOwnAnomaly: true }).replaceAll(anomaly, 'NAME')
  expect(own('never-handled')).toBe(own('in-no-catalogue'))
})

it('calls only the isolated host cut off', () => {
  const wordsOf = (cuts: Readonly<Record<string, readonly string[]>>, target: string) => {
    const hosts = ['a', 'b', 'c', 'd'].map(name => ({ name, role: 'broker', cannotReach: [[0, cuts[name] ?? []]] }))
    const timeline = { hosts, faults: [{ hosts: [target], from: 0, to: null }] } as unknown as Timeline
    return hosts.map((_, host) => cutOf(timeline, host, 5)?.word ?? null)
  }
  expect(wordsOf({ a: ['b', 'c', 'd'], b: ['a'], c: ['a'], d: ['a'] }, 'a')).toEqual(['cut off', null, null, null])
  expect(wordsOf({ b: ['a'], c: ['a'], d: ['a'] }, 'a')).toEqual(['cut off one way', null, null, null])
  expect(wordsOf({ a: ['b'] }, 'a')).toEqual(['a link is cut', null, null, null])
})

it('puts steps of one moment side by side, also at the edge', () => {
  const wanted = [1, 2, 3].map(number => ({ step: { number } as DrawnStep, x: 200, y: 50 }))
  const marks = placeSteps(wanted, 200).sort((a, b) => a.x - b.x)
  expect(marks.map(({ step }) => step.number)).toEqual([1, 2, 3])
  expect(marks[1]!.x - marks[0]!.x).toBeGreaterThanOrEqual(STEP_RADIUS * 2)
  expect(marks[2]!.x).toBeLessThanOrEqual(200 - STEP_RADIUS)
})

it('opens at the decisive step, and has room for steps a millisecond apart beside a minute of retries', () => {
  const retries = Array.from({ length: 600 }, (_, nth) => 1_002_000 + nth * 100_000)
  const storyTimes = Float64Array.of(1_000_000, 1_001_000, 70_000_000)
  const moments = Float64Array.from([...storyTimes, ...retries]).sort()
  const view = new TimeView({ end: 80_000_000, moments, storyTimes, stepTimes: [...storyTimes], opensAt: 1 })
  expect(view.cursor).toBe(1_001_000)
  expect(view.x(1_001_000, 800) - view.x(1_000_000, 800)).toBeGreaterThan(100)
})

it('labels a statement with its verb and table', () => {
  const labels = ['INSERT INTO invoices (id) VALUES (1)', 'select 1 from shop.invoices where id = 1', 'COMMIT']
  expect(labels.map(sql => sqlLabel(accessOf(sql)))).toEqual(['INSERT invoices', 'SELECT invoices', 'COMMIT'])
})

it('masks each header that may be a credential', () => {
  const headers = { authorization: 'Bearer abc', 'x-partner': 'k7Qz', cookie: ['a=b'], 'idempotency-key': 'order-1' }
  expect(shownHeaders(headers)).toEqual([
    'authorization: Bearer [masked]',
    'x-partner: [masked]',
    'cookie: [masked]',
    'idempotency-key: order-1',
  ])
})
