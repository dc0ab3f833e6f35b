/**
 * Proposes the `sinks` of the config that `trial init` writes: the tables, topics and endpoints that receive a
 * service's side effects. It sets a role only if that is beyond doubt, and otherwise leaves it to the user.
 */
import { isDeepStrictEqual } from 'node:util'
import { isSqlFile } from '../base/files/file-names.ts'
import { STORE_NAMES, STORES } from '../service/definition/stores.ts'
import type { SinkRole } from '../../checkers/sinks.ts'
import { masked } from '../base/secrets/secrets.ts'
import { hostOf, isSameSink, parseSink, sinkName } from '../base/names/sink-name.ts'
import { without } from '../base/without.ts'
import type { SinkDefinition } from '../service/definition/sink-definition.ts'
import { sinkPattern } from '../service/definition/sinks.ts'
import { idsIn, withoutIds } from '../service/side-effects.ts'
import { mayHoldRefusals, namesDeadLetters, suggestsDeadLetters } from '../base/names/dead-letter-names.ts'
import { deadLetterTablesIn, deadLetterTopicsIn, topicSettingsIn } from './dead-letters.ts'
import type { Draft, Observed, ObservedRecord } from './draft.ts'
import { loginsIn } from './logins.ts'
import { ProgramCode } from './parsers/code/program-code.ts'
import { named } from './progress.ts'
import { isBelow, type Project } from './project/project.ts'
import { relayedTopics } from './relayed-topics.ts'

interface SinkEvidence {
  readonly project: Project
  /** The source files of the service. */
  readonly files: readonly string[]
  /** The sinks that got the service's results. The list is empty if the service may have rejected its records. */
  readonly results: readonly string[]
  /** The sinks in which the service has only reported that it rejects the records. */
  readonly failures?: readonly string[]
  /** The sinks that a try has shown to get rejected records. */
  readonly refusalSinks?: readonly string[] | undefined
  /** The topics that the service reads, in addition to the feeds. */
  readonly reads: readonly string[]
  /** Further sinks that are known to exist. */
  readonly known: readonly string[]
  readonly observed: Observed | undefined
}

const OR_RESULT = 'If that is a result, write {} for it'

const topicSink = (topic: string): string => sinkName('topic', topic)
const isTopic = (sink: string): boolean => parseSink(sink).kind === 'topic'

export const sinksOf = ({ sideEffects }: ObservedRecord): readonly string[] =>
  sideEffects.map(({ sink, seeded }) => seeded?.sink ?? sink)

/** A topic that the service also reads is no result. If a retry topic counted as one, a later loss would be hidden. */
export const resultsIn = ({ records, written, topics }: Observed): readonly string[] => [
  ...records.flatMap(sinksOf),
  ...written.filter(sink => ![...topics.reads].map(topicSink).includes(sink)),
]

