/** Tests the layout of the picture of operations. */
import { expect, it } from 'vitest'
import { operationsSvg } from '../../reports/history/operations-svg.ts'

it('begins the bars to the right of a long name of a client', () => {
  const lane = 'guarded-counter-with-a-long-name-1'
  const place = { lane, index: 0, host: 'client-1', process: '0', from: 0, to: 1, order: null, source: null }
  const svg = operationsSvg([{ ...place, f: 'read', value: '', result: '1', part: 'none', outcome: 'ok' }])
  expect(Number(/<rect x="(\d+)"/.exec(svg)![1])).toBeGreaterThan(lane.length * 7)
})
