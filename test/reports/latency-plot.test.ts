/** Tests the plot of latencies, and which pages have it. */
import { expect, it } from 'vitest'
import { renderHistory } from '../../reports/history/render-history.ts'
import { historyReport } from '../../reports/history/history-report.ts'
import { Latencies } from '../../reports/history/latencies.ts'
import { latencyPlotHtml } from '../../reports/history/latency-plot.ts'
import { listsOf } from '../../reports/page/pack-page.ts'
import { pageOperations } from '../../reports/page/page-operations.ts'
import { renderPage } from '../../reports/page/render-page.ts'
import type { ReportModel } from '../../reports/report-model.ts'
import type { Json, Operation, OperationType } from '../../src/history/operation.ts'
import { model } from './model.ts'

const event = (time: number, process: Operation['process'], type: OperationType, f: string, value: Json = null) =>
  ({ index: 0, time, process, type, f, value }) satisfies Operation
const call = (time: number, latency: number, type: OperationType = 'ok', f = 'send'): Operation[] => [
  event(time, 0, 'invoke', f),
  event(time + latency, 0, type, f),
]

function collected(history: readonly Operation[]): Latencies {
  const latencies = new Latencies()
  for (const one of history) latencies.add(one)
  return latencies.finish()
}

/** The points of each mark, in the order of drawing. */
function marksOf(html: string): Record<string, number[][]> {
  const lines = [...html.matchAll(/#mark-([\w-]+)\)" points="(.*?)"/g)]
  return Object.fromEntries(lines.map(([, id, all]) => [id, all!.split(' ').map(one => one.split(',').map(Number))]))
}

it('places latencies logarithmically, between operations that took no time and those that never completed', () => {
  const calls = [0, 10, 100, 1000].flatMap((latency, at) => call(at * 1000, latency))
  const marks = marksOf(latencyPlotHtml(collected([...calls, event(4000, 1, 'invoke', 'poll')]), true))
  expect(marks).toEqual({
    'ok-0': [240, 220, 135, 50].map((y, at) => [Math.round(100 + at * 292.5), y]),
    'info-1': [[1270, 30]],
  })
})

it('thins 100 000 operations, and draws other outcomes over an ok at the same place', () => {
  const many = Array.from({ length: 100_000 }, (_, at) => call(at * 100, 1 + ((at * 7919) % 10_007))).flat()
  const html = latencyPlotHtml(collected([...call(0, 1, 'fail'), ...many, ...call(0, 1, 'info')]), true)
  const marks = marksOf(html)
  expect(Object.keys(marks)).toEqual(['ok-0', 'info-0', 'fail-0'])
  expect([marks['info-0'], marks['fail-0']]).toEqual([[marks['ok-0']![0]], [marks['ok-0']![0]]])
  expect(html.length).toBeLessThan(200_000)
})

it("pairs our faults and Jepsen's, and escapes their texts", () => {
  const nemesis = (time: number, f: string, value?: Json): Operation => event(time, 'nemesis', 'info', f, value)
  const latencies = collected([
    ...[1, 2].map(id => nemesis(id, 'fault-start', { id, text: '<b>' })),
    nemesis(3, 'fault-stop', { id: 2 }),
    ...['start-partition', 'start-partition', 'stop-partition', 'kill', 'start'].map((f, at) => nemesis(4 + at, f)),
    ...call(0, 10, 'ok', '<b>'),
  ])
  expect(latencies.faults.map(({ from, to }) => `${from}-${to}`)).toEqual(['2-3', '4-6', '1-null'])
  const html = latencyPlotHtml(latencies, true)
  expect(html.match(/<rect class="shade"/g)).toHaveLength(3)
  expect(html).not.toContain('<b>')
})

it('is on the page of a history only if that has times', () => {
  const report = historyReport({ file: '', verdict: 'valid', checkedWith: '', operations: 1, notes: [] }, [])
  const page = (history: Operation[]): string =>
    renderHistory({ report, operations: [], latencies: collected(history), script: '', style: '' })
  expect(page(call(0, 5))).toContain('id="latency"')
  expect(page(call(0, 0))).not.toContain('latency')
})

it('is on the page of a run on real brokers, which has no panels of logs that nobody has read', () => {
  const operations = pageOperations(call(0, 5), [])
  const data = { title: '', focus: null, timeline: null, omittedMessages: 0, story: [], operations, whatIf: null }
  const run = { data: '', bodies: '', lists: listsOf(data) }
  const page = (more: Partial<ReportModel>): string =>
    renderPage({ model: { ...model(), ...more }, run, script: '', style: '' })
  const real = page({ realKafka: { version: '4.3', startedAt: '', logs: [] } })
  expect(real).toContain('id="latency"')
  expect(real).not.toMatch(/server-logs|id="logs"/)
  expect(page({})).not.toContain('latency')
})
