/**
 * Why a partition gets another leader: something is wrong with the previous leader, or the preferred leader is back.
 * If a new leader lacks knowledge that the previous one had, its election is the cause.
 */
import { isComeback } from './event-codes.ts'
import { lastTroubleOf, lastWhere } from './earlier-events.ts'
import type { Timeline, TimelineEvent } from './timeline.ts'

/** Events that follow from an election: a new leader knows only its own log and what others have stored. */
const followsElection = ({ code, fields }: TimelineEvent): boolean =>
  code === 'became-leader' ||
  code === 'first-sequence-accepted' ||
  (code === 'share-records' && fields.change === 'start')

/** Index of the event; -1: none is known, or the event has nothing to do with a leader. */
export function leaderCause(timeline: Timeline, index: number): number {
  const { events, partitions } = timeline
  const { code, fields, involved, host, about, time } = events[index]!
  const name = about.find(one => partitions[one] !== undefined)
  if (name === undefined) return -1
  if (code === 'leader-elected' && fields.leader >= 0) {
    const [chosen] = involved
    if (fields.reason === 'preferred') return lastWhere(events, index, one => one.host === chosen && isComeback(one))
    const before = partitions[name]!.registration.findLast(([at, now]) => at < time && now?.leader != null)
    const leader = before?.[1]?.leader
    return leader == null || leader === chosen ? -1 : lastTroubleOf(timeline, index, leader)
  }
  if (!followsElection(events[index]!)) return -1
  const own =
    code === 'became-leader'
      ? -1
      : lastWhere(events, index, one => one.kind === 'elected' && one.host === host && one.about.includes(name))
  if (own >= 0) return own
  return lastWhere(
    events,
    index,
    one => one.code === 'leader-elected' && one.involved.includes(host) && one.about.includes(name),
  )
}
