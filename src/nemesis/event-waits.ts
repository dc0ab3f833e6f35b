/**
 * Faults that wait for an event, to fire or to end. Counts the occurrences of each event, and calls back when the
 * awaited occurrence has happened or the wait has taken too long.
 */
import type { Micros } from '../base/time.ts'
import type { Observation } from '../simulator/api/observation.ts'
import { matches, type Occurrence, type TriggerEvent } from './trigger.ts'

export interface Happening {
  /** The node that reported the event. */
  readonly node: string
  /**
   * Undefined for `exposed`, the only event that is not an observation: a replica that may be elected, or join the ISR,
   * lacks committed records.
   */
  readonly event: Observation | undefined
}

export interface Wait {
  readonly when: Occurrence
  /** Index of the fault in the plan: one event may end several waits, which then go on in this order. */
  readonly place: number
  /** Whether events of this host count; absent: those of all hosts do. */
  readonly counts?: (host: string) => boolean
  /** Goes on within the event if `when` has no delay. Otherwise it does so right after the event. */
  readonly isInline?: boolean
  /** Called with undefined if the event has not happened in time. */
  readonly proceed: (happening: Happening | undefined) => void
}

interface Counted extends Wait {
  count: number
}

export class EventWaits {
  private readonly schedule: (delay: Micros, callback: () => void) => void
  private readonly active = new Map<TriggerEvent['kind'], Counted[]>()
  /**
   * Waits that begin when another fault comes due, by the id of that fault. They are kept apart from `active`, so that
   * an observation does not go through the hundreds of them in a long trial.
   */
  private readonly later = new Map<number, Wait[]>()
  private timers = 0

  constructor(schedule: (delay: Micros, callback: () => void) => void) {
    this.schedule = (delay, callback) => {
      this.timers++
      schedule(delay, () => {
        this.timers--
        callback()
      })
    }
  }

  /** True while some wait may still end without a further event. */
  get hasTimers(): boolean {
    return this.timers > 0
  }

  /** Counts occurrences from now on. */
  begin(wait: Wait): void {
    const { when } = wait
    const counted: Counted = { ...wait, count: 0 }
    const waits = listIn(this.active, when.on.kind)
    waits.push(counted)
    waits.sort((a, b) => a.place - b.place)
    if (when.within !== undefined) this.schedule(when.within, () => this.giveUp(counted))
  }

  /** Counts occurrences only from the call of `beginAfter` with the same id. */
  defer(faultId: number, wait: Wait): void {
    listIn(this.later, faultId).push(wait)
  }

  beginAfter(faultId: number): void {
    for (const wait of this.later.get(faultId) ?? []) this.begin(wait)
    this.later.delete(faultId)
  }

  happened(kind: TriggerEvent['kind'], event: Observation | undefined, node: string): void {
    const waits = this.active.get(kind)
    if (waits === undefined) return
    for (const wait of waits) {
      if (event !== undefined && !matches(wait.when.on, event, node)) continue
      if (wait.counts?.(node) === false) continue
      wait.count++
      if (wait.count !== wait.when.nth) continue
      this.end(wait)
      // The operation is about to ask for its error, and that of SQLite cannot wait for a later event.
      const isInline = kind === 'dependency-used' || wait.isInline === true
      if (isInline && wait.when.after === 0) wait.proceed({ node, event })
      else this.schedule(wait.when.after, () => wait.proceed({ node, event }))
    }
  }

  private giveUp(wait: Counted): void {
    if (this.end(wait)) wait.proceed(undefined)
  }

  /**
   * Ends a wait; false: it had ended before. Replaces the list of waits, because `happened` may be iterating over it.
   */
  private end(wait: Counted): boolean {
    const { kind } = wait.when.on
    const waits = this.active.get(kind)!
    if (!waits.includes(wait)) return false
    this.active.set(
      kind,
      waits.filter(other => other !== wait),
    )
    return true
  }
}

function listIn<K, V>(lists: Map<K, V[]>, key: K): V[] {
  let list = lists.get(key)
  if (list === undefined) lists.set(key, (list = []))
  return list
}
