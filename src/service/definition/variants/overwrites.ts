/**
 * Finds out from a run without faults whether the steps of an entity overwrite each other, as the versions of a profile
 * do. A later step then repairs a stale write, so an experiment must not send one after its pause.
 */
import { groupBy } from '../../../base/group-by.ts'
import { type InputOperation, isInputOperation } from '../../../config/input.ts'
import { isUpdates } from '../../../config/variants.ts'
import type { PlanOperation } from '../../../config/workload.ts'
import { lateTopicsOf } from '../feeds/options.ts'
import { inputOf, type SeededDefinition } from '../feeds/seeds.ts'
import { sampleStepOf } from '../input/sample-steps.ts'
import { entityStepsIn } from '../../verdict/observation/entity-effects.ts'
import type { RunObservation } from '../../verdict/observation/observation.ts'
import { cellsOf, inputFields } from '../../verdict/observation/rows.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { entityStepOf, LASTING_ENTITIES } from './mixed-ids.ts'
import { TIME } from './sampled-entities.ts'
import { rowWritersOf } from '../../record/row-history.ts'

/** Returns the final values of the updated columns, in the rows that several steps of one entity have written. */
export function updatedCells({ steps, state, rowHistory }: RunObservation) {
  const stepsIn = entityStepsIn(steps)
  return state.flatMap(row => {
    const changes = rowHistory?.changes.get(row.sink)
    if (changes === undefined) return []
    // If the service writes by a timer, any step of the row's entity may have changed it.
    const writers = stepsIn(row).filter(
      ({ id }) => changes.hasLateChanges || rowWritersOf(rowHistory, row).includes(id),
    )
    if (writers.length < 2) return []
    const inputs = writers.flatMap(inputFields)
    const isInput = (cell: string): boolean => inputs.some(field => field === cell || Number(field) === Number(cell))
    return [...cellsOf(row)].flatMap(([column, cell]) =>
      changes.updates.has(column) ? { column: `${row.sink} ${column}`, cell, isInput: isInput(cell) } : [],
    )
  })
}

/** A number that no step has sent may be a sum. A time that no step has sent comes from the service's clock. */
function kindsOfUpdates(baseline: RunObservation): readonly ('replaces' | 'adds')[] {
  return [...groupBy(updatedCells(baseline), ({ column }) => column).values()].flatMap(cells => {
    const computed = cells.filter(({ isInput }) => !isInput)
    if (computed.some(({ cell }) => TIME.test(cell))) return []
    return computed.some(({ cell }) => Number.isFinite(Number(cell))) ? 'adds' : 'replaces'
  })
}

/** Returns the records of each entity of a plan whose steps overwrite each other. */
export function overwritingSteps(
  definition: SeededDefinition,
  baseline: RunObservation | undefined,
  operations: readonly PlanOperation[],
  variant = '',
): readonly (readonly InputOperation[])[] {
  const kinds = isUpdates(variant) ? ['replaces'] : baseline === undefined ? [] : kindsOfUpdates(baseline)
  if (!kinds.includes('replaces')) return []
  const entityOf = (one: InputOperation): number | undefined =>
    sampleStepOf(definition, one)?.entity ?? definition.originOf?.(inputOf(one)!, FIRST_ID + one.id)?.entity
  // A sum that the service has cached only goes wrong with a step after the pause, which the lasting entities have.
  const mustGoOn = ({ id }: InputOperation): boolean =>
    kinds.includes('adds') && (entityStepOf(FIRST_ID + id)?.entity ?? Infinity) < LASTING_ENTITIES
  const canMove = (one: InputOperation): boolean =>
    one.f === 'send' && !lateTopicsOf(definition).includes(one.topic) && !mustGoOn(one)
  return [...groupBy(operations.filter(isInputOperation), entityOf)].flatMap(([entity, steps]) =>
    entity !== undefined && steps.length > 1 && steps.every(canMove) ? [steps] : [],
  )
}
