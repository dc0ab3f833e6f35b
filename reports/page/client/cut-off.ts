/**
 * Decides which hosts a network fault has isolated. A cut link has two ends, but usually only one of them is isolated.
 */
import type { HostTimeline, Timeline } from '../../trace/timeline/timeline.ts'
import { valueAt } from '../../trace/timeline/track.ts'

interface Cut {
  readonly word: 'cut off' | 'cut off one way' | 'a link is cut'
  readonly detail: string
}

/** Returns undefined if the host is not isolated, and can reach every other host that is not isolated. */
export function cutOf({ hosts, faults }: Timeline, index: number, time: number): Cut | undefined {
  const isCut = (from: HostTimeline, to: HostTimeline): boolean =>
    valueAt(from.cannotReach, time)?.includes(to.name) === true
  const lostBy = (one: HostTimeline): HostTimeline[] => hosts.filter(other => isCut(one, other) || isCut(other, one))
  const isTarget = ({ name }: HostTimeline): boolean =>
    faults.some(({ hosts: hit, from, to }) => hit[0] === name && from <= time && time < (to ?? Infinity))
  /**
   * A host is isolated if it has lost most servers. If both ends have lost equally many, only the fault's target is.
   */
  const isCutOff = (one: HostTimeline): boolean => {
    const lost = lostBy(one)
    const servers = hosts.filter(
      other => other !== one && (one.role === 'client' ? other.role.startsWith('broker') : other.role !== 'client'),
    )
    if (servers.filter(server => lost.includes(server)).length * 2 <= servers.length) return false
    return isTarget(one) || lost.some(other => lostBy(other).length < lost.length)
  }
  const host = hosts[index]!
  const lost = lostBy(host)
  const names = (some: readonly HostTimeline[]): string => some.map(({ name }) => name).join(', ')
  if (isCutOff(host)) {
    const isBothWays = lost.some(other => isCut(host, other) && isCut(other, host))
    return { word: isBothWays ? 'cut off' : 'cut off one way', detail: `cut off from ${names(lost)}` }
  }
  const missed = lost.filter(other => isCut(host, other) && !isCutOff(other))
  return missed.length === 0
    ? undefined
    : { word: 'a link is cut', detail: `its messages do not reach ${names(missed)}` }
}
