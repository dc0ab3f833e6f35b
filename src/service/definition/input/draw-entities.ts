/**
 * Adds the definition's `entities` to a generated plan. An entity is a sequence of steps (records and requests) about
 * one thing, such as an order. The steps are spread over the part of the trial that has faults.
 */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { rootOf } from '../../../base/seeded-random.ts'
import type { Micros } from '../../../base/time.ts'
import type { InputOperation } from '../../../config/input.ts'
import type { WorkloadDraft, WorkloadShape } from '../../../config/workload.ts'
import { operationCount } from '../../../../workloads/draft-parts.ts'
import { feederSpec } from '../../../../workloads/user/fed-topics.ts'
import { storedParts } from '../../../../workloads/user/input/store-input.ts'
import { CALLER_HOST } from '../../hosting/requests/sent-requests.ts'
import type { StoredStep } from './definition.ts'
import { type InputDefinition, newEntity } from './generate-entity.ts'
import { sampleStepsOf } from '../feeds/samples/sampled-input.ts'

/** Ends the generation if the user's arbitrary keeps generating empty lists of steps. */
const MAX_EMPTY_LISTS = 1_000

export function withEntities(
  drafts: Arbitrary<WorkloadDraft>,
  service: InputDefinition,
  shape: WorkloadShape,
): Arbitrary<WorkloadDraft> {
  const { name, entities = [] } = service.definition
  const { records } = service.definition.inputCounts
  if (entities.length === 0) return drafts
  const { minLength: min, maxLength: max } = operationCount(shape, { closeUp: records, full: records })
  const sampled = entities.map(one => sampleStepsOf(one).length)
  return fc.tuple(drafts, fc.integer({ min, max }), fc.nat()).map(([draft, usual, seed]) => {
    // Feeds with samples also get single records, so their entities need fewer steps, but each sample at least once.
    const count = sampled.includes(0)
      ? usual
      : Math.max(
          usual >> 1,
          sampled.reduce((sum, length) => sum + length),
        )
    const { random } = rootOf(`${seed}/entities`)
    const firstKind = random.nextInt(0, entities.length - 1)
    const steps: InputOperation[] = []
    for (let number = 1; steps.length < count && number <= count + MAX_EMPTY_LISTS; number++) {
      const entity = entities[(firstKind + number) % entities.length]!
      const firstId = draft.operations.length + steps.length
      steps.push(...withTimes(newEntity(service, entity, { number, firstId, seed: seed + number }), shape, random))
    }
    const programs = steps.flatMap(step =>
      step.f === 'request' ? (storedParts<StoredStep>(step).service ?? name) : [],
    )
    const called = draft.operations.flatMap(one => (one.f === 'run' && programs.includes(one.script) ? one.client : []))
    return {
      ...draft,
      clients: [...draft.clients.filter(({ host }) => host !== CALLER_HOST), feederSpec(shape, CALLER_HOST)],
      operations: [...draft.operations, ...steps].sort((a, b) => a.at - b.at),
      called: [...new Set([...(draft.called ?? []), ...called])],
    }
  })
}

/** Every third step follows at once, so that it can share a fetch with the step before it, or overtake that step. */
function withTimes(steps: readonly InputOperation[], { chaosUs }: WorkloadShape, random: Random): InputOperation[] {
  let at: Micros = random.nextInt(0, Math.floor(0.8 * chaosUs))
  return steps.map((step, index) => {
    if (index > 0 && random.nextInt(0, 2) > 0)
      at += random.nextInt(0, Math.floor((chaosUs - at) / (steps.length - index)))
    return { ...step, at }
  })
}
