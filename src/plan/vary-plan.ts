/**
 * Mutates a generated plan for `--search learning`. A variation changes only the general fault schedule and the
 * latencies. It uses the same bounds as the original plan, so it still respects the options of the campaign.
 */
import type { Random } from 'fast-check'
import * as z from 'zod/mini'
import { count, wholeWithin } from '../base/schema.ts'
import type { Micros } from '../base/time.ts'
import type { FaultDraft, FaultBounds } from '../nemesis/draw-action.ts'
import { drawBranch } from '../nemesis/draw-branch.ts'
import { faultSchedule } from '../nemesis/draw-faults.ts'
import { FAULT_FAMILIES, type Fault } from '../nemesis/fault.ts'
import { faultFor } from '../nemesis/in-zookeeper-mode.ts'
import type { GenerateOptions } from './generate-options.ts'
import { drawPlan } from './generate-plan.ts'
import type { Plan } from './plan.ts'
import type { WorkloadGenerator } from './plan-basis.ts'
import { drawOne, rootOf } from './seed-random.ts'

/** `dice` is the random seed of the variation. */
export type Variation =
  /** The same faults and operations with other latencies. */
  | { readonly kind: 'redraw'; readonly dice: number }
  /** The same cluster, operations and scenario faults, with a new general schedule and other latencies. */
  | { readonly kind: 'reschedule'; readonly dice: number }
  | Branch

/** Keeps the run unchanged until `atUs`, and replaces the faults that have not fired by then with a new sequence. */
interface Branch {
  readonly kind: 'branch'
  readonly dice: number
  /** The time since the start of the fault phase. */
  readonly atUs: Micros
  /** The index of the server on which a rare event occurred at that time, or -1 if there is none. */
  readonly server: number
  /** Ids of the faults that have fired by then. */
  readonly struck: readonly number[]
}

export const variationSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['redraw', 'reschedule']), dice: count }),
  z.object({ kind: z.literal('branch'), dice: count, atUs: count, server: wholeWithin(-1), struck: z.array(count) }),
])

/** The seed of a generated plan, and the variations that were applied to it, in order. */
export interface Descent {
  readonly seed: string
  readonly variations: readonly Variation[]
}

interface Varied {
  readonly plan: Plan
  /** The ids of the faults that may be varied. The others depend on each other, or on particular settings. */
  readonly free: ReadonlySet<number>
}

/** @param seed names the varied plan */
export function variedPlan(
  seed: string,
  descent: Descent,
  options: GenerateOptions,
  workload: WorkloadGenerator,
): Plan {
  const { plan, schedule } = drawPlan(descent.seed, options, workload)
  // Clock faults are not varied, because some server settings depend on whether the plan has any.
  const kinds = schedule.bounds.kinds.filter(kind => !FAULT_FAMILIES.clock.includes(kind))
  const bounds = { ...schedule.bounds, kinds }
  const isFree = (fault: Fault): boolean =>
    fault.permanent !== true && kinds.includes(fault.action.kind) && plan.faults.includes(fault)
  const drawn: Varied = { plan, free: new Set(schedule.faults.filter(isFree).map(({ id }) => id)) }
  const varied = descent.variations.reduce((parent, variation) => vary(parent, variation, bounds), drawn)
  return { ...varied.plan, seed }
}

function vary(parent: Varied, variation: Variation, bounds: FaultBounds): Varied {
  const { random } = rootOf(`${variation.kind}/${variation.dice}`)
  const branched = variation.kind === 'branch' ? branch(parent, variation, bounds, random) : undefined
  if (branched !== undefined) return branched
  const { plan, free } = variation.kind === 'reschedule' ? reschedule(parent, bounds, random) : parent
  return { plan: { ...plan, redraw: 1 + (variation.dice % MAX_REDRAW) }, free }
}

const MAX_REDRAW = 1_000_000

function reschedule(parent: Varied, bounds: FaultBounds, random: Random): Varied {
  // A remaining fault may already stop one server permanently, so the new faults must not stop another.
  return replaced(parent, [], drawOne(faultSchedule({ ...bounds, expendable: [] }), random))
}

/** Undefined if the plan may have no further fault. */
function branch(parent: Varied, moment: Branch, bounds: FaultBounds, random: Random): Varied | undefined {
  const { plan, free } = parent
  const room = bounds.maxFaults - moment.struck.filter(id => free.has(id)).length
  if (room <= 0 || bounds.kinds.length === 0) return undefined
  const drafts = drawOne(drawBranch(bounds, moment.atUs, plan.cluster.servers[moment.server]?.host), random)
  return replaced(parent, moment.struck, drafts.slice(0, room))
}

/** Replaces the faults in `free`, except those in `staying`. In a draft, `since` is an index into `drafts`. */
function replaced({ plan, free }: Varied, staying: readonly number[], drafts: readonly FaultDraft[]): Varied {
  const kept = withPredecessors(plan.faults, ({ id }) => !free.has(id) || staying.includes(id))
  const firstId = Math.max(-1, ...plan.faults.map(({ id }) => id)) + 1
  const added = drafts.map((draft, index) => faultFor(plan.cluster, numbered(draft, index, firstId)))
  const stillFree = [...kept.filter(({ id }) => free.has(id)), ...added].map(({ id }) => id)
  return { plan: { ...plan, faults: [...kept, ...added] }, free: new Set(stillFree) }
}

/** Returns the chosen faults and all that they wait for, since even a skipped fault triggers its successors. */
export function withPredecessors(faults: readonly Fault[], isChosen: (fault: Fault) => boolean): readonly Fault[] {
  const ids = new Set(faults.filter(isChosen).map(({ id }) => id))
  for (const { id, when } of faults.toReversed())
    if (ids.has(id) && 'on' in when && when.since !== undefined) ids.add(when.since)
  return faults.filter(({ id }) => ids.has(id))
}

function numbered(draft: FaultDraft, index: number, firstId: number): Fault {
  const { when } = draft
  const isFirst = 'at' in when || when.since === undefined
  return { ...draft, id: firstId + index, when: isFirst ? when : { ...when, since: firstId + when.since } }
}
