/**
 * Predicts which writes a real process should make for an input record, from the messages seen in the baseline (the
 * records that were fed without faults). The prediction only decides how long the run waits. The verdict comes from the
 * check at the end of the run.
 */
import { isDatabaseName } from '../../../config/databases.ts'
import { sinkName } from '../../../base/names/sink-name.ts'
import { type Millis, US_PER_MS } from '../../../base/time.ts'
import type { RecordTracker, TrackedMessage } from './record-tracker.ts'

/**
 * Maps each kind of record (its topic or route, and its sample if the samples differ in their effects) to the injection
 * points of the writes that all such records cause without faults.
 */
export type BaselineWrites = ReadonlyMap<string, readonly string[]>

/** Counts the responses to each write, by the name of its injection point. */
function countWrites(messages: readonly TrackedMessage[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const { point, kind } of messages)
    if (kind === 'write' && point.startsWith('after')) counts.set(point, (counts.get(point) ?? 0) + 1)
  return counts
}

/** Lists the writes that got a response. A send with acks=0 gets none, so its request counts. */
const completedWrites = (messages: readonly TrackedMessage[]): readonly string[] =>
  messages.flatMap(({ point, kind, acks }) =>
    kind === 'write' && (acks === 0 || point.startsWith('after')) ? [point] : [],
  )

/** Whether an injection point, such as `after postgres INSERT bills`, is at a database. */
const isDatabaseWrite = (name: string): boolean => isDatabaseName(name.split(' ')[1] ?? '')

/** Compares the writes for a record with those for the baseline records, whose writes may still be arriving. */
export class ExpectedWrites {
  /** Whether the baseline has shown that a cache of Kafka Streams sends one result for several records. */
  combinesWrites = false
  private readonly tracker: RecordTracker
  private readonly baselineIds: readonly number[]

  constructor(tracker: RecordTracker, baselineIds: readonly number[]) {
    this.tracker = tracker
    this.baselineIds = baselineIds
  }

  hasWrites(id: number): boolean {
    return this.tracker.messagesOf(id).some(({ kind }) => kind === 'write')
  }

  /** The ids that this feed or route had in the baseline. */
  baselineIdsOf(source: string): readonly number[] {
    return this.baselineIds.filter(id => this.tracker.feedOf(id) === source)
  }

  /** Whether the record still lacks a write that all baseline records of its kind had. */
  hasMissingWrite(id: number): boolean {
    if (this.tracker.isApiCall(id)) return this.tracker.outcomeOf(id) === undefined
    const { completed, missing } = this.compare(id)
    if (this.wereCombined(id, missing) || this.seemsFiltered(id)) return false
    // A request that has failed may have all of its writes or none.
    return completed.length === 0 ? !this.tracker.hasFailed(id) : missing.length > 0
  }

  /**
   * Whether the record is stored in a database and only writes to other sinks are missing, which the relay of an outbox
   * may still make. A missing commit of the database transaction rules that out.
   * @param pollsOwnWrites whether the service polls a table in which it has stored records
   */
  mayAwaitRelay(id: number, pollsOwnWrites: boolean): boolean {
    const { completed, missing } = this.compare(id)
    const hasRelay = pollsOwnWrites || this.baselineIds.some(other => this.writesAfterResponse(other))
    if (this.tracker.isRequest(id) && !hasRelay) return false
    return (
      completed.some(isDatabaseWrite) &&
      missing.some(name => !isDatabaseWrite(name)) &&
      !missing.some(name => /commit/i.test(name))
    )
  }

  /**
   * Whether the baseline has begun the first send that this record lacks before a commit or response, which a relay
   * would not do. One such baseline record is enough, because a send that is not awaited races with the commit.
   */
  isSentBeforeAck(id: number): boolean {
    const { tracker } = this
    const send = this.compare(id)
      .missing.find(name => !isDatabaseWrite(name))
      ?.replace(/^after/, 'before')
    return this.baselineIdsOf(tracker.feedOf(id)).some(other =>
      tracker
        .messagesOf(other)
        .some(
          ({ point, time, program }) => point === send && time <= (tracker.acknowledgedAt(other, program) ?? -Infinity),
        ),
    )
  }

  /** Returns the program that makes the record's first missing write, if that program has fetched the record. */
  programOfMissingWrite(id: number): string | undefined {
    const [next] = this.compare(id).missing
    const program = this.comparableBaselineMessages(id)[0]?.find(({ point }) => point === next)?.program
    const isFetch = (message: TrackedMessage): boolean =>
      message.program === program && message.kind === 'fetch' && message.protocol === 'kafka'
    return this.tracker.messagesOf(id).some(isFetch) ? program : undefined
  }

  /** Whether all writes for the record went to databases, from where a relay may still forward it. */
  hasOnlyDatabaseWrites(id: number): boolean {
    return completedWrites(this.tracker.messagesOf(id)).every(isDatabaseWrite)
  }

  /** Whether more writes may follow: the record has a write without an id, and no commit has come after that write. */
  mayWriteWithoutId(id: number): boolean {
    const acknowledgedAt = this.tracker.acknowledgedAt(id) ?? -Infinity
    return this.tracker
      .messagesOf(id)
      .some(({ kind, isAttributedByTime, time }) => isAttributedByTime && kind === 'write' && time > acknowledgedAt)
  }

