/**
 * Derives the baseline of a service from the messages that its real processes exchanged without faults: the injection
 * points of a record, and how long the work on a record takes. Experiments are planned and timed from it.
 */
import { groupBy } from '../../../base/group-by.ts'
import { type Millis, US_PER_MS } from '../../../base/time.ts'
import type { AttributionRules } from './attribution.ts'
import { type BaselineWrites, ExpectedWrites } from './expected-writes.ts'
import { type InjectionPoint, MAX_OCCURRENCES, PERIODIC_MS, pointName } from '../../../config/injection-point.ts'
import type { RecordTracker, TrackedMessage } from './record-tracker.ts'
import { withStreamsRanks } from '../streams-points.ts'
import { recordMsOf } from '../throughput.ts'
import { LATE_WORK_MS, RARE_COMMITS_MS } from '../wait-limits.ts'
import { type BaselineStep, StepTargets } from '../../../service/hosting/injection/step-targets.ts'
import type { ResolvedService } from '../../../service/definition/resolved-service.ts'
import { Sinks } from '../../../service/definition/sinks.ts'

export interface ProcessBaseline {
  readonly points: readonly InjectionPoint[]
  /** The injection points of each record. Under an input variant this is absent, and faults hit any step. */
  readonly steps?: readonly BaselineStep[] | undefined
  /** Whether the service has several feeds (input topics), so that the name of each point ends with its feed. */
  readonly pointsNameFeed: boolean
  /** The longest time from a record's last write to its commit, or undefined if the service commits no offsets. */
  readonly commitMs: Millis | undefined
  /** Whether a program uses Kafka Streams. `commitMs` then estimates its commit interval. */
  readonly hasStreams?: true
  /** Whether Kafka Streams has committed some records without the writes that the others got. */
  readonly combinesWrites?: true
  /** Whether a commit was sent while a write for its record had no response yet. */
  readonly commitsEarly: boolean
  /** Whether records were left without their writes and a commit, as by a service that waits for a full batch. */
  readonly holdsRecords: boolean
  /** The longest delay between a write for a record and the record's previous message. */
  readonly writeDelayMs: Millis
  /** The time that an instance needs for each record while others are waiting. */
  readonly recordMs?: Millis
  /** The writes that each kind of record causes. */
  readonly baselineWrites: BaselineWrites
  /** How messages without an id are attributed to records. */
  readonly rules: AttributionRules | undefined
  /** The time from the start of the processes until they were ready. */
  readonly startupMs?: Millis
  /** Whether the programs were seen to start without creating tables or rows. */
  readonly isStartReadOnly?: boolean
  /** The session timeouts and rebalance timeouts of the consumers. */
  readonly groupTimeoutsMs?: readonly Millis[]
  /** The programs that read topics. It is only set for a service with several programs. */
  readonly readingPrograms?: readonly string[]
  /** The programs that have written after fetching records. It is only set for a service with several programs. */
  readonly writingPrograms?: readonly string[]
}

/** Whether each checked feed has led to a write that is no dead letter. With a user's `check`, one feed is enough. */
export function producesResults(tracker: RecordTracker, definition: ResolvedService, ids: readonly number[]): boolean {
  const sinks = new Sinks(definition)
  const isResult = ({ kind, sink }: TrackedMessage): boolean =>
    kind === 'write' && (sink === undefined || sinks.of(sink).role === 'result')
  const productiveFeeds = new Set(ids.filter(id => tracker.messagesOf(id).some(isResult)).map(id => tracker.feedOf(id)))
  return (
    productiveFeeds.size > 0 &&
    (definition.check !== undefined ||
      ids.every(id => tracker.isApiCall(id) || productiveFeeds.has(tracker.feedOf(id))))
  )
}

