/** Parts of the sentences about events: names, offsets, errors, and labels that fit into the diagram. */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { codeOf, showInvisible } from '../../../src/base/text/plain-text.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import type { EventWords, Names } from './event-words.ts'

/** Without `about`, the event is about the partition, group and transactional id that it contains. */
export type Described = Omit<EventWords, 'about'> & { readonly about?: readonly string[] }

/**
 * An event that is never listed, because another event says the same, or only checkers need it. `trial diff` may still
 * have to name it.
 */
export interface Unlisted {
  readonly unlisted: () => string
}

export const unlisted = (text: () => string): Unlisted => ({ unlisted: text })

/** A sentence for each kind of observation in `O`. `incarnation`: how often the process has started before. */
export type WordsFor<O extends Observation> = {
  readonly [K in O['kind']]: (
    event: Extract<O, { readonly kind: K }>,
    names: Names,
    incarnation: number,
  ) => Described | Unlisted
}

export interface PartitionRef {
  readonly topic: string
  readonly partition: number
}

const LONGEST_NAME = 60
const LONGEST_LABEL = 24
/** Tabs, line breaks, and halves of a surrogate pair, which cannot be written as UTF-8. */
const LINE_BREAK_OR_HALF = /[\t\n\u2028\u2029]|\p{Surrogate}/gu

/** A name or key chosen by users: on one line, its control characters visible, and shortened if very long. */
export const shown = (name: string): string => shownWithin(name, LONGEST_NAME)

/** Like `shown`, with another limit. */
export function shownWithin(name: string, longest: number): string {
  const text = showInvisible(name).replace(LINE_BREAK_OR_HALF, codeOf)
  return text.length > longest ? `${text.slice(0, longest - 1).replace(/\p{Surrogate}$/u, '')}…` : text
}

/** The first candidate that fits into the diagram. If none does, the last is cut. */
export function label(...candidates: readonly string[]): string {
  const fitting = candidates.find(text => text.length <= LONGEST_LABEL)
  return fitting ?? `${candidates.at(-1)!.slice(0, LONGEST_LABEL - 1)}…`
}

export const partitionNameOf = ({ topic, partition }: PartitionRef): string => partitionName(topic, partition)

/** Partitions in one piece for each topic: `orders-0, 1, 2; payments-0`. */
export function partitionList(partitions: readonly PartitionRef[]): string {
  const byTopic = new Map<string, number[]>()
  for (const { topic, partition } of partitions) byTopic.set(topic, [...(byTopic.get(topic) ?? []), partition])
  return [...byTopic].map(([topic, indexes]) => `${topic}-${indexes.sort((a, b) => a - b).join(', ')}`).join('; ')
}

/** Kafka's own topics, such as `__consumer_offsets`. */
export const isInternal = (topic: string): boolean => topic.startsWith('__')

/** `offset 4`, `offsets 4-7`; `last` is included. */
export function offsets(first: number, last: number): string {
  return first === last ? `offset ${first}` : `offsets ${first}-${last}`
}

export { count } from '../../../src/base/text/words.ts'

/** Hosts of brokers or controllers: `broker-1, broker-3`, or `no broker`. */
export function hosts(ids: readonly number[], names: Names): string {
  return ids.map(id => names.host(id)).join(', ') || 'no broker'
}
