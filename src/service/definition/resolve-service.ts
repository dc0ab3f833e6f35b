/** Resolves a checked definition. Only this step gives a meaning to an absent field, and to `strict`. */
import { parseSink } from '../../base/sink-name.ts'
import type { ServiceDefinition } from './definition.ts'
import type { ResolvedService } from './resolved-service.ts'
import { resolveConditions } from './resolve-conditions.ts'

const RECORDS = [20, 60] as const
/** Fewer, so that a trial with both kinds of input does not take twice as long. */
const REQUESTS_BESIDE_RECORDS = [10, 30] as const
const CALLS = [60, 120] as const

/** The calls of an API need no side effect, so the default check needs other input. */
export const hasOnlyCalls = ({ api, feeds = [], requests = [], entities = [] }: Partial<ServiceDefinition>): boolean =>
  api !== undefined && entities.length === 0 && [...feeds, ...requests].every(({ checked }) => checked === false)

/** Before `strict` existed, the mere presence of `sinks` asked for the strict check of the state. */
const checksState = (given: Partial<ServiceDefinition>): boolean =>
  given.sinks !== undefined || (given.strict === true && !hasOnlyCalls(given))

export const usesDefaultCheck = (given: Partial<ServiceDefinition>): boolean =>
  !hasOnlyCalls(given) && (given.defaultCheck ?? (given.check === undefined || checksState(given)))

/** The faults of a real process are aimed by the ids of records, whatever the check is. */
export const followsIds = (given: ServiceDefinition): boolean => usesDefaultCheck(given) || given.command !== undefined

export function resolveService(given: ServiceDefinition): ResolvedService {
  const { feeds, records, sinks = {}, allowed = [], requires = ['read-stays'] } = given
  const { conditions = given.strict === true ? {} : undefined } = given
  const resolvedConditions = resolveConditions({ ...given, ...(conditions && { conditions }) })
  const [hasState, defaultCheck] = [checksState(given), usesDefaultCheck(given)]
  return {
    ...given,
    ...declaredBySinks(given),
    ...(conditions && { conditions }),
    resolvedConditions,
    ordered: resolvedConditions.ordered,
    strict: conditions !== undefined && (hasState || hasOnlyCalls(given)),
    severities: {
      wrongState: hasState ? 'failure' : 'warning',
      wrongTime: hasState && conditions !== undefined ? 'failure' : 'warning',
      suspectBaseline: hasState ? 'unknown' : 'warning',
    },
    roles: hasState ? 'declared' : 'guessed',
    sinks: Object.fromEntries(
      Object.entries(sinks).map(([name, one]) => [name, { ...one, role: one.role ?? 'result' }]),
    ),
    inputCounts: {
      records: records ?? RECORDS,
      requests: records ?? (feeds.length > 0 ? REQUESTS_BESIDE_RECORDS : RECORDS),
      calls: records ?? CALLS,
    },
    defaultCheck,
    requires,
    // Whoever accepts lost records also accepts those that a new group skips.
    allowed: allowed.includes('never-handled') ? [...allowed, 'skipped-by-new-group'] : allowed,
  }
}

/** A topic in `sinks` need not be in `writes`, nor a pattern of keys in `redis.results`. */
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
