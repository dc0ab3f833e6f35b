/** Tells the verdict how the steps of `entities` belong together. */
import { toJson } from '../../../../workloads/user/input/stored-data.ts'
import { inputGroups, type InputOperation, isEntityStep } from '../../../config/input.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import type { SeededDefinition, StepOrigin } from '../feeds/seeds.ts'
import { textOfBytes } from '../feeds/encoded-ids.ts'
import { FIRST_ID, idsIn } from '../../side-effects.ts'
import { otherNumbersOf, recordOfSample, sampleStepOf } from './sample-steps.ts'

/** @returns the origins by the id of each step */
export function stepOrigins(
  definition: SeededDefinition,
  plan: readonly PlanOperation[],
): ReadonlyMap<number, StepOrigin> {
  const origins = inputGroups(plan.filter(isEntityStep)).flatMap(steps => {
    const otherNumbers = otherNumbersOf(definition, steps)
    return steps.map((step, at): [number, StepOrigin] => [
      FIRST_ID + step.id,
      {
        ...originOfSample(definition, step),
        ...(otherNumbers.length > 0 && { otherNumbers }),
        ...(at > 0 && { follows: FIRST_ID + steps[at - 1]!.id }),
      },
    ])
  })
  return new Map(origins)
}

function originOfSample(definition: SeededDefinition, operation: InputOperation): StepOrigin {
  const step = sampleStepOf(definition, operation)
  if (step === undefined) return {}
  const { topic, sample, entity, own } = step
  const hasId = idsIn(toJson(recordOfSample(definition, operation), textOfBytes)).has(FIRST_ID + operation.id)
  const { isVaried } = definition.originOf?.(topic, own.model) ?? {}
  return { entity, sample, ...(isVaried && { isVaried }), ...(!hasId && { isUnnamed: true }) }
}
