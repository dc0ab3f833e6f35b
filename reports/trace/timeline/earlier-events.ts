/** Searches a timeline backwards, for an event or for a fault on a host. */
import { faultBegunIn, isComeback } from './event-codes.ts'
import type { FaultSpan, Timeline, TimelineEvent } from './timeline.ts'

/** Events that are looked at on the way back to a related one. */
const MAX_EVENTS = 5_000
/** A broker that was away longer ago than this explains nothing. */
const AWAY_US = 10_000_000

export function lastWhere(
  events: readonly TimelineEvent[],
  before: number,
  isWanted: (event: TimelineEvent) => boolean,
): number {
  for (let index = before - 1; index >= Math.max(0, before - MAX_EVENTS); index--)
    if (isWanted(events[index]!)) return index
  return -1
}

/** A rolling restart lists only its first server, but goes through all of them. */
export const isOn = ({ hosts, involved = [], kind, setting }: Omit<FaultSpan, 'from' | 'to'>, host: string): boolean =>
  hosts.includes(host) ||
  involved.includes(host) ||
  setting?.of === host ||
  (kind === 'rolling-restart' && !host.startsWith('client'))

/** Index of the event with which a fault began; -1: none. */
export const beginningOf = (events: readonly TimelineEvent[], fault: FaultSpan): number =>
  events.findIndex(event => event.time === fault.from && faultBegunIn(event) === fault.id)

/** The last end, restart or fault of a host in the time before an event; -1: none. */
export function lastTroubleOf({ events, faults }: Timeline, index: number, host: string): number {
  const since = events[index]!.time - AWAY_US
  const restarted = lastWhere(
    events,
    index,
    event => event.host === host && event.time >= since && (event.kind === 'stopped' || isComeback(event)),
  )
  if (restarted >= 0) return restarted
  const fault = faults.findLast(
    one => one.from <= events[index]!.time && (one.to ?? Infinity) >= since && isOn(one, host),
  )
  return fault === undefined ? -1 : beginningOf(events, fault)
}
