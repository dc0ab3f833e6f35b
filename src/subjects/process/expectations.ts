/** Which writes a record should have, by the messages of the baseline. This only decides how long to wait. */
import { type Millis, US_PER_MS } from '../../base/time.ts'
import type { Passed, RecordTracker } from './record-tracker.ts'

/** By feed, the writes that each of its records has without faults. */
export type UsualWrites = ReadonlyMap<string, readonly string[]>

/** By name, how often a write was confirmed. */
function writesIn(passed: readonly Passed[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const { point, kind } of passed)
    if (kind === 'write' && point.startsWith('after')) counts.set(point, (counts.get(point) ?? 0) + 1)
  return counts
}

/** A producer with acks=0 gets no response. */
const confirmedIn = (passed: readonly Passed[]): readonly string[] =>
  passed.flatMap(({ point, kind, acks }) =>
    kind === 'write' && (acks === 0 || point.startsWith('after')) ? [point] : [],
  )

const isStored = (name: string): boolean => /^\w+ (?:postgres|mysql|mongodb|redis) /.test(name)

/** Compares the writes for a record with those for the records without faults, which may still be coming. */
export class Expectations {
  private readonly tracker: RecordTracker
  private readonly baselineIds: readonly number[]

  constructor(tracker: RecordTracker, baselineIds: readonly number[]) {
    this.tracker = tracker
    this.baselineIds = baselineIds
  }

  hasWrites(id: number): boolean {
    return this.tracker.passed(id).some(({ kind }) => kind === 'write')
  }

  /** The ids that this feed or route had in the baseline. */
  baselineOf(source: string): readonly number[] {
    return this.baselineIds.filter(id => this.tracker.feedOf(id) === source)
  }

  isLacking(id: number): boolean {
    if (this.tracker.isCall(id)) return this.tracker.outcomeOf(id) === undefined
    const { done, lacking } = this.compare(id)
    // A request that has failed may have all of its writes or none.
    return done.length === 0 ? !this.tracker.hasFailed(id) : lacking.length > 0
  }

  /**
   * It is stored in a database, and only what goes elsewhere is missing: the relay of an outbox may still send it.
   * @param pollsResults the service searches what it has stored, even if its requests send their records themselves
   */
  isHandedOver(id: number, pollsResults: boolean): boolean {
    const { done, lacking } = this.compare(id)
    const hasRelay = pollsResults || this.baselineIds.some(other => this.writesAfterResponse(other))
    if (this.tracker.isRequest(id) && !hasRelay) return false
    return done.some(isStored) && lacking.some(name => !isStored(name)) && !lacking.some(name => /commit/i.test(name))
  }

  /** The one of several programs that makes the first write which the record lacks, if it has fetched the record. */
  owingConsumer(id: number): string | undefined {
    const [next] = this.compare(id).lacking
    const program = this.modelsOf(id)[0]?.find(({ point }) => point === next)?.program
    const isFetch = (one: Passed): boolean =>
      one.program === program && one.kind === 'fetch' && one.protocol === 'kafka'
    return this.tracker.passed(id).some(isFetch) ? program : undefined
  }

  /** All its writes went to databases. A relay may still take it from there. */
  isOnlyStored(id: number): boolean {
    return confirmedIn(this.tracker.passed(id)).every(isStored)
  }

  /** It has writes without an id, and no commit after them shows that they were all. */
  mayWriteWithoutId(id: number): boolean {
    const acknowledgedAt = this.tracker.acknowledgedAt(id) ?? -Infinity
    return this.tracker
      .passed(id)
      .some(({ kind, isByTime, time }) => isByTime && kind === 'write' && time > acknowledgedAt)
  }

  get usualWrites(): UsualWrites {
    return new Map(this.baselineIds.map(id => [this.tracker.feedOf(id), this.usualFor(id)]))
  }

  /** Records without faults cannot be compared with each other: a relay may be late for all of them. */
  hasAll(id: number, usual: UsualWrites): boolean {
    const done = confirmedIn(this.tracker.passed(id))
    return (usual.get(this.tracker.feedOf(id)) ?? []).every(name => done.includes(name))
  }

  private writesAfterResponse(id: number): boolean {
    const respondedAt = this.tracker.respondedAt(id) ?? Infinity
    return this.tracker.passed(id).some(({ kind, time }) => kind === 'write' && time > respondedAt)
  }

  private usualFor(id: number): readonly string[] {
    if (this.tracker.isCall(id)) return []
    const [first = [], ...others] = this.modelsOf(id).map(confirmedIn)
    return first.filter(name => others.every(other => other.includes(name)))
  }

  private compare(id: number): { readonly done: readonly string[]; readonly lacking: readonly string[] } {
    const done = confirmedIn(this.tracker.passed(id))
    return { done, lacking: this.usualFor(id).filter(name => !done.includes(name)) }
  }

  isRepeated(id: number): boolean {
    if (this.tracker.isCall(id)) return false
    const models = this.modelsOf(id).map(passed => writesIn(passed))
    return [...writesIn(this.tracker.passed(id))].some(([name, count]) =>
      models.every(model => count > (model.get(name) ?? 1)),
    )
  }

  /** The longest time between two messages of a record, of which the second is a write. */
  get lateMs(): Millis {
    const gaps = this.baselineIds.flatMap(id =>
      this.tracker.passed(id).map(({ kind, time }, at, all) => {
        // A message without an id may be part of the timer's own work.
        const before = all.slice(0, at).findLast(({ isByTime }) => isByTime !== true)
        return kind === 'write' ? time - (before?.time ?? time) : 0
      }),
    )
    return Math.max(0, ...gaps) / US_PER_MS
  }

  private modelsOf(id: number): readonly (readonly Passed[])[] {
    const { tracker } = this
    return this.baselineIds
      .filter(one => tracker.feedOf(one) === tracker.feedOf(id) && this.hasWrites(one))
      .map(one => tracker.passed(one))
  }
}