export function withSinks(draft: Draft, evidence: SinkEvidence): Draft {
  const reads = [...draft.feeds.map(({ topic }) => topic), ...evidence.reads]
  const isRead = (sink: string): boolean => reads.map(topicSink).includes(sink)
  const { observed, failures = [] } = evidence
  const refusalSinks = (evidence.refusalSinks ?? []).map(entryOf)
  const { certain: logins = [], possible = [] } = observed ? loginsIn(observed) : {}
  // A login before the first input is no result, and needs no role.
  const possibleLogins = possible.filter(sink => evidence.results.includes(sink))
  // A dead-letter topic keeps its role even if some records got there.
  const ends = evidence.results
    .filter(sink => !(isTopic(sink) && namesDeadLetters(sink)) && ![...logins, ...possibleLogins].includes(sink))
    .map(entryOf)
  // A sink such as `orders.rejected` is a result only if the service accepts some records.
  const { records = [] } = observed ?? {}
  const areAllRefused = records.length > 0 && records.every(one => one.isFiltered || sinksOf(one).some(mayHoldRefusals))
  const isRejected = (areAllRefused || ends.every(mayHoldRefusals)) && !reads.every(suggestsDeadLetters)
  const results = isRejected ? ends.filter(sink => !mayHoldRefusals(sink)) : ends
  // A topic such as `payment.failed` that the service reads is an ordinary input.
  const deadLetters = candidates(draft, evidence, reads).filter(sink =>
    isRead(sink) ? namesDeadLetters(sink) && !reads.every(namesDeadLetters) : suggestsDeadLetters(sink),
  )
  // Some topics are only in `writes` so that they exist. Without a role they are results, which must get a record.
  const unused = results.length === 0 ? [] : draft.writes.map(topicSink).filter(sink => !isRead(sink))

  const taken: string[] = []
  const take = (names: readonly string[]): readonly string[] =>
    names.toSorted().filter(sink => {
      const isNew = !taken.some(other => (isTopic(sink) ? other === sink : isSameSink(other, sink)))
      taken.push(sink)
      return isNew && isWritable(sink, draft)
    })
  const sinks: Record<string, SinkRole> = {}
  for (const sink of take(results)) sinks[sink] = refusalSinks.includes(sink) ? 'dead-letter' : 'result'
  for (const sink of take(deadLetters.filter(namesDeadLetters))) sinks[sink] = 'dead-letter'
  for (const sink of take(logins.map(endpointOf))) sinks[sink] = 'bookkeeping'
  const relayed = observed === undefined ? [] : relayedTopics(observed)
  let next = withRelays(
    { ...draft, sinks },
    relayed.filter(topic => sinks[topic] === 'result'),
  )
  const propose = (names: readonly string[], role: SinkRole, saw: (sink: string) => string): void => {
    for (const sink of take(names)) next = withProposedSink(next, sink, { role }, saw)
  }
  propose(
    deadLetters,
    'dead-letter',
    sink =>
      `${sink} is named like dead letters. If it holds alerts, its role is 'bookkeeping'` +
      (isRejected && ends.includes(sink) ? ", and if it is a result, 'result'" : ''),
  )
  propose(unused, 'bookkeeping', sink => `without faults, ${sink} got no record, and may be for retries or alerts`)
  propose(possibleLogins.map(endpointOf), 'bookkeeping', sink => `${sink} returned a credential, as a login does`)
  const unlisted = (observed?.unlisted ?? []).filter(sink => !observed!.claims.has(sink))
  propose(unlisted, 'bookkeeping', sink => `input changes ${sink}, as it would a cache, a limit or a log. ${OR_RESULT}`)
  const reached = [...(observed?.written ?? []), ...(observed?.process?.writes.map(topicSink) ?? [])].map(entryOf)
  const rejections = [
    ...failures.map(entryOf),
    ...(isRejected ? ends.filter(mayHoldRefusals) : []),
    ...reached.filter(sink => deadLetters.includes(sink)),
  ]
  const rejectingSinks = [...new Set(rejections)].filter(
    sink => results.length === 0 && !isRead(sink) && !(sink in sinks) && isWritable(sink, draft),
  )
  return { ...next, rejectingSinks, ...(refusalSinks.length > 0 && { refusalSinks }) }
}

/** A try may have proposed `delivery` for a topic before its relay was recognized. */
function withRelays(draft: Draft, relayed: readonly string[]): Draft {
  const proposed = Object.entries(draft.proposedSinks ?? {}).flatMap(([sink, one]) => {
    const settings = relayed.includes(sink) ? without(one.settings, ['delivery']) : one.settings
    return Object.keys(settings).length === 0 ? [] : [[sink, { ...one, settings }] as const]
  })
  return {
    ...draft,
    relayedTopics: relayed,
    ...(draft.proposedSinks && { proposedSinks: Object.fromEntries(proposed) }),
  }
}

/** Gives the dead-letter topics in `writes` their role before a try, which would otherwise wait for results there. */
export function withDeadLetterRoles(draft: Draft): Draft {
  const topics = draft.writes.map(topicSink).filter(sink => namesDeadLetters(sink) && isWritable(sink, draft))
  const roles = Object.fromEntries(topics.map(sink => [sink, 'dead-letter'] as const))
  return topics.length === 0 ? draft : { ...draft, sinks: { ...roles, ...draft.sinks } }
}

/**
 * Adds settings to those that are proposed for a sink, unless the config already has them or must not name the sink.
 * @param saw gets the name of the sink in the config
 */
