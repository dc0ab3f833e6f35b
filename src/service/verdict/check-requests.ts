/**
 * The default check of requests. One that got a 2xx must have its side effects, as a record must. One that was refused
 * owes nothing. Nor does one without a response, unless it has left a row without its record, or the other way round.
 */
import type { ReadonlyOutside } from '../../../workloads/outside.ts'
import type { FinishedTrial, UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import type { SentRequest } from '../../../workloads/user/scripts/sent-request.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import { idsIn, isStored, type Trace, TRACES } from '../traces.ts'
import type { LeftTraces } from './default-check.ts'
import type { ProcessedRecord } from './required-places.ts'
import { SENT_REQUESTS } from '../requests/sent-requests.ts'
import { isAccepted, routeNames } from '../requests/http-messages.ts'
import { LOAD_BALANCER } from '../requests/load-balancer.ts'
import { TRIAL_FEEDS } from '../feeds/trial-feeds.ts'

const MAX_SHOWN = 300
/** Tables that note an attempt before its work begins. */
const ATTEMPTS = /idempoten|dedup|audit|attempt|(?:\b|_)(?:logs?|locks?|claims?|requests?_?(?:keys?|ids?))\b/i

export interface LeftRequest extends SentRequest {
  readonly isChecked: boolean
  readonly times: Readonly<Record<string, number>>
  /** With the records that one of the services has written for another. */
  readonly places: readonly string[]
}

export const sentRequests = (outside: ReadonlyOutside): readonly SentRequest[] => [
  ...SENT_REQUESTS.in(outside).values(),
]

export function leftRequests({ requests = [] }: ServiceDefinition, outside: ReadonlyOutside): readonly LeftRequest[] {
  const [sent, names] = [sentRequests(outside), routeNames(requests)]
  const byId = sent.length === 0 ? undefined : tracesById(TRACES.in(outside))
  return sent.map(request => {
    const { checked = true, times = {} } =
      request.key === undefined
        ? (requests[names.indexOf(request.route)] ?? {})
        : { checked: !TRIAL_FEEDS.in(outside)?.uncheckedSteps.has(request.id) }
    return { ...request, isChecked: checked, times, places: [...(byId?.get(request.id)?.keys() ?? [])] }
  })
}

function tracesById(traces: readonly Trace[]): ReadonlyMap<number, ReadonlyMap<string, readonly Trace[]>> {
  const byId = new Map<number, Map<string, readonly Trace[]>>()
  for (const trace of traces)
    for (const id of idsIn(trace.text)) {
      const places = byId.get(id) ?? new Map<string, readonly Trace[]>()
      byId.set(id, places.set(trace.place, [...(places.get(trace.place) ?? []), trace]))
    }
  return byId
}

const isTopic = (place: string): boolean => place.startsWith('topic ')
const isRow = (place: string): boolean => isStored(place) && !ATTEMPTS.test(place)
const wasAccepted = ({ response }: SentRequest): boolean => isAccepted(response?.status)

/** The ids in the records before these offsets. */
function idsBefore(offsets: ReadonlyMap<string, number> | undefined, log: FinishedTrial['log']): ReadonlySet<number> {
  const records = [...(offsets ?? [])].flatMap(([partition, first]) =>
    (log[partition] ?? []).filter(({ offset }) => offset < first),
  )
  return new Set(records.flatMap(({ key, value, headers }) => [...idsIn(JSON.stringify([key, value, headers]))]))
}

/** The requests that must have all their side effects, as if each route were a feed. */
export function processedRequests({ requests = [], traces, beginnings, log }: LeftTraces): readonly ProcessedRecord[] {
  if (requests.length === 0) return []
  const found = tracesById(traces)
  // A consumer among the services may begin at the end of its topic.
  const skipped = idsBefore(beginnings, log)
  const hasBegun = ({ response, places }: LeftRequest): boolean =>
    response === undefined && places.some(place => isTopic(place) || isRow(place))
  return requests
    .filter(request => request.isChecked && !skipped.has(request.id) && (wasAccepted(request) || hasBegun(request)))
    .map(({ id, route, times }) => {
      const own = [...(found.get(id) ?? [])]
      const incomplete = own.flatMap(([place, { length }]) => (length < (times[place] ?? 1) ? [place] : []))
      return { id, topic: route, places: new Set(own.map(([place]) => place)), incomplete }
    })
}

export function* findUnhandledRequests(left: LeftTraces): Iterable<UserFinding> {
  const { requests = [], missed, late, stuckAt, resets, log, undeclared } = left
  const owed = new Map(processedRequests(left).map(one => [one.id, one]))
  const behindReset = idsBefore(resets, log)
  const skipped: UserFinding[] = []
  for (const request of requests) {
    const { id, route, places } = request
    const [processed, lacking] = [owed.get(id), missed?.get(id)]
    if (processed === undefined || (lacking === undefined && (processed.places.size > 0 || late?.has(id)))) continue
    // Its record still waits for a consumer that is stuck, which is a finding of its own.
    if (stuckAt !== undefined && places.some(isTopic)) continue
    const others = requests.filter(one => one.route === route && wasAccepted(one))
    if (behindReset.has(id)) skipped.push(skippedByNewGroup(request))
    else if (wasAccepted(request)) yield notHandled(request, lacking, others, undeclared)
    else if (lacking !== undefined && isHalfWritten(request, lacking, others)) yield halfWritten(request, lacking)
  }
  const found = tracesById(left.traces)
  for (const request of requests)
    for (const [place, same] of found.get(request.id) ?? [])
      if (request.isChecked && same.length > (request.times[place] ?? 1)) yield handledTwice(request, place, same)
  yield* skipped
}

function isHalfWritten({ places }: LeftRequest, lacking: readonly string[], others: readonly LeftRequest[]): boolean {
  if (places.some(isTopic)) return lacking.some(isRow)
  // The record may be one for another of the services: then only what that one does with it is among `lacking`.
  const writesRecords = others.length > 0 && others.every(other => other.places.some(isTopic))
  return lacking.some(isTopic) || writesRecords
}

const evidenceOf = ({ id, route, body, host, response }: SentRequest) => ({
  id,
  request: route,
  value: body.slice(0, MAX_SHOWN),
  host,
  status: response?.status ?? null,
})

const DUAL_WRITE =
  'A process can end between a write to the database and one to Kafka (a dual write). Write the record to an outbox ' +
  'table in the transaction of the row, and let a relay send it.'

function notHandled(
  request: LeftRequest,
  missed: readonly string[] | undefined,
  others: readonly LeftRequest[],
  undeclared: readonly string[],
): UserFinding {
  const { id, route, response, places: reached } = request
  const start = `Request ${id} (${route}) got ${response!.status}, but`
  const isPartial = missed !== undefined && reached.length > 0
  const working = others.filter(({ places }) => places.length > 0)
  const usual = [...new Set(working.flatMap(({ places }) => places))].slice(0, 4).join(', ')
  const advice =
    isPartial && reached.some(isRow) && !reached.some(isTopic) && others.some(({ places }) => places.some(isTopic))
      ? DUAL_WRITE
      : reached.some(isTopic)
        ? 'Its record is in Kafka, so the step after that has failed.'
        : 'Respond only when the work is safe: await each send and COMMIT, and respond with an error if one fails.'
  const unread = undeclared.length === 0 ? '' : ` The trial does not read ${undeclared.join(', ')}: see \`writes\`.`
  return {
    anomaly: 'never-handled',
    title: isPartial
      ? `${start} was handled only in part: it is in ${reached.join(', ')}, but not in ${missed.join(' or ')}.`
      : reached.length === 0
        ? `${start} was never handled: no row, output record or HTTP call contains its id.`
        : `${start} was never handled: it only got as far as ${reached.join(', ')}.`,
    because:
      `Its caller will not send it again. ${working.length} of ${others.length} accepted requests had a side effect` +
      `${usual === '' ? '' : ` (${usual})`}. ${advice}${unread}`,
    evidence: { ...evidenceOf(request), reached, ...(missed && { missed }) },
  }
}

function halfWritten(request: LeftRequest, missed: readonly string[]): UserFinding {
  const { id, route, places: reached } = request
  return {
    anomaly: 'never-handled',
    title:
      `Request ${id} (${route}) got no response, and was handled only in part: it is in ${reached.join(', ')}, but ` +
      `not in ${missed.join(' or ')}.`,
    because: `It may have all of its side effects or none. ${DUAL_WRITE}`,
    evidence: { ...evidenceOf(request), reached, missed },
  }
}

function handledTwice(request: LeftRequest, place: string, same: readonly Trace[]): UserFinding {
  return {
    anomaly: 'handled-twice',
    title: `Request ${request.id} (${request.route}) was sent once, but ${place} has it ${same.length} times.`,
    because: 'The service has repeated a write.',
    evidence: { ...evidenceOf(request), place, copies: same.map(({ name, text }) => name ?? text) },
  }
}

function skippedByNewGroup(request: LeftRequest): UserFinding {
  return {
    anomaly: 'skipped-by-new-group',
    title: `The record of request ${request.id} was skipped: the group had no committed offset and started after it.`,
    because:
      'Begin at the earliest offset (kafkajs: `fromBeginning: true`). If the group of your service has long had ' +
      "offsets, accept this with `allowed: ['skipped-by-new-group']`.",
    evidence: evidenceOf(request),
  }
}

/** Why the trial says nothing about the requests; undefined: it does, or the definition has none. */
export function whyNoneAccepted({ name, requests = [] }: ServiceDefinition, outside: ReadonlyOutside) {
  const [sent, names] = [sentRequests(outside), routeNames(requests)]
  const checked = requests.flatMap((request, at) =>
    request.checked === false ? [] : { ...request, route: names[at]! },
  )
  for (const { route, service = name, port } of checked) {
    const own = sent.filter(request => request.route === route)
    const ports = [...(LOAD_BALANCER.in(outside).ports.get(service) ?? [])]
    if (ports.length === 0) return `no request was sent, since ${service} never listened for HTTP`
    if (port !== undefined && !ports.includes(port))
      return `no request was sent, since ${service} listened at port ${ports.join(', ')}, not at ${port}`
    // Shrinking may have removed the requests of a route.
    if (own.some(wasAccepted) || (own.length === 0 && sent.length > 0)) continue
    const last = own.findLast(({ response }) => response !== undefined) ?? own.at(-1)
    if (last === undefined) return `no request was sent, since no instance of ${service} was up`
    const body = last.response?.body.replace(/\s+/g, ' ').trim().slice(0, MAX_SHOWN)
    const got = last.response ? `${last.response.status}${body ? `: ${body}` : ''}` : `no response (${last.error})`
    return `no request ${route} was accepted; the last one got ${got}`
  }
  return undefined
}
