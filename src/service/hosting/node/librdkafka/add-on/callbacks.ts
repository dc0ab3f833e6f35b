/** Receives the callbacks of librdkafka from callbacks.c, and turns each into an event of its client. */
import { errorText } from './errors.ts'
import type { Events } from './events.ts'
import type { Library } from './library.ts'
import { contentOf, errorCodeOf, opaqueOf, placeOf } from './messages.ts'
import { eventPartitionsOf } from './partitions.ts'

/** @param library is asked only when a callback comes, because the module needs these functions to start */
export function callbacksOf(library: () => Library) {
  const eventsOf = (id: number): Events => library().clients[id - 1]!
  const text = (at: number): string => library().memory.text(at)
  return {
    rebalanced: (_: number, code: number, list: number, id: number): void =>
      eventsOf(id).emit('rebalance_cb', code || undefined, eventPartitionsOf(library(), list)),
    committed: (_: number, code: number, list: number, id: number): void =>
      eventsOf(id).emit('offset_commit_cb', code || undefined, eventPartitionsOf(library(), list)),
    delivered: (_: number, message: number, id: number): void => reportDelivery(library(), eventsOf(id), message),
    failed: (id: number, code: number): void =>
      eventsOf(id).emit('event_cb', 'error', new Error(errorText(library(), code))),
    logged(id: number, severity: number, facility: number, message: number): void {
      if (id === 0) return
      const events = eventsOf(id)
      const line = { severity, fac: text(facility), message: text(message) }
      events.emit('event_cb', 'log', library().isConfluent ? { ...line, name: events.name } : line)
    },
    measured(_: number, json: number, _size: number, id: number): number {
      eventsOf(id).emit('event_cb', 'stats', { message: text(json) })
      // librdkafka frees the text.
      return 0
    },
    throttled(_: number, name: number, brokerId: number, throttleTime: number, id: number): void {
      const message = errorText(library(), 0)
      eventsOf(id).emit('event_cb', 'throttle', { message, throttleTime, brokerName: text(name), brokerId })
    },
    needsToken: (_: number, config: number, id: number): void =>
      eventsOf(id).emit('oauthbearer_token_refresh_cb', text(config)),
    retries: (): void => library().host.tracer?.retriesSend(),
    filled: (_: number, id: number): void => eventsOf(id).emit('queue_non_empty_cb'),
  }
}

function reportDelivery(library: Library, events: Events, message: number): void {
  const { opaque, onFailure } = events.pending.get(opaqueOf(library, message)) ?? {}
  events.pending.delete(opaqueOf(library, message))
  const listeners = events.listenersOf('delivery_cb')
  const code = errorCodeOf(library, message)
  const { topic, partition, offset } = placeOf(library, message)
  const failure = code === 0 ? undefined : errorText(library, code)
  if (failure !== undefined) onFailure?.({ partition, error: failure, isReported: listeners.length > 0 })
  if (listeners.length === 0) return
  const { key, value, size, timestamp } = contentOf(library, message)
  const error = code === 0 ? null : library.isConfluent ? code : new Error(failure)
  events.report(error, {
    topic,
    partition,
    offset,
    key,
    ...(opaque !== undefined && { opaque }),
    ...(timestamp > -1 && { timestamp }),
    ...(listeners.some(listener => Reflect.get(listener, 'dr_msg_cb') === true) && { value }),
    size,
  })
}
