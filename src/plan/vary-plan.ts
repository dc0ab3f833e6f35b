/**
 * Varies a drawn plan, for the search that learns (src/trial/search). A variation changes only the general schedule of
 * faults and the latencies, and draws from the same bounds as the plan itself: so a varied plan keeps to the options of
 * its campaign.
 */
import fc, { type Arbitrary, type Random } from 'fast-check'
import type { Micros } from '../base/time.ts'
import { isCount, isListOf, isOneOf, isShaped, isShapedBy, isWholeWithin } from '../base/value-checks.ts'
import type { Draft, FaultBounds } from '../nemesis/draw-action.ts'
import { drawBranch } from '../nemesis/draw-branch.ts'
import { FAULT_FAMILIES, type Fault, retarget } from '../nemesis/fault.ts'
import { eventDelay } from '../nemesis/moments.ts'
import { pick } from '../nemesis/draw-fields.ts'
import type { GenerateOptions } from './generate-options.ts'
import { drawPlan } from './generate-plan.ts'
import type { Plan } from './plan.ts'
import type { WorkloadGenerator } from './plan-basis.ts'
import { drawOne, rootOf } from './seed-random.ts'

/** `dice` decides everything that the variation draws. */
export type Variation =
  /** The same faults and operations with other latencies. */
  | { readonly kind: 'redraw'; readonly dice: number }
  /** One fault gets another duration, delay or target. */
  | { readonly kind: 'alter'; readonly dice: number }
  | Branch

/** The run stays as it was until a moment. From then on a new chain of faults replaces those that have not struck. */
interface Branch {
  readonly kind: 'branch'
  readonly dice: number
  /** From the beginning of the fault phase. */
  readonly atUs: Micros
  /** The server at which something rare has happened at that moment, as its index among the servers; -1: none. */
  readonly server: number
  /** Ids of the faults that have struck by then. */
  readonly struck: readonly number[]
}

export const isVariation = isShapedBy<Variation>(({ kind }) =>
  isShaped({
    kind: isOneOf('redraw', 'alter', 'branch'),
    dice: isCount,
    ...(kind === 'branch' ? { atUs: isCount, server: isWholeWithin(-1), struck: isListOf(isCount) } : {}),
  }),
)

/** The seed of a drawn plan, and what was varied since, in order. */
export interface Descent {
  readonly seed: string
  readonly variations: readonly Variation[]
}

interface Varied {
  readonly plan: Plan
  /** Ids of the faults that may be varied. Others depend on each other, or on settings that were drawn with them. */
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
  // Settings of the servers depend on whether the plan has faults of clocks.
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
  const varied =
    variation.kind === 'branch'
      ? branch(parent, variation, bounds, random)
      : variation.kind === 'alter'
        ? alter(parent, bounds, random)
        : undefined
  return varied ?? { ...parent, plan: { ...parent.plan, redraw: 1 + (variation.dice % MOST_REDRAW) } }
}

const MOST_REDRAW = 1_000_000

/** Undefined if the plan may have no further fault. */
function branch(parent: Varied, moment: Branch, bounds: FaultBounds, random: Random): Varied | undefined {
  const { plan, free } = parent
  const kept = withPredecessors(plan.faults, ({ id }) => !free.has(id) || moment.struck.includes(id))
  const keptFree = kept.map(({ id }) => id).filter(id => free.has(id))
  const room = bounds.maxFaults - keptFree.length
  if (room <= 0 || bounds.kinds.length === 0) return undefined
  const drafts = drawOne(drawBranch(bounds, moment.atUs, plan.cluster.servers[moment.server]?.host), random)
  const firstId = Math.max(-1, ...plan.faults.map(({ id }) => id)) + 1
  const added = drafts.slice(0, room).map((draft, index) => numbered(draft, index, firstId))
  return { plan: { ...plan, faults: [...kept, ...added] }, free: new Set([...keptFree, ...added.map(({ id }) => id)]) }
}

/** The chosen faults, and those from whose time they count. A skipped fault sets its successors off, too. */
export function withPredecessors(faults: readonly Fault[], isChosen: (fault: Fault) => boolean): readonly Fault[] {
  const ids = new Set(faults.filter(isChosen).map(({ id }) => id))
  for (const { id, when } of faults.toReversed())
    if (ids.has(id) && 'on' in when && when.since !== undefined) ids.add(when.since)
  return faults.filter(({ id }) => ids.has(id))
}

function numbered(draft: Draft, index: number, firstId: number): Fault {
  const { when } = draft
  const isFirst = 'at' in when || when.since === undefined
  return { ...draft, id: firstId + index, when: isFirst ? when : { ...when, since: firstId + when.since } }
}

/** Undefined if no fault may be varied. */
function alter({ plan, free }: Varied, bounds: FaultBounds, random: Random): Varied | undefined {
  const candidates = plan.faults.filter(({ id }) => free.has(id))
  if (candidates.length === 0) return undefined
  const altered = drawOne(
    fc.constantFrom(...candidates).chain(fault => alterations(fault, bounds)),
    random,
  )
  return { plan: { ...plan, faults: plan.faults.map(fault => (fault.id === altered.id ? altered : fault)) }, free }
}

function alterations(fault: Fault, { maxOutageUs, chaosUs }: FaultBounds): Arbitrary<Fault> {
  const { when, action } = fault
  const otherTime = fc
    .tuple(eventDelay, fc.constantFrom(-1, 1), fc.constantFrom(1, 1, 2, 3))
    .map(([us, sign, nth]) => ({
      ...fault,
      when:
        'at' in when
          ? { at: Math.min(chaosUs, Math.max(0, when.at + sign * (us + 1_000))) }
          : { ...when, nth, after: us },
    }))
  const otherHost = pick.map(chosen => ({
    ...fault,
    action: retarget(action, target => ('host' in target ? target : { ...target, pick: chosen })),
  }))
  if (!('durationUs' in action)) return fc.oneof(otherTime, otherHost)
  const otherDuration = fc.integer({ min: 30, max: 250 }).map(percent => ({
    ...fault,
    action: { ...action, durationUs: Math.ceil(Math.min(1.5 * maxOutageUs, (action.durationUs * percent) / 100)) },
  }))
  return fc.oneof(otherTime, otherHost, otherDuration)
}
