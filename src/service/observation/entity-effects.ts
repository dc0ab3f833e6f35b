/**
 * Relates side effects to entities. The steps of an entity, such as the events of one booking, all carry its number. If
 * the samples have no separate id of the event, a step is unnamed: its side effects show only its entity.
 */
import type { SideEffect } from '../side-effects.ts'
import type { ObservedStep } from './observation.ts'
import { groupBy } from '../../base/group-by.ts'

/** Returns a function that finds all steps of the entities whose numbers are in a side effect. */
export function entityStepsIn<Step extends ObservedStep>(steps: readonly Step[]) {
  const byNumber = groupBy(
    steps.filter(({ entity }) => entity !== undefined),
    ({ entity }) => String(entity),
  )
  return ({ text }: Pick<SideEffect, 'text'>): readonly Step[] =>
    byNumber.size === 0 ? [] : [...new Set(text.match(/\d+/g))].flatMap(number => byNumber.get(number) ?? [])
}
