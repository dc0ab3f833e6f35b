/**
 * Turns a validated service definition into a `ResolvedService`. Only this file gives a meaning to an absent field, so
 * later code needs no defaults.
 */
import { parseSink } from '../../base/names/sink-name.ts'
import type { ServiceDefinition } from './definition.ts'
import type { ResolvedService } from './resolved-service.ts'
import { resolveConditions } from './resolve-conditions.ts'

const RECORDS = [20, 60] as const
/** There are fewer requests if there are feeds too, so that such a trial does not take twice as long. */
const REQUESTS_BESIDE_RECORDS = [10, 30] as const
const CALLS = [60, 120] as const

/** Whether calls of the API and generated operations, which need no side effect, are the only checked input. */
export const hasOnlyCalls = ({
  api,
  generator,
  feeds = [],
  requests = [],
  entities = [],
}: Partial<ServiceDefinition>): boolean =>
  (api ?? generator) !== undefined &&
  entities.length === 0 &&
  [...feeds, ...requests].every(({ checked }) => checked === false)

export const usesDefaultCheck = (given: Partial<ServiceDefinition>): boolean =>
  !hasOnlyCalls(given) && given.defaultCheck !== false

/** Whether the input must contain its ids. Faults on real processes are aimed by these ids, whatever the check is. */
export const followsIds = (given: ServiceDefinition): boolean => usesDefaultCheck(given) || given.command !== undefined

export function resolveService(given: ServiceDefinition): ResolvedService {
  const { feeds, records, sinks = {}, allowed = [], requires = ['read-stays'] } = given
  const resolvedConditions = resolveConditions(given)
  const statedResults = Object.keys(sinks).filter(name => sinks[name]!.role === 'result')
  return {
    ...given,
    ...declaredBySinks(given),
    ...(statedResults.length > 0 && { statedResults }),
    resolvedConditions,
    ordered: resolvedConditions.ordered,
    sinks: Object.fromEntries(
      Object.entries(sinks).map(([name, one]) => [name, { ...one, role: one.role ?? 'result' }]),
    ),
    inputCounts: {
      records: records ?? RECORDS,
      requests: records ?? (feeds.length > 0 ? REQUESTS_BESIDE_RECORDS : RECORDS),
      calls: records ?? CALLS,
    },
    defaultCheck: usesDefaultCheck(given),
    requires,
    // Whoever accepts lost records also accepts those that a new group skips.
    allowed: allowed.includes('never-handled') ? [...allowed, 'skipped-by-new-group'] : allowed,
  }
}

/** Adds the topics of `sinks` to `writes`, and its key patterns to `redis.results`, so users need not repeat them. */
function declaredBySinks({
  sinks = {},
  writes = [],
  redis,
}: ServiceDefinition): Pick<ResolvedService, 'writes' | 'redis'> {
  const declared = Object.keys(sinks).map(parseSink)
  const topics = declared.filter(({ kind, name }) => kind === 'topic' && !writes.some(topic => topic.name === name))
  const keys = declared.flatMap(({ kind, name }) => (kind === 'key' ? name : []))
  const given = redis === true ? {} : redis
  return {
    writes: [...writes, ...topics.map(({ name }) => ({ name }))],
    ...(given && keys.length > 0 && { redis: { ...given, results: [...new Set(keys.concat(given.results ?? []))] } }),
  }
}
