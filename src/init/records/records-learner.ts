/**
 * This learner of `trial init` finds out which records a service accepts on each topic that it reads. It runs the
 * service with a probe (probe.ts), which passes candidate records straight to the service's handlers. The learner
 * writes the records that work into the feeds (input topics) of the draft config, and lists the topics that have none.
 */
import { idsIn, type SideEffect } from '../../service/side-effects.ts'
import { quoted } from '../config-text.ts'
import type { Draft, DraftFeed, Learner, Observed, Proposal, Run } from '../draft.ts'
import { ProgramCode } from '../parsers/code/program-code.ts'
import { hasSideEffects, named, workingTopics } from '../progress.ts'
import type { Project } from '../project/project.ts'
import { FeedCode } from './feed-code.ts'
import { type Hints, hintsOf } from './hints.ts'
import { isForFailures, regularPlaces, REPLIES, writesWithoutId } from './outcome.ts'
import { type Learned, MAX_PROBE_MS, Probe } from './probe.ts'
import { feedOf, isOfRecord, type RecordKind, type RecordPlan } from './record-plan.ts'
import { withServiceSeed } from './service-seed.ts'
import { type Encoding, encodingsOf } from './schemas.ts'
import { type Change, constant, ID, isLeaf, namesOf, pathOf, type Shape, shownPath, text } from './shape.ts'
import type { GivenRecords } from '../given/given-input.ts'
import { firstKinds } from './draft-entities.ts'

const MAX_PROBES = 4
const MAX_MISSING_TOPICS = 6
/** The headers that `ClientKafka.send` of NestJS adds to a request. Without them a handler sends no reply. */
const REQUEST: readonly Change[] = [
  [pathOf('headers', 'kafka_correlationId'), text(ID)],
  [pathOf('headers', 'kafka_replyTopic'), constant(REPLIES)],
]

interface Source {
  readonly project: Project
  /** The modules of the service. */
  readonly files: readonly string[]
}

interface Probed extends Learned {
  readonly schema: string | undefined
  /** Whether the record is the user's sample, to which the search has only added headers, rows and the like. */
  readonly isGiven: boolean
}

export class RecordsLearner implements Learner {
  /** The topics that the user's samples name. */
  private readonly named: readonly (string | undefined)[]
  private readonly source: Source
  private readonly hints: Hints
  private readonly takesRequests: boolean
  private readonly learned = new Map<string, Probed>()
  /** Maps each topic to the draft, without its feeds, with which the topic was last probed. */
  private readonly probed = new Map<string, string>()
  private readonly applications = new WeakSet<Probed>()
  private readonly queries: string[] = []
  /** The HTTP responses that the draft had before any probe, which the service needs to start. */
  private responses: { readonly given: string | undefined } | undefined
  private probes = 0

  constructor({ project, files }: Source, given: readonly GivenRecords[]) {
    this.named = given.map(({ topic }) => topic)
    this.source = { project, files }
    this.hints = hintsOf(project, files)
    this.takesRequests = new ProgramCode(project, files).mentions('MessagePattern')
  }

  async propose(given: Draft, observed: Observed, run: Run): Promise<Proposal | undefined> {
    let draft = given
    this.responses ??= { given: given.fields['responses'] }
    const topics = draft.feeds
      .map(({ topic }) => topic)
      .filter(topic => this.isOpen(topic, draft) && !worksAsLaterStep(topic, observed))
    if (topics.length === 0 || ++this.probes > MAX_PROBES) return undefined
    const encodings = new Map(topics.map(topic => [topic, encodingsOf(this.source.project, this.source.files, topic)]))
    const samples = new Map(
      draft.feeds.flatMap(feed =>
        feed.records?.samples ? [[feed.topic, probedSample(given, feed, observed)] as const] : [],
      ),
    )
    const sampled = topics.filter(topic => samples.has(topic))
    draft = await this.search(draft, sampled, encodings, run, samples)
    const works = (topic: string): boolean =>
      this.learned.get(topic)?.hasEffect ||
      (workingTopics(observed).includes(topic) && !this.learned.get(topic)?.wasRejected)
    // A sample that names no topic was tried on every topic. Topics on which the sample fails get guessed records.
    const isSampled = (topic: string): boolean =>
      samples.has(topic) &&
      (works(topic) ||
        writesWithoutId(this.learned.get(topic)?.outcome) ||
        this.named.includes(topic) ||
        !sampled.some(works))
    const guessed = topics.filter(topic => !isSampled(topic))
    draft = await this.search(draft, guessed, encodings, run, new Map())
    for (const topic of sampled) if (works(topic) && !this.learned.get(topic)?.hasEffect) this.learned.delete(topic)
    this.dropForwarders()
    const next = this.applied(this.withoutQueries(draft))
    for (const topic of topics) this.probed.set(topic, surroundingsOf(next))
    const isSame = textOf(next) === textOf(given)
    return isSame ? undefined : { draft: next, because: `with the records that it wants in ${named(topics)}` }
  }

