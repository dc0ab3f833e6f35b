/** One event as one line of text. */
import { formatTime } from '../../../src/base/time.ts'
import type { TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'
import { bodyText } from '../trace-lines.ts'
import { hostOf, textOf } from './describe-event.ts'
import type { Names } from './event-words.ts'

export function eventLine(event: TraceEvent, names: Names): string {
  const host = hostOf(event)
  return `${formatTime(event.time)}  ${host === '' ? '' : `${host}  `}${textOf(event, names)}`
}

/** A value of an event, shortened. */
export const valueText = (value: unknown): string => (value === undefined ? 'absent' : bodyText(value))
