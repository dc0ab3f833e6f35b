/**
 * Generates the input batches of real processes under an input variant, which is a changed form of the input. A usual
 * batch has too few records for an entity (a sequence of records about one thing, such as an order). Each batch
 * therefore gets more records, which the variant arranges as it does in a simulated trial.
 */
import { groupBy } from '../../../../base/group-by.ts'
import { draw32 } from '../../../../base/random.ts'
import { type Conditions, hasConditions } from '../../../../config/conditions.ts'
import type { InputOperation } from '../../../../config/input.ts'
import { isTarget, sourceOf } from '../../../../service/hosting/injection/input-steps.ts'
import { FIRST_ID } from '../../../../service/side-effects.ts'
import { entityStepOf, LASTING_ENTITIES } from '../../../../service/definition/variants/mixed-ids.ts'
import { RECORDS_PER_ENTITY } from '../../../../service/definition/variants/shared-entities.ts'
import type { VariedService } from '../../../../service/definition/variants/varied-service.ts'
import type { CommandService } from '../../../../service/hosting/workload/command-workload.ts'
import { allInputOf, BASELINE_BATCHES, generateBatches } from '../../../../trial/process/input-batches.ts'
import type { InputBatch } from '../../../../plan/sweep/candidate.ts'

/** The number of records that a batch gets for every two feeds (input topics) or routes. They form two entities. */
const RECORDS_PER_BATCH = 2 * RECORDS_PER_ENTITY
/** A run with a variant has at most this many experiments, because the range of ids is limited. */
const MAX_EXPERIMENTS = 12

export function variedBatches(
  service: CommandService,
  seed: string,
  experiments: number,
  conditions?: Conditions,
): readonly InputBatch[] {
  const varied = service.varied!
  const { definition, input, variation } = varied
  const batches = generateBatches(service, seed, Math.min(experiments, MAX_EXPERIMENTS), conditions)
  const isVaried = (step: InputOperation): boolean =>
    step.input === undefined && input.templates.some(({ name }) => name === sourceOf(step))
  let nextId =
    RECORDS_PER_BATCH * (1 + Math.floor(Math.max(0, ...allInputOf(batches).map(({ id }) => id)) / RECORDS_PER_BATCH))
  // The index of its batch serves as the time of a record, since the variant moves related records to the same time.
  const added = batches.flatMap(({ records }, at) =>
    templatesOf(records.filter(isVaried), nextId).map((template): InputOperation => {
      const id = nextId++
      return template.f === 'send' ? { ...template, at, id, key: `k${id}` } : { ...template, at, id }
    }),
  )
  const arranged = byBatch((variation.arrange?.(added) ?? added) as readonly InputOperation[], varied)
  const canBeTarget = (step: InputOperation): boolean =>
    isTarget(definition, step) && definition.isSpared?.(sourceOf(step), FIRST_ID + step.id) !== true
  return batches.map((batch, index) => {
    const isBaseline = index < BASELINE_BATCHES
    const variantSteps = (arranged.get(index) ?? []).map(step => ({
      ...step,
      at: 0,
      ...(isBaseline && { isBaseline }),
    }))
    // Conditions, such as a backlog, add their records among the usual records, which must therefore stay.
    const kept = batch.records.filter(step => !isVaried(step) || (!isBaseline && hasConditions(conditions)))
    const targets = [
      ...variantSteps.filter(canBeTarget),
      ...kept.filter(({ id }) => batch.targets.includes(FIRST_ID + id)),
    ]
    return { ...batch, records: [...variantSteps, ...kept], targets: targets.map(({ id }) => FIRST_ID + id) }
  })
}

/**
 * Returns a template for each record that a batch gets. The feeds and routes take turns in a changing order, because
 * the kinds of their records cycle by id, and a fixed order could give a feed only some kinds.
 */
function templatesOf(steps: readonly InputOperation[], seed: number): readonly InputOperation[] {
  const firstOfEachSource = [...groupBy(steps, sourceOf).values()].map(([first]) => first!)
  const { length } = firstOfEachSource
  return Array.from(
    { length: RECORDS_PER_BATCH * Math.ceil(length / 2) },
    (_, at) => firstOfEachSource[(at + draw32(seed, 'first feed', Math.floor(at / length))) % length]!,
  )
}

/**
 * Groups the steps by the index of their batch. A run may skip a batch, so each entity stays in one batch unless it
 * lasts for the whole run.
 */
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
