/** Lets the planner of a simulated experiment aim its fault at one step of the input. */
import type { InputAims, StepPoint, SurveyedPoints } from '../../../config/injection-point.ts'
import { type InputOperation, isSentInput } from '../../../config/input.ts'
import type { SeededDefinition } from '../../definition/feeds/seeds.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { isTarget, sourceOf } from './input-steps.ts'
import { labelOf } from './step-labels.ts'
import { StepTargets } from './step-targets.ts'

/** The target is one of the first candidates, so that little input reproduces a failure, and more input follows. */
const MAX_CHOICES = 3

/** @param passed the injection points of each step of the baseline */
export function withAims(
  definition: SeededDefinition,
  points: SurveyedPoints['points'],
  passed: ReadonlyMap<InputOperation, readonly StepPoint[]>,
): Pick<SurveyedPoints, 'points' | 'aims'> {
  // The entities of an input variant exist for faults in their middle, and calls of an API have their own check.
  const isShared = (step: InputOperation): boolean =>
    step.input === undefined && definition.originOf?.(sourceOf(step), FIRST_ID + step.id)?.entity !== undefined
  if (definition.api !== undefined || [...passed.keys()].some(isShared)) return { points }
  const targets = new StepTargets([...passed].map(([step, own]) => ({ ...labelOf(definition, step), points: own })))
  const aims: InputAims = {
    isNeeded: aim => targets.isNeeded(aim),
    isPossible: aim => targets.isPossible(aim),
    choose(aim, operations, random) {
      const steps = operations
        .filter(isSentInput)
        .filter(step => isTarget(definition, step) && !('isAborted' in step))
        .toSorted((a, b) => a.at - b.at)
        .map(step => labelOf(definition, step))
      const candidates = targets.among(aim, steps).slice(0, MAX_CHOICES)
      if (candidates.length === 0) return undefined
      const { step, isOverwritten, input, nth } = candidates[random % candidates.length]!
      const later = steps.filter(({ entity, id }) => isOverwritten && entity === step.entity && id > step.id)
      return { input, nth, operations: operations.filter(one => !later.some(({ id }) => id === FIRST_ID + one.id)) }
    },
  }
  return { points: targets.withSamples(points), aims }
}
