/** Groups at a time, in words. */
import type { GroupTimeline, Timeline } from '../timeline.ts'
import { valueAt } from '../track.ts'
import { aligned } from './aligned.ts'

export function describeGroups({ groups }: Timeline, time: number): string[] {
  return Object.entries(groups).flatMap(([id, group]) =>
    valueAt(group.state, time) == null ? [] : describeGroup(id, group, time),
  )
}

export function describeGroup(id: string, group: GroupTimeline, time: number): string[] {
  const state = valueAt(group.state, time)
  if (state === undefined) return [`group ${id}: not known yet`]
  if (state === null) return [`group ${id}: deleted`]
  const epoch = `${group.protocol === 'classic' ? 'generation' : 'epoch'} ${state.epoch}`
  return [
    `group ${id}  ${group.protocol} protocol, ${state.name}, ${epoch}, members: ${state.members}`,
    ...aligned(membersOf(group, time), '  '),
    ...committedIn(group, time),
    ...inFlightIn(group, time),
  ]
}

function membersOf({ members }: GroupTimeline, time: number): string[][] {
  return Object.values(members).flatMap(({ host, assigned }) => {
    const now = valueAt(assigned, time)
    return now == null ? [] : [[host, `epoch ${now.epoch}`, now.partitions.join(', ') || 'no partition']]
  })
}

function committedIn({ committed }: GroupTimeline, time: number): string[] {
  const commits = Object.entries(committed).flatMap(([partition, track]) => {
    const now = valueAt(track, time)
    return now == null ? [] : [`${partition} at ${now.offset}${now.by === '' ? '' : ` by ${now.by}`}`]
  })
  return commits.length === 0 ? [] : [`  committed: ${commits.join(', ')}`]
}

function inFlightIn({ inFlight }: GroupTimeline, time: number): string[] {
  return Object.entries(inFlight).flatMap(([partition, track]) => {
    const now = valueAt(track, time)
    if (now == null) return []
    const records = now.records.map(({ firstOffset, lastOffset, state, by, deliveries }) => {
      const offsets = firstOffset === lastOffset ? firstOffset : `${firstOffset}-${lastOffset}`
      return `${offsets} ${state}${by === '' ? '' : ` by ${by}`} (deliveries: ${deliveries})`
    })
    return [`  ${partition} from ${now.startOffset}: ${records.join(', ') || 'nothing in flight'}`]
  })
}
