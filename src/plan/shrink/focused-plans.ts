/** Builds the first shrink candidates, with only the input that the anomaly involves and the faults that fired. */
import { inputGroups } from '../../config/input.ts'
import type { Fault } from '../../nemesis/fault.ts'
import type { Plan } from '../plan.ts'
import { type Element, elementsOf, isByItself, keepElements } from './elements.ts'

interface Focus {
  /** The ids of the records and requests to keep. Keeping one step of an entity keeps all its steps. */
  readonly operations: readonly number[]
  readonly firedFaults: readonly number[]
  /** The faults that were triggered but had no effect. Other faults may be timed relative to them. */
  readonly skippedFaults: readonly number[]
}

/** Returns the most promising candidate first, and none if the focus keeps all of the input or none of it. */
export function focusedPlans(plan: Plan, { operations, firedFaults, skippedFaults }: Focus): Plan[] {
  const groups = inputGroups(plan.operations)
  const others = groups.filter(group => !group.some(({ id }) => operations.includes(id)))
  if (others.length === 0 || others.length === groups.length) return []
  const otherIds = new Set(others.flat().map(({ id }) => id))
  const isKept = (element: Element): boolean => {
    if (element.kind === 'operation') return !otherIds.has(element.id)
    if (element.kind === 'fault' && !firedFaults.includes(element.id)) return false
    return isByItself(plan, element) || (element.kind === 'moment' && skippedFaults.includes(element.id))
  }
  const elements = elementsOf(plan)
  const focused = keepElements(plan, elements, elements.map(isKept))
  if (focused === undefined) return []
  // With less input, a later occurrence of a trigger, such as the third commit, may never be reached.
  const faults = focused.faults.map(atFirstOccurrence)
  return faults.every(fault => focused.faults.includes(fault)) ? [focused] : [{ ...focused, faults }, focused]
}

const atFirstOccurrence = (fault: Fault): Fault =>
  'nth' in fault.when && fault.when.nth > 1 ? { ...fault, when: { ...fault.when, nth: 1 } } : fault
