/** Learns which stores a service needs, and which of its keys in Redis are results. */
import { isStoreName, STORE_NAMES, type StoreName } from '../../service/definition/stores.ts'
import { idsIn } from '../../service/traces.ts'
import { quoted } from '../config-text.ts'
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import { syncsEverySecond } from '../find-stores.ts'
import { isReading, named, workingTopics } from '../progress.ts'
import type { FoundService } from '../survey.ts'
import { protocolOf } from './connections-learner.ts'

export function withStores(service: FoundService, draft: Draft, names: readonly StoreName[]): Draft {
  const added = names.filter(name => draft.stores?.[name] === undefined)
  const fieldsOf = (name: StoreName) =>
    name === 'redis' && syncsEverySecond(service) ? { appendfsync: "'everysec'" } : {}
  const stores = Object.fromEntries(added.map(name => [name, { migrations: [], fields: fieldsOf(name) }]))
  return added.length === 0 ? draft : { ...draft, stores: { ...draft.stores, ...stores } }
}

/** Those for which `env` or `ports` stand. */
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

/** The patterns of the keys that hold the ids of these records, and are no claims. */
function patternsOf({ keys, claims }: Observed, records: Observed['records']): readonly string[] {
  const own = keys.filter(({ text }) => records.some(({ id }) => idsIn(text).has(id)))
  const places = [...new Set(own.map(({ place }) => place))].filter(place => !claims.has(place))
  return places.map(place => place.replace(/^key /, ''))
}

/** Comes after the learner of records. Keys count only for a topic whose records leave nothing else. */
export const resultKeysLearner: Learner = {
  propose(draft: Draft, observed: Observed): Proposal | undefined {
    const redis = draft.stores?.redis
    if (redis === undefined || 'results' in redis.fields || !isReading(observed)) return undefined
    const working = workingTopics(observed)
    const idle = observed.records.filter(({ topic }) => !working.includes(topic))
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
    const patterns = patternsOf(observed, observed.records)
    const [counted, others] = [true, false].map(is => patterns.filter(one => results.includes(quoted(one)) === is))
    return {
      assumes: [
        ...(counted!.length > 0 ? [`results   keys ${named(counted!)}: take out those that are claims or caches`] : []),
        ...(others!.length > 0
          ? [`unchecked keys ${named(others!)}: if they are results, name them in \`redis\``]
          : []),
      ],
    }
  },
}
