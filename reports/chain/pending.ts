/** Finds the requests for whose responses a process is still waiting when its trial gives up. */
import { hasConnectionFailed } from '../story/service/lost-connections.ts'
import type { ServiceRun } from '../story/service/service-run.ts'
import { type EventOfProcess, isSameProcess } from '../story/observed-events.ts'
import { effectsOf, isRequest, type UserRequest } from './effects.ts'

/**
 * A client that has given up on a request sends no message to say so. But it closes the connection, and the requests
 * on one connection get responses in order. So a request counts as abandoned once a later one of its kind has
 * succeeded.
 */
export function pendingRequests(process: EventOfProcess, run: ServiceRun): UserRequest[] {
  const own = effectsOf(run).filter((one): one is UserRequest => isRequest(one) && isSameProcess(one, process))
  return own.filter(request => {
    if (request.ended !== undefined || request.send?.action?.acks === 0) return false
    if (request.kind === 'send') return !hasLostConnection(request, run)
    if (hasConnectionFailed(request.attempt?.query, run)) return false
    return !own.some(({ index, given, ended }) => index > request.index && given === request.given && ended)
  })
}

/** Whether the connection of a send has ended before this row of the trace, other than at the end of its process. */
export function hasLostConnection({ event }: UserRequest, { timeline, trace }: ServiceRun, until = Infinity): boolean {
  let connection: number | undefined
  const stop = timeline.events.find(
    one => one.row > event.row && one.host === event.host && one.code === 'service-signalled',
  )
  for (let row = event.row; row < Math.min(until, stop?.row ?? trace.length); row++) {
    const traced = trace.at(row)
    if (traced.type === 'frame' && traced.from === event.host) connection ??= traced.connection
    if (traced.type === 'connection' && traced.node === event.host && traced.connection === connection) return true
  }
  return false
}
