/** Finds the samples that are about the same entity, such as one order, and orders them as they happened. */
import { exactJson } from '../../base/files/exact-json.ts'
import { groupBy } from '../../base/group-by.ts'
import type { Sample } from '../../formats/samples/read-samples.ts'
import { relationOf } from '../../service/definition/input/sample-steps.ts'
import { namesOf } from '../records/shape.ts'
import { fieldsIn, isIdentifier, MAX_KINDS } from './sample-plans.ts'

/** The samples that one file has for one topic. */
export interface SampleSource {
  readonly topic: string | undefined
  readonly file: string
  readonly samples: readonly Sample[]
  /** The timestamps of the records, by their positions in the file. */
  readonly times: ReadonlyMap<number, number>
  readonly hasMore: boolean
}

export interface SampleEvent {
  readonly source: SampleSource
  readonly sample: Sample
  /** The position among the samples of all files. */
  readonly position: number
  /** The identifiers in the value, by the name of their field, in the form of `relationOf`. */
  readonly ids: ReadonlyMap<string, string>
  /** The identifiers in the key. A plain word is none, because it may be the type of the event. */
  readonly keys: readonly string[]
  /** The fields that have only a few different words as values. The type of the event is among them. */
  readonly words: ReadonlyMap<string, string>
  readonly fields: readonly string[]
}

export type Events = readonly SampleEvent[]

export const isTombstone = ({ sample }: SampleEvent): boolean => sample.value === null

/** Returns all samples in groups. The samples of a parent, such as a customer, are in the group of each child. */
export function relatedSamples(sources: readonly SampleSource[]): readonly Events[] {
  const files = sources.map(({ file }) => file)
  const last = Math.max(...sources.map(({ samples }) => samples.at(-1)!.number))
  const groups = sources.flatMap(source => withTombstones(eventsOf(source, files.indexOf(source.file) * last)))
  return acrossTopics(groups).map(inOrder).map(withoutCopies)
}

/** A tombstone has only its key, so it joins the group of the last record before it that has this key. */
function withTombstones(events: Events): readonly Events[] {
  const groups = groupsOfTopic(events.filter(one => !isTombstone(one))).map(group => [...group])
  for (const tombstone of events.filter(isTombstone)) {
    const deleted = events.findLast(
      one => !isTombstone(one) && one.position < tombstone.position && keyOf(one) === keyOf(tombstone),
    )
    groups.find(group => group.includes(deleted!))?.push({ ...tombstone, keys: deleted!.keys })
  }
  return groups
}

/** A record that was sent twice in a row is one step of its entity. */
function withoutCopies(events: Events): Events {
  const contents = events.map(({ source, sample }) =>
    exactJson([source.topic ?? null, sample.key ?? null, sample.headers, sample.value]),
  )
  return events.filter((_, at) => contents[at] !== contents[at - 1])
}

function eventsOf(source: SampleSource, start: number): Events {
  const all = source.samples.map(sample =>
    fieldsIn(sample).flatMap(one => (one.isInList ? [] : { ...one, name: namesOf(one.path).join('.') })),
  )
  const isWord = (value: unknown): boolean => typeof value === 'string' && !/\d\d|@/.test(value)
  const withWords = new Set(
    [...groupBy(all.flat(), ({ name }) => name)].flatMap(([name, same]) => {
      const values = [...new Set(same.map(({ value }) => value))]
      const isId = isIdentifier(same[0]!) && values.some(value => /\d/.test(String(value)))
      return values.length <= 2 * MAX_KINDS && values.every(isWord) && !isId ? name : []
    }),
  )
  return source.samples.map((sample, at) => {
    const fields = all[at]!.map(one => ({ ...one, text: String(one.value) })).filter(({ text }) => text !== '')
    const ids = fields.filter(one => one.name.startsWith('value') && isIdentifier(one))
    const keys = fields.flatMap(key => {
      if (!key.name.startsWith('key')) return []
      const copy = ids.find(({ text }) => text === key.text)
      return copy !== undefined || /[\d@]/.test(key.text) ? relationOf((copy ?? key).name, key.text) : []
    })
    return {
      source,
      sample,
      position: start + sample.number,
      ids: new Map(ids.map(({ name, text }) => [name, relationOf(name, text)])),
      keys,
      words: new Map(fields.flatMap(({ name, text }) => (withWords.has(name) ? [[name, text]] : []))),
      fields: fields.map(({ name }) => name).sort(),
    }
  })
}

/**
 * Returns a function that tells the type of an event. The type is the word that all samples of a topic have, and that
 * changes in the most groups. Without such a word, the names of the fields tell the type.
 */
