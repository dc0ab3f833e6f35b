/** What the baseline shows of a service: the injection points of a record, and how long its work takes. */
import { type Millis, US_PER_MS } from '../../base/time.ts'
import type { AttributionRules } from './attribution.ts'
import type { Passed, Step, Ways } from './ways.ts'

export interface KnownMoment {
  /** As in `AimedFault`. */
  readonly name: string
  readonly kind: Step['kind']
  /** Only some records of the baseline have reached it, so a fault waits for any record of its experiment. */
  readonly isBranch?: boolean
  /** It has no id, or no target of the baseline has reached it, so it may not come again. */
  readonly isUncertain?: boolean
}

export interface Habits {
  readonly moments: readonly KnownMoment[]
  /** The service has several feeds, so the name of each moment ends with its feed. */
  readonly namesFeeds: boolean
  /** From the last write for a record to its commit, at most. Undefined: the service commits no offsets. */
  readonly commitMs: Millis | undefined
  /** A commit was sent while a write for its record had no response yet. */
  readonly commitsEarly: boolean
  /** As in `Expectations`. */
  readonly lateMs: Millis
  /** As in `Expectations`. */
  readonly usualWrites: UsualWrites
  readonly rules: AttributionRules | undefined
}

/** By feed, the writes that each of its records has without faults. */
export type UsualWrites = ReadonlyMap<string, readonly string[]>

/** A commit that comes later after the work counts as one that a timer makes. */
export const PERIODIC_MS = 250
/** A message that comes more often for one record is a loop, whose further turns are alike. */
const MAX_OCCURRENCES = 3

/** @param feed only if the service has several */
export const momentName = (moment: string, occurrence: number, feed: string | undefined): string =>
  `${moment}${occurrence > 1 ? ` #${occurrence}` : ''}${feed === undefined ? '' : ` for ${feed}`}`

/** The injection points of one record, in their order. */
function momentsOf(ways: Ways, id: number, namesFeeds: boolean, rules?: AttributionRules): readonly KnownMoment[] {
  const counts = new Map<string, number>()
  return ways.passed(id).flatMap(({ moment, kind, isByTime = false }) => {
    const before = counts.get(moment) ?? 0
    // A consumer that has dropped a response fetches the same records again.
    const count = Math.min(rules?.occurrences.get(moment) ?? before + 1, kind === 'fetch' ? 1 : MAX_OCCURRENCES)
    counts.set(moment, count)
    return Array.from({ length: count - before }, (_, at) => ({
      kind,
      name: momentName(moment, before + at + 1, namesFeeds ? ways.feedOf(id) : undefined),
      isUncertain: isByTime,
    }))
  })
}

/** The points of the targets, and the writes of other kinds of record. */
function injectionPoints(ways: Ways, targets: readonly number[], ofRecord: (id: number) => readonly KnownMoment[]) {
  const points = new Map<string, KnownMoment>()
  const records = ways.ids.map(id => ({ id, feed: ways.feedOf(id), moments: ofRecord(id) }))
  const ofTargets = records.filter(({ id }) => targets.includes(id))
  for (const { id, feed, moments } of [...ofTargets, ...records]) {
    if (!ofTargets.some(target => target.feed === feed)) continue
    const peers = records.filter(other => other.feed === feed)
    for (const moment of moments.filter(({ name }) => !points.has(name))) {
      const reached = peers.filter(peer => peer.moments.some(({ name }) => name === moment.name)).length
      const isBranch = reached < peers.length && (moment.kind === 'write' || moment.kind === 'read')
      if (targets.includes(id)) points.set(moment.name, { ...moment, isBranch })
      // A second occurrence in other records is mostly a retry while the service warms up.
      else if (moment.kind === 'write' && reached > 1 && !moment.name.includes(' #'))
        points.set(moment.name, { ...moment, isBranch, isUncertain: true })
    }
  }
  return [...points.values()]
}

export function habitsOf(
  ways: Ways,
  targets: readonly number[],
  lateMs: Millis,
  namesFeeds = false,
  rules?: AttributionRules,
): Habits {
  const moments = injectionPoints(ways, targets, id => momentsOf(ways, id, namesFeeds, rules))
  const commitsEarly = ways.ids.some(id => {
    const passed = ways.passed(id)
    const commit = passed.findIndex(({ moment }) => moment.startsWith('before OffsetCommit'))
    return commit >= 0 && commit < passed.findLastIndex(({ kind }) => kind === 'write')
  })
  const commitMs = ways.hasCommits ? commitMsOf(ways, targets) : undefined
  return {
    moments,
    namesFeeds,
    lateMs,
    rules,
    commitsEarly,
    commitMs,
    usualWrites: new Expectations(ways, ways.ids).usualWrites,
  }
}

