/**
 * Looks up the role and settings of each sink, which is a table, topic or HTTP endpoint that gets a service's side
 * effects. They come from `sinks` in the definition.
 */
import { masked } from '../../base/secrets/secrets.ts'
import { withoutTokens } from '../../base/secrets/url-tokens.ts'
import { hostOf, parseSink, type SinkName, sinkName } from '../../base/names/sink-name.ts'
import { isStreamsTopic } from '../../base/names/streams-topics.ts'
import { maskedHost, revealedHost } from '../hosting/secrets/host-masks.ts'
import type { SinkDefinition } from './sink-definition.ts'
import type { ResolvedService } from './resolved-service.ts'
import { expectsFailures } from '../../config/expected-failure.ts'

export interface Sink extends SinkName, Required<SinkDefinition> {
  /** The key in `sinks` that names it. */
  readonly entry: string | undefined
}

/** What runs without faults have shown about the sinks. */
export interface KnownSinks {
  /** The sinks that the baseline wrote. */
  readonly used: readonly string[]
  /** HTTP endpoints, with `*` for each segment of a path that differs from call to call. */
  readonly endpoints: readonly string[]
  /** For each feed or route, the result sinks that its ids have reached. */
  readonly usedBy?: Readonly<Record<string, readonly string[]>>
  /** Topics that may be dead-letter topics. The trial is checked as if they were, and cannot be valid. */
  readonly topicsWithoutRole?: readonly string[]
}

type WithSinks = Pick<ResolvedService, 'sinks' | 'writes' | 'expectedFailures'>

export class Sinks {
  private readonly definition: WithSinks
  private readonly known: KnownSinks | undefined
  private readonly sinks = new Map<string, Sink>()

  constructor(definition: WithSinks, known?: KnownSinks) {
    this.definition = definition
    this.known = known
  }

  get expectsFailures(): boolean {
    return expectsFailures(this.definition)
  }

  of(sink: string): Sink {
    let found = this.sinks.get(sink)
    if (found === undefined) {
      const entry = this.entryOf(sink)
      const given: SinkDefinition = entry === undefined ? {} : this.definition.sinks[entry]!
      const usualRole = this.known?.topicsWithoutRole?.includes(sink) ? 'dead-letter' : 'result'
      const { role = usualRole, optional = false, ignore = [], delivery = 'exactly-once', allowed = [] } = given
      this.sinks.set(sink, (found = { ...parseSink(sink), entry, role, optional, ignore, delivery, allowed }))
    }
    return found
  }

  /** Whether the work on a record may end in this topic, although a service reads it and `sinks` does not list it. */
  isFinal(topic: string): boolean {
    const { usedBy = {}, topicsWithoutRole = [] } = this.known ?? {}
    return [topicsWithoutRole, ...Object.values(usedBy)].some(sinks => sinks.includes(topic))
  }

  /**
   * Returns the endpoint, such as `POST http://host/orders/*`, to which a call belongs. Other sinks stay as they are.
   */
  endpointOf(sink: string): string {
    const { kind, entry } = this.of(sink)
    const { endpoints = [] } = this.known ?? {}
    if (kind !== 'call' || endpoints.includes(sink)) return sink
    // Calls that have settings of their own must not be merged with others.
    if (entry !== undefined && entry !== hostOf(sink)) return entry
    return endpoints.find(endpoint => matchesEndpoint(endpoint, sink)) ?? sink
  }

  /** Returns the sink's entry in `sinks` with these further settings, as source text that a hint can suggest. */
  line(sink: string, more: SinkDefinition): string {
    const { entry: given = sink, optional, ignore, delivery, allowed } = this.of(sink)
    // The entry of a host would also accept the same at its other endpoints.
    const entry = sinkPattern(given === hostOf(sink) ? sink : given)
    const lists = { ignore: [...ignore, ...(more.ignore ?? [])], allowed: [...allowed, ...(more.allowed ?? [])] }
    const fields = Object.entries(lists).flatMap(([field, names]) =>
      names.length === 0 ? [] : `${field}: [${[...new Set(names)].map(quoted).join(', ')}]`,
    )
    if ((more.delivery ?? delivery) === 'at-least-once') fields.unshift("delivery: 'at-least-once'")
    if (more.optional ?? optional) fields.unshift('optional: true')
    if (more.role !== undefined) return `${quoted(entry)}: { role: '${more.role}' }`
    return `${quoted(entry)}: ${fields.length === 0 ? '{}' : `{ ${fields.join(', ')} }`}`
  }

