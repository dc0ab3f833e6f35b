/**
 * Notes which topics have no side effects in a try (a short run without faults), and which side effects repeat. Later
 * tries excuse both, and the config proposes the lines that would.
 */
import { masked } from '../../base/secrets/secrets.ts'
import { timeSpan } from '../../base/text/words.ts'
import type { CommandSurvey } from '../../trial/process/survey-result.ts'
import { timesCode } from '../config-text.ts'
import { errorsOfEveryRecord } from '../doctor/remarks.ts'
import type { Draft, DraftFeed, Learner, Observed, ObservedRecord, Proposal } from '../draft.ts'
import { hasSideEffects, isReading, workingTopics } from '../progress.ts'
import { withLinesOf } from '../propose-from-findings.ts'
import { isForFailures } from '../records/outcome.ts'
import { hasLooped, recordsFor, type Repetitions, repetitionsIn, timeOfRecord } from '../repetitions.ts'
import { checked } from '../try-draft.ts'
import type { GivenRecords } from '../given/given-input.ts'
import { topicsLeftOut } from '../left-out.ts'

/** A trial waits this long for late side effects. */
export const PATIENT_MS = 200_000

export class ChecksLearner implements Learner {
  /** The topics whose side effects come later than a normal try waits. */
  private readonly late = new Set<string>()
  /** The records that got their side effects only when further records arrived, by topic. */
  private readonly buffered = new Map<string, readonly ObservedRecord[]>()
  readonly failingTopics: string[] = []
  /** An error that the service has logged for each record of a topic that was then left out. */
  private loggedError: string | undefined = undefined
  /** The result of the one longer try, which waits `PATIENT_MS` for late side effects. */
  private patient: Observed | undefined = undefined
  private readonly given: readonly GivenRecords[]

  constructor(given: readonly GivenRecords[]) {
    this.given = given
  }

  async propose(...[draft, observed, run]: Parameters<Learner['propose']>): Promise<Proposal | undefined> {
    if (observed.process !== undefined) return this.forProcess(draft, observed)
    if (!isReading(observed) || hasLooped(observed)) return undefined
    const idleFeeds = () =>
      draft.feeds.filter(({ topic }) => !workingTopics(observed).includes(topic) && !this.late.has(topic))
    const isBlocked = observed.isStuck && idleFeeds().length > 0 && draft.feeds.length > 1
    if (isBlocked) {
      // Topics without working records are dropped first, since they may crash the service before it handles the rest.
      // Otherwise the first failing topic is dropped: topics are filled in order, so it blocks the later ones.
      const unknown = idleFeeds().filter(({ fields }) => 'checked' in fields)
      const isSome = unknown.length > 0 && unknown.length < draft.feeds.length
      const out = (isSome ? unknown : idleFeeds().slice(0, 1)).map(({ topic }) => topic)
      return this.without(draft, out, observed)
    }
    // A series of side effects may go on for longer than a try, too.
    const { times, duplicated } = repetitionsIn(observed)
    if (idleFeeds().length + times.size + duplicated.length > 0 && !observed.isStuck && this.patient === undefined) {
      this.patient = await run(draft, { settleMs: PATIENT_MS })
      const later = workingTopics(this.patient)
      for (const { topic } of idleFeeds()) if (later.includes(topic)) this.late.add(topic)
      const laterTopics = idleFeeds().map(({ topic }) => topic)
      if (laterTopics.length > 0) this.noteBuffered(laterTopics, observed, await run(draft, { laterTopics }))
    }
    // A topic whose records are retried or only partly handled is dropped, or a trial would blame the faults for that.
    const working = this.working(draft, observed)
    const failing = draft.feeds.filter(
      ({ topic }) =>
        !working.includes(topic) && observed.records.some(one => one.topic === topic && one.sideEffects.length > 0),
    )
    return working.length === 0 || failing.length === 0
      ? undefined
      : this.without(
          draft,
          failing.map(({ topic }) => topic),
          observed,
        )
  }

  /**
   * Finds the topics whose records all have side effects once further records follow. Such input is good, so it stays
   * checked. That only some records have side effects proves less: the service may rightly skip the rest as duplicates.
   */
  private noteBuffered(topics: readonly string[], before: Observed, after: Observed): void {
    for (const topic of topics) {
      // The steps of entities have other ids in the longer run.
      const singles = before.records.filter(({ entity, isFiltered }) => entity === undefined && !isFiltered)
      const ids = new Set(singles.flatMap(one => (one.topic === topic ? one.id : [])))
      const done = after.records.filter(one => one.topic === topic && ids.has(one.id) && hasSideEffects(one))
      const hasFailures = done.some(({ sideEffects }) => sideEffects.every(({ sink }) => isForFailures(sink)))
      if (ids.size === 0 || done.length < ids.size || hasFailures) continue
      this.late.add(topic)
      this.buffered.set(topic, done)
    }
  }

