/** The elements of a plan in the words of its run: a fault as it fired, and an operation as the story names it. */
import type { TrialResult } from '../trial/trial-result.ts'
import { holdOf } from '../nemesis/holds.ts'
import { describeElement } from '../plan/shrink/describe-element.ts'
import type { Element } from '../plan/shrink/elements.ts'
import type { Plan } from '../plan/plan.ts'
import type { RemainingElement } from '../plan/shrink/shrink.ts'
import { operationText } from './operation-name.ts'

interface RunOfPlan {
  readonly plan: Plan
  readonly result: Pick<TrialResult, 'faults'>
  readonly userCode?: { readonly firstId: number } | undefined
}

export function elementText(element: Element, { plan, result: { faults: injected }, userCode }: RunOfPlan): string {
  const operation = element.kind === 'operation' ? plan.operations.find(({ id }) => id === element.id) : undefined
  if (operation !== undefined) return operationText(operation, userCode?.firstId)
  if (element.kind !== 'fault') return describeElement(plan, element)
  const textOf = (fault: number | undefined) => injected.find(({ id }) => id === fault)?.text
  const planned = plan.faults.find(({ id }) => id === element.id)
  // A process may end by itself while its message is held. Then the hold is all that has happened.
  const hold = planned && holdOf(planned, plan.faults)
  return textOf(element.id) ?? textOf(hold?.id) ?? `${describeElement(plan, element)} (it did not fire)`
}

/** Shrinking describes faults and operations as the plan has them. This replaces their texts by those of the run. */
export const asInjected = (remaining: readonly RemainingElement[], run: RunOfPlan): RemainingElement[] =>
  remaining.map(one =>
    one.element.kind === 'fault' || one.element.kind === 'operation'
      ? { ...one, text: elementText(one.element, run) }
      : one,
  )
