/**
 * Draws a request that a fault has held in its process from the time at which the code made it. The trace has its
 * message only when it leaves the process, and none if the process ends before that. A held response is
 * drawn until the code gets it.
 */
import { HELD, LOST, type Messages, type Timeline } from '../trace/timeline/timeline.ts'
import type { StepDetails } from './page-data.ts'
import { newIndices, onlyMessages } from './thin-run.ts'

const COLUMNS = ['from', 'to', 'sentAt', 'arrivedAt', 'api', 'fate', 'partition', 'cause', 'row'] as const
type Columns = Record<(typeof COLUMNS)[number], number[]>

export function withHeldRequests(timeline: Timeline, details: readonly StepDetails[]) {
  if (details.every(({ held, heldResponse }) => !held && !heldResponse)) return { timeline, details }
  const columns = Object.fromEntries(COLUMNS.map(name => [name, Array.from(timeline.messages[name])])) as Columns
  const apis = [...timeline.messages.apis]
  const hostOf = (host: string): number => timeline.hosts.findIndex(({ name }) => name === host)
  const completed = details.map(({ held, heldResponse, ...step }): StepDetails => {
    const [request, response] = step.messages
    if (heldResponse !== undefined) {
      columns.arrivedAt[response!] = heldResponse.until ?? -1
      columns.fate[response!]! |= heldResponse.until === null ? HELD | LOST : HELD
    }
    if (held === undefined || hostOf(held.to) < 0) return step
    if (request !== undefined) {
      columns.sentAt[request] = held.time
      columns.fate[request]! |= HELD
      return step
    }
    if (!apis.includes(held.api)) apis.push(held.api)
    const path = { from: hostOf(held.from), to: hostOf(held.to), api: apis.indexOf(held.api) * 2 }
    const lost = { ...path, sentAt: held.time, arrivedAt: -1, fate: HELD | LOST, partition: 0, cause: -1 }
    for (const name of COLUMNS) columns[name].push(name === 'row' ? held.row : lost[name])
    return { ...step, messages: [columns.row.length - 1] }
  })
  const all: Messages = { ...timeline.messages, ...columns, apis, length: columns.row.length }
  const order = [...columns.row.keys()].sort((a, b) => columns.sentAt[a]! - columns.sentAt[b]!)
  const moved = newIndices(order, order.length)
  return {
    timeline: {
      ...timeline,
      messages: onlyMessages(all, order, moved),
      events: timeline.events.map(event => (event.message < 0 ? event : { ...event, message: moved[event.message]! })),
    },
    details: completed.map(step => ({ ...step, messages: step.messages.map(message => moved[message]!) })),
  }
}
