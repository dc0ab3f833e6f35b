/** Writes `entities` for a topic in which one kind of event creates a row, and other kinds update it. */
import { tableOf } from '../../service/row-writes.ts'
import { block, quoted } from '../config-text.ts'
import type { Draft, DraftFeed, Observed } from '../draft.ts'
import { selectorsOf } from '../learners/variety-learner.ts'
import { FeedCode } from './feed-code.ts'
import { type RecordKind, recordsOfKind } from './record-plan.ts'
import { isSame, leafValue, nameOf } from './shape.ts'

/** Each takes its share of the steps of a trial. */
const MAX_ENTITIES = 4

/** Which orders of events are legal is not known, so each entity gets one event after its first. */
export function lifecyclesOf({ feeds }: Draft, observed: Observed): string | undefined {
  const entities = feeds.flatMap(feed => entitiesOf(feed, observed)).slice(0, MAX_ENTITIES)
  return entities.length === 0 ? undefined : block('entities: ', entities, '[]').slice('entities: '.length)
}

function entitiesOf(feed: DraftFeed, observed: Observed): readonly string[] {
  const { topic, records: plan } = feed
  // The config would have to repeat what the samples hold.
  if (plan === undefined || plan.kinds.length < 2 || plan.samples !== undefined || plan.shared !== undefined) return []
  const [shared] = selectorsOf(feed, observed)
  if (shared === undefined) return []
  const isOwn = (table: string): boolean => tableOf(`table ${table}`) === shared.table
  const first = plan.kinds.find(({ rows }, at) => {
    const effects = recordsOfKind(feed, at, observed).flatMap(({ sideEffects }) => sideEffects)
    return rows.length === 0 && effects.some(({ place }) => tableOf(place) === shared.table)
  })
  if (first === undefined) return []
  // Steps get no seeded rows.
  const later = plan.kinds.filter(({ rows }) => rows.length > 0 && rows.every(({ table }) => isOwn(table)))
  const codeOf = ({ shape }: RecordKind) => new FeedCode(shape, { shared, amounts: plan.amounts })
  const step = (kind: RecordKind, other: RecordKind): string => {
    const [, word] =
      [...kind.shape].find(([path, one]) => one.is === 'constant' && !isSame(other.shape.get(path), one)) ?? []
    const name = word === undefined ? [] : [`name: ${quoted(String(leafValue(word, 0)))}`]
    return block('', [...name, `topic: ${quoted(topic)}`, ...codeOf(kind).stepFields()], '{}', 6)
  }
  return later.map((kind, at) => {
    const name = quoted(`${topic}-${nameOf(shared.paths[0]!)}-${at + 1}`.toLowerCase())
    const steps = block('steps: ', [step(first, kind), step(kind, first)], '[]', 4)
    return block('', [`name: ${name}`, `key: ${codeOf(first).entityKey()}`, steps], '{}', 2)
  })
}