  /** Probes with JSON first, and then with the project's schemas for the topics whose handler rejects JSON. */
  private async search(
    first: Draft,
    topics: readonly string[],
    encodings: ReadonlyMap<string, readonly Encoding[]>,
    run: Run,
    samples: ReadonlyMap<string, Shape>,
  ): Promise<Draft> {
    let draft = first
    for (let round = -1, left = topics; left.length > 0;) {
      const encoded = new Map(left.map(topic => [topic, encodings.get(topic)![round]]))
      const seen = await this.probe(draft, encoded, run, samples)
      // If the client cannot create a missing output topic, every record fails. So add the topic and probe again.
      const missing = left.some(topic => !this.isDone(topic)) ? missingTopics(draft, seen) : []
      if (missing.length > 0 && draft.writes.length < first.writes.length + MAX_MISSING_TOPICS) {
        draft = { ...draft, writes: [...draft.writes, ...missing] }
        left = left.filter(topic => !this.isDone(topic))
        continue
      }
      round++
      left = left.filter(topic => this.needsBytes(topic) && round < encodings.get(topic)!.length)
    }
    return draft
  }

  /**
   * Whether the records of a topic lack a regular side effect in the observed run of the draft. A side effect does not
   * count if the probe has met an error, or has found that the table, topic or endpoint only receives failures.
   */
  isIdle(topic: string, observed: Observed): boolean {
    const learned = this.learned.get(topic)
    if (learned === undefined || learned.hasEffect || worksAsLaterStep(topic, observed)) return false
    const { error, sideEffects: known } = learned.outcome
    const isRegular = ({ sink }: SideEffect): boolean => !isForFailures(sink) && !known.some(one => one.sink === sink)
    const own = observed.records.filter(one => one.topic === topic && one.entity === undefined && !one.isFiltered)
    return error !== undefined || own.length === 0 || !own.every(({ sideEffects }) => sideEffects.some(isRegular))
  }

  /** Returns the input topics whose records make the service write data that does not contain the records' ids. */
  withoutIds({ feeds }: Draft, { written, isStuck }: Observed): readonly string[] {
    if (isStuck || written.length === 0) return []
    return feeds.flatMap(({ topic }) => {
      const { outcome } = this.learned.get(topic) ?? {}
      return writesWithoutId(outcome) ? topic : []
    })
  }

  /**
   * Returns lines for the user: `assumes` lists what was learned, and `lacks` what the user must write by hand.
   * @param buffered the topics whose records have worked in a longer try, whatever the probe has found
   */
  tell(draft: Draft, observed: Observed, buffered: readonly string[] = []) {
    const { feeds } = draft
    const { records } = observed
    const topics = [...new Set([...feeds.map(({ topic }) => topic), ...this.probed.keys()])].filter(
      topic => !worksAsLaterStep(topic, observed),
    )
    const works = (topic: string): boolean =>
      this.learned.has(topic)
        ? !this.isIdle(topic, observed)
        : records.some(one => one.topic === topic && one.sideEffects.length > 0)
    const assumes = topics.filter(works).flatMap(topic => {
      const error = this.learned.get(topic)?.outcome.error
      return error === undefined ? [] : `records   ${topic}: they have side effects, but also lead to: ${error}`
    })
    if (this.queries.length > 0) assumes.push(`not used  ${named(this.queries)}: gets no records, since it only reads`)
    const withoutIds = this.withoutIds(draft, observed)
    if (withoutIds.length > 0)
      assumes.push(`records   ${named(withoutIds)}: no side effect has their ids, so only the final state is compared`)
    const failing = topics.filter(topic => !works(topic) && ![...withoutIds, ...buffered].includes(topic))
    return { assumes, lacks: failing.flatMap(topic => (this.learned.get(topic)?.isGiven ? [] : this.lacking(topic))) }
  }

