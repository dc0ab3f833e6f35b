/** Derives the `entities` of a draft config from the samples of its feeds, so that the two always agree. */
import type { SampleStep } from '../../service/definition/input/definition.ts'
import type { Draft, DraftFeed } from '../draft.ts'
import type { RecordKind } from './record-plan.ts'
import type { Path } from './shape.ts'

/** Related samples, in their order. A file need not name its topic, so a step names its file. */
export interface SampledEntity {
  readonly name: string | undefined
  /** If the beginning is missing: a sample with the same type as the first step, which does have earlier steps. */
  readonly counterpart?: number | undefined
  readonly steps: readonly {
    readonly file: string
    readonly sample: number
    /** The values of all fields, in the form of `relationOf`. */
    readonly values: ReadonlyMap<Path, string>
    /** The fields whose values identify something in a step of another topic. */
    readonly references: readonly Path[]
  }[]
}

interface DraftEntity {
  readonly name: string
  readonly steps: readonly SampleStep[]
}

export function entitiesOf({ feeds }: Pick<Draft, 'feeds'>): readonly DraftEntity[] {
  const sampled = feeds.filter(({ fields }) => 'samples' in fields)
  const found = new Map<string, DraftEntity>()
  for (const feed of sampled)
    for (const entity of feed.records?.samples?.entities ?? []) {
      const steps = stepsOf(entity, [feed, ...sampled])
      if (steps.length > 1)
        found.set(JSON.stringify(steps), { name: entity.name ?? steps[0]!.topic.replaceAll('.', '-'), steps })
    }
  return [...found.values()].map(({ name, steps }, at, all) => {
    const earlier = all.slice(0, at).filter(other => other.name === name).length
    return { name: earlier === 0 ? name : `${name}-${earlier + 1}`, steps }
  })
}

/** Returns the steps that a feed still has, and that share a value in `ids` with another step. */
function stepsOf(entity: SampledEntity, feeds: readonly DraftFeed[]): readonly SampleStep[] {
  const steps = entity.steps.flatMap(({ file, sample, values }) => {
    const feed = feeds.find(
      ({ records }) => records?.samples?.file === file && records.kinds.some(kind => kind.sample === sample),
    )
    const ids = (feed?.records!.samples!.ids ?? []).flatMap(path => values.get(path) ?? [])
    return feed === undefined ? [] : { topic: feed.topic, sample, ids }
  })
  return steps
    .filter(step => steps.some(other => other !== step && other.ids.some(id => step.ids.includes(id))))
    .map(({ topic, sample }) => ({ topic, sample }))
}

/** Returns the kinds of record of a feed that need no earlier step. Those that begin an entity come first. */
export function firstKinds(draft: Pick<Draft, 'feeds'>, { topic, records }: DraftFeed): readonly RecordKind[] {
  const entities = entitiesOf(draft)
  const positions = ({ sample }: RecordKind): readonly number[] =>
    entities.map(({ steps }) => steps.findIndex(step => step.topic === topic && step.sample === sample))
  const { kinds = [] } = records ?? {}
  return [
    ...kinds.filter(kind => positions(kind).includes(0)),
    ...kinds.filter(kind => positions(kind).every(at => at < 0)),
  ]
}

export const hasOnlyLaterSteps = (draft: Pick<Draft, 'feeds'>, feed: DraftFeed): boolean =>
  feed.records !== undefined && firstKinds(draft, feed).length === 0
