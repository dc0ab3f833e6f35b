/** Chooses the entities that a config gets from the user's samples, and plans the records of each topic. */
import { groupBy } from '../../base/group-by.ts'
import { relationOf } from '../../service/definition/input/sample-steps.ts'
import { named } from '../progress.ts'
import type { SampledEntity } from '../records/draft-entities.ts'
import { namesOf } from '../records/shape.ts'
import type { GivenRecords } from './given-input.ts'
import {
  type Events,
  identifiersOf,
  isTombstone,
  relatedSamples,
  type SampleEvent,
  type SampleSource,
  typesIn,
} from './related-samples.ts'
import { fieldsIn, MAX_SAMPLES, samplePlans } from './sample-plans.ts'
import { leftOut } from '../left-out.ts'

/** A topic may have this many samples if fewer would leave out a type of event. */
const MAX_STEPS = 2 * MAX_SAMPLES
/** Three steps of an entity show whether a field grows. */
const MIN_STEPS = 3

type TypeOf = (event: SampleEvent) => string

export function recordsOfSources(sources: readonly SampleSource[]): readonly GivenRecords[] {
  // A feed has one file, so further files for a topic are alternatives.
  const isFirst = (source: SampleSource): boolean =>
    source.topic !== undefined && sources.find(({ topic }) => topic === source.topic) === source
  const together = groupBy(sources, source => isFirst(source) || source)
  const records = new Map([...together.values()].flatMap(relatedRecords))
  return sources.map(source => records.get(source)!)
}

function relatedRecords(sources: readonly SampleSource[]): readonly (readonly [SampleSource, GivenRecords])[] {
  const groups = relatedSamples(sources)
  const typeOf = typesIn(groups)
  const complete = new Set(withBeginnings(groups, typeOf))
  const whole = [...complete].map(events => shortened(events, typeOf))
  const partial = groups.filter(one => !complete.has(one) && one.length > 1).map(events => shortened(events, typeOf))
  const chosen = representatives(whole, partial, typeOf)
  const counterpartOf = (events: Events): number | undefined =>
    partial.includes(events)
      ? chosen.flatMap(other => other.slice(1)).find(one => typeOf(one) === typeOf(events[0]!))?.sample.number
      : undefined
  const types = new Set(chosen.flat().map(typeOf))
  return sources.map(source => {
    const { topic, file, hasMore } = source
    const isOwn = (event: SampleEvent): boolean => event.source === source
    const values = source.samples.filter(({ value }) => value !== null)
    const tombstones = source.samples.flatMap(({ value, number }) => (value === null ? `${number}` : []))
    const deletes = chosen.flat().some(one => isOwn(one) && isTombstone(one))
    const ofTombstones = samplesLeftOut(
      deletes ? [] : tombstones,
      file,
      'a tombstone needs an earlier sample with its key',
    )
    const entities = chosen.filter(events => events.length > 1 && events.some(isOwn))
    if (entities.length === 0)
      return [
        source,
        { topic, plans: samplePlans(values, file, hasMore ? Infinity : values.length), assumes: ofTombstones },
      ]
    const kept = new Set(chosen.flat().map(({ sample }) => sample))
    const samples = source.samples.filter(sample => kept.has(sample))
    const count = hasMore ? Infinity : new Set([...values, ...samples]).size
    const related = entities.map(events => ({ ...entityOf(events), counterpart: counterpartOf(events) }))
    const ofSource = groups.map(events => events.filter(one => isOwn(one) && !isTombstone(one)))
    const plans = samplePlans(samples, file, count, related, typeFields(ofSource, typeOf))
    const missed = groups.flat().flatMap(one => (isOwn(one) && !types.has(typeOf(one)) ? `${one.sample.number}` : []))
    const assumes = [
      ...(samples.length < source.samples.length
        ? [`samples   ${samples.length} of ${source.samples.length} for ${topic ?? file} (each lifecycle once)`]
        : []),
      ...ofTombstones,
      ...samplesLeftOut(missed, file, 'add a short, whole entity with such an event'),
    ]
    return [source, { topic, plans, assumes }]
  })
}

const samplesLeftOut = (numbers: readonly string[], file: string, why: string): readonly string[] =>
  leftOut(numbers.length === 0 ? [] : [`sample ${named([...new Set(numbers)])} of ${file}`], why)

/** Returns the fields that tell the type of each event. Unlike the id of an event, a type recurs in other entities. */
function typeFields(groups: readonly Events[], typeOf: TypeOf): readonly string[] {
  const events = [...new Set(groups.flat())]
  const firsts = [...new Set(groups.flatMap(own => [...groupBy(own, typeOf).values()].map(([first]) => first!)))]
  if (groupBy(firsts, typeOf).size === firsts.length) return []
  return [...events[0]!.words.keys()].filter(name =>
    events.every(one => typeOf(one).endsWith(` ${one.words.get(name)}`)),
  )
}