  /**
   * Whether a commit has followed the record's last write, and the service has nothing left to read for it. A record
   * without an id in a topic that the service reads cannot be followed, so it may still be waiting there.
   */
  isFlushed(id: number): boolean {
    const { tracker } = this
    const messages = tracker.messagesOf(id)
    const isForwarded = ({ sink, isAttributedByTime }: TrackedMessage): boolean =>
      isAttributedByTime === true && [...tracker.groupsByTopic.keys()].some(topic => sink === sinkName('topic', topic))
    const last = messages.findLast(({ kind }) => kind === 'write' || kind === 'commit')
    return tracker.isCommitted(id) && (last?.kind === 'commit' || this.combinesWrites) && !messages.some(isForwarded)
  }

  get baselineWrites(): BaselineWrites {
    return new Map(this.baselineIds.map(id => [this.tracker.kindOf(id), this.expectedFor(id)]))
  }

  /**
   * Whether the record has all writes in `expected`, which comes from an earlier baseline. Comparing the baseline
   * records of one run with each other is not enough, because a relay may be late for all of them.
   */
  hasAllWrites(id: number, expected: BaselineWrites): boolean {
    const completed = completedWrites(this.tracker.messagesOf(id))
    const missing = (expected.get(this.tracker.kindOf(id)) ?? []).filter(name => !completed.includes(name))
    return missing.length === 0 || this.wereCombined(id, missing) || this.seemsFiltered(id)
  }

  /** Whether the service has fetched a record that it may ignore, and has ignored its kind in the baseline. */
  private seemsFiltered(id: number): boolean {
    const { tracker, baselineIds } = this
    if (!tracker.mayBeFiltered(id) || tracker.messagesOf(id).length === 0 || this.hasWrites(id)) return false
    const sameKind = baselineIds.filter(one => tracker.kindOf(one) === tracker.kindOf(id))
    // Until some record of the feed has a write, the service may just be slow.
    const feedHasWrites = this.baselineIdsOf(tracker.feedOf(id)).some(one => this.hasWrites(one))
    if (!feedHasWrites || (sameKind.length > 0 && sameKind.every(one => this.hasWrites(one)))) return false
    return tracker.isCommitted(id) || !sameKind.some(one => this.hasWrites(one))
  }

  /**
   * Whether each of these writes was made for another record, between this record's fetch and its commit. For example,
   * Kafka Streams fetches two bids for one auction, and its cache sends only one new maximum. One request may also hold
   * the writes for several steps of an entity.
   */
  private wereCombined(id: number, missing: readonly string[]): boolean {
    const { tracker } = this
    if (missing.length === 0 || !tracker.isCommitted(id)) return false
    const ownMessages = tracker.messagesOf(id)
    const from = ownMessages[0]?.time ?? Infinity
    const until = ownMessages.at(-1)?.time ?? 0
    const between = (this.combinesWrites ? tracker.ids : tracker.fetchedStepsOf(tracker.entityOf(id)))
      .flatMap(other => tracker.messagesOf(other))
      .filter(({ time }) => from < time && time <= until)
    return missing.every(name => between.some(({ point }) => point === name))
  }

  private writesAfterResponse(id: number): boolean {
    const respondedAt = this.tracker.respondedAt(id) ?? Infinity
    return this.tracker.messagesOf(id).some(({ kind, time }) => kind === 'write' && time > respondedAt)
  }

  /** Lists the writes that all comparable baseline records had. */
  private expectedFor(id: number): readonly string[] {
    if (this.tracker.isApiCall(id)) return []
    const [first = [], ...others] = this.comparableBaselineMessages(id).map(completedWrites)
    return first.filter(name => others.every(other => other.includes(name)))
  }

  private compare(id: number): { readonly completed: readonly string[]; readonly missing: readonly string[] } {
    const completed = completedWrites(this.tracker.messagesOf(id))
    return { completed, missing: this.expectedFor(id).filter(name => !completed.includes(name)) }
  }

  /** Whether a write was made more often for this record than for any baseline record of its feed. */
  hasRepeatedWrite(id: number): boolean {
    if (this.tracker.isApiCall(id)) return false
    const baselineCounts = this.comparableBaselineMessages(id).map(messages => countWrites(messages))
    return (
      baselineCounts.length > 0 &&
      [...countWrites(this.tracker.messagesOf(id))].some(([name, count]) =>
        baselineCounts.every(counts => count > (counts.get(name) ?? 1)),
      )
    )
  }

  /** The longest delay in the baseline between a write for a record and the record's previous message. */
  get writeDelayMs(): Millis {
    const gaps = this.baselineIds.flatMap(id =>
      this.tracker.messagesOf(id).map(({ kind, point, time }, at, all) => {
        // A table of Kafka Streams may send an old value again whenever its key gets a new record.
        if (this.tracker.hasStreams && all.findIndex(one => one.point === point) < at) return 0
        // Messages without an id are skipped, because they may belong to the same timer job as the write.
        const before = all.slice(0, at).findLast(({ isAttributedByTime }) => isAttributedByTime !== true)
        return kind === 'write' ? time - (before?.time ?? time) : 0
      }),
    )
    return Math.max(0, ...gaps) / US_PER_MS
  }

  /** Returns the messages of each baseline record that is of the same kind and has led to a write. */
  private comparableBaselineMessages(id: number): readonly (readonly TrackedMessage[])[] {
    const { tracker } = this
    return this.baselineIds
      .filter(one => tracker.kindOf(one) === tracker.kindOf(id) && this.hasWrites(one))
      .map(one => tracker.messagesOf(one))
  }
}
