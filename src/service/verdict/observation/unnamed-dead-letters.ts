/** Finds the steps behind dead letters that have the number of an entity, but no id. */
import { OTHER_ID_HEADER } from '../../../../workloads/clients/records.ts'
import { FIRST_ID, type SideEffect } from '../../side-effects.ts'
import { entityStepsIn } from './entity-effects.ts'
import type { ObservedStep, RunObservation } from './observation.ts'
import { cellsOf, inputFields } from './rows.ts'

/** Reads the trial's own header, if the service has copied it. Its value is the number of the send and a size. */
function markedId(letter: SideEffect): number | undefined {
  for (const [column, value] of cellsOf(letter)) {
    const number = /^(\d+)\/(?:\d+|-)$/.exec(value)?.[1]
    if (number && ['id', OTHER_ID_HEADER].some(name => column.endsWith(`.${name}`))) return FIRST_ID + Number(number)
  }
  return undefined
}

/** Returns the steps with which a dead letter has most in common. */
export function likeliestSteps(letter: SideEffect, steps: readonly ObservedStep[]): readonly ObservedStep[] {
  const cells = new Set(cellsOf(letter).values())
  // Steps with equal values still differ in the header with which the trial marks its input.
  const marked = steps.filter(({ id }) => id === markedId(letter))
  const complete = steps.filter(step => inputFields(step).every(field => cells.has(field)))
  const most = Math.max(0, ...complete.map(step => inputFields(step).length))
  const fullest = complete.filter(step => inputFields(step).length === most)
  return [marked, fullest, steps].find(({ length }) => length > 0) ?? []
}

/** Adds to each dead letter the id of one unnamed step of its entity, so one dead letter never excuses two steps. */
export function withStepIds(letters: readonly SideEffect[], { steps }: RunObservation): readonly SideEffect[] {
  const stepsIn = entityStepsIn(steps.filter(({ isUnnamed, deliveries }) => isUnnamed && deliveries.length > 0))
  const taken = new Set<ObservedStep>()
  return letters.flatMap(letter => {
    const likeliest = likeliestSteps(letter, stepsIn(letter))
    const step = likeliest.find(one => !taken.has(one)) ?? likeliest[0]
    if (step === undefined) return []
    taken.add(step)
    return { ...letter, text: `${step.id} in ${letter.text}` }
  })
}