  private entryOf(sink: string): string | undefined {
    const entries = Object.keys(this.definition.sinks)
    const longestFirst = entries.filter(entry => matchesEntry(entry, sink)).sort((a, b) => b.length - a.length)
    return entries.includes(sink) ? sink : longestFirst[0]
  }
}

const quoted = (text: string): string => `'${text.replace(/['\\]/g, '\\$&')}'`

/** Split at slashes, a call begins with its method and scheme, and an empty segment. */
const HOST_SEGMENT = 2

/**
 * The name by which a definition can refer to a sink. A call has `*` for each segment of its path that is secret, or
 * that may be a token in another run. A secret host has a mask instead, because `*` would match every host.
 */
export function sinkPattern(sink: string): string {
  if (parseSink(sink).kind !== 'call') return sink
  const segments = withoutTokens(sink)
    .split('/')
    .map((segment, at) =>
      at === HOST_SEGMENT ? maskedHost(segment) : at > HOST_SEGMENT && masked(segment) !== segment ? '*' : segment,
    )
  const isShown = (): boolean => masked(segments.join('/')) === segments.join('/')
  // Plain words may be secret together, as the path of `WEBHOOK_URL` is.
  for (let at = segments.length - 1; at > HOST_SEGMENT && !isShown(); at--) segments[at] = '*'
  return segments.join('/')
}

/** Whether a column is this one, or a field below it. */
export const isWithin = (column: string, parent: string): boolean =>
  column === parent || column.startsWith(`${parent}.`) || column.startsWith(`${parent}[]`)

export function matchesEndpoint(pattern: string, endpoint: string): boolean {
  const wanted = pattern.split('/')
  const given = endpoint.split('/')
  const matches = (segment: string, at: number): boolean =>
    segment === '*' ||
    segment === given[at] ||
    (at === HOST_SEGMENT && revealedHost(segment) === revealedHost(given[at]!))
  return wanted.length === given.length && wanted.every(matches)
}

/** Whether an entry of `sinks` names this sink. It may leave out the schema of a table, and its SQLite file. */
function matchesEntry(entry: string, sink: string): boolean {
  const wanted = parseSink(entry)
  const given = parseSink(sink)
  if (wanted.kind !== given.kind || ['topic', 'key', 'file'].includes(given.kind)) return false
  if (given.kind === 'call') return entry === hostOf(sink) || matchesEndpoint(entry, sink)
  const [name, whole] = [wanted.name, given.name].map(text => text.replaceAll('"', '').toLowerCase())
  const table = whole!.split(' in ')[0]!
  return [whole, table, `public.${table}`, table.slice(table.indexOf('.') + 1)].includes(name)
}

/** The topics of `writes` that `sinks` gives no other role than `result`. */
export function resultTopicsOf(definition: WithSinks): readonly string[] {
  const sinks = new Sinks(definition)
  return definition.writes.flatMap(({ name }) => (sinks.of(sinkName('topic', name)).role === 'result' ? name : []))
}

/**
 * Whether a topic is internal to Kafka, to Kafka Streams, which keeps its state and intermediate records there, or to
 * Faust, which elects its leader by the assignment of an empty topic.
 */
export const isOwnTopic = (name: string, groups: Iterable<string>): boolean =>
  name.startsWith('__') || name.endsWith('-__assignor-__leader') || isStreamsTopic(name, groups)

export function namedDeadLetters(definition: WithSinks, names: readonly string[]): readonly string[] {
  const sinks = new Sinks(definition)
  return names.filter(name => sinks.of(name).role === 'dead-letter')
}
