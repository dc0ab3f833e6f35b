/**
 * Decides for which timers of its programs a simulated run waits once they are quiet. The baseline waits for all, and
 * so shows whether timers do any work on its input. If they do none, other runs save that time, and wait only for
 * timers that the baseline did not have, unless an error may have left work for the others.
 */
import type { Micros } from '../../../base/time.ts'
import { LONGEST_TIMER_US } from '../../record/timer-limit.ts'
import type { LaterTimer } from '../../record/traffic-record.ts'
import type { ProgramTimer } from '../runtime.ts'
import type { HostContext } from '../service-state.ts'
import type { Expectations } from './expectations.ts'
import { LONG_QUIET_US, QUIET_US } from './quiet-periods.ts'

/** Timers may start one another for so long. After that the run has its usual time limit. */
const ALL_TIMERS_US = 8 * LONGEST_TIMER_US

/** What the baseline has shown about the timers of a service. */
export interface KnownTimers {
  readonly sites: ReadonlySet<string>
  readonly haveWork: boolean
}

interface TimerWaitOptions {
  /** Absent in the baseline. */
  readonly known: KnownTimers | undefined
  /** Whether the run waits even for the timers that had no work in the baseline. */
  waitsForAll(): boolean
  /** Moves the time limit of the run. */
  extend(us: Micros): void
}

interface WatchedTimer extends ProgramTimer {
  readonly source: string
}

/** Returns undefined if the run waits for no timer. */
export function timerWaitOf(
  { facts, runState }: Pick<HostContext, 'facts' | 'runState'>,
  { deployment, knownTimers: known, hasCheck = false }: Expectations,
): TimerWait | undefined {
  if (deployment === undefined || !facts.isSimulatedService) return undefined
  // With real brokers each minute is a real one.
  if (facts.isOnlyRun && known?.haveWork !== true) return undefined
  return new TimerWait({
    known,
    waitsForAll: () => hasCheck || runState.given.waitsLong === true || runState.dependencies.failures.length > 0,
    extend: us => runState.clientSettings.isSlowedBy(us),
  })
}

export class TimerWait {
  /** The sites of all timers that were set. */
  readonly sites = new Set<string>()
  /** The pending timers beyond the limit when the run was last quiet, one for each line. */
  later: readonly LaterTimer[] = []
  private readonly options: TimerWaitOptions
  private readonly timers: WatchedTimer[] = []
  private awaited: readonly (readonly [ProgramTimer, turn: unknown])[] = []
  /** Each site is awaited once after the last progress, so that an interval or a loop does not keep the run going. */
  private round = { since: -1, sites: new Set<string>() }
  private waitingAt = -Infinity
  private extendedUs: Micros = 0

  constructor(options: TimerWaitOptions) {
    this.options = options
  }

  /** @param source the line of the user's code, as reports show it */
  add(timer: ProgramTimer, source: string): void {
    this.sites.add(timer.site)
    this.timers.push({ ...timer, source })
  }

  /** @param since when an input was last delivered, or reached a new sink */
  isWaiting(now: Micros, since: Micros): boolean {
    if (this.awaited.some(([timer, turn]) => timer.turn() === turn)) this.waitingAt = now
    // The work of the last timer needs time too.
    if (now - this.waitingAt < QUIET_US) return true
    if (this.round.since !== since) this.round = { since, sites: new Set() }
    const { sites } = this.round
    // A shorter timer has had its turn since then.
    const next = this.wanted.filter(({ site, delayUs }) => !sites.has(site) && delayUs + QUIET_US > now - since)
    this.later = this.beyondLimit
    if (next.length === 0) return false
    for (const { site } of next) sites.add(site)
    this.awaited = next.map(timer => [timer, timer.turn()])
    this.waitingAt = now
    const us = next.reduce((longest, { delayUs }) => Math.max(longest, delayUs), 0) + LONG_QUIET_US
    if ((this.extendedUs += us) <= ALL_TIMERS_US) this.options.extend(us)
    return true
  }

  get hasWanted(): boolean {
    return this.wanted.length > 0
  }

  /** Whether a run that waits for all timers would last longer. */
  get skipsSome(): boolean {
    return this.withinLimit.length > this.wanted.length
  }

  private get beyondLimit(): readonly LaterTimer[] {
    const { known } = this.options
    const all = this.pending
      .filter(({ delayUs }) => delayUs > LONGEST_TIMER_US)
      .map(({ source, site }) => ({ source, isNew: known?.sites.has(site) === false }))
      .sort((a, b) => Number(a.isNew) - Number(b.isNew))
    return [...new Map(all.map(one => [one.source, one])).values()]
  }

  private get wanted(): readonly WatchedTimer[] {
    const { known, waitsForAll } = this.options
    const { withinLimit } = this
    if (known === undefined || known.haveWork || waitsForAll()) return withinLimit
    return withinLimit.filter(({ site }) => !known.sites.has(site))
  }

  private get withinLimit(): readonly WatchedTimer[] {
    return this.pending.filter(({ delayUs }) => delayUs <= LONGEST_TIMER_US)
  }

  private get pending(): readonly WatchedTimer[] {
    return this.timers.filter(timer => timer.turn() !== undefined)
  }
}
