import { expect, it } from 'vitest'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { bodyText, traceLines } from '../../../reports/trace/trace-lines.ts'

it('the largest int64 is exact', () => {
  expect(bodyText({ highWatermark: 2 ** 63 })).toContain('9223372036854775807')
})

it('writes observations complete, as JSON', () => {
  const trace = new ColumnarTrace()
  const event = { kind: 'mark', name: 'a "long" name '.repeat(200) } as const
  trace.observation(5, 'broker-1', 0, event)
  const [line] = traceLines(trace)
  expect(JSON.parse((JSON.parse(line!) as { event: string }).event)).toEqual(event)
})

it('shortens long message bodies so that they stay JSON', () => {
  const topics = Array.from({ length: 300 }, (_, index) => ({
    name: `topic-${index}`,
    ids: [index, 2n, new Uint8Array(9)],
  }))
  const text = bodyText({ topics, note: '"'.repeat(9_000) })
  expect(text.length).toBeLessThanOrEqual(495)
  expect(JSON.parse(text)).toEqual({
    topics: [
      { name: 'topic-0', ids: [0, '2', '… 1 more'] },
      { name: 'topic-1', ids: [1, '2', '… 1 more'] },
      '… 298 more',
    ],
    note: `${'"'.repeat(40)}…`,
  })
})

it('leaves short message bodies as they are', () => {
  const body = { ids: Array.from({ length: 60 }, (_, index) => index), note: 'x'.repeat(200) }
  expect(JSON.parse(bodyText(body))).toEqual(body)
})
