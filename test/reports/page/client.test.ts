/** Parts of the script of the report page that need no browser. */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { cutLinksAt } from '../../../reports/page/client/diagram/cut-links.ts'
import { hashOf, parseHash } from '../../../reports/page/client/moment-link.ts'
import { findOperations, type OperationQuery } from '../../../reports/page/client/history/find-operations.ts'
import { foldEvents } from '../../../reports/page/sections/fold-events.ts'
import { rulerTicks } from '../../../reports/page/client/diagram/ruler.ts'
import { TimeView } from '../../../reports/page/client/time-view.ts'
import { clientScript } from '../../../reports/page/client-script.ts'
import type { AlignedEvent, PageOperation } from '../../../reports/page/page-data.ts'
import type { Timeline } from '../../../reports/trace/timeline/timeline.ts'

const operation = (index: number, more: Partial<PageOperation>): PageOperation => ({
  index,
  from: index * 10,
  to: index * 10 + 5,
  host: 'client-1',
  process: '1',
  f: 'send',
  outcome: 'ok',
  value: `${index}`,
  result: '',
  part: 'none',
  order: null,
  source: null,
  ...more,
})

it('finds operations by words that must and must not occur', () => {
  const all = [
    operation(0, {}),
    operation(1, { f: 'poll', to: null }),
    operation(2, { host: 'client-2', outcome: 'fail', part: 'evidence' }),
  ]
  const found = (query: Partial<OperationQuery>): number[] =>
    findOperations(all, { search: '', show: '', sortBy: 'from', isDescending: false, ...query }).map(one => one.index)
  expect(found({ search: 'CLIENT-1 !poll' })).toEqual([0])
  expect(found({ search: '!' })).toEqual([0, 1, 2])
  expect(found({ show: 'marked' })).toEqual([2])
  expect(found({ show: 'ok' })).toEqual([0, 1])
  expect(found({ sortBy: 'took', isDescending: true })).toEqual([1, 0, 2])
})

it('folds what is the same in both runs, but not beside a difference', () => {
  const event = (failing: number | null, other: number | null): AlignedEvent => ({
    failing,
    other,
    host: '',
    text: '',
    weight: 1,
  })
  const same = Array.from({ length: 5 }, (_, time) => event(time, time))
  expect(foldEvents([...same, event(5, null), ...same]).map(stretch => stretch.length)).toEqual([4, 1, 1, 1, 4])
  expect(foldEvents(same).map(stretch => stretch.length)).toEqual([5])
})

it('bundles cut links by the host that is cut off', () => {
  const host = (name: string, cannotReach: string[]) => ({
    name,
    cannotReach: [
      [10, cannotReach],
      [20, []],
    ],
  })
  const timeline = { hosts: [host('a', ['b']), host('b', ['a', 'c']), host('c', ['b'])] } as unknown as Timeline
  expect(cutLinksAt(timeline, 15)).toEqual([
    { host: 1, others: [0, 2], isOutgoing: true },
    { host: 1, others: [0, 2], isOutgoing: false },
  ])
  expect(cutLinksAt(timeline, 20)).toEqual([])
})

it('reads and writes links to steps, moments and tabs', () => {
  expect(parseHash('#t=3044900')).toEqual({ t: 3_044_900 })
  expect(parseHash('#operations')).toEqual({ tab: 'operations' })
  expect(hashOf({ step: 3, m: undefined, tab: 'logs' })).toBe('#step=3&tab=logs')
  expect(parseHash(hashOf({ t: 5, m: 7, tab: 'step' }))).toEqual({ t: 5, m: 7, tab: 'step' })
  for (const hash of ['', '#t=', '#t=-1', '#t=1x', '#step=%F0']) expect(parseHash(hash)).toEqual({})
})

it('keeps two steps of the same time apart', () => {
  const times = Float64Array.of(1_000, 2_000)
  const view = new TimeView({ end: 3_000, moments: times, storyTimes: times, stepTimes: [1_000, 1_000, 2_000] })
  const visited = [-1, -1, -1, 1].map(by => {
    view.storyStep(by as 1 | -1)
    return [view.selected, view.cursor]
  })
  expect(visited).toEqual([1, 0, 0, 1].map(step => [step, 1_000]))
  view.go(1_000, 7)
  expect([view.selected, view.message]).toEqual([-1, 7])
  view.select(2)
  expect([view.cursor, view.message]).toEqual([2_000, -1])
})

it('moves the cursor by events and steps, and the diagram along', () => {
  const view = new TimeView({
    end: 10_000_000,
    moments: Float64Array.of(1_000, 2_000, 5_000_000, 9_000_000),
    storyTimes: Float64Array.of(2_000, 5_000_000),
  })
  expect(view.cursor).toBe(5_000_000)
  view.step(1)
  expect(view.cursor).toBe(9_000_000)
  expect(view.view[0]).toBeLessThanOrEqual(9_000_000)
  expect(view.view[1]).toBeGreaterThanOrEqual(9_000_000)
  view.storyStep(-1)
  view.storyStep(-1)
  expect(view.cursor).toBe(2_000)
  view.go(1_500)
  view.step(-1)
  expect(view.cursor).toBe(1_000)
  for (const isToScale of [false, true]) {
    view.change({ isToScale })
    for (const time of [0, 1_234, 4_000_000, 10_000_000])
      expect(view.timeAt(view.x(time, 800), 800)).toBeCloseTo(time, 3)
  }
})

it('stays small, and keeps the licence of Preact', () => {
  const { script } = clientScript()
  expect(script.length).toBeLessThanOrEqual(80 * 1024)
  expect(script).toContain(readFileSync('node_modules/preact/LICENSE', 'utf8').trim())
})

it('rules time in seconds, and a history in events', () => {
  const texts = (end: number, isOrder: boolean): string[] => {
    const moments = Float64Array.from({ length: 11 }, (_, index) => (index * end) / 10)
    const view = new TimeView({ end, moments, storyTimes: moments, isOrder })
    return rulerTicks(view, 900).map(({ text }) => text)
  }
  expect(texts(10, true)).toEqual(['#1', '#2', '#3', '#4', '#5', '#6', '#7', '#8', '#9'])
  expect(texts(10_000_000, false).slice(0, 2)).toEqual(['0.4 s', '1.4 s'])
})
