/**
 * Generates random faults for `trial serve`. The length of its run is unknown, so the run is divided into parts, whose
 * faults are derived from the seed and the part's number. A part has as many faults as a trial of `trial run`, and
 * lasts about as many broker session timeouts.
 */
import fc from 'fast-check'
import { type Micros, US_PER_MS } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { NO_COORDINATORS } from '../../nemesis/draw-action.ts'
import { faultSchedule } from '../../nemesis/draw-faults.ts'
import {
  definitionOf,
  type Fault,
  FAULT_FAMILIES,
  type FaultFamily,
  type FaultKind,
  retarget,
} from '../../nemesis/fault.ts'
import { MAX_FAULTS, maxOutageUs, WIDE_RUNS } from '../../plan/scenarios/schedule.ts'
import type { FaultRate } from '../../plan/generate-options.ts'
import { drawOne, rootOf } from '../../plan/seed-random.ts'

export interface DrawnFaults {
  readonly families: readonly FaultFamily[]
  readonly rate: FaultRate
  readonly seed: string
}

/** The length of a part, in broker session timeouts. */
const LENGTH = 8

/** Returns the kinds of fault in a family that need no special cluster configuration. */
const kindsOf = (family: FaultFamily): readonly FaultKind[] =>
  FAULT_FAMILIES[family].filter(kind => definitionOf(kind).schedule === 'general')

/** The fault families that can be generated while real clients are connected. */
export const DRAWN_FAMILIES = (Object.keys(FAULT_FAMILIES) as FaultFamily[]).filter(
  family => kindsOf(family).length > 0,
)
/** Clock faults are off by default, because they cannot change the clocks of real clients. */
export const USUAL_FAMILIES = DRAWN_FAMILIES.filter(family => family !== 'clock')

export const partUs = ({ brokerSessionTimeoutMs }: ServerConfig): Micros => LENGTH * brokerSessionTimeoutMs * US_PER_MS

export interface ServedTopology {
  readonly server: ServerConfig
  readonly voters: number
  readonly topics: readonly { readonly name: string; readonly partitions: number }[]
}

/** The faults of the `part`-th part. Their times count from its beginning. */
export function drawFaults(
  { families, rate, seed }: DrawnFaults,
  part: number,
  { server, voters, topics }: ServedTopology,
): readonly Fault[] {
  const kinds = families.flatMap(kindsOf)
  if (kinds.length === 0) throw new TrialError('usage', `no faults are generated from ${families.join(', ')}`)
  const { random } = rootOf(`${seed}/part-${part}`)
  // As in a trial, each part leaves some kinds out, so that rare combinations get their turn.
  const chosen = drawOne(fc.subarray(kinds, { minLength: Math.ceil(kinds.length / 2) }), random)
  const schedule = faultSchedule({
    kinds: chosen,
    chaosUs: partUs(server),
    // Until clients have created a topic, faults target the offsets topic.
    topics: topics.length > 0 ? topics : [{ name: '__consumer_offsets', partitions: server.offsetsTopicNumPartitions }],
    minFaults: 1,
    maxFaults: MAX_FAULTS[rate],
    coordinators: NO_COORDINATORS,
    voters,
    runs: { ...WIDE_RUNS, hasPatterns: part % 2 === 1 },
    maxOutageUs: maxOutageUs(server),
    machineCrashes: true,
    underTest: [],
    expendable: [],
  })
  return drawOne(schedule, random).map(sparingClients)
}

/** Redirects crashes and pauses from a client to a broker, because the harness does not control real clients. */
function sparingClients(fault: Fault): Fault {
  const { kind } = fault.action
  if (kind !== 'crash' && kind !== 'pause') return fault
  const action = retarget(fault.action, target =>
    'role' in target && target.role === 'any-client' ? { ...target, role: 'any-broker' } : target,
  )
  return { ...fault, action }
}
