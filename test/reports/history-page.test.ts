/**
 * Tests the page of `trial check --reporter html=FILE`. Without a script it has each finding with its story and its picture, in which
 * bars of one process do not overlap and the order runs forward. The script gets the operations near the findings. All
 * text of the history stays text, and the same history gives the same bytes.
 */
import { describe, expect, it } from 'vitest'
import type { CheckResult, Finding } from '../../checkers/contract.ts'
import { cycleOf } from '../../reports/history/cycle.ts'
import { drawnOperations } from '../../reports/history/drawn-operations.ts'
import { operationsOf } from '../../reports/history/history-operations.ts'
import { historyReport } from '../../reports/history/history-report.ts'
import { renderHistory } from '../../reports/history/render-history.ts'
import type { PageData, PageOperation } from '../../reports/page/page-data.ts'
import { unpackText } from '../../reports/page/unpack.ts'
import type { Operation } from '../../src/history/operation.ts'
import { h } from '../checkers/collections/recorded-history.ts'
import { expectSelfContained, withoutScripts } from './self-contained.ts'
import { LONG } from '../long.ts'

const EVIL = '</text><script>alert(1)</script>'
const HISTORY = h(
  '1 write 1 ok',
  '2 write 2 invoke',
  '3 read invoke',
  '4 write 3 info',
  '2 write 2 ok',
  '3 read 2 ok',
  '1 cas [9,5] fail',
  '5 read invoke',
  '1 write 4 ok',
  '5 read 1 ok',
  '1 read 4 ok',
)
const READ = HISTORY.findIndex(({ process, type }) => process === 5 && type === 'invoke')

function finding(change: Partial<Finding>): Finding {
  return {
    anomaly: 'nonlinearizable',
    checker: 'linearizable',
    status: 'bad',
    guarantee: null,
    title: 'No order explains it.',
    steps: [],
    contradiction: '',
    evidence: null,
    ...change,
  }
}

const IMPOSSIBLE = finding({
  steps: [{ text: 'An order explains 3.' }, { text: 'It returns 1.', operation: READ }],
  contradiction: 'Nobody can have read 1 any more.',
  evidence: {
    key: null,
    impossible: { index: READ },
    against: [{ index: 2 }],
    prefix: { length: 3, end: [0, 2, 3] },
    states: ['4', EVIL],
  },
})

function cycle(length: number): Finding {
  const names = Array.from({ length }, (_, at) => `T${at + 1}`)
  return finding({
    anomaly: 'G2',
    title: 'A cycle.',
    evidence: {
      transactions: names.map((name, at) => ({ name, process: at, invoked: at * 2, value: [['r', EVIL, [1, 2]]] })),
      steps: names.map((name, at) => ({
        from: name,
        to: names[(at + 1) % length]!,
        type: ['ww', 'wr', 'rw'][at % 3]!,
        because: EVIL,
      })),
    },
  })
}

const resultOf = (findings: readonly Finding[], change: Partial<CheckResult> = {}): CheckResult => ({
  checker: 'x',
  verdict: 'invalid',
  findings,
  counts: Object.fromEntries(findings.map(({ anomaly }) => [anomaly, 1])),
  ...change,
})

function listed(results: readonly CheckResult[], history: readonly Operation[], total = 10): PageOperation[] {
  const list = operationsOf(results, total)
  for (const operation of history) list.add(operation)
  return list.finish()
}

function page(findings: readonly Finding[], history: readonly Operation[] = HISTORY): string {
  const results = [resultOf(findings)]
  const known = { file: `h${EVIL}.edn`, verdict: 'invalid', checkedWith: 'model register', notes: [EVIL] } as const
  return renderHistory({
    report: historyReport({ ...known, operations: history.length / 2 }, results),
    operations: listed(results, history),
    script: 'start()',
    style: '',
  })
}

const dataIn = (html: string): Promise<PageData> =>
  unpackText<PageData>(/<script type="text\/plain" id="data">([^<]*)</.exec(html)![1]!)

