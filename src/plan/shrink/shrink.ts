/**
 * Shrinks a plan by delta debugging (Zeller's ddmin) over its elements. It removes whole groups first (all random
 * events, the faults of a kind, the operations of a client), then halves and quarters, then single elements, until
 * every remaining element is needed.
 *
 * The result may be a local minimum, in which faults matter only for the timing. While several faults are left,
 * shrinking therefore also halves the duration of a fault to remove another, restores a removed fault to remove two
 * others, and tries other random latencies. It may also remove the effect of a fault and keep only its trigger
 * (`moment`), for which later faults wait. Other latencies are tried before operations are removed, because the anomaly
 * is far more likely to recur with many operations.
 *
 * Unlike textbook ddmin, it tries the groups that are most often removable first, and every execution counts against a
 * budget. When the budget is used up, the result is the smallest failing plan so far, with `cutShort` set.
 */
import { describeElement } from './describe-element.ts'
import type { Element } from './elements.ts'
import type { Plan } from '../plan.ts'
import {
  exchangeFaults,
  halveOneFault,
  keepOnlyMoment,
  minimise,
  redrawForFewerFaults,
  removeOperations,
} from './shrink-steps.ts'
import { type ShrinkOptions, ShrinkingPlan } from './shrinking-plan.ts'

export interface RemainingElement {
  readonly element: Element
  readonly text: string
  /** The result of the trial when this element is removed, too. */
  readonly without: 'passes' | 'still fails' | 'not tested'
}

export interface Shrunk {
  readonly plan: Plan
  /** For each element of the original plan (`elementsOf`), whether the smaller plan still has it. */
  readonly kept: readonly boolean[]
  readonly executions: number
  /** True if the budget ended, or shrinking was interrupted, while more elements might have been removable. */
  readonly cutShort: boolean
  readonly remaining: readonly RemainingElement[]
  /** The faults without which the plan still fails, in words and in the order of the plan. */
  readonly removed: readonly string[]
}

export const DISTURBANCES: readonly Element['kind'][] = ['choice', 'buggify', 'setting', 'fault', 'moment']
const ALL_CLASSES = [DISTURBANCES, ['operation'], ['partition', 'server']] as const

/** @returns the smallest failing plan found; `kept` refers to `elementsOf(plan)` of the plan given */
export async function shrink(plan: Plan, options: ShrinkOptions): Promise<Shrunk> {
  const shrinking = new ShrinkingPlan(plan, options)
  for (const group of groupsOf(plan, shrinking.elements)) await shrinking.remove(group)
  await minimise(shrinking, [DISTURBANCES])
  while (
    !shrinking.isCutShort &&
    ((await keepOnlyMoment(shrinking)) || (await halveOneFault(shrinking)) || (await redrawForFewerFaults(shrinking)))
  )
    await minimise(shrinking, [DISTURBANCES])
  while (await removeOperations(shrinking));
  await minimise(shrinking, ALL_CLASSES)
  while (
    !shrinking.isCutShort &&
    ((await keepOnlyMoment(shrinking)) ||
      (await halveOneFault(shrinking)) ||
      (await exchangeFaults(shrinking)) ||
      (await removeOperations(shrinking)))
  )
    await minimise(shrinking, ALL_CLASSES)
  const { kept, executions, isCutShort } = shrinking
  return {
    plan: shrinking.plan,
    kept,
    executions,
    cutShort: isCutShort,
    remaining: remainingOf(shrinking),
    removed: removedFaults(shrinking),
  }
}

/** Elements to remove together. The digit with which a key begins decides the order of the groups. */
function groupsOf(plan: Plan, elements: readonly Element[]): number[][] {
  const groups = new Map<string, number[]>()
  const clientOf = new Map(plan.operations.map(operation => [operation.id, operation.client]))
  const kindOf = new Map(plan.faults.map(fault => [fault.id, fault.action.kind]))
  const add = (key: string, index: number): void => {
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [index])
    else group.push(index)
  }
  elements.forEach((element, index) => {
    if (element.kind === 'choice') add('0-choices', index)
    else if (element.kind === 'fault') add(`1-${kindOf.get(element.id)}`, index)
    else if (element.kind === 'operation') add(`2-${clientOf.get(element.id)}`, index)
    else if (element.kind === 'buggify' || element.kind === 'setting') add(`0-${element.kind}`, index)
    else if (element.kind === 'partition') add('3-partitions', index)
    else if (element.kind === 'server') add(`4-${element.host}`, index)
  })
  return [...groups.entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, group]) => group)
}

/** The order in which remaining elements are listed. */
const LISTED = ['operation', 'fault', 'moment', 'choice', 'buggify', 'setting', 'server', 'partition']

function remainingOf(shrinking: ShrinkingPlan): RemainingElement[] {
  const idOf = (element: Element): number => ('id' in element ? element.id : 0)
  return shrinking.elements
    .flatMap((element, index): RemainingElement[] => {
      if (!shrinking.kept[index]) return []
      const text = describeElement(shrinking.original, element)
      return [{ element, text, without: shrinking.passesWithout(index) ? 'passes' : 'not tested' }]
    })
    .sort(({ element: a }, { element: b }) => LISTED.indexOf(a.kind) - LISTED.indexOf(b.kind) || idOf(a) - idOf(b))
}

/** A fault that is left with half of its duration does not count as removed. */
function removedFaults({ original, elements, kept }: ShrinkingPlan): string[] {
  const left = new Set(
    elements.flatMap((element, index) => (kept[index] && element.kind === 'fault' ? element.id : [])),
  )
  return elements.flatMap(element =>
    element.kind === 'fault' && element.isHalf !== true && !left.has(element.id)
      ? [describeElement(original, element)]
      : [],
  )
}
