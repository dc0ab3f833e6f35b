/** A host at a time, in words. */
import { formatTime } from '../../../../src/base/time.ts'
import { fencedWord, sessionWords } from '../sessions.ts'
import type { HostTimeline, Timeline } from '../timeline.ts'
import { type Track, valueAt } from '../track.ts'
import { aligned } from './aligned.ts'
import { describeReplica } from './describe-partition.ts'

const MAX_MESSAGES = 10

/** One line; undefined: the host has not started yet. */
export function hostCondition(host: HostTimeline, time: number): string | undefined {
  const process = valueAt(host.process, time)
  if (process === undefined) return undefined
  const since = formatTime(lastChange(host.process, time))
  if (process.status === 'down') return `down since ${since}: ${process.why}`
  const session = sessionWords(host, time)
  const ahead = valueAt(host.clockAhead, time) ?? 0
  const cut = valueAt(host.cannotReach, time) ?? []
  return [
    process.status === 'paused' ? `paused since ${since}` : 'up',
    ...(valueAt(host.isFenced, time) === true
      ? [`${fencedWord(host)} since ${formatTime(lastChange(host.isFenced, time))}`]
      : []),
    ...(session === undefined ? [] : [session]),
    ...(ahead === 0 ? [] : [`wall clock ${Math.abs(ahead)} ms ${ahead < 0 ? 'behind' : 'ahead'}`]),
    ...(cut.length === 0 ? [] : [`cut off from ${cut.join(', ')}`]),
  ].join(', ')
}

export function describeHost(timeline: Timeline, host: HostTimeline, time: number): string[] {
  const condition = hostCondition(host, time)
  if (condition === undefined) return [`${host.name}  not started yet`]
  const quorum = valueAt(host.quorum, time)
  return [
    `${host.name}  ${condition}`,
    ...(quorum === undefined
      ? []
      : [
          `${host.role === 'zookeeper' ? 'ensemble' : 'metadata quorum'}: ${quorum.isVoter ? '' : 'observer, '}${quorum.role} in epoch ${quorum.epoch}`,
        ]),
    ...replicasOf(timeline, host.name, time),
    ...membershipsOf(timeline, host.name, time),
    ...messagesOnTheWay(timeline, host.name, time),
  ]
}

function replicasOf(timeline: Timeline, host: string, time: number): string[] {
  const rows = Object.keys(timeline.partitions).flatMap(name => {
    const replica = describeReplica(timeline, name, host, time)
    return replica === undefined ? [] : [[name, ...replica]]
  })
  return rows.length === 0 ? [] : ['replicas', ...aligned(rows, '  ')]
}

function membershipsOf({ groups }: Timeline, host: string, time: number): string[] {
  return Object.entries(groups).flatMap(([groupId, { members }]) =>
    Object.values(members).flatMap(member => {
      const assigned = member.host === host ? valueAt(member.assigned, time) : undefined
      if (assigned == null) return []
      return [`member of ${groupId}, epoch ${assigned.epoch}: ${assigned.partitions.join(', ') || 'no partition'}`]
    }),
  )
}

/**
 * The newest messages that have been sent and have not arrived. In `fate`, 1 stands for held back and 2 for lost;
 * `api` is twice the index of the API, plus 1 for a response (see `Messages`).
 */
function messagesOnTheWay({ hosts, messages }: Timeline, name: string, time: number): string[] {
  const host = hosts.findIndex(one => one.name === name)
  const rows: string[][] = []
  let count = 0
  for (let i = messages.length - 1; i >= 0; i--) {
    if (messages.from[i] !== host && messages.to[i] !== host) continue
    const arrivedAt = messages.arrivedAt[i]!
    const isLost = (messages.fate[i]! & 2) !== 0
    if (messages.sentAt[i]! > time || isLost || (arrivedAt >= 0 && arrivedAt <= time)) continue
    if (++count > MAX_MESSAGES) continue
    const isSent = messages.from[i] === host
    const other = hosts[(isSent ? messages.to : messages.from)[i]!]?.name ?? ''
    const api = messages.api[i]!
    rows.push([
      `${isSent ? 'to' : 'from'} ${other}`,
      `${messages.apis[api >> 1]}${(api & 1) === 1 ? ' response' : ''}`,
      `sent ${formatTime(messages.sentAt[i]!)}${(messages.fate[i]! & 1) === 1 ? ', delayed by a fault' : ''}`,
    ])
  }
  if (rows.length === 0) return []
  const more = count > rows.length ? `, the newest ${rows.length} of ${count}` : ''
  return [`messages on their way${more}`, ...aligned(rows, '  ')]
}

/** When the value that holds at `time` began to hold. */
function lastChange(track: Track<unknown>, time: number): number {
  return track.findLast(([at]) => at <= time)?.[0] ?? 0
}
