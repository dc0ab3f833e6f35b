/** Finds the request and the response of a step of the story: their messages in the diagram, and their text. */
import { databaseOn } from '../../src/config/databases.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { requestEventOf } from '../chain/step-places.ts'
import { eventAt, stopAfter } from '../story/events-at.ts'
import { heldRequestOf, heldResponseOf } from '../story/held-request.ts'
import { leaderAppends } from '../story/cluster/leader-appends.ts'
import type { StoryStep } from '../story/story.ts'
import { hasName } from '../trace/timeline/causes.ts'
import { produceRequestsOf } from '../trace/timeline/produce-requests.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import type { StepExchange } from './page-data.ts'
import { firstAtLeast } from './search-sorted.ts'
import { valueText } from './value-text.ts'

interface Run {
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly history: readonly Operation[]
}

const METADATA_LOG = '__cluster_metadata-0'
const COMMIT = ['OffsetCommit', 'TxnOffsetCommit']
const FETCH = ['Fetch', 'ShareFetch']
/** Maps an operation's `f`, a client's method or an event's code to the Kafka APIs that implement it. */
const APIS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    send: ['Produce'],
    poll: FETCH,
    acquire: FETCH,
    commit: [...COMMIT, 'EndTxn'],
    txn: ['EndTxn'],
    output: ['Produce', 'EndTxn'],
    'client-retry': ['Produce'],
    'service-sent': ['Produce'],
    'service-commits': COMMIT,
  }),
)
/** Maps the event of a request to that of its response. Both have the same `id` in their process. */
const RESPONSES: Readonly<Partial<Record<TimelineEvent['code'], TimelineEvent['code']>>> = {
  'service-queried': 'service-query-ended',
  'service-requested': 'service-responded',
  'call-begun': 'call-ended',
}
/** A producer may retry hundreds of times. */
const MAX_REQUESTS = 4

export function stepExchange(step: StoryStep, run: Run): StepExchange {
  const { timeline } = run
  const [event, end] = eventsOf(step, timeline)
  // A checker's step is about its operation, and its event may merely have the same time.
  const isOfOperation = event === undefined || (!step.isAdded && APIS.has(run.history[step.operation ?? -1]?.f ?? ''))
  const requests =
    step.request !== undefined
      ? requestOf(step.request, timeline)
      : isOfOperation
        ? operationRequests(step, run)
        : eventRequests(step, event, end, run)
  const contents = event && textsOf(event, end, run.history)
  const held = event && heldMessageOf(event, requests[0], run)
  const [response] = requests.slice(0, 1).flatMap(request => responseTo(request, timeline))
  const heldResponse = response === undefined ? undefined : heldResponseOf(response, run)
  return {
    messages: requests.flatMap(request => [request, ...responseTo(request, timeline)]),
    ...(held && { held }),
    ...(heldResponse && { heldResponse }),
    ...(contents && { contents }),
  }
}

/** A request that a fault has held in its process, which it has left only later or never. */
function heldMessageOf(event: TimelineEvent, request: number | undefined, run: Run): StepExchange['held'] {
  const { peer, lostAt } = heldRequestOf(event, run) ?? {}
  if (peer == null || (request === undefined && lostAt === undefined)) return undefined
  const { host: from, time, row, code } = event
  return { from, to: peer, api: databaseOn(peer) ?? APIS.get(code)?.[0] ?? '', time, row }
}

/** Returns the event of the step's request and that of its response, whichever of the two the step refers to. */
function eventsOf(step: StoryStep, { events }: Timeline): [TimelineEvent | undefined, TimelineEvent | undefined] {
  const own = requestEventOf(step, events)
  if (own === undefined) return [undefined, undefined]
  const idOf = ({ host, incarnation, fields }: TimelineEvent): string => `${host} ${incarnation} ${Object(fields).id}`
  const isPair = (request: TimelineEvent, response: TimelineEvent): boolean =>
    RESPONSES[request.code] === response.code && idOf(request) === idOf(response)
  const request = events.findLast(one => one.row < own.row && isPair(one, own)) ?? own
  return [request, events.find(one => one.row > request.row && isPair(request, one))]
}