/** A dump may begin in the middle of an entity. Its first event is then one that other entities only have later. */
function withBeginnings(groups: readonly Events[], typeOf: TypeOf): readonly Events[] {
  const lifecycles = groups.map(events => events.map(typeOf))
  const following = new Map(
    [...groupBy(lifecycles, ([first]) => first!)].map(([type, all]) => [type, new Set(all.flat())]),
  )
  const isLater = (type: string): boolean =>
    [...following].some(([first, later]) => later.has(type) && !following.get(type)!.has(first))
  const beginnings = new Set([...following.keys()].filter(type => !isLater(type)))
  return beginnings.size === 0 ? groups : groups.filter(([first]) => beginnings.has(typeOf(first!)))
}

/** A long entity ends with its last new type of event. No step is taken from the middle, since others may need it. */
function shortened(events: Events, typeOf: TypeOf): Events {
  if (events.length <= MAX_SAMPLES) return events
  const types = events.slice(0, MAX_STEPS).map(typeOf)
  return events.slice(0, Math.max(MIN_STEPS, 1 + types.findLastIndex((type, at) => types.indexOf(type) === at)))
}

const flagsIn = (data: unknown): readonly string[] =>
  typeof data === 'object' && data !== null
    ? Object.entries(data).flatMap(([name, inner]) =>
        typeof inner === 'boolean' ? `${name} ${inner}` : flagsIn(inner),
      )
    : []

/**
 * Keeps the groups with a new type of event, and then those with a new sequence, field or word while there is room.
 * @param partial groups without their beginning, which are kept only for a type that no other group has
 */
function representatives(groups: readonly Events[], partial: readonly Events[], typeOf: TypeOf): readonly Events[] {
  const wordsOf = (events: Events) => events.flatMap(one => [...one.words].map(pair => `${typeOf(one)} ${pair}`))
  const uses = groupBy(
    groups.flatMap(events => [...new Set(wordsOf(events))]),
    word => word,
  )
  const typesOf = (events: Events): readonly string[] => [...new Set(events.map(typeOf))]
  const detailsOf = (events: Events): readonly string[] => [
    ...events.map((one, at) => `${events.slice(0, at + 1).map(typeOf)} ${one.fields}`),
    ...events.flatMap(one => flagsIn(one.sample.value).map(flag => `${typeOf(one)} ${flag}`)),
    // A word that only one entity has is more likely a name than something on which the service branches.
    ...wordsOf(events).filter(word => uses.get(word)!.length > 1),
    // Unless the type changes within some entity, any word may be the type.
    ...events.flatMap(one => (typeOf(one).endsWith(String(one.fields)) ? wordsOf([one]) : [])),
  ]
  const richestFirst = (some: readonly Events[]) =>
    some.toSorted((a, b) => typesOf(b).length - typesOf(a).length || b.length - a.length)
  const kept: Events[] = []
  for (const [candidates, featuresOf, limit] of [
    [groups, typesOf, MAX_STEPS],
    [groups, detailsOf, MAX_SAMPLES],
    [partial, typesOf, MAX_STEPS],
  ] as const) {
    const seen = new Set(kept.flatMap(featuresOf))
    for (const events of richestFirst(candidates)) {
      const features = featuresOf(events)
      if (features.every(one => seen.has(one))) continue
      const ofTopics = groupBy([...kept.flat(), ...events], ({ source }) => source)
      if (events.some(({ source }) => ofTopics.get(source)!.length > limit)) continue
      kept.push(events)
      for (const one of features) seen.add(one)
    }
  }
  return kept
}

function entityOf(events: Events): SampledEntity {
  const [{ ids, keys }] = events as [SampleEvent]
  const shared = [...ids].filter(([, id]) => events.slice(1).some(other => identifiersOf(other).includes(id)))
  const [field = ''] = shared.find(([, id]) => keys.includes(id)) ?? shared[0] ?? []
  const steps = events.map(({ source, sample }) => {
    const values = fieldsIn(sample).map(
      ({ path, value }) => [path, relationOf(namesOf(path).join('.'), `${value}`)] as const,
    )
    const others = events.flatMap(other => (other.source === source ? [] : identifiersOf(other)))
    const references = fieldsIn(sample).flatMap(({ path, isInList }, at) =>
      !isInList && others.includes(values[at]![1]) ? path : [],
    )
    return { file: source.file, sample: sample.number, values: new Map(values), references }
  })
  return { name: /\.([a-z]+?)[_.]?id$/i.exec(field)?.[1]?.toLowerCase(), steps }
}