/** Lists the injection points of one record in their order. A repeated message gets a number, such as `#2`. */
function pointsOf(
  tracker: RecordTracker,
  id: number,
  pointsNameFeed: boolean,
  rules?: AttributionRules,
): readonly InjectionPoint[] {
  const counts = new Map<string, number>()
  return tracker.messagesOf(id).flatMap(message => {
    const {
      point,
      kind,
      protocol,
      acks,
      scope,
      program,
      isInternal,
      inTransaction,
      isAttributedByTime = false,
    } = message
    const before = counts.get(point) ?? 0
    // A consumer that has dropped a response fetches the same records again.
    const count = Math.min(rules?.occurrences.get(point) ?? before + 1, kind === 'fetch' ? 1 : MAX_OCCURRENCES)
    counts.set(point, count)
    let traits: Omit<InjectionPoint, 'name'> = { kind, protocol, acks }
    if (program !== undefined) traits = { ...traits, program }
    if (protocol === 'http') traits = { ...traits, scope }
    if (isInternal) traits = { ...traits, isInternal }
    if (inTransaction) traits = { ...traits, inTransaction }
    return Array.from({ length: count - before }, (_, at) => ({
      ...traits,
      name: pointName(point, before + at + 1, pointsNameFeed ? tracker.feedOf(id) : undefined),
      isUncertain: isAttributedByTime,
    }))
  })
}

function baselineStep(tracker: RecordTracker, id: number, pointsNameFeed: boolean): BaselineStep {
  const feed = pointsNameFeed ? tracker.feedOf(id) : undefined
  const points = [...groupBy(tracker.messagesOf(id), ({ point }) => point)].flatMap(([point, all]) =>
    all.map((message, at) => ({ ...message, name: pointName(point, at + 1, feed) })),
  )
  return { ...tracker.labelOf(id), points }
}

/**
 * Collects the injection points of the target records (those at which faults are aimed). It adds the writes that only
 * other records of their feeds cause, such as the insert for another type of event, and marks them as uncertain.
 */
function injectionPoints(
  tracker: RecordTracker,
  targets: readonly number[],
  pointsOfRecord: (id: number) => readonly InjectionPoint[],
) {
  const found = new Map<string, InjectionPoint>()
  const records = tracker.ids.map(id => ({ id, feed: tracker.feedOf(id), points: pointsOfRecord(id) }))
  const targetRecords = records.filter(({ id }) => targets.includes(id))
  for (const { id, feed, points } of [...targetRecords, ...records]) {
    if (!targetRecords.some(target => target.feed === feed)) continue
    const sameFeed = records.filter(other => other.feed === feed)
    for (const point of points.filter(({ name }) => !found.has(name))) {
      const reached = sameFeed.filter(other => other.points.some(({ name }) => name === point.name)).length
      const isBranch = reached < sameFeed.length && (point.kind === 'write' || point.kind === 'read')
      if (targets.includes(id)) found.set(point.name, { ...point, isBranch })
      // A second occurrence in other records is mostly a retry while the service warms up.
      else if (point.kind === 'write' && reached > 1 && !point.name.includes(' #')) {
        const isCommon = point.isUncertain !== true && 2 * reached > sameFeed.length
        found.set(point.name, { ...point, isBranch, isUncertain: true, ...(isCommon && { isCommon }) })
      }
    }
  }
  // The arrival of an HTTP request is no injection point: a request that never arrives leaves nothing to check.
  return [...found.values()].filter(({ kind, protocol }) => kind !== 'fetch' || protocol === 'kafka')
}

/**
 * Gives the first rank to each write whose response comes only after a commit. That is the likeliest loss, so even a
 * short sweep must reach it. An example is `before Produce`, `before OffsetCommit`, `after Produce`.
 */
export function withUnawaitedFirst(points: readonly InjectionPoint[]): readonly InjectionPoint[] {
  return points.map((point, at) => {
    const responseAt = points.findIndex(({ name }) => name === point.name.replace(/^before/, 'after'))
    const meanwhile = point.kind === 'write' && responseAt > at ? points.slice(at, responseAt) : []
    const isUnawaited = meanwhile.some(({ kind, program }) => kind === 'commit' && program === point.program)
    return isUnawaited ? { ...point, rank: 'first' } : point
  })
}