function eventRequests(step: StoryStep, event: TimelineEvent, end: TimelineEvent | undefined, run: Run): number[] {
  const { timeline, trace } = run
  const { messages, hosts, events } = timeline
  const { code, fields, host, time, row, message, kind } = event
  const held = heldRequestOf(event, run)
  if (held?.lostAt !== undefined) return []
  // While a request waits, its process may use other connections.
  const isOfStep = (request: number): boolean => {
    const peer = hosts[messages.to[request]!]?.name ?? ''
    if (peer !== (held?.peer ?? peer)) return false
    if (code !== 'service-queried') return isOf(request, APIS.get(code === 'call-begun' ? fields.call : code), timeline)
    const sent = trace.at(messages.row[request]!)
    const isOfLink = fields.link === undefined || (sent.type === 'frame' && sent.connection === fields.link)
    return databaseOn(peer) !== undefined && isOfLink
  }
  if (code === 'service-queried' || code === 'call-begun' || APIS.has(code)) {
    // A fault may hold a request in its process, until the process ends or the call gives up.
    const stop = stopAfter(event, events)
    const until = Math.min(end?.time ?? Infinity, stop?.time ?? Infinity)
    const later = sentBy(host, time, until, timeline).filter(one => messages.row[one]! > row && isOfStep(one))
    const caused = later.filter(request => trace.at(messages.row[request]!).cause === row)
    return (caused.length > 0 ? caused : later).slice(0, 1)
  }
  if (code === 'client-polled')
    return fields.isFetched === true && message >= 0 ? requestOf(message, timeline) : lastFetch(host, time, run)
  if (code === 'offset-committed' && step.code === 'committed') return lastCommit(step.client, time, timeline)
  // Other events have a message if they are the reaction to it. That of a fault or a log line is a coincidence.
  const isReaction = !['fault', 'stopped', 'started', 'note', 'call'].includes(kind)
  // A Produce request may wait for the one before it on its connection.
  const isHandled = message >= 0 && (messages.arrivedAt[message] === time || kind === 'appended')
  // A coordinator acts once its followers have fetched its record, but their Fetch is no request to the group.
  const isOfCoordinator = ['group', 'committed-offset', 'transaction'].includes(kind)
  const isOfFollower = isOfCoordinator && isOf(message, ['Fetch'], timeline) && !isResponse(message, timeline)
  // A broker learns of its new role from the metadata log, whose records say nothing to a reader.
  const isOfMetadata = kind !== 'quorum' && messages.partitions[messages.partition[message]!] === METADATA_LOG
  if (!isReaction || !isHandled || isOfFollower || isOfMetadata) return []
  return requestOf(message, timeline).map(request => clientRequestOf(request, timeline))
}

/** A broker may ask a coordinator before it acts on the request of a client. */
function clientRequestOf(request: number, timeline: Timeline): number {
  const { cause, from } = timeline.messages
  const isFromClient = (message: number): boolean => timeline.hosts[from[message]!]?.role === 'client'
  const asked = cause[request]!
  return !isFromClient(request) && asked >= 0 && isFromClient(asked) ? asked : request
}

const lastCommit = (client: string, time: number, timeline: Timeline): number[] =>
  sentBy(client, 0, time, timeline)
    .filter(request => isOf(request, COMMIT, timeline))
    .slice(-1)

/** For a step of a checker, which refers only to the invocation or the completion of an operation. */
function operationRequests({ operation, code, text }: StoryStep, run: Run): number[] {
  const { timeline, trace, history } = run
  const done = history[operation ?? -1]
  if (done?.node === undefined) return []
  const { node, f, type, value, time, process, index } = done
  // A send is `[['send', partition, record]]`, and an acknowledged record is `[offset, id]`. A transaction has several.
  const sends: unknown[] = f === 'send' || (f === 'txn' && type === 'invoke') ? [value].flat() : []
  const ids = sends.map(send => [Object(send)[2]].flat().at(-1) as unknown)
  const id = ids.length === 1 ? ids[0] : ids.find(one => hasName(text, String(one)))
  const exact = typeof id === 'number' ? produceRequestsOf(id, node, timeline, trace) : []
  if (exact.length > 0) return type === 'invoke' ? exact.slice(0, MAX_REQUESTS) : exact.slice(-1)
  if (APIS.get(f) === FETCH) return type === 'invoke' ? [] : lastFetch(node, time, run, code !== 'final-read')
  const other =
    type === 'invoke'
      ? history.find(one => one.index > index && one.process === process)
      : history.findLast(one => one.index < index && one.process === process)
  const [from, to] = type === 'invoke' ? [time, other?.time ?? Infinity] : [other?.time ?? time, time]
  const requests = sentBy(node, from, to, timeline).filter(request => isOf(request, APIS.get(f), timeline))
  // A producer may have many sends under way, so only the append tells which request has this record.
  if (f === 'send' && requests.length > 1) return appendingRequest(type === 'invoke' ? other : done, timeline)
  return type === 'invoke' ? requests.slice(0, 1) : requests.slice(-1)
}

