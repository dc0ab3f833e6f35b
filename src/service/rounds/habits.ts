/** What the rounds without faults show of a service: the moments of a record, and how long each part of its work takes. */
import { type Millis, US_PER_MS } from '../../base/time.ts'
import type { Passed, Step, Ways } from './ways.ts'

export interface KnownMoment {
  /** As in `AimedFault`. */
  readonly name: string
  readonly kind: Step['kind']
}

export interface Habits {
  readonly moments: readonly KnownMoment[]
  /** From the last write for a record to its commit. Undefined: the service commits no offsets. */
  readonly commitMs: Millis | undefined
}

/** A message that comes more often for one record is a loop, whose further turns are alike. */
const MAX_OCCURRENCES = 3

/** @param feed only if the service has several */
export const momentName = (moment: string, occurrence: number, feed: string | undefined): string =>
  `${moment}${occurrence > 1 ? ` #${occurrence}` : ''}${feed === undefined ? '' : ` for ${feed}`}`

export function habitsOf(ways: Ways, targets: readonly number[]): Habits {
  const moments = targets.flatMap(id => {
    const counts = new Map<string, number>()
    return ways.passed(id).flatMap(({ moment, kind }) => {
      const occurrence = (counts.get(moment) ?? 0) + 1
      counts.set(moment, occurrence)
      // A consumer that has dropped a response fetches the same records again.
      if (occurrence > (kind === 'fetch' ? 1 : MAX_OCCURRENCES)) return []
      return [{ kind, name: momentName(moment, occurrence, targets.length > 1 ? ways.feedOf(id) : undefined) }]
    })
  })
  const delays = targets.flatMap(id => {
    const at = ways.committedAt(id)
    const worked = ways.passed(id).findLast(({ kind, time }) => kind !== 'commit' && time <= (at ?? 0))
    return at === undefined ? [] : [(at - (worked?.time ?? at)) / US_PER_MS]
  })
  return { moments, commitMs: ways.hasCommits ? Math.max(0, ...delays) : undefined }
}

/** By name, how often a write was sent. Without a response it may still have had its effect. */
function writesIn(passed: readonly Passed[], phase: 'before' | 'after'): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  for (const { moment, kind } of passed)
    if (kind === 'write' && moment.startsWith(phase)) counts.set(moment, (counts.get(moment) ?? 0) + 1)
  return counts
}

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
    const models = this.modelsOf(id)
    // A producer with acks=0 gets no response.
    const phase = models.some(passed => writesIn(passed, 'after').size > 0) ? 'after' : 'before'
    const [first, ...others] = models.map(passed => writesIn(passed, phase))
    const own = writesIn(this.ways.passed(id), phase)
    const usual = [...(first?.keys() ?? [])].filter(name => others.every(other => other.has(name)))
    return own.size === 0 || usual.some(name => !own.has(name))
  }

  isRepeated(id: number): boolean {
    const models = this.modelsOf(id).map(passed => writesIn(passed, 'after'))
    return [...writesIn(this.ways.passed(id), 'after')].some(([name, count]) =>
      models.every(model => count > (model.get(name) ?? 1)),
    )
  }

  /** The longest time between two messages of a record, of which the second is a write. */
  get lateMs(): Millis {
    const gaps = this.calm.flatMap(id =>
      this.ways
        .passed(id)
        .map(({ kind, time }, at, all) => (kind === 'write' ? time - (all[at - 1]?.time ?? time) : 0)),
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
