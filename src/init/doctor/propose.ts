/**
 * Finds the lines that `trial init` would write or propose for a definition that the user has written or edited. It
 * makes a draft of the definition's topics and sinks, so that the code of `init` decides.
 */
import { relative, resolve, sep } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { ServiceWorkload } from '../../../workloads/kinds.ts'
import { sinkName } from '../../base/names/sink-name.ts'
import type { SinkDefinition } from '../../service/definition/sink-definition.ts'
import type { ResolvedService } from '../../service/definition/resolved-service.ts'
import { Sinks } from '../../service/definition/sinks.ts'
import { DEFINED_SERVICES, serviceIn } from '../../service/hosting/workload/define-service.ts'
import { hiddenBy, quoted, settingsCode, timesCode } from '../config-text.ts'
import type { Draft, DraftFeed, Observed } from '../draft.ts'
import { samplesText } from '../learners/samples-learner.ts'
import { unlistedTopics, workingTopics } from '../progress.ts'
import { ownFiles, serviceOfFile } from '../project/survey.ts'
import { triedWithLines, valuesIn } from '../propose-from-findings.ts'
import { resultsIn, withSinks } from '../propose-sinks.ts'
import { excuseOf } from '../proposed-lines.ts'
import { hasLooped } from '../repetitions.ts'
import { WrittenValues } from '../written-values.ts'
import { refusedAddresses } from './advice.ts'
import type { Examination } from './examine.ts'
import { checkoutOf } from './variables.ts'

/** A client that cannot send to one topic never gets to the next. */
const MAX_TOPIC_RUNS = 6

interface ProposedEntry {
  /** The field of the definition that gets the line, such as `sinks`. */
  readonly into: string
  readonly line: string
  readonly saw: string
  /** Completes the sentence "This line would hide ...". Absent if the line hides nothing. */
  readonly hides?: string
}

export interface Proposals {
  readonly lines: readonly ProposedEntry[]
  /** The verdict without faults once all lines are accepted, if a run has shown it. */
  readonly verdict?: Examination['verdict']
}

export async function proposalsFor(
  workload: ServiceWorkload,
  first: Examination,
  examine: (changed: ServiceWorkload) => Promise<Examination>,
): Promise<Proposals> {
  const { service, refusal } = first.observed
  if (service === undefined || refusal !== undefined || first.observed.records.length === 0) return { lines: [] }
  const { definition, folder } = service
  const given = draftOf(definition)
  const defined = DEFINED_SERVICES.get(workload)
  const examineWith = async (draft: Draft): Promise<Examination> => {
    if (defined === undefined || linesOf(draft, given, definition).length === 0) return first
    const { options, file } = defined
    const { feeds, writes = [], sinks } = options
    const changed = {
      ...options,
      writes: [...writes, ...added(draft, given).map(name => ({ name }))],
      sinks: { ...sinks, ...Object.fromEntries(entriesOf(draft, definition)) },
      ...(feeds && {
        feeds: await Promise.all(
          feeds.map(async feed => ({ ...feed, ...(await valuesIn(newFields(draft, given, feed.name).join())) })),
        ),
      }),
    }
    return examine(serviceIn(folder, changed, file))
  }
  let draft = given
  let { observed } = first
  for (let count = 0; count < MAX_TOPIC_RUNS; count++) {
    const topics = unlistedTopics(observed).filter(topic => !draft.writes.includes(topic))
    // A topic that has got records exists, and needs no second entry.
    const needed = topics.filter(
      one => !(observed.topics.writes.has(one) && sinkName('topic', one) in definition.sinks),
    )
    draft = { ...draft, writes: [...draft.writes, ...needed] }
    if (needed.every(topic => observed.topics.writes.has(topic))) break
    observed = (await examineWith(draft)).observed
  }
  // What is missing may follow from a refused connection, and no line must hide that.
  if (first.verdict !== 'valid' && refusedAddresses(observed).length > 0)
    return { lines: linesOf(draft, given, definition) }
  draft = withRoles(draft, observed, definition)
  if (first.verdict === 'valid') return { lines: linesOf(draft, given, definition) }
  const [last, tried] = await triedWithLines(draft, examineWith, one => (hasLooped(one.observed) ? [] : one.objections))
  return { lines: linesOf(last, given, definition), ...(tried !== first && { verdict: tried.verdict }) }
}

