/**
 * Learns for `trial init` which stores (Redis, MongoDB, MySQL) a service needs, and which Redis keys hold its results.
 */
import { isStoreName, STORE_NAMES, type StoreName } from '../../service/definition/stores.ts'
import { hasNumber } from '../../service/definition/variants/field-values.ts'
import { quoted } from '../config-text.ts'
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import { syncsEverySecond } from '../project/find-stores.ts'
import { hasSideEffects, isReading, named, workingTopics } from '../progress.ts'
import type { FoundService } from '../project/survey.ts'
import { protocolOf } from './connections-learner.ts'

export function withStores(service: FoundService, draft: Draft, names: readonly StoreName[]): Draft {
  const added = names.filter(name => draft.stores?.[name] === undefined)
  const fieldsOf = (name: StoreName) =>
    name === 'redis' && syncsEverySecond(service) ? { appendfsync: "'everysec'" } : {}
  const stores = Object.fromEntries(added.map(name => [name, { migrations: [], fields: fieldsOf(name) }]))
  return added.length === 0 ? draft : { ...draft, stores: { ...draft.stores, ...stores } }
}

/** Returns the stores that the draft's `env` or `ports` refer to. */
export const storesNamedIn = ({ env, ports }: Draft): readonly StoreName[] =>
  STORE_NAMES.filter(name => Object.values(env).includes(`{${name}}`) || Object.values(ports).includes(name))

export const storesLearner = (service: FoundService): Learner => ({
  prepare: draft => withStores(service, draft, storesNamedIn(draft)),
  propose(draft, { connections }) {
    const reached = connections.map(connection => protocolOf(connection) ?? '').filter(isStoreName)
    const next = withStores(service, draft, reached)
    return next === draft ? undefined : { draft: next, because: `with ${[...new Set(reached)].join(', ')}` }
  },
})

/** Returns the patterns of the Redis keys that hold these records' ids, except claims such as locks. */
function patternsOf({ keys, claims }: Observed, records: Observed['records']): readonly string[] {
  const keysWithIds = keys.filter(({ text }) =>
    records.some(({ id, entity = id }) => hasNumber(text, id) || hasNumber(text, entity)),
  )
  const places = [...new Set(keysWithIds.map(({ sink }) => sink))].filter(place => !claims.has(place))
  return places.map(place => place.replace(/^key /, ''))
}

/**
 * This learner is asked after the records are learned. Keys count as results only if a topic has no other side effect.
 */
export const resultKeysLearner: Learner = {
  propose(draft: Draft, observed: Observed): Proposal | undefined {
    const redis = draft.stores?.redis
    if (redis === undefined || 'results' in redis.fields || !isReading(observed)) return undefined
    const working = workingTopics(observed)
    const hasOtherResults = (topic: string): boolean =>
      observed.records.some(one => one.topic === topic && one.sample !== undefined && one.sideEffects.length > 0)
    // The cache of an entity must not become a result only because the service ignores one of its steps.
    const idle = observed.records
      .filter(({ topic }) => !working.includes(topic))
      .flatMap(one => (!hasOtherResults(one.topic) ? one : hasSideEffects(one) ? [] : { ...one, entity: undefined }))
    const patterns = patternsOf(observed, idle)
    if (patterns.length === 0) return undefined
    const fields = { ...redis.fields, results: `[${patterns.map(quoted).join(', ')}]` }
    return {
      draft: { ...draft, stores: { ...draft.stores, redis: { ...redis, fields } } },
      because: `with the keys ${named(patterns)} as results`,
    }
  },
  tell({ stores }: Draft, observed: Observed) {
    const results = stores?.redis?.fields['results'] ?? ''
    const counted = patternsOf(observed, observed.records).filter(one => results.includes(quoted(one)))
    return {
      assumes: counted.length > 0 ? [`results   keys ${named(counted)}: take out those that are claims or caches`] : [],
    }
  },
}