  /**
   * Runs the service once with a probe, and keeps the best record of each topic. The probe's `ideas` are further
   * changes to a record that are worth trying, here the headers of a NestJS request.
   */
  private async probe(
    draft: Draft,
    topics: ReadonlyMap<string, Encoding | undefined>,
    run: Run,
    samples: ReadonlyMap<string, Shape>,
  ): Promise<Observed> {
    const { hints, takesRequests } = this
    const ideas = takesRequests ? [REQUEST] : []
    const probe = new Probe(
      [...topics].map(([topic, encoding]) => {
        const fixed = samples.get(topic) ?? encoding?.fixed
        const isGiven = samples.has(topic)
        return { topic, hints, ideas, fixed, isGiven, wantsKinds: !isGiven }
      }),
      hints,
    )
    // Handlers get only the probe's records, so the feeds' values do not matter. A feed with a schema must still encode
    // its records, so it sends tombstones, which fit every schema.
    const feeds = draft.feeds.map(({ topic }) => {
      const { schema } = topics.get(topic) ?? {}
      return { topic, fields: schema === undefined ? {} : { schema, key: 'id => String(id)', value: '() => null' } }
    })
    const writes = takesRequests ? [...new Set([...draft.writes, REPLIES])] : draft.writes
    const { seed: _seed, responses: _responses, ...others } = draft.fields
    const fields = { ...others, ...(this.responses?.given && { responses: this.responses.given }) }
    const seen = await run(
      { ...draft, feeds, writes, fields },
      { given: { probe }, settleMs: MAX_PROBE_MS, restarts: true },
    ).finally(() => probe.close())
    for (const [topic, learned] of probe.learned) {
      const known = this.learned.get(topic)
      const schema = topics.get(topic)?.schema
      const isFurther = schema === undefined || learned.outcome.coverage.size > (known?.outcome.coverage.size ?? 0)
      // A guessed record replaces the user's sample only if the guess has a side effect.
      const isGiven = samples.has(topic)
      // A guess that also causes an error is no better than the rejected sample.
      if (!isGiven && known?.isGiven && known.wasRejected && learned.outcome.error !== undefined) continue
      if (learned.hasEffect || (known?.hasEffect !== true && isFurther && (isGiven || !known?.isGiven)))
        this.learned.set(topic, { ...learned, schema, isGiven })
    }
    return seen
  }

  /** Marks records as having no effect if the service only forwards them to topics whose records have none. */
  private dropForwarders(): void {
    const isDeadEnd = (place: string): boolean => this.learned.get(place.replace(/^topic /, ''))?.hasEffect === false
    for (const [topic, learned] of this.learned)
      if (regularPlaces(topic, learned.outcome).every(isDeadEnd))
        this.learned.set(topic, { ...learned, hasEffect: false })
  }

  /**
   * Drops the feeds of topics whose handlers only query data. The reply to a query may list the ids of other records,
   * which would make it impossible to check any reply.
   */
  private withoutQueries(draft: Draft): Draft {
    const working = draft.feeds.flatMap(({ topic }) => (this.learned.get(topic)?.hasEffect ? topic : []))
    const queries = working.filter(topic => {
      const { onlyReads, sideEffects } = this.learned.get(topic)!.outcome
      return onlyReads && sideEffects.every(({ sink }) => sink === `topic ${REPLIES}`)
    })
    if (queries.length === working.length) return draft
    this.queries.push(...queries)
    const feeds = draft.feeds.filter(({ topic }) => !queries.includes(topic))
    return { ...draft, feeds, writes: [...new Set([...draft.writes, ...queries])] }
  }

  private needsBytes(topic: string): boolean {
    const learned = this.learned.get(topic)

    return (
      learned === undefined ||
      !learned.hasEffect ||
      (learned.schema === undefined && learned.outcome.error !== undefined)
    )
  }

  /** A topic is probed again if the draft has changed, since another learner may have added a missing table. */
  private isOpen(topic: string, draft: Draft): boolean {
    return !this.isDone(topic) && this.probed.get(topic) !== surroundingsOf(draft)
  }

  private isDone(topic: string): boolean {
    const learned = this.learned.get(topic)
    return learned?.hasEffect === true && learned.outcome.error === undefined
  }

  private applied(draft: Draft): Draft {
    const all = draft.feeds.flatMap(({ topic }) => this.learned.get(topic) ?? [])
    const kinds = all.flatMap(one => [...(one.kinds ?? []), one])
    const feeds = draft.feeds.map(feed => {
      const learned = this.learned.get(feed.topic)
      if (learned === undefined) return feed
      // Each result is applied only once, so that later changes by other learners are not overwritten.
      if (this.applications.has(learned)) return feed
      this.applications.add(learned)
      return feedOf(feed.topic, planOf(learned, feed.records))
    })
    const written = all.flatMap(({ outcome }) =>
      outcome.sideEffects.flatMap(({ sink }) => /^topic (.*)/.exec(sink)?.[1] ?? []),
    )
    const common = new FeedCode(new Map(kinds.flatMap(({ shape }) => [...shape])))
    const learned = common.responses()
    const given = this.responses?.given
    const responses = learned && given ? `{ ...${given}, ...${learned} }` : learned
    const writes = [...new Set([...draft.writes, ...written])]
    const fields = { ...draft.fields, ...(responses && { responses }) }
    return withServiceSeed({ ...draft, feeds, writes, fields }, kinds)
  }

