/** Recognizes a send that has timed out. No client reports that on the wire, so we infer it from its actions. */
import { ApiKey } from '../../src/kafka/protocol/api-keys.ts'
import type { ServiceRun } from '../story/service/service-run.ts'
import { isSameProcess } from '../story/observed-events.ts'
import { effectsOf, isRequest, LATE_US, type UserRequest } from './effects.ts'
import { isSameWrite } from './trails.ts'

/** Whether the client waited, and then sent the records again, although neither an error nor a broker told it to. */
export function hasTimedOut(request: UserRequest, run: ServiceRun): boolean {
  const { send, attempt, event, index, ended } = request
  // The trace shows only those attempts of a workload's own producer that a broker has accepted.
  if (send === undefined || attempt === undefined || send.action?.acks === 0) return false
  const own = effectsOf(run).filter((one): one is UserRequest => isRequest(one) && isSameProcess(one, request))
  const again = own.find(one => one.index > index && isSameWrite(one, request))
  if (again === undefined) return false
  const end = Math.min(ended ?? Infinity, again.index)
  if (run.timeline.events[end]!.time - event.time < LATE_US) return false
  // After a pause, a timer may fire before the response is read. But the user's code may also send a record twice.
  if (end < again.index && again.send?.retriedBy === undefined) return false
  // An error for one partition makes some clients repeat the whole call.
  const isRefused = own.some(
    one => one.send && one.error !== undefined && one.ended! > index && one.ended! < again.index,
  )
  return !isRefused && !isCutOff(request, again, run)
}

/** Whether the peer or the network ended the connection of the request before the client did. */
function isCutOff({ event }: UserRequest, again: UserRequest, { trace }: ServiceRun): boolean {
  let sent: { readonly connection: number; readonly to: string } | undefined
  for (let row = event.row; row < again.event.row; row++) {
    const traced = trace.at(row)
    if (traced.type === 'frame' && traced.from === event.host && traced.frame.apiKey === ApiKey.Produce) sent ??= traced
    if (traced.type === 'process' && traced.kind === 'stopped' && traced.node === sent?.to) return true
    if (traced.type === 'connection' && traced.connection === sent?.connection)
      return traced.node !== event.host || traced.kind !== 'closed'
  }
  return false
}
