/**
 * Describes the records that a draft config of `trial init` sends to a topic. Learners change this description as data,
 * and `feedOf` turns it into the source code of a feed.
 */
import { block, quoted } from '../config-text.ts'
import type { Code, Draft, DraftFeed, Observed } from '../draft.ts'
import { proposedText } from '../proposed-lines.ts'
import { FeedCode, type Variety } from './feed-code.ts'
import type { SeededRow } from './rows.ts'
import { type Field, namesOf, type Path, type Shape } from './shape.ts'
import type { SampledEntity } from './draft-entities.ts'

/** One kind of event, with the database rows that must exist before the service handles it. */
export interface RecordKind {
  readonly shape: Shape
  readonly rows: readonly SeededRow[]
  /** The position of this kind in the file of samples. */
  readonly sample?: number
}

export interface RecordPlan extends Variety {
  /** Tells the user where the records come from, for example `the type Order`. */
  readonly from: string
  /** The id of a record selects one of these kinds in turn. */
  readonly kinds: readonly RecordKind[]
  /** Kinds that the service seems to handle, but that no run has sent yet. */
  readonly untried?: readonly RecordKind[]
  /** The code of the feed's `schema`. */
  readonly schema?: string | undefined
  /** If this is set, the config refers to a file of sample records, and `kinds` only describes its content. */
  readonly samples?: {
    /** The path is relative to the project. */
    readonly file: string
    /** The number of samples in the file that are for this topic. */
    readonly count: number
    /** The fields that get the id. Some may be inside a JSON string, which a shape holds as a single field. */
    readonly ids?: readonly Path[]
    /** The parts that the samples lack and the service needs. */
    readonly added?: Code
    /** The entities that have a step among these samples. */
    readonly entities?: readonly SampledEntity[]
    /** The plan with the other choice for fields that are named like identifiers, but hold plain words. */
    readonly withOtherIds?: RecordPlan | undefined
  }
  /** The service ignores some of the samples. */
  readonly isFiltered?: boolean
  /** The positions of the samples that are not among `kinds` because the service fails on them. */
  readonly rejected?: readonly number[]
  /** The positions of the samples whose records the service sends to a dead-letter topic. */
  readonly deadLettered?: readonly number[]
}

export function feedOf(topic: string, records: RecordPlan): DraftFeed {
  const { schema, samples, deadLettered = [] } = records
  const kinds = samples?.entities?.length ? [withAllRows(records.kinds)] : records.kinds
  const rows = kinds.map(kind => kind.rows)
  // Samples need code only for their rows, and the code of a large one takes long.
  const code = samples !== undefined && rows.flat().length === 0 ? {} : codeOf({ ...records, kinds }).fields(rows)
  const own = samples && {
    samples: samplesCode(records),
    ...samples.added,
    ...(deadLettered.length > 0 && { deadLettered: `[${deadLettered.join(', ')}]` }),
    ...(code['seed'] && { seed: code['seed'] }),
  }
  return { topic, records, fields: { ...(schema !== undefined && { schema }), ...(own ?? code) } }
}

/** The id of a step does not tell its sample, so all samples of a feed with entities get the same rows. */
function withAllRows(kinds: readonly RecordKind[]): RecordKind {
  const seeded = kinds.flatMap(({ shape }) => [...shape].filter(([path]) => !isOfRecord(path)))
  const rows = new Map(kinds.flatMap(kind => kind.rows.map(row => [row.path, row])))
  return { shape: new Map([...kinds[0]!.shape, ...seeded]), rows: [...rows.values()] }
}

const codeOf = (plan: RecordPlan): FeedCode =>
  new FeedCode(
    plan.kinds.map(({ shape }) => shape),
    { ...plan, keepsUuids: plan.samples !== undefined },
  )

export function samplesCode({ kinds, samples, amounts = [], rejected = [] }: RecordPlan): string {
  const only = `only: [${kinds.map(({ sample }) => sample).join(', ')}]`
  const saw = `without faults, the service failed on sample ${rejected.join(', ')}`
  const choice = rejected.length === 0 ? only : proposedText({ code: only, saw, hides: 'that failure' })
  const carriers = kinds.flatMap(({ shape }) =>
    [...shape].flatMap(([path, { is }]) => ((is === 'id' || is === 'text') && isOfRecord(path) ? path : [])),
  )
  const list = (name: string, paths: readonly Path[]): readonly string[] => {
    const fields = paths.flatMap(path => {
      const inner = samples!.ids?.filter(id => isInField(id, path)) ?? []
      return inner.length > 0 ? inner : path
    })
    const names = [...new Set(fields)].map(path => quoted(namesOf(path).join('.')))
    return names.length === 0 && name !== 'ids' ? [] : [block(`${name}: `, names, '[]', 6)]
  }
  const parts = [
    `file: ${quoted(`{root}${samples!.file}`)}`,
    ...list('ids', carriers),
    ...list(
      'amounts',
      amounts.filter(path => kinds.some(({ shape }) => shape.has(path))),
    ),
    ...(kinds.length < samples!.count ? [choice] : []),
  ]
  return block('', parts, '{}', 4 + 'samples: '.length)
}

const isInField = (path: Path, field: Path): boolean => namesOf(field).every((name, at) => namesOf(path)[at] === name)

export const isOfRecord = (path: Path): boolean => ['value', 'key', 'headers'].includes(namesOf(path)[0]!)

/** @param plans the new plans, by topic */
export const withPlans = (draft: Draft, plans: ReadonlyMap<string, RecordPlan>): Draft => ({
  ...draft,
  feeds: draft.feeds.map(feed => (plans.has(feed.topic) ? feedOf(feed.topic, plans.get(feed.topic)!) : feed)),
})

/** Returns the records of a run that were of this kind. */
export const recordsOfKind = ({ topic, records }: DraftFeed, kind: number, observed: Pick<Observed, 'records'>) =>
  observed.records.filter(
    record =>
      record.topic === topic &&
      (record.sample === undefined
        ? record.id % records!.kinds.length === kind
        : record.sample === records!.kinds[kind]!.sample),
  )

export const leavesOf = ({ records }: DraftFeed): readonly (readonly [Path, Field])[] => [
  ...new Map(records!.kinds.flatMap(({ shape }) => [...shape])),
]
