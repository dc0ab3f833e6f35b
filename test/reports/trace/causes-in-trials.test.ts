/** Follows events of whole trials back to what caused them. */
import { expect, it } from 'vitest'
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import { apiName } from '../../../src/kafka/protocol/api-keys.ts'
import { causesOf } from './follow-causes.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { tracedPlan } from './traced-plan.ts'

/** The first observation of a kind that fits. */
function find<K extends Observation['kind']>(
  trace: ColumnarTrace,
  kind: K,
  fits: (event: ObservationOf<K>) => boolean,
): number {
  const row = [...trace].findIndex(
    each => each.type === 'observation' && each.event.kind === kind && fits(each.event as ObservationOf<K>),
  )
  expect(row, kind).toBeGreaterThan(0)
  return row
}

const textOf = (trace: ColumnarTrace, row: number): string => {
  const event = trace.at(row)
  if (event.type === 'observation') return `${event.node} ${event.event.kind}`
  if (event.type !== 'frame') return event.type
  return `${event.from} ${apiName(event.frame.apiKey)}${event.frame.isResponse ? ' response' : ''} ${event.kind}`
}

it('leads from a truncation through the Fetch response to the leader', async () => {
  const { trace } = await tracedPlan('kafka-7128-isr-below-epoch-start')
  const row = find(trace, 'log-truncate', ({ reason }) => reason === 'diverging-epoch')
  expect([...causesOf(trace, row)].slice(0, 4).map(cause => textOf(trace, cause))).toEqual([
    'broker-1 Fetch response delivered',
    'broker-1 Fetch response sent',
    'broker-2 Fetch delivered',
    'broker-2 Fetch sent',
  ])
})
