/** The chain of events that leads from faults to what broke, in order of time. */
import { type CausalLink, causesOf } from './causes.ts'
import { furtherCauses } from './further-causes.ts'
import type { Timeline, TimelineEvent } from './timeline.ts'

export interface ChainLink {
  /** Index of the event in the timeline. */
  readonly event: number
  /** Index of the event that caused it, which is in the chain, too; null: it is a fault, or no cause is known. */
  readonly cause: number | null
  /** Further events in the chain that it needed. */
  readonly also: readonly number[]
  /** Messages that the fault behind the event kept back: "2 Fetch requests from broker-2"; empty: none. */
  readonly missing: string
}

/** A longer chain is hard to read, so it loses routine events. */
const MAX_LINKS = 10

interface Link {
  /** Null: none is known. */
  cause: CausalLink | null
  also: readonly number[]
}

/** By event. */
type Links = Map<number, Link>

/** @param ends indices of the events to explain */
export function chainTo(timeline: Timeline, ends: readonly number[]): ChainLink[] {
  const links: Links = new Map()
  for (const end of ends) addCauses(timeline, links, end)
  for (const [event, link] of links) {
    // Causes that are added here have their turn later in this loop.
    link.also = furtherCauses(timeline, event).filter(other => other !== link.cause?.event)
    for (const other of link.also) addCauses(timeline, links, other)
  }
  leaveOutRepeated(timeline, links, ends)
  leaveOutRoutine(timeline, links, ends)
  const { events } = timeline
  // A fault is reported after what it does at once.
  const place = (event: number): number => event - (events[event]!.kind === 'fault' ? events.length : 0)
  return [...links]
    .sort(([a], [b]) => events[a]!.time - events[b]!.time || place(a) - place(b))
    .map(([event, { cause, also }]) => ({
      event,
      cause: cause?.event ?? null,
      // What another cause follows from need not be named again.
      also: also.filter(other => {
        const others = [...(cause === null ? [] : [cause.event]), ...also.filter(one => one !== other)]
        return !others.some(one => one === other || isBehind(links, one, other))
      }),
      missing: cause === null ? '' : missingBetween(timeline, cause, event),
    }))
}

function addCauses(timeline: Timeline, links: Links, end: number): void {
  let later = end
  for (const cause of links.has(end) ? [] : causesOf(timeline, end)) {
    const known = links.get(later)
    if (known?.cause != null) return
    links.set(later, { also: [], ...known, cause })
    later = cause.event
  }
  if (!links.has(later)) links.set(later, { cause: null, also: [] })
}

/** Takes an event out of the chain: what it caused gets its causes. */
function leaveOut(links: Links, event: number): void {
  const { cause, also } = links.get(event)!
  links.delete(event)
  for (const link of links.values()) {
    if (link.cause?.event === event) {
      link.cause = cause
      link.also = [...new Set([...link.also, ...also])]
    }
    if (link.also.includes(event))
      link.also = [...new Set([...link.also.filter(one => one !== event), ...(cause === null ? [] : [cause.event])])]
  }
}

/** Of retries and other events that say nearly the same, the last stays. A fault says already that a process ends. */
function leaveOutRepeated({ events }: Timeline, links: Links, ends: readonly number[]): void {
  for (const event of Array.from(links.keys())) {
    const cause = links.get(event)?.cause?.event
    if (cause === undefined) continue
    const later = events[event]!
    const earlier = events[cause]!
    const isRepeated = later.host === earlier.host && withoutNumbers(later) === withoutNumbers(earlier)
    if (isRepeated && !ends.includes(cause)) leaveOut(links, cause)
    const isSaid = later.kind === 'stopped' && earlier.kind === 'fault' && later.time === earlier.time
    if (isSaid && !ends.includes(event)) leaveOut(links, event)
  }
}

/** Whether an event follows from another, maybe through others. */
function isBehind(links: Links, event: number, earlier: number, seen = new Set<number>()): boolean {
  const link = links.get(event)
  if (link === undefined || seen.has(event)) return false
  seen.add(event)
  const { cause, also } = link
  const causes = [...(cause === null ? [] : [cause.event]), ...also]
  return causes.some(one => one === earlier || isBehind(links, one, earlier, seen))
}

function leaveOutRoutine({ events }: Timeline, links: Links, ends: readonly number[]): void {
  const routine = [...links.keys()].filter(event => events[event]!.weight < 2 && !ends.includes(event))
  for (const event of routine.sort((a, b) => a - b)) if (links.size > MAX_LINKS) leaveOut(links, event)
}

const withoutNumbers = ({ text }: TimelineEvent): string => text.replace(/\d+/g, '')

/** The late message that led to the event, or else those that its host has missed since a fault began. */
function missingBetween(timeline: Timeline, { event: cause, message }: CausalLink, event: number): string {
  const { events, hosts, messages } = timeline
  const { kind, time: since, involved: hit } = events[cause]!
  const { host, time, involved } = events[event]!
  if (kind !== 'fault') return ''
  if (message >= 0) return countMessages(timeline, [message])
  const place = hosts.findIndex(({ name }) => name === host)
  const missed: number[] = []
  for (let i = 0; i < messages.length; i++) {
    const arrivedAt = messages.arrivedAt[i]!
    if (messages.to[i] !== place || messages.sentAt[i]! < since || messages.sentAt[i]! > time) continue
    const from = hosts[messages.from[i]!]!.name
    if ((hit.includes(from) || involved.includes(from)) && (arrivedAt < 0 || arrivedAt > time)) missed.push(i)
  }
  return countMessages(timeline, missed)
}

/**
 * `BrokerHeartbeat request from broker-2, 3 Fetch requests from broker-2`. `messages.api` is twice the index of the
 * API, plus 1 for a response.
 */
function countMessages({ messages, hosts }: Timeline, indices: readonly number[]): string {
  const counts = new Map<string, number>()
  for (const index of indices) {
    const api = messages.api[index]!
    const what = `${messages.apis[api >> 1]} ${(api & 1) === 1 ? 'response' : 'request'}`
    const key = `${what}\n${hosts[messages.from[index]!]!.name}`
    counts.set(key, (counts.get(key) ?? 0) + 1)
  }
  return Array.from(counts, ([key, count]) => {
    const [what, from] = key.split('\n')
    return `${count === 1 ? what : `${count} ${what}s`} from ${from}`
  }).join(', ')
}