  private lacking(topic: string): readonly string[] {
    const { outcome, shape } = this.learned.get(topic) ?? {}
    const fields = [...(outcome?.reads ?? [])].map(shownPath)
    const places = [...new Set(outcome?.sideEffects.map(({ sink }) => sink))]
    const value = shape && new FeedCode(shape).fields([])['value']!.replace(/,\n\s*(?=[\]}])|\n\s*/g, ' ')
    return [
      `No record of ${topic} was found that has a side effect.`,
      ...(fields.length > 0 ? [`  The service read: ${named(fields)}`] : []),
      ...(places.length > 0 ? [`  The best one only reached: ${named(places)}`] : []),
      ...(outcome?.error === undefined ? [] : [`  The last error: ${outcome.error}`]),
      '  If there is such a record, write it in `feeds`, with `id` in a field that the service keeps or passes on:',
      `  { name: ${quoted(topic)}, value: ${value ?? 'id => ({ id })'} },`,
    ]
  }
}

/** The probe sends a record without the steps before it, so the try knows better if only later steps have results. */
function worksAsLaterStep(topic: string, observed: Observed): boolean {
  const own = observed.records.filter(one => one.topic === topic)
  const sinks = own.flatMap(({ sideEffects, changed = [] }) => [...sideEffects.map(({ sink }) => sink), ...changed])
  // If later steps only report failures, the service should probably not have ignored the first one.
  const mayIgnore = !sinks.every(isForFailures)
  return (
    workingTopics(observed).includes(topic) &&
    own.every(({ follows, isFiltered }) => follows !== undefined || (isFiltered && mayIgnore))
  )
}

/** Prefers a sample that needs no earlier step, and that the service does not ignore. */
function probedSample(draft: Draft, feed: DraftFeed, { records }: Observed): Shape {
  const kinds = firstKinds(draft, feed)
  const own = records.filter(({ topic }) => topic === feed.topic)
  const among = (some: typeof own) => kinds.find(kind => some.some(({ sample }) => sample === kind.sample))
  const best = among(own.filter(hasSideEffects)) ?? among(own.filter(({ isIgnored }) => !isIgnored))
  return (best ?? kinds[0] ?? feed.records!.kinds[0]!).shape
}

const textOf = (draft: Draft): string =>
  JSON.stringify(draft, (name, value) => (name === 'records' && typeof value === 'object' ? undefined : value))

/** @param before the previous plan, which has the samples if the probe began with a sample */
function planOf({ shape, rows, kinds = [], schema, isGiven }: Probed, before: RecordPlan | undefined): RecordPlan {
  if (!isGiven || before?.samples === undefined)
    return { from: '', kinds: [{ shape, rows }], schema, ...(kinds.length > 0 && { untried: kinds }) }
  const seeded = [...shape].filter(([path]) => !isOfRecord(path))
  const { key, headers } = new FeedCode(shape, { keepsUuids: true }).fields()
  const lacks = (root: string): boolean =>
    before.kinds.every(kind => ![...kind.shape].some(([path, field]) => namesOf(path)[0] === root && isLeaf(field)))
  // The probe has sent only one sample, and a later step may have been given further rows.
  const rowsOf = (kind: RecordKind): RecordKind['rows'] =>
    before.samples!.entities?.length ? [...new Map([...rows, ...kind.rows].map(row => [row.path, row])).values()] : rows
  return {
    ...before,
    schema,
    kinds: before.kinds.map(kind => ({ ...kind, shape: new Map([...kind.shape, ...seeded]), rows: rowsOf(kind) })),
    samples: {
      ...before.samples,
      added: { ...(key && lacks('key') && { key }), ...(headers && lacks('headers') && { headers }) },
    },
  }
}

/** Returns the topics whose metadata the service has requested, but that it has neither read nor written. */
const missingTopics = ({ feeds, writes }: Draft, { topics }: Observed): readonly string[] =>
  [...topics.lookedUp].filter(
    name =>
      /^[a-z\d][\w.-]*$/i.test(name) &&
      idsIn(name).size === 0 &&
      ![...feeds.map(({ topic }) => topic), ...writes, REPLIES, ...topics.reads, ...topics.writes].includes(name),
  )

const surroundingsOf = ({ feeds: _, ...others }: Draft): string => JSON.stringify(others)
