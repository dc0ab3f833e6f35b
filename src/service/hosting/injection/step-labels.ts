/** Tells which input records and requests (steps) are alike, so that those of the baseline can predict the others. */
import { selectsRecords } from '../../definition/feeds/filtered.ts'
import type { InputOperation } from '../../../config/input.ts'
import { loadedSamplesOf } from '../../definition/feeds/samples/sampled-input.ts'
import type { SeededDefinition } from '../../definition/feeds/seeds.ts'
import { recordOfSample, sampleStepOf } from '../../definition/input/sample-steps.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { sourceOf } from './input-steps.ts'
import { samplePart } from '../../../../workloads/user/input/record-parts.ts'
import { toJson } from '../../../../workloads/user/input/stored-data.ts'
import { textOfBytes } from '../../definition/feeds/encoded-ids.ts'

export interface StepLabel {
  readonly id: number
  /** The topic or route, with the sample if the definition says that the feed's samples differ in their effects. */
  readonly kind: string
  /** Its value without numbers. It tells types of event apart that a function or an input variant has made. */
  readonly content?: string | undefined
  readonly sample?: number | undefined
  /** The number of its entity, if that is made from samples. */
  readonly entity?: number | undefined
  readonly mayBeFiltered?: boolean
}

export function labelOf(definition: SeededDefinition, step: InputOperation): StepLabel {
  const id = FIRST_ID + step.id
  const source = sourceOf(step)
  const feed = definition.feeds.find(({ name }) => name === source)
  const loaded = feed && loadedSamplesOf(feed)
  const ofEntity = sampleStepOf(definition, step)
  const mayBeFiltered = selectsRecords(feed)
  const sample =
    loaded !== undefined && (mayBeFiltered || loaded.steps.length > 0)
      ? (ofEntity?.sample ?? definition.originOf?.(source, id)?.sample ?? loaded.sampleOf(id).number)
      : undefined
  const kind = sample === undefined ? source : `${source} ${sample}`
  const valueOf = (): unknown =>
    ofEntity ? recordOfSample(definition, step).value : (step.input?.data ?? samplePart(feed?.value, id, 'k1'))
  const differs = mayBeFiltered || sample !== undefined || step.input !== undefined
  const content = differs ? toJson([valueOf()], textOfBytes).replace(/\d+/g, '') : undefined
  return { id, kind, content, sample, entity: ofEntity?.entity, mayBeFiltered }
}
