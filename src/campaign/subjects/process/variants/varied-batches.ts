/**
 * Generates the input batches of real processes under an input variant. A usual batch has too few records for an entity
 * (a sequence of records about one thing, such as an order). Each batch therefore gets more records, which the variant
 * arranges as it does in a simulated trial.
 */
import { groupBy } from '../../../../base/group-by.ts'
import { draw32 } from '../../../../base/random.ts'
import { type Conditions, hasConditions } from '../../../../config/conditions.ts'
import type { InputOperation } from '../../../../config/input.ts'
import { isTarget, sourceOf } from '../../../../service/injection/input-steps.ts'
import { FIRST_ID } from '../../../../service/side-effects.ts'
import { entityStepOf, LASTING_ENTITIES } from '../../../../service/variants/mixed-ids.ts'
import { RECORDS_PER_ENTITY } from '../../../../service/variants/shared-entities.ts'
import type { VariedService } from '../../../../service/variants/varied-service.ts'
import type { CommandService } from '../../../../service/workload/command-workload.ts'
import { BASELINE_BATCHES, type Batch, generateBatches, allInputOf } from '../input-batches.ts'

/** A batch has two entities for every two feeds (input topics) or routes. */
const RECORDS = 2 * RECORDS_PER_ENTITY
/** The ids of the mixed input suffice for about this many experiments in one run. */
const MAX_EXPERIMENTS = 12

export function variedBatches(
  service: CommandService,
  seed: string,
  experiments: number,
  conditions?: Conditions,
): readonly Batch[] {
  const varied = service.varied!
  const { definition, input, variation } = varied
  const batches = generateBatches(service, seed, Math.min(experiments, MAX_EXPERIMENTS), conditions)
  const isVaried = (step: InputOperation): boolean =>
    step.input === undefined && input.templates.some(({ name }) => name === sourceOf(step))
  let nextId = RECORDS * (1 + Math.floor(Math.max(0, ...allInputOf(batches).map(({ id }) => id)) / RECORDS))
  // The index of its batch serves as the time of a record, since the variant moves related records to the same time.
  const added = batches.flatMap(({ records }, at) =>
    modelsOf(records.filter(isVaried), nextId).map((model): InputOperation => {
      const id = nextId++
      return model.f === 'send' ? { ...model, at, id, key: `k${id}` } : { ...model, at, id }
    }),
  )
  const arranged = byBatch((variation.arrange?.(added) ?? added) as readonly InputOperation[], varied)
  const isAimedAt = (step: InputOperation): boolean =>
    isTarget(definition, step) && definition.isSpared?.(sourceOf(step), FIRST_ID + step.id) !== true
  return batches.map((batch, index) => {
    const isBaseline = index < BASELINE_BATCHES
    const own = (arranged.get(index) ?? []).map(step => ({ ...step, at: 0, ...(isBaseline && { isBaseline }) }))
    // Conditions, such as a backlog, place their records among the usual records, which must therefore stay.
    const kept = batch.records.filter(step => !isVaried(step) || (!isBaseline && hasConditions(conditions)))
    const targets = [...own.filter(isAimedAt), ...kept.filter(({ id }) => batch.targets.includes(FIRST_ID + id))]
    return { ...batch, records: [...own, ...kept], targets: targets.map(({ id }) => FIRST_ID + id) }
  })
}

/** The feeds and routes take turns in a changing order, because the kinds of their records cycle by id. */
function modelsOf(steps: readonly InputOperation[], seed: number): readonly InputOperation[] {
  const firsts = [...groupBy(steps, sourceOf).values()].map(([first]) => first!)
  const { length } = firsts
  return Array.from(
    { length: RECORDS * Math.ceil(length / 2) },
    (_, at) => firsts[(at + draw32(seed, 'first feed', Math.floor(at / length))) % length]!,
  )
}

/** A run may skip a batch, so each entity stays in one batch unless it lasts for the whole run. */
function byBatch(steps: readonly InputOperation[], { input, variation }: VariedService) {
  const firstBatches = new Map<number, number>()
  return groupBy(steps, step => {
    const id = FIRST_ID + step.id
    // A run with a known baseline sends only the first baseline batch, so the baseline's steps go into that batch.
    if ((entityStepOf(id)?.entity ?? Infinity) < LASTING_ENTITIES) return step.at < BASELINE_BATCHES ? 0 : step.at
    const template = input.templates.find(({ name }) => name === sourceOf(step))!
    const entity = variation.changeOf(template, id)?.entity?.number ?? id
    if (!firstBatches.has(entity)) firstBatches.set(entity, step.at)
    return firstBatches.get(entity)!
  })
}
