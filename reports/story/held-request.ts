/**
 * Finds the hold by which a fault is aimed at a request of the user's code, or at its response. Either then waits in the
 * process, so the trace has the request only later or never, and the response before the code gets it.
 */
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { HeldResponse } from '../page/page-data.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { eventsAt, stopAfter } from './events-at.ts'

interface HeldRequest {
  /** The id of the hold among the faults. */
  readonly hold: number
  /** The host for which the request is meant; null for an HTTP call. */
  readonly peer: string | null
  /** When its process ended, if the request was still held then. */
  readonly lostAt: number | undefined
}

const REQUESTS: ReadonlySet<TimelineEvent['code']> = new Set(['service-queried', 'service-sent', 'service-commits'])

export function heldRequestOf(
  request: TimelineEvent,
  { timeline, trace }: { readonly timeline: Timeline; readonly trace: ColumnarTrace },
): HeldRequest | undefined {
  if (!REQUESTS.has(request.code)) return undefined
  const { events, faults } = timeline
  const { host, time, row, code } = request
  for (const hold of eventsAt(events, time).map(index => events[index]!)) {
    if (hold.code !== 'fault' || hold.fields.fault !== 'delay-message' || hold.host !== host) continue
    const pointRow = trace.causeOf(hold.row)
    const point = pointRow < 0 ? undefined : trace.at(pointRow)
    if (point?.type !== 'observation' || point.event.kind !== 'injection-point') continue
    // A statement is traced before its injection point, and a request to Kafka directly after the hold.
    const isOfRequest = code === 'service-queried' ? pointRow === row + 1 : row === hold.row + 1
    if (!isOfRequest || !point.event.names.every(name => name.startsWith('before '))) continue
    const until = faults.findLast(({ id, from }) => id === hold.fields.id && from === time)?.to ?? Infinity
    const stop = stopAfter(request, events)
    return { hold: hold.fields.id, peer: point.event.peer, lostAt: stop && stop.time <= until ? stop.time : undefined }
  }
  return undefined
}

export function heldResponseOf(
  message: number,
  { timeline, trace }: { readonly timeline: Timeline; readonly trace: ColumnarTrace },
): HeldResponse | undefined {
  const { events, faults, messages } = timeline
  const sent = trace.at(messages.row[message]!)
  const causeOf = (row: number) => (row < 0 ? -1 : trace.causeOf(row))
  for (const hold of eventsAt(events, messages.arrivedAt[message]!).map(index => events[index]!)) {
    if (hold.code !== 'fault' || hold.fields.fault !== 'delay-message') continue
    // The delivery causes the injection point, and that causes the hold.
    const row = causeOf(causeOf(hold.row))
    const delivery = row < 0 ? undefined : trace.at(row)
    if (delivery?.type !== 'frame' || sent.type !== 'frame' || delivery.id !== sent.id) continue
    const point = trace.at(causeOf(hold.row))
    if (point.type !== 'observation' || point.event.kind !== 'injection-point') continue
    if (!point.event.names.every(name => name.startsWith('after '))) continue
    const until = faults.findLast(({ id, from }) => id === hold.fields.id && from === hold.time)?.to ?? Infinity
    const stop = events.find(({ kind, host, row }) => kind === 'stopped' && host === delivery.to && row > hold.row)
    return { hold: hold.fields.id, until: (stop?.time ?? Infinity) <= until ? null : until }
  }
  return undefined
}