describe('the page of a history', () => {
  it('tells every finding without a script, and gives the script the operations by their order', async () => {
    const html = page([IMPOSSIBLE, finding({ title: `Second ${EVIL}`, contradiction: 'Impossible, too.' })])
    expectSelfContained(html)
    const text = withoutScripts(html)
    for (const part of ['An order explains 3.', 'Nobody can have read 1 any more.', 'Impossible, too.', '✗ #'])
      expect(text).toContain(part)
    expect(text).toContain('<a class="step" href="#step=2">')
    expect(text).not.toMatch(/NaN|undefined|alert\(1\)<\/script>/)
    const { timeline, story, operations } = await dataIn(html)
    expect(timeline).toBeNull()
    expect(story.map(({ time }) => time)).toEqual([null, READ])
    expect(operations.map(({ from, part, order }) => [from, part, order])).toEqual([
      [0, 'none', 1],
      [2, 'evidence', 2],
      [3, 'none', 3],
      [4, 'none', null],
      [8, 'none', null],
      [READ, 'impossible', null],
      [11, 'none', null],
      [14, 'none', null],
    ])
    expect(page([IMPOSSIBLE])).toBe(page([IMPOSSIBLE]))
  })

  it('shows cycles of any length with their transactions and arrows', () => {
    for (const length of [2, 3, 12, 40]) {
      const html = page([cycle(length)])
      expectSelfContained(html)
      const drawn = Math.min(12, length)
      expect(html.match(/<g class="transaction">/g)).toHaveLength(drawn)
      expect(html.match(/<g class="edge /g)!.length).toBe(length <= 12 ? length : drawn - 1)
      expect(html).not.toMatch(/NaN|Infinity|undefined/)
    }
    expect(cycleOf(finding({ evidence: { transactions: 3, steps: [] } }))).toBeNull()
  })

  it('keeps the operations near the findings of a million, and says so', LONG, async () => {
    const count = 1_000_000
    const named = 1_200_001
    const results = [resultOf([finding({ steps: [{ text: 'Here.', operation: named }] })])]
    const list = operationsOf(results, count)
    for (let index = 0; index < 2 * count; index += 2) {
      const event = { index, time: index, process: 1, f: 'add', value: index }
      list.add({ ...event, type: 'invoke' })
      list.add({ ...event, index: index + 1, type: 'ok' })
    }
    const operations = list.finish()
    expect(operations.length).toBeGreaterThan(5_000)
    expect(operations.length).toBeLessThanOrEqual(8_001)
    expect(operations.find(({ part }) => part === 'evidence')).toMatchObject({ from: named - 1, to: named })
    const known = { file: 'f', verdict: 'invalid', checkedWith: '', notes: [], operations: count } as const
    const html = renderHistory({ report: historyReport(known, results), operations, script: '', style: '' })
    expect(html).toContain(`These ${operations.length} are near the findings; ${count - operations.length} others`)
    expect(html.length).toBeLessThan(500_000)
  })

  it('numbers the operations of a valid history that an order explains', () => {
    const steps = [
      { text: 'second', operation: 2 },
      { text: 'first', operation: 0 },
    ]
    const operations = listed([resultOf([], { verdict: 'valid', orders: [{ key: null, steps }] })], HISTORY)
    expect(operations.slice(0, 2).map(({ order }) => order)).toEqual([2, 1])
  })
})

describe('the picture of operations', () => {
  it('leaves out what is far away, and what failed', () => {
    const long = h(...Array.from({ length: 500 }, (_, at) => `1 write ${at} ok`), '1 write 500 fail', '2 read 7 ok')
    const evidence = {
      key: null,
      impossible: { index: 1_002 },
      against: [{ index: 14 }],
      prefix: { length: 500, end: Array.from({ length: 64 }, (_, at) => 872 + at * 2) },
    }
    const drawn = drawnOperations(listed([], long), finding({ evidence }))
    expect(drawn.map(({ index }) => index)).toEqual([14, ...Array.from({ length: 22 }, (_, at) => 956 + at * 2), 1_002])
    expect(drawn.at(-2)!.order).toBe(500)
  })

  it('draws the bars of a process one after the other, and the order from left to right', () => {
    const html = page([IMPOSSIBLE])
    const bars = [...html.matchAll(/<g class="bar [\w ]+"><rect x="([\d.]+)" y="([\d.]+)" width="([\d.]+)"/g)].map(
      ([, x, y, width]) => ({ y, from: Number(x), to: Number(x) + Number(width) }),
    )
    expect(bars.length).toBeGreaterThanOrEqual(6)
    for (const y of new Set(bars.map(one => one.y))) {
      const row = bars.filter(one => one.y === y)
      for (let i = 1; i < row.length; i++) expect(row[i]!.from).toBeGreaterThanOrEqual(row[i - 1]!.to)
    }
    const points = [...html.matchAll(/<g class="point"><circle cx="([\d.]+)"/g)].map(([, x]) => Number(x))
    expect(points).toHaveLength(3)
    expect(points).toEqual([...points].sort((a, b) => a - b))
  })
})