/** A timer may have been about to fire, so its period counts: the time since the commit before. */
export function commitMsOf(ways: Ways, targets: readonly number[]): Millis {
  const times = ways.ids.flatMap(id => ways.committedAt(id) ?? [])
  const delays = ways.ids.map(id => {
    const at = ways.committedAt(id) ?? 0
    const worked = ways.passed(id).findLast(({ kind, time }) => kind !== 'commit' && time <= at)
    return (at - (worked?.time ?? at)) / US_PER_MS
  })
  const longest = Math.max(0, ...delays)
  if (longest <= PERIODIC_MS) return longest
  const periods = targets.map(id => {
    const [at = 0, fetchedAt = 0] = [ways.committedAt(id), ways.passed(id)[0]?.time]
    const earlier = times.filter(time => time < fetchedAt)
    return earlier.length === 0 ? 0 : (at - Math.max(...earlier)) / US_PER_MS
  })
  return Math.max(longest, ...periods)
}

/** By name, how often a write was confirmed. */
function writesIn(passed: readonly Passed[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const { moment, kind } of passed)
    if (kind === 'write' && moment.startsWith('after')) counts.set(moment, (counts.get(moment) ?? 0) + 1)
  return counts
}

/** A producer with acks=0 gets no response. */
const confirmedIn = (passed: readonly Passed[]): readonly string[] =>
  passed.flatMap(({ moment, kind, acks }) =>
    kind === 'write' && (acks === 0 || moment.startsWith('after')) ? [moment] : [],
  )

const isStored = (name: string): boolean => /^\w+ (?:postgres|mysql|mongodb|redis) /.test(name)

/** Compares the writes for a record with those for the records without faults, which may still be coming. */
export class Expectations {
  private readonly ways: Ways
  private readonly calm: readonly number[]

  constructor(ways: Ways, calm: readonly number[]) {
    this.ways = ways
    this.calm = calm
  }

  hasWrites(id: number): boolean {
    return this.ways.passed(id).some(({ kind }) => kind === 'write')
  }

  isLacking(id: number): boolean {
    const { done, lacking } = this.compare(id)
    return done.length === 0 || lacking.length > 0
  }

  /** It is stored in a database, and only what goes elsewhere is missing: the relay of an outbox may still send it. */
  isHandedOver(id: number): boolean {
    const { done, lacking } = this.compare(id)
    return done.some(isStored) && lacking.some(name => !isStored(name)) && !lacking.some(name => /commit/i.test(name))
  }

  /** All its writes went to databases. A relay may still take it from there. */
  isOnlyStored(id: number): boolean {
    return confirmedIn(this.ways.passed(id)).every(isStored)
  }

  /** It has writes without an id, and no commit after them shows that they were all. */
  mayWriteWithoutId(id: number): boolean {
    const committedAt = this.ways.committedAt(id) ?? -Infinity
    return this.ways.passed(id).some(({ kind, isByTime, time }) => isByTime && kind === 'write' && time > committedAt)
  }

  get usualWrites(): UsualWrites {
    return new Map(this.calm.map(id => [this.ways.feedOf(id), this.usualFor(id)]))
  }

  /** Records without faults cannot be compared with each other: a relay may be late for all of them. */
  hasAll(id: number, usual: UsualWrites): boolean {
    const done = confirmedIn(this.ways.passed(id))
    return (usual.get(this.ways.feedOf(id)) ?? []).every(name => done.includes(name))
  }

  private usualFor(id: number): readonly string[] {
    const [first = [], ...others] = this.modelsOf(id).map(confirmedIn)
    return first.filter(name => others.every(other => other.includes(name)))
  }

  private compare(id: number): { readonly done: readonly string[]; readonly lacking: readonly string[] } {
    const done = confirmedIn(this.ways.passed(id))
    return { done, lacking: this.usualFor(id).filter(name => !done.includes(name)) }
  }

  isRepeated(id: number): boolean {
    const models = this.modelsOf(id).map(passed => writesIn(passed))
    return [...writesIn(this.ways.passed(id))].some(([name, count]) =>
      models.every(model => count > (model.get(name) ?? 1)),
    )
  }

  /** The longest time between two messages of a record, of which the second is a write. */
  get lateMs(): Millis {
    const gaps = this.calm.flatMap(id =>
      this.ways.passed(id).map(({ kind, time }, at, all) => {
        // A message without an id may be part of the timer's own work.
        const before = all.slice(0, at).findLast(({ isByTime }) => isByTime !== true)
        return kind === 'write' ? time - (before?.time ?? time) : 0
      }),
    )
    return Math.max(0, ...gaps) / US_PER_MS
  }

  private modelsOf(id: number): readonly (readonly Passed[])[] {
    const { ways } = this
    return this.calm
      .filter(one => ways.feedOf(one) === ways.feedOf(id) && this.hasWrites(one))
      .map(one => ways.passed(one))
  }
}
