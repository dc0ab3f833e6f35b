/**
 * Groups the network links that are cut at a given time by host. The host with the most cut links takes its incoming
 * and outgoing links first, and this repeats for the remaining links.
 */
import type { Timeline } from '../../../trace/timeline/timeline.ts'
import { valueAt } from '../../../trace/timeline/track.ts'

/** Hosts are indices in the timeline's hosts. */
export interface CutLink {
  readonly host: number
  readonly others: readonly number[]
  /** Whether the cut direction is from `host` to `others`, rather than the reverse. */
  readonly isOutgoing: boolean
}

export function cutLinksAt({ hosts }: Timeline, time: number): CutLink[] {
  const index = new Map(hosts.map(({ name }, host) => [name, host]))
  let links = hosts.flatMap(({ cannotReach }, from) =>
    (valueAt(cannotReach, time) ?? []).map(name => [from, index.get(name)!] as const),
  )
  const cutLinks: CutLink[] = []
  while (links.length > 0) {
    const count = (host: number): number => links.filter(link => link.includes(host)).length
    const host = [...hosts.keys()].reduce((most, other) => (count(other) > count(most) ? other : most))
    const receivers = links.flatMap(([from, to]) => (from === host ? [to] : []))
    const senders = links.flatMap(([from, to]) => (to === host ? [from] : []))
    if (receivers.length > 0) cutLinks.push({ host, others: receivers, isOutgoing: true })
    if (senders.length > 0) cutLinks.push({ host, others: senders, isOutgoing: false })
    links = links.filter(link => !link.includes(host))
  }
  return cutLinks
}