/** Builds the baseline from the messages that the tracker has seen so far. */
export function processBaselineOf(
  tracker: RecordTracker,
  targets: readonly number[],
  writeDelayMs: Millis,
  pointsNameFeed = false,
  rules?: AttributionRules,
): ProcessBaseline {
  const records = tracker.ids.filter(id => !tracker.isApiCall(id))
  const steps = tracker.hasVariant ? undefined : records.map(id => baselineStep(tracker, id, pointsNameFeed))
  const found = injectionPoints(tracker, targets, id => pointsOf(tracker, id, pointsNameFeed, rules))
  const points = new StepTargets(steps).withSamples(tracker.hasStreams ? found : withUnawaitedFirst(found))
  const commitsEarly = deliveriesOf(tracker).some(messages => {
    const commit = messages.findIndex(({ point }) => point.startsWith('before OffsetCommit'))
    return commit >= 0 && commit < messages.findLastIndex(({ kind }) => kind === 'write')
  })
  const groups = [...tracker.groupsByTopic.values()].flatMap(ofTopic => [...ofTopic])
  const expected = new ExpectedWrites(tracker, tracker.ids)
  const commitMs = tracker.hasCommits ? commitMsOf(tracker, targets) : undefined
  const { hasStreams } = tracker
  const withMissingWrites = tracker.ids.filter(id => expected.hasMissingWrite(id))
  const baseline: ProcessBaseline = {
    points: hasStreams ? withStreamsRanks(points, groups) : points,
    steps,
    ...(hasStreams && { hasStreams }),
    pointsNameFeed,
    // A write that has waited in the cache of Kafka Streams may wait for a whole commit interval the next time.
    writeDelayMs: hasStreams && writeDelayMs > LATE_WORK_MS ? Math.max(writeDelayMs, commitMs ?? 0) : writeDelayMs,
    rules,
    recordMs: recordMsOf(records.map(id => tracker.messagesOf(id))),
    commitsEarly,
    commitMs,
    holdsRecords: withMissingWrites.some(id => !tracker.isCommitted(id)),
    baselineWrites: expected.baselineWrites,
  }
  const combinesWrites = hasStreams && withMissingWrites.some(id => tracker.isCommitted(id))
  return combinesWrites ? { ...baseline, combinesWrites } : baseline
}

/** Lists the messages of each record. With several programs, each program gets a separate list for each fetch. */
function deliveriesOf(tracker: RecordTracker): readonly (readonly TrackedMessage[])[] {
  return tracker.ids.flatMap(id =>
    [...groupBy(tracker.messagesOf(id), ({ program }) => program)].flatMap(([program, messages]) => {
      if (program === undefined) return [messages]
      const deliveries: TrackedMessage[][] = [[]]
      for (const message of messages)
        if (message.kind === 'fetch') deliveries.push([message])
        else deliveries.at(-1)!.push(message)
      return deliveries
    }),
  )
}

/** Measures the commit delay of each program, since a record's first commit says nothing about later programs. */
function commitDelaysOfPrograms(tracker: RecordTracker): readonly Millis[] {
  return deliveriesOf(tracker).flatMap(messages => {
    const at = messages.findIndex(({ kind, program }) => kind === 'commit' && program !== undefined)
    return at > 0 ? (messages[at]!.time - messages[at - 1]!.time) / US_PER_MS : []
  })
}

/**
 * Estimates how long the service takes to commit a record. A commit timer may have been about to fire, so after a long
 * delay the time since the previous commit counts too. For example, if a record is fetched at second 8, and commits
 * come at seconds 5 and 10, the estimate is 5 s and not 2 s.
 */
export function commitMsOf(tracker: RecordTracker, targets: readonly number[]): Millis {
  const commitTimes = tracker.ids.flatMap(id => tracker.committedAt(id) ?? [])
  // The cache of Kafka Streams holds writes back until the commit, so they say nothing about its interval.
  const isWork = ({ kind }: TrackedMessage): boolean => (tracker.hasStreams ? kind === 'fetch' : kind !== 'commit')
  const delays = tracker.ids.map(id => {
    const at = tracker.committedAt(id) ?? 0
    const lastWork = tracker.messagesOf(id).findLast(one => isWork(one) && one.time <= at)
    return (at - (lastWork?.time ?? at)) / US_PER_MS
  })
  const longest = Math.max(0, ...delays, ...commitDelaysOfPrograms(tracker))
  if (longest <= PERIODIC_MS) return longest
  const periods = targets.map(id => {
    const at = tracker.committedAt(id) ?? 0
    const fetchedAt = tracker.messagesOf(id)[0]?.time ?? 0
    const earlier = commitTimes.filter(time => time < fetchedAt)
    return earlier.length === 0 ? 0 : (at - Math.max(...earlier)) / US_PER_MS
  })
  // With a long interval there is no second batch to measure it, but the timer of Kafka Streams starts at its join.
  const since = longest >= RARE_COMMITS_MS && periods.every(ms => ms === 0) ? tracker.streamsJoinedAt : undefined
  return Math.max(longest, ...periods, since === undefined ? 0 : (Math.min(...commitTimes) - since) / US_PER_MS)
}