export function typesIn(groups: readonly Events[]): (event: SampleEvent) => string {
  const typeField = (source: SampleSource, all: Events): string | undefined => {
    const events = all.filter(one => !isTombstone(one))
    const values = (own: Events, name: string): number =>
      new Set(own.flatMap(one => (one.source === source && !isTombstone(one) ? [one.words.get(name)] : []))).size
    return [...events[0]!.words.keys()]
      .filter(name => events.every(({ words }) => words.has(name)))
      .map(name => ({ name, changes: groups.filter(own => values(own, name) > 1).length }))
      .filter(({ changes }) => changes > 0)
      .sort((a, b) => b.changes - a.changes)[0]?.name
  }
  const bySource = groupBy(groups.flat(), ({ source }) => source)
  const names = new Map([...bySource].map(([source, events]) => [source, typeField(source, events)]))
  return ({ source, words, fields }) => `${source.topic} ${words.get(names.get(source) ?? '') ?? fields}`
}

const groupedBy = (events: Events, valueOf: (event: SampleEvent) => string | undefined): readonly Events[] => [
  ...groupBy(events, event => valueOf(event) ?? event).values(),
]

const keyOf = ({ sample: { key } }: SampleEvent): string | undefined => (key ? exactJson(key) : undefined)

/** Groups by the key, unless an id is more specific, as an order is if the key is a tenant. */
function groupsOfTopic(events: Events): readonly Events[] {
  const byKey = groupedBy(events, event => (event.keys.length > 0 ? keyOf(event) : undefined))
  const byIds = [
    ...groupBy(
      events.flatMap(({ ids }) => [...ids.keys()]),
      name => name,
    ),
  ]
    .filter(([, { length }]) => 2 * length > events.length)
    .map(([name, { length }]) => ({ length, groups: groupedBy(events, ({ ids }) => ids.get(name)).map(inOrder) }))
    .filter(({ groups }) => groups.length < events.length && areLifecycles(groups))
    .sort((a, b) => b.length - a.length || b.groups.length - a.groups.length)
  if (byKey.length === events.length) return byIds[0]?.groups ?? groupedBy(events, keyOf)
  const finer = byIds.find(
    ({ length, groups }) => length === events.length && groups.every(own => new Set(own.map(keyOf)).size === 1),
  )
  return finer === undefined || areLifecycles(byKey) ? byKey : finer.groups
}

/** An entity is created once. The events of a tenant or a product begin again and again, each time with other ids. */
function areLifecycles(groups: readonly Events[]): boolean {
  const typeOf = typesIn(groups)
  const several = groups.filter(({ length }) => length > 1)
  const repeating = several.filter(([first, ...later]) =>
    later.some(one => typeOf(one) === typeOf(first!) && String([...one.ids]) !== String([...first!.ids])),
  )
  return 2 * repeating.length < several.length
}

export const identifiersOf = ({ keys, ids }: SampleEvent): readonly string[] => [...keys, ...ids.values()]

/**
 * Adds to each group those of other topics that it names or that name it. An entity takes at most one group from each
 * topic, so a value that many groups have cannot chain them.
 */
function acrossTopics(groups: readonly Events[]): readonly Events[] {
  const named = new Map(groups.map(group => [group, [...new Set(group.flatMap(identifiersOf))]]))
  const holders = groupBy(
    groups.flatMap(group => named.get(group)!.map(id => ({ id, group }))),
    ({ id }) => id,
  )
  // Only the group that has an id to itself within its topic can be meant by that id.
  const owners = new Map(
    [...holders].map(([id, all]) => {
      const ofTopics = [...groupBy(all, ({ group }) => group[0]!.source).values()]
      return [id, ofTopics.flatMap(same => (same.length === 1 ? [same[0]!.group] : []))]
    }),
  )
  const isRelated = (id: string, other: Events): boolean =>
    other[0]!.keys.includes(id) || owners.get(id)!.length === holders.get(id)!.length || named.get(other)![0] === id
  const entities = groups.map(first => {
    const parts = new Map([[first[0]!.source, first]])
    for (const part of parts.values())
      for (const id of named.get(part)!)
        for (const other of owners.get(id)!)
          if (!parts.has(other[0]!.source) && isRelated(id, other)) parts.set(other[0]!.source, other)
    return [...parts.values()]
  })
  const taken = new Set<Events>()
  return entities
    .sort((a, b) => b.length - a.length)
    .flatMap(parts => {
      if (taken.has(parts[0]!)) return []
      for (const part of parts) taken.add(part)
      return [parts.flat()]
    })
}

/** A dump lists one partition after another, so timestamps give the order. The records of a key keep theirs. */
function inOrder(events: Events): Events {
  const inFile = events.toSorted((a, b) => a.position - b.position)
  const times = new Map<SampleEvent, number>()
  const latest = new Map<string, number>()
  for (const event of inFile) {
    const time = event.source.times.get(event.sample.number)
    if (time === undefined) return inFile
    const key = `${event.source.topic} ${keyOf(event) ?? event.position}`
    latest.set(key, Math.max(time, latest.get(key) ?? time))
    times.set(event, latest.get(key)!)
  }
  return inFile.sort((a, b) => times.get(a)! - times.get(b)!)
}
