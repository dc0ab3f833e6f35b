/** Runs a plan in the simulation under the conditions of real servers, and keeps what is needed to adapt it. */
import type { Workload } from '../../../workloads/contract.ts'
import { rehearsalBackend } from '../../backend/kafka/rehearsal.ts'
import { LearnedPlacement } from '../../backend/kafka/topic-creation.ts'
import { type Micros, US_PER_MS } from '../../base/time.ts'
import type { Observation, ObservationKind, Observer } from '../../simulator/api/observation.ts'
import { eventsOf } from '../../nemesis/fault.ts'
import type { Plan } from '../../plan/plan.ts'
import { runTrial } from '../run-plan.ts'
import type { TrialResult } from '../trial-result.ts'

/**
 * By how much a message may be slower than the plan says, and how long a restart takes, in ms. A real server needs 1 to
 * 20 ms for a request. The first rehearsal is the plan as it is.
 */
const CONDITIONS = [
  [0, 0],
  [8, 4_000],
  [20, 8_000],
  [0, 3_000],
  [3, 6_000],
  [14, 2_000],
  [1, 9_000],
  [5, 5_000],
  [11, 7_000],
  [30, 4_000],
] as const

export const REHEARSALS = CONDITIONS.length

/** Events that are seldom enough to mean something, and that a run on real servers has, too. */
export const LANDMARKS: readonly ObservationKind[] = [
  'log-append',
  'high-watermark',
  'marker-written',
  'isr-committed',
  'leader-elected',
  'broker-fenced',
  'broker-unfenced',
  'client-retry',
  'client-transaction',
  'client-rebalance',
  'client-committed',
]

export interface TimedEvent {
  readonly event: Observation
  readonly node: string
  /** From the start of the fault phase. */
  readonly at: Micros
}

export interface Rehearsal {
  readonly result: TrialResult
  readonly placement: LearnedPlacement
  /** Landmarks, faults, and the events for which faults wait. */
  readonly events: readonly TimedEvent[]
}

/** @param seesAll faults may wait for events inside servers */
export async function rehearse(plan: Plan, workload: Workload, nth = 0, seesAll = false): Promise<Rehearsal> {
  const [slowerMs, restartMs] = CONDITIONS[nth]!
  const { minUs, maxUs } = plan.latency
  const latency =
    slowerMs === 0 ? plan.latency : ({ kind: 'drawn', minUs, maxUs: maxUs + slowerMs * US_PER_MS } as const)
  const kinds = new Set([...LANDMARKS, 'fault', ...plan.faults.flatMap(eventsOf).map(({ kind }) => kind)])
  const seen: TimedEvent[] = []
  const recorder: Observer = {
    wants: kind => kinds.has(kind),
    observe: (event, node, _incarnation, at) => void seen.push({ event, node, at }),
  }
  const placement = new LearnedPlacement()
  const result = await runTrial({ ...plan, latency }, workload, {
    backend: rehearsalBackend(restartMs * US_PER_MS, seesAll),
    checkers: ['black-box'],
    coverage: false,
    observers: [recorder, placement],
  })
  const began = result.faultPhase?.beganAt ?? Number.POSITIVE_INFINITY
  const events = seen.filter(({ at }) => at >= began).map(one => ({ ...one, at: one.at - began }))
  return { result, placement, events }
}