export function withProposedSink(
  draft: Draft,
  sink: string,
  given: SinkDefinition,
  saw: (sink: string) => string,
): Draft {
  const entry = parseSink(sink).kind === 'call' ? endpointOf(sink) : entryOf(sink)
  const { sinks = {}, proposedSinks = {}, relayedTopics: relayed = [] } = draft
  const before = proposedSinks[entry]
  const merged = { ...before?.settings, ...(relayed.includes(entry) ? without(given, ['delivery']) : given) }
  // A role leaves nothing for other settings to excuse.
  const settings = merged.role === undefined ? merged : { role: merged.role }
  const isNeeded = (sinks[entry] ?? 'result') === 'result' && !isDeepStrictEqual(settings, before?.settings ?? {})
  if (!isNeeded || !isWritable(entry, draft)) return draft
  const seen = before === undefined || before.saw.includes(saw(entry)) ? before?.saw : `${before.saw}; ${saw(entry)}`
  return { ...draft, proposedSinks: { ...proposedSinks, [entry]: { settings, saw: seen ?? saw(entry) } } }
}

/**
 * Tells whether a sink may be named in the config. A name with an id changes in each trial, and a host may be secret.
 */
const isWritable = (sink: string, { written }: Draft): boolean =>
  idsIn(sink).size === 0 &&
  !sink.includes('{id}') &&
  written.text(sink) === sink &&
  (parseSink(sink).kind !== 'call' || masked(sink) === sink)

/**
 * Names the endpoint of an HTTP call. An entry for the whole host would also hold for its other endpoints.
 */
const endpointOf = (call: string): string =>
  withoutIds(sinkPattern(call))
    .split('/')
    .map((segment, at) => (at > 2 && segment.includes('{') ? '*' : segment))
    .join('/')

/**
 * Returns the key of a sink in `sinks`. An HTTP call is named by its host, since paths vary. A table's name loses any
 * suffix that names its database file or the change of a seeded row.
 */
function entryOf(sink: string): string {
  const { kind, name } = parseSink(sink)
  return kind === 'table' || kind === 'collection' ? sinkName(kind, name.replace(/ (?:in |\().*/, '')) : hostOf(sink)
}

/** Returns the topics, tables and collections that the service may write. */
function candidates(draft: Draft, { project, files, known }: SinkEvidence, reads: readonly string[]) {
  const { postgres, sqlite, stores = {}, written } = draft
  const withTables = STORE_NAMES.filter(name => STORES[name].holds !== 'keys').map(name => stores[name])
  const databases = [postgres, sqlite, ...withTables].filter(database => database !== undefined)
  const paths = databases.flatMap(({ migrations }) => migrations).filter(one => typeof one === 'string')
  const migrations = project.files.filter(file => paths.some(path => isBelow(path, file)))
  const scripts = migrations.filter(isSqlFile).map(file => project.text(file) ?? '')
  const env = Object.entries(draft.env).map(([name, value]) => [name, written.setting(name, value)] as const)
  const topics = [
    ...draft.writes,
    ...reads,
    ...deadLetterTopicsIn(new ProgramCode(project, files), [...env, ...topicSettingsIn(project, draft.cwd)], reads),
  ]
  return [
    ...topics.map(topicSink),
    ...known.filter(sink => !['call', 'key'].includes(parseSink(sink).kind)).map(entryOf),
    ...(databases.length > 0 ? deadLetterTablesIn(new ProgramCode(project, [...files, ...migrations]), scripts) : []),
  ]
}

/** Returns lines that tell the user which settings weaken the check. */
export function sinkAssumptions({ sinks = {}, relayedTopics: relayed = [], refusalSinks = [] }: Draft) {
  const line = (names: readonly string[], label: string, text: string): readonly string[] =>
    names.length === 0 ? [] : [`${label} ${named(names)}: ${text}`]
  const withRole = (role: SinkRole) => Object.keys(sinks).filter(sink => sinks[sink] === role)
  const tried = withRole('dead-letter').filter(sink => refusalSinks.includes(sink))
  const byName = withRole('dead-letter').filter(sink => !tried.includes(sink))
  return [
    ...line(byName, 'guessed  ', 'for dead letters, by name. A record there needs no result; check `sinks`'),
    ...line(
      tried,
      'guessed  ',
      `for dead letters, since a record without any known field gets there too. ${OR_RESULT}`,
    ),
    ...line(withRole('bookkeeping'), 'unchecked', 'a login, since it returns `access_token`'),
    ...relayed.map(sink => `accepts   equal copies in ${sink}, because a relay sends stored rows at least once`),
  ]
}
