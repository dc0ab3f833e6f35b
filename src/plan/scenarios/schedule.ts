/**
 * Generates the general fault schedule: random faults of the kinds that the plan enables and, in some plans, clocks
 * that are off by minutes for most of the trial.
 */
import fc, { type Random } from 'fast-check'
import { type Micros, US_PER_MS } from '../../base/time.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { clockSkews, type FaultBounds, faultSchedule } from '../../nemesis/draw-faults.ts'
import type { Fault, FaultKind } from '../../nemesis/fault.ts'
import type { FaultRate } from '../generate-options.ts'
import type { PlanBasis } from '../plan-basis.ts'
import { drawOne, rootOf } from '../seed-random.ts'

export interface Schedule {
  readonly faults: readonly Fault[]
  /** Limit of faults for the whole plan, from the requested fault rate. */
  readonly maxFaults: number
  /** Some faults follow attack patterns, or wait until a replica without all committed records may be elected. */
  readonly isAimed: boolean
  /** The bounds within which the faults were generated. */
  readonly bounds: FaultBounds
}

export const MAX_FAULTS: { readonly [R in FaultRate]: number } = { low: 3, normal: 9, high: 18 }
/**
 * The lengths and frequency of sequences of related faults, for full-cluster and for single-partition plans (swarm.ts).
 * `FaultBounds` in src/nemesis/draw-action.ts explains the fields.
 */
export const WIDE_RUNS = { shortest: 2, longest: 4, share: 4, mostGroups: Number.MAX_SAFE_INTEGER }
const CLOSE_UP_RUNS = { shortest: 3, longest: 6, share: 8, mostGroups: 2 }

export function drawSchedule(basis: PlanBasis, random: Random): Schedule {
  const { seed, options, pinned, features, shape, draft, coordinators } = basis
  const kinds = kindsOf(basis)
  const maxFaults = MAX_FAULTS[options.faultRate]
  const isAimed = drawOne(fc.boolean(), rootOf(`${seed}/aimed`).random)
  const skews = isSkewed(basis, kinds) ? drawOne(clockSkews(hostsOf(basis), shape.chaosUs), random) : []
  // Leaves room for at least one other fault.
  const keptSkews = skews.slice(0, maxFaults - 1)
  const mayCrash = (pinned.families ?? options.families).includes('crash')
  const canLoseBroker = mayCrash && features.permanent && !features.combined && spareReplicas(basis) > 0
  const bounds: FaultBounds = {
    kinds,
    chaosUs: shape.chaosUs,
    topics: draft.topics.map(topic => ({ name: topic.name, partitions: topic.partitions })),
    minFaults: kinds.length === 0 ? 0 : 1,
    maxFaults: kinds.length === 0 ? 0 : maxFaults - keptSkews.length,
    coordinators,
    voters: features.controllers,
    runs: { ...(features.closeUp ? CLOSE_UP_RUNS : WIDE_RUNS), hasPatterns: isAimed },
    maxOutageUs: maxOutageUs(basis.cluster.server),
    machineCrashes: features.machineCrashes,
    underTest: draft.operations.flatMap(({ f, client }) => (f === 'run' ? [client] : [])),
    expendable: canLoseBroker ? shape.brokers.map(({ host }) => host) : [],
  }
  const scheduled = drawOne(faultSchedule(bounds), random)
  const clockFaults = keptSkews.map((skew, index): Fault => ({ ...skew, id: scheduled.length + index }))
  return { faults: [...scheduled, ...clockFaults], maxFaults, isAimed, bounds }
}

/** Returns the base duration of faults. Some faults last longer (`FaultChoices.long`). */
export function maxOutageUs({ brokerSessionTimeoutMs }: ServerConfig): Micros {
  return brokerSessionTimeoutMs * 2 * US_PER_MS
}

/** Returns the number of replicas that every partition can lose and still meet min.insync.replicas. */
export function spareReplicas({ shape, draft, given }: PlanBasis): number {
  const server = { ...shape.server, ...given.server }
  const ofUser = draft.topics.filter(topic => given.topics?.some(({ name }) => name === topic.name))
  const spare = Math.min(
    Math.min(shape.replicationFactor, server.offsetsTopicReplicationFactor) - shape.minInsyncReplicas,
    ...ofUser.map(({ replicationFactor, configs }) => replicationFactor - Number(configs['min.insync.replicas'])),
  )
  return Math.max(0, spare)
}

function kindsOf({ pinned, features }: PlanBasis): readonly FaultKind[] {
  if (pinned.clockSkewMinutes !== true) return features.kinds
  return [...new Set<FaultKind>([...features.kinds, 'clock-step', 'clock-drift'])]
}

function isSkewed({ pinned, features }: PlanBasis, kinds: readonly FaultKind[]): boolean {
  return pinned.clockSkewMinutes === true || (features.skewed && kinds.includes('clock-step'))
}

function hostsOf({ cluster, draft }: PlanBasis): string[] {
  return [...cluster.servers, ...draft.clients].map(({ host }) => host)
}
