/** Events of a timeline as lines of text. */
import { formatTime } from '../../base/time.ts'
import type { Timeline, TimelineEvent } from '../../../reports/trace/timeline/timeline.ts'

/** Places a line below the text of an event. */
const INDENT = ' '.repeat(11)

export const eventLine = ({ time, host, kind, text }: TimelineEvent): string =>
  `${formatTime(time)}  ${host}  ${kind === 'fault' ? 'fault: ' : ''}${text}`

/** The message that led to an event, if there is one. */
export function messageLine({ messages, hosts }: Timeline, { message, time }: TimelineEvent): string[] {
  if (message < 0) return []
  // Twice the index in `apis`, plus 1 for a response.
  const api = messages.api[message]!
  const from = hosts[messages.from[message]!]!.name
  const arrived = messages.arrivedAt[message]!
  const when = arrived === time ? 'on receiving' : `after a wait since ${formatTime(arrived)}, on receiving`
  return [`${INDENT}${when} ${messages.apis[api >> 1]}${(api & 1) === 1 ? ' response' : ''} from ${from}`]
}

/** The last events up to a time that are more than routine. */
export function lastEvents({ events }: Timeline, time: number, most: number): TimelineEvent[] {
  const found: TimelineEvent[] = []
  for (let i = events.length - 1; i >= 0 && found.length < most; i--)
    if (events[i]!.time <= time && events[i]!.weight > 0) found.push(events[i]!)
  return found.reverse()
}