function draftOf({ name, entry = '', feeds, writes }: ResolvedService): Draft {
  const feedOf = ({ name: topic, filtered, times }: (typeof feeds)[number]): DraftFeed => ({
    topic,
    fields: {
      ...(Array.isArray(filtered) && { filtered: samplesText(filtered) }),
      ...(typeof times === 'object' && { times: timesCode(Object.entries(times)) }),
    },
  })
  const start = { name, entry, args: [], preload: [], cwd: '', env: {}, ports: {} }
  const topics = { feeds: feeds.map(feedOf), writes: writes.map(topic => topic.name) }
  return { ...start, ...topics, fields: {}, prelude: [], written: new WrittenValues([]) }
}

/** The user has decided the role of each sink that the definition lists. */
function withRoles(draft: Draft, observed: Observed, definition: ResolvedService): Draft {
  const { folder } = observed.service!
  const { root, project } = checkoutOf(folder)
  const inProject = (path: string): string => relative(root, resolve(folder, path)).replaceAll(sep, '/')
  const cwd = inProject(definition.cwd ?? '.')
  const files = draft.entry === '' ? [] : ownFiles(serviceOfFile(project, inProject(draft.entry), cwd))
  const { written, tables, topics } = observed
  const results = workingTopics(observed).length > 0 ? resultsIn(observed) : []
  const known = [...written, ...tables, ...[...topics.lookedUp].map(topic => sinkName('topic', topic))]
  const found = withSinks({ ...draft, cwd }, { project, files, results, reads: [...topics.reads], known, observed })
  const listed = new Sinks(definition)
  const isOpen = ([sink]: readonly [string, unknown]): boolean => listed.of(sink).entry === undefined
  const roles = Object.entries(found.sinks ?? {}).flatMap(([sink, role]) => {
    const saw = role === 'dead-letter' ? `${sink} is named like dead letters` : `${sink} returned \`access_token\``
    return role === 'result' ? [] : [[sink, { settings: { role }, saw }] as const]
  })
  const relays = (found.relayedTopics ?? [])
    .filter(sink => listed.of(sink).role === 'result' && listed.of(sink).delivery !== 'at-least-once')
    .map(
      sink => [sink, { settings: { delivery: 'at-least-once' }, saw: `a relay sends stored rows to ${sink}` }] as const,
    )
  const proposed = [...roles, ...Object.entries(found.proposedSinks ?? {})].filter(isOpen)
  return { ...draft, proposedSinks: Object.fromEntries([...proposed, ...relays]) }
}

const added = (draft: Draft, given: Draft): readonly string[] => draft.writes.slice(given.writes.length)

function newFields(draft: Draft, given: Draft, topic: string): readonly string[] {
  const [now = {}, before = {}] = [draft, given].map(({ feeds }) => feeds.find(feed => feed.topic === topic)?.fields)
  return Object.entries(now).flatMap(([field, code]) => (code === before[field] ? [] : `${field}: ${code}`))
}

/** Returns whole entries, which replace the definition's entries. */
function entriesOf({ proposedSinks = {} }: Draft, { sinks }: ResolvedService): readonly [string, SinkDefinition][] {
  return Object.entries(proposedSinks).flatMap(([sink, { settings }]) => {
    const { role: _, ...own } = sinks[sink] ?? {}
    const entry = settings.role === undefined ? { ...own, ...settings } : settings
    return isDeepStrictEqual(entry, own) ? [] : [[sink, entry]]
  })
}

const linesOf = (draft: Draft, given: Draft, definition: ResolvedService): readonly ProposedEntry[] => [
  ...added(draft, given).map(topic => ({
    into: '`writes`',
    line: `{ name: ${quoted(topic)} },`,
    saw: `it uses the topic ${topic}, which the definition lacks`,
  })),
  ...draft.feeds.flatMap(({ topic }) =>
    newFields(draft, given, topic).map(code => ({
      into: `the feed ${topic}`,
      line: `${code},`,
      ...excuseOf(topic, code.slice(0, code.indexOf(':')))!,
    })),
  ),
  ...entriesOf(draft, definition).map(([sink, entry]) => ({
    into: '`sinks`',
    line: `${quoted(sink)}: { ${settingsCode(entry)} },`,
    saw: draft.proposedSinks![sink]!.saw,
    hides: hiddenBy(draft.proposedSinks![sink]!.settings),
  })),
]