  /** Adapts the checks for a real process. There is no extra wait for late work, and a new try confirms each change. */
  private async forProcess(draft: Draft, observed: Observed): Promise<Proposal | undefined> {
    const { anomaly, failures = [], idle, sinks } = observed.process!
    if (sinks.every(isForFailures) && workingTopics(observed).length === 0) return undefined
    if (anomaly === 'handled-twice') {
      const counted = this.finished(draft, observed)
      const hasCounts = ({ feeds }: Draft): boolean => feeds.some(({ fields }) => 'times' in fields)
      if (hasCounts(counted) && !hasCounts(draft))
        return { draft: counted, because: 'with several side effects for each record' }
      const repeats = hasLooped(observed) ? [] : failures.filter(one => one.anomaly !== 'never-handled')
      const allowing = await withLinesOf(repeats, draft)
      if (allowing !== draft) return { draft: allowing, because: 'with the duplicates that it makes without faults' }
    }
    const out = draft.feeds.map(({ topic }) => topic).filter(topic => idle.includes(topic))
    const hasOthers = out.length < draft.feeds.length || workingTopics(observed).length > 0
    return out.length > 0 && hasOthers ? this.without(draft, out, observed) : undefined
  }

  private without(draft: Draft, topics: readonly string[], observed: Observed): Proposal | undefined {
    // A topic with the user's sample stays, so that its failure is shown.
    if (this.given.some(({ topic }) => topics.includes(topic!))) return undefined
    this.failingTopics.push(...topics)
    this.loggedError ??= errorsOfEveryRecord(observed)[0]
    const feeds = draft.feeds.filter(({ topic }) => !topics.includes(topic))
    return {
      draft: { ...draft, feeds, writes: [...new Set([...draft.writes, ...topics])] },
      because: `without records in ${topics.join(', ')}`,
    }
  }

  /**
   * Returns the topics that have side effects. A topic with `checked: false` is left out, because the learner of
   * records may have found that its side effects only report failures.
   */
  working({ feeds }: Draft, observed: Observed): readonly string[] {
    const isChecked = (topic: string): boolean =>
      feeds.some(feed => feed.topic === topic && !('checked' in feed.fields))
    return [...workingTopics(observed).filter(isChecked), ...this.late]
  }

  get bufferedTopics(): readonly string[] {
    return [...this.buffered.keys()]
  }

  /** Adds to a try what the service only wrote after a longer wait, or after further records. */
  withLateWork(observed: Observed): Observed {
    const others = observed.records.filter(({ topic }) => !this.buffered.has(topic))
    const written = [...observed.written, ...(this.patient?.written ?? [])]
    return { ...observed, records: others.concat(...this.buffered.values()), written }
  }

  /** Returns the draft that goes into the config file. These last changes need no further try. */
  finished(draft: Draft, observed: Observed): Draft {
    // The verdict of the process's last try applies to exactly this draft, so the draft must not change.
    if (observed.process !== undefined && observed.process.anomaly !== 'handled-twice') return draft
    const working = this.working(draft, observed)
    // Records that only reach a failure path stay unchecked, or a trial would call that path valid.
    const hasAnySideEffect = ({ topic }: DraftFeed): boolean =>
      observed.records.some(one => one.topic === topic && one.sideEffects.length > 0)
    if (working.length === 0)
      return { ...draft, feeds: draft.feeds.map(feed => (hasAnySideEffect(feed) ? feed : checked(feed))) }
    const { times } = this.repetitions(observed)
    const feeds = draft.feeds.map(feed => {
      const counts = times.get(feed.topic)
      const fields = working.includes(feed.topic) ? checked(feed).fields : { ...feed.fields, checked: 'false' }
      return { ...feed, fields: { ...fields, ...(counts && { times: timesCode(counts) }) } }
    })
    const counted = { ...draft, feeds }
    if (observed.process !== undefined) return counted
    const longest = this.longest(observed)
    const records = recordsFor(hasLooped(observed) ? { records: [] } : longest, timeOfRecord(longest))
    return { ...counted, fields: { ...draft.fields, ...(records && { records: `[${records.join(', ')}]` }) } }
  }

  private repetitions(observed: Observed): Repetitions {
    return repetitionsIn(hasLooped(observed) ? { records: [] } : this.longest(observed))
  }

  private longest(observed: Observed): Observed {
    return this.withLateWork(this.patient === undefined || this.patient.isStuck ? observed : this.patient)
  }

  tell(_: Draft, observed: Observed) {
    const logged = this.loggedError === undefined ? '' : ` (it logged "${masked(this.loggedError)}")`
    return {
      assumes: [
        ...topicsLeftOut(
          this.failingTopics,
          observed,
          `gets no records, since the service fails on those that were tried${logged}. ` +
            'Give it a sample with --record TOPIC=FILE',
        ),
        ...this.bufferedTopics.map(topic => `buffers   ${topic}: the last records have no result until others arrive`),
        ...commitAdvice(observed.process?.rareCommits),
      ],
    }
  }
}

function commitAdvice(commits: CommandSurvey['rareCommits']): readonly string[] {
  if (commits === undefined) return []
  const setting = commits.hasStreams
    ? '`commit.interval.ms` of Kafka Streams'
    : "`auto.commit.interval.ms`, or the service's own commit interval,"
  return [
    `waits     about ${timeSpan(commits.waitMs)} for a commit of offsets in many experiments. ` +
      `To shorten the waits, set ${setting} to 100 ms for trials`,
  ]
}