/** The checksum of the batch would not do, because a broker may stamp or compress it anew. */
function appendingRequest(acknowledged: Operation | undefined, timeline: Timeline): number[] {
  const [, partition, record] = [Object(acknowledged?.value)[0]].flat()
  const append = leaderAppends(timeline).findLast(
    one => one.partition === partition && one.offset === Object(record)[0] && one.batch.from <= acknowledged!.time,
  )
  const event = append && eventAt(timeline, append.batch.from, { kind: 'appended', partition, host: append.host })
  const message = timeline.events[event ?? -1]?.message ?? -1
  return isOf(message, ['Produce'], timeline) ? [message] : []
}

interface FetchBody {
  readonly responses?: readonly { readonly partitions?: readonly { readonly records?: Uint8Array | null }[] }[]
}

function hasBatch(response: number, { timeline, trace }: Run): boolean {
  const sent = trace.at(timeline.messages.row[response]!)
  const { responses = [] } = (sent.type === 'frame' ? Object(sent.frame.body) : {}) as FetchBody
  return responses.some(({ partitions = [] }) => partitions.some(({ records }) => Boolean(records?.length)))
}

/** `api` is twice the index in `apis`, plus 1 for a response. */
const isOf = (message: number, wanted: readonly string[] | undefined, { messages }: Timeline): boolean =>
  wanted?.includes(messages.apis[messages.api[message]! >> 1]!) === true

const isResponse = (message: number, { messages }: Timeline): boolean => messages.api[message]! % 2 === 1

function sentBy(host: string, from: number, to: number, { messages, hosts }: Timeline): number[] {
  const sent: number[] = []
  for (let message = firstAtLeast(messages.sentAt, from); messages.sentAt[message]! <= to; message++)
    if (hosts[messages.from[message]!]?.name === host) sent.push(message)
  return sent
}

/** The last fetch of this host that was answered, and that has brought records unless `hasRecords` is false. */
function lastFetch(host: string, time: number, run: Run, hasRecords = true): number[] {
  const { timeline } = run
  const { to, sentAt, arrivedAt } = timeline.messages
  for (let message = firstAtLeast(sentAt, time + 1) - 1; message >= 0; message--) {
    const hasArrived = arrivedAt[message]! >= 0 && arrivedAt[message]! <= time
    if (!hasArrived || timeline.hosts[to[message]!]?.name !== host || !isOf(message, FETCH, timeline)) continue
    if (!hasRecords || hasBatch(message, run)) return requestOf(message, timeline)
  }
  return []
}

/** The `cause` of a response is its request. */
const requestOf = (message: number, timeline: Timeline): number[] =>
  isResponse(message, timeline) ? [timeline.messages.cause[message]!].filter(request => request >= 0) : [message]

function responseTo(request: number, timeline: Timeline): number[] {
  const { cause, from, to, length } = timeline.messages
  for (let message = request + 1; message < length; message++)
    if (cause[message] === request && to[message] === from[request] && isResponse(message, timeline)) return [message]
  return []
}

const httpText = (first: string, headers: readonly string[] | undefined, body: string | undefined): string =>
  [first, ...(headers ?? []), ...(body ? ['', body] : [])].join('\n')

/** Returns undefined for requests to Kafka, whose messages have a readable body. */
function textsOf(
  { code, fields }: TimelineEvent,
  end: TimelineEvent | undefined,
  history: readonly Operation[],
): StepExchange['contents'] {
  const exchange = (request: string, response?: string | null | false): StepExchange['contents'] => ({
    request,
    response: typeof response === 'string' ? response : null,
  })
  switch (code) {
    case 'service-queried':
      return exchange(fields.sql, end?.code === 'service-query-ended' && (end.fields.error ?? end.fields.result))
    case 'service-called': {
      const { method, url, headers, body, status = 200, response } = fields
      return exchange(
        httpText(`${method} ${url}`, headers, body),
        status !== null && httpText(`${status}`, [], response),
      )
    }
    case 'service-requested':
      return exchange(
        httpText(`${fields.method} ${fields.path}`, fields.headers, fields.body),
        end?.code === 'service-responded' && httpText(`${end.fields.status}`, [], end.fields.response),
      )
    case 'call-begun':
      return exchange(
        `${fields.call}(${fields.given})`,
        end?.code === 'call-ended' && (end.fields.error ?? (end.fields.result || 'done')),
      )
    case 'operation-recorded': {
      const invoked = history[fields.invocation]
      if (invoked === undefined) return undefined
      const { f, value, index, process } = invoked
      const done = history.find(one => one.index > index && one.process === process)
      const result = done?.error === undefined ? valueText(done?.value ?? null) : valueText(done.error)
      return exchange(`${f} ${valueText(value)}`.trim(), done && `${done.type} ${result}`.trim())
    }
    default:
      return undefined
  }
}
