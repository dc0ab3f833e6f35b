/** The elements of a plan in the words of its run: a fault is told as it fired, with the time that it lasted. */
import type { TrialResult } from '../trial/trial-result.ts'
import { holdOf } from '../nemesis/holds.ts'
import { describeElement } from '../plan/shrink/describe-element.ts'
import type { Element } from '../plan/shrink/elements.ts'
import type { Plan } from '../plan/plan.ts'
import type { RemainingElement } from '../plan/shrink/shrink.ts'

/** @param injected the faults that fired in the run of the plan */
export function elementText(plan: Plan, element: Element, injected: TrialResult['faults']): string {
  if (element.kind !== 'fault') return describeElement(plan, element)
  const textOf = (fault: number | undefined) => injected.find(({ id }) => id === fault)?.text
  const planned = plan.faults.find(({ id }) => id === element.id)
  // A process may end by itself while its message is held. Then the hold is all that has happened.
  const hold = planned && holdOf(planned, plan.faults)
  return textOf(element.id) ?? textOf(hold?.id) ?? `${describeElement(plan, element)} (it did not fire)`
}

/** Shrinking describes faults as they were planned. This replaces their texts by what they did in the run. */
export const asInjected = (
  remaining: readonly RemainingElement[],
  plan: Plan,
  injected: TrialResult['faults'],
): RemainingElement[] =>
  remaining.map(one =>
    one.element.kind === 'fault' ? { ...one, text: elementText(plan, one.element, injected) } : one,
  )
