/**
 * Groups the steps (input records and requests) of a trial into the sequences whose order key-order.ts checks. The
 * records of a key are ordered by their offsets. Among the requests about one entity, such as an order or an account, a
 * request precedes another if it was acknowledged before the other was sent.
 */
import type { SentRequest } from '../../../../workloads/user/scripts/sent-request.ts'
import { groupBy } from '../../../base/group-by.ts'
import type { Json } from '../../../history/operation.ts'
import { orderedFeedsOf, orderedRoutesOf, type WithFeeds } from '../../definition/feeds/options.ts'
import { fieldsOfSample, SHARED_NUMBERS } from '../../definition/feeds/samples/sample-fields.ts'
import { loadedSamplesOf } from '../../definition/feeds/samples/sampled-input.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { FIRST_ENTITY, hasNumber } from '../../definition/variants/field-values.ts'
import type { FinishedTrial } from '../../../../workloads/user/scripts/finished-trial.ts'
import type { ServiceRecord } from '../../record/service-record.ts'

export interface OrderedStep {
  readonly id: number
  /** The key of a record, or the name of a request's entity. It is empty if that entity is not known. */
  readonly key: string
  /** The offset of a record, or the index in the history at which a request was sent. */
  readonly from: number
  /** The offset of a record, or the index at which a request was acknowledged. It is infinite without a 2xx. */
  readonly until: number
  /** The topic, partition and offset of a record. */
  readonly position?: { readonly topic: string; readonly partition: number; readonly offset: number }
  /** The route of a request. */
  readonly route?: string
}

/** The steps of one key or entity, sorted by `from`. */
export type Sequence = readonly OrderedStep[]

/** Whether `one` must take effect before `other`. Of two concurrent requests, neither precedes the other. */
export const precedes = (one: OrderedStep, other: OrderedStep): boolean => one.until < other.from

/** Returns the feed or the route of each step, by its id. A copy in another feed does not change it. */
export function sourcesOfSteps({ feeds }: WithFeeds, { input, log }: ServiceRecord): ReadonlyMap<number, string> {
  const sources = new Map(input.requests.map(({ id, route }) => [id, route]))
  for (const [name, records] of Object.entries(feeds.length === 0 ? {} : log)) {
    const topic = name.slice(0, name.lastIndexOf('-'))
    for (const { id } of feeds.some(feed => feed.name === topic) ? records : [])
      if (typeof id === 'number' && !sources.has(FIRST_ID + id)) sources.set(FIRST_ID + id, topic)
  }
  return sources
}

/** Returns the records of each key in the ordered feeds. A record that is in the log twice counts once. */
export function recordSequences(
  definition: WithFeeds,
  log: FinishedTrial['log'],
  brokenIds: ReadonlySet<number>,
): readonly Sequence[] {
  const topics = new Set(orderedFeedsOf(definition).map(({ name }) => name))
  const seen = new Set(brokenIds)
  const byKey = new Map<string, OrderedStep[]>()
  for (const [name, records] of Object.entries(topics.size === 0 ? {} : log)) {
    const dash = name.lastIndexOf('-')
    const topic = name.slice(0, dash)
    const partition = Number(name.slice(dash + 1))
    for (const { id, key, offset } of topics.has(topic) ? records : []) {
      if (typeof id !== 'number' || typeof key !== 'string' || seen.has(FIRST_ID + id)) continue
      seen.add(FIRST_ID + id)
      const ofKey = byKey.get(`${name} ${key}`) ?? []
      byKey.set(`${name} ${key}`, ofKey)
      ofKey.push({ id: FIRST_ID + id, key, from: offset, until: offset, position: { topic, partition, offset } })
    }
  }
  return [...byKey.values()].filter(({ length }) => length > 1)
}

/** Returns the requests of each entity. Requests without a known entity count only if `ordered` names their route. */
export function requestSequences(definition: WithFeeds, { history, input }: ServiceRecord): Sequence[] {
  const historyIndexes = (type: string): ReadonlyMap<Json | undefined, number> =>
    new Map(
      history.flatMap(one => (one.f === 'request' && one.type === type ? [[(one.value as Json[])[1], one.index]] : [])),
    )
  const requests = input.requests
  if (requests.length === 0) return []
  const sent = historyIndexes('invoke')
  const acknowledged = historyIndexes('ok')
  const orderedRoutes = orderedRoutesOf(definition)
  const isEntity = entityNumberTest(definition)
  const steps = requests.flatMap(request => {
    const { id, route } = request
    const { entity, key } = entityOf(request, isEntity)
    const from = sent.get(id)
    if (from === undefined || (key === '' && !orderedRoutes.includes(route))) return []
    return { entity, id, key, route, from, until: acknowledged.get(id) ?? Infinity }
  })
  steps.sort((a, b) => a.from - b.from)
  return [...groupBy(steps, ({ entity }) => entity).values()].filter(({ length }) => length > 1)
}

/** Matches a number of seven digits, with the rest of the word that contains it. */
const NUMBERED_WORD = /(?<![a-z\d-])(?:[a-z\d-]{0,60}?[a-z-])?(?<!\d\.)(\d{7})(?!\d)[a-z\d-]*/gi

/**
 * Returns a test for the numbers that identify entities. Input variants and `shared` of samples put the number of an
 * entity into the fields that its requests share. A number that the user has written, such as a large amount in a
 * sample, names no entity.
 */
function entityNumberTest({ requests = [] }: WithFeeds): (number: number) => boolean {
  const samples = requests.flatMap(request => loadedSamplesOf(request)?.samples ?? [])
  const written = samples.flatMap(sample => [...fieldsOfSample(sample).values()]).join(' ')
  const mayShare = samples.length > 0 || requests.some(({ vary }) => vary)
  return number => mayShare && number >= FIRST_ENTITY && number <= SHARED_NUMBERS[2] && !hasNumber(written, number)
}

/** Returns the entity of a request: its explicit key, or else the first entity number in its body, path or headers. */
function entityOf({ key, path, headers, body }: SentRequest, isEntity: (number: number) => boolean) {
  if (key !== undefined) return { entity: `key ${key}`, key }
  const words = [...[body, path, ...Object.values(headers)].join(' ').matchAll(NUMBERED_WORD)]
  const [word = '', number = ''] = words.find(([, digits]) => isEntity(Number(digits))) ?? []
  return { entity: number, key: word }
}
