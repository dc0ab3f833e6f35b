/** Tests which faults count as tried, and that campaigns add them up. */
import { expect, it } from 'vitest'
import { addToTotals, emptyTotals } from '../../../src/campaign/subjects/totals.ts'
import type { TrialSummary } from '../../../src/campaign/subjects/trial-summary.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import type { MarkCounts } from '../../../src/trial/coverage/coverage.ts'
import { FaultsAtWork, faultsAtWorkIn } from '../../../src/trial/coverage/faults-at-work.ts'

const SERVICE = 'client-3'
const GOT: Observation = { kind: 'service-got-records', partition: 'orders-0', lastOffset: 4 }
const committed = (offset: number): Observation => ({
  kind: 'client-committed',
  groupId: 'billing',
  memberId: 'm',
  generationId: 1,
  offsets: [{ topic: 'orders', partition: 0, offset }],
})
const fault = (kind: string, phase: 'start' | 'stop' = 'start'): Observation => ({
  kind: 'fault',
  phase,
  id: 0,
  fault: kind,
  text: '',
})

/** The events are a second apart. */
function marksOf(hit: string, events: readonly Observation[]): MarkCounts {
  const marks: MarkCounts = {}
  const observer = new FaultsAtWork(marks, { services: [SERVICE], database: undefined, hostsOf: () => [hit] })
  events.forEach((event, nth) => observer.observe(event, SERVICE, 0, nth * 1_000_000))
  return marks
}

it.each<[string, string, Observation[], string[]]>([
  ['a kill before the commit', SERVICE, [GOT, committed(4), fault('crash')], ['kill']],
  ['no kill of an idle process', SERVICE, [GOT, committed(5), fault('crash'), GOT], []],
  ['a deploy, by its own name', SERVICE, [GOT, fault('deploy')], ['deploy']],
  ['a reset', SERVICE, [GOT, fault('break')], ['cut-connection']],
  ['a broker that is down when records come', 'broker-1', [fault('crash'), GOT, GOT], ['broker-fault']],
  ['no broker that is back by then', 'broker-1', [fault('crash'), fault('crash', 'stop'), GOT], []],
  ['no kill of a producer of the trial', 'client-1', [GOT, fault('crash')], []],
])('counts %s', (_, hit, events, tried) => {
  const counts = Object.entries(faultsAtWorkIn(marksOf(hit, events)) ?? {})
  expect(counts.filter(([, times]) => times > 0)).toEqual(tried.map(what => [what, 1]))
})

it('misses failed calls only of a service that makes calls', () => {
  const used: Observation = { kind: 'dependency-used', client: SERVICE, operations: ['call'] }
  expect(faultsAtWorkIn(marksOf(SERVICE, [GOT]))).not.toHaveProperty('http-error')
  expect(faultsAtWorkIn(marksOf(SERVICE, [GOT, used]))).toMatchObject({ 'http-error': 0 })
})

it('adds up the valid trials of a campaign, and keeps what was never tried', () => {
  const totals = emptyTotals()
  const marks = marksOf(SERVICE, [GOT, fault('crash')])
  for (const verdict of ['valid', 'unknown', 'valid'])
    addToTotals(totals, { verdict, marks, anomalies: {}, known: [] } as unknown as TrialSummary)
  expect(totals.faultsAtWork).toMatchObject({ kill: 2, pause: 0, deploy: 0 })
})
