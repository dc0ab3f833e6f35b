/**
 * Relates side effects to entities. The steps of an entity, such as the events of one booking, all carry its number. If
 * the samples have no separate id of the event, a step is unnamed: its side effects show only its entity.
 */
import type { SideEffect } from '../../side-effects.ts'
import type { ObservedStep } from './observation.ts'
import { groupBy } from '../../../base/group-by.ts'

export const numbersOf = ({ entity, otherNumbers = [] }: ObservedStep): readonly number[] =>
  entity === undefined ? [] : [entity, ...otherNumbers]

/** Returns a function that finds all steps of the entities whose numbers are in a side effect. */
export function entityStepsIn<Step extends ObservedStep>(steps: readonly Step[]) {
  const byNumber = groupBy(
    steps.flatMap(step => numbersOf(step).map(number => ({ number, step }))),
    ({ number }) => String(number),
  )
  return ({ text }: Pick<SideEffect, 'text'>): readonly Step[] => {
    const found = byNumber.size === 0 ? [] : [...new Set(text.match(/\d+/g))].flatMap(one => byNumber.get(one) ?? [])
    return [...new Set(found.map(({ step }) => step))]
  }
}
