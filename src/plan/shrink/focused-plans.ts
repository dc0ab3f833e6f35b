/** The first candidates of shrinking, which have only the input that a finding names and the faults that fired. */
import { inputGroups } from '../../config/input.ts'
import type { Fault } from '../../nemesis/fault.ts'
import type { Plan } from '../plan.ts'
import { type Element, elementsOf, isByItself, keepElements } from './elements.ts'

interface Focus {
  /** Ids of records and requests. A step stands for its whole entity. */
  readonly operations: readonly number[]
  readonly firedFaults: readonly number[]
  /** Faults that were due, but had no effect. Other faults may count from their time. */
  readonly skippedFaults: readonly number[]
}

/** The likelier plan comes first. There is none unless the focus leaves out some of the input and keeps some. */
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
  // With one record, a fault would wait in vain for the third commit.
  const faults = focused.faults.map(atFirstOccurrence)
  return faults.every(fault => focused.faults.includes(fault)) ? [focused] : [{ ...focused, faults }, focused]
}

const atFirstOccurrence = (fault: Fault): Fault =>
  'nth' in fault.when && fault.when.nth > 1 ? { ...fault, when: { ...fault.when, nth: 1 } } : fault
