/** Lists a service's Kafka sends, database statements and HTTP calls in one form, each with its start and outcome. */
import { partitionName } from '../../src/base/partition-name.ts'
import { withoutCredentials } from '../../src/base/secrets/credentials.ts'
import { sinkName } from '../../src/base/sink-name.ts'
import { sendRequest } from '../../src/simulator/api/observations/service.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { shownWithin } from '../trace/words/phrases.ts'
import { isWriteStatement, sinkOf, queriesIn, type Query, restOfTransaction, templateOf } from './service-queries.ts'
import { observedEvents, type EventOfProcess, idsIn, isSameProcess } from './observed-events.ts'
import { RECORD_IDS } from '../../src/base/record-ids.ts'

export interface Attempt extends EventOfProcess {
  readonly kind: 'send' | 'statement' | 'call'
  /** What follows the kind in a sentence: `to bills`, `POST https://example.com/bills`, or the statement. */
  readonly detail: string
  /** The topic, table or endpoint. It is the same for attempts that do the same work for different records. */
  readonly sink: string
  /** Distinguishes the kinds of access to one sink. For a statement, it is the text without its values. */
  readonly template: string
  /** The statement, the URL with the body, or each record of a send. */
  readonly contents: readonly string[]
  /** More of the statement or call, if `contents` cuts it off. */
  readonly uncut?: string | undefined
  readonly query?: Query
  readonly isWrite: boolean
  /** The record ids that occur in its contents or headers. */
  readonly ids: readonly string[]
  /** The response, if there was one. */
  readonly end: Pick<EventOfProcess, 'index' | 'event'> | undefined
  /** The content of a successful response, such as the first rows. */
  readonly result: string | undefined
  /** The request headers. Only HTTP calls have them. */
  readonly headers?: readonly string[]
  /** The error, or undefined if the attempt succeeded or got no response. */
  readonly error: string | undefined
  /** Whether the error proves that the attempt had no effect. */
  readonly isRefused: boolean
  /** Whether an injected fault of a database or an HTTP endpoint hit the attempt. */
  readonly isInjected: boolean
}

const LONGEST = 120

/** A query may have a token that the process got at run time. The ids in a path only look like one. */
export const shownUrl = (url: string): string => url.replace(/\?.*/s, withoutCredentials)

/** Returns a phrase such as `send to bills`. */
export const attemptText = ({ kind, detail }: Attempt): string => `${kind} ${detail}`

export const hasSucceeded = ({ end, error }: Attempt): boolean => end !== undefined && error === undefined

/** Returns all attempts in chronological order. */
export const attemptsIn = (timeline: Timeline, trace: ColumnarTrace): Attempt[] =>
  [...sendsIn(timeline, trace), ...statementsIn(timeline, trace), ...callsIn(timeline, trace)].sort(
    (a, b) => a.index - b.index,
  )

function sendsIn(timeline: Timeline, trace: ColumnarTrace): Attempt[] {
  const stored = observedEvents('service-stored', 'call', timeline, trace)
  const refusals = observedEvents('service-refused', 'retry', timeline, trace)
  return observedEvents('service-sent', 'call', timeline, trace).flatMap(({ data: { id, batches }, ...send }) =>
    batches.map(({ topic, partition, records }): Attempt => {
      const isAfter = (one: EventOfProcess): boolean => one.index > send.index && isSameProcess(one, send)
      const success = stored.find(
        one => one.data.id === id && one.data.topic === topic && one.data.partition === partition && isAfter(one),
      )
      const request = sendRequest(partitionName(topic, partition))
      const refusal = success ? undefined : refusals.find(one => one.data.request === request && isAfter(one))
      const [detail, sink, ids] = [`to ${topic}`, sinkName('topic', topic), idsIn(records.join(' '))]
      return {
        ...send,
        kind: 'send',
        detail,
        sink,
        template: sink,
        contents: records,
        isRefused: false,
        isInjected: false,
        isWrite: true,
        ids,
        end: success ?? refusal,
        result: success && 'stored',
        error: refusal?.data.error,
      }
    }),
  )
}

function statementsIn(timeline: Timeline, trace: ColumnarTrace): Attempt[] {
  const hits = observedEvents('dependency-failed', 'failed', timeline, trace)
  return queriesIn(timeline, trace).map(query => {
    const { data, end, ...act } = query
    const error = end?.data.error ?? undefined
    return {
      ...act,
      kind: 'statement',
      detail: shownWithin(data.sql, LONGEST),
      sink: sinkOf(data),
      template: templateOf(data),
      contents: [data.sql],
      uncut: data.uncut,
      query,
      isWrite: isWriteStatement(data),
      ids: idsIn(data.uncut ?? data.sql),
      end,
      result: error === undefined ? end?.data.result : undefined,
      error,
      isRefused: error !== undefined,
      isInjected: hits.some(
        hit => hit.data.client === act.event.host && hit.index > act.index && hit.index < (end?.index ?? Infinity),
      ),
    }
  })
}

/** Gives a statement the outcome of its transaction, because a write succeeds or fails only with that transaction. */
export function withTransactionEnd(attempt: Attempt, queries: readonly Query[]): Attempt {
  if (attempt.query?.end?.data.isOpen !== true || attempt.error !== undefined) return attempt
  const rest = restOfTransaction(attempt.query, queries)
  const { data, end } = rest.find(one => typeof one.end?.data.error === 'string' && isFatal(one, rest)) ?? rest.at(-1)!
  const error = end?.data.error ?? undefined
  return {
    ...attempt,
    end,
    error,
    ...((end === undefined || error !== undefined) && { detail: shownWithin(data.sql, LONGEST) }),
  }
}

/** An error is not fatal if a later write in the same transaction succeeds. */
const isFatal = (failed: Query, transaction: readonly Query[]): boolean =>
  !transaction.some(
    ({ index, data, end }) => index > failed.index && isWriteStatement(data) && end?.data.error === null,
  )

/** Lists the HTTP calls. A stubbed endpoint responds immediately, unless a fault hits the call. */
export function callsIn(timeline: Timeline, trace: ColumnarTrace): Attempt[] {
  const hits = observedEvents('dependency-failed', 'failed', timeline, trace).filter(
    ({ data }) => data.operation === 'call',
  )
  const calls = observedEvents('service-called', 'call', timeline, trace)
  // A call to another program of the trial takes time, so it is traced twice: when it starts and when it returns.
  const pending = observedEvents('service-awaits-call', 'call', timeline, trace).filter(
    one => !calls.some(call => call.index > one.index && call.data.url === one.data.url && isSameProcess(call, one)),
  )
  return [...calls, ...pending].map(({ data: given, ...call }, nth) => {
    const {
      method,
      url,
      body,
      uncut,
      headers = [],
      response = '',
      status = 200,
    } = { response: undefined, status: undefined, headers: undefined, uncut: undefined, ...given }
    const subject = `${method} ${url}`
    const previous = calls.findLast((one, at) => at < nth && one.data.url === url && isSameProcess(one, call))
    const hit = hits.findLast(
      ({ data, ...one }) =>
        data.subject === subject &&
        one.index < call.index &&
        one.index > (previous?.index ?? -1) &&
        isSameProcess(one, call),
    )
    const injected = hit?.data.error
    const isAnswered = injected !== 'no-response' && nth < calls.length
    const sink = `${method} ${url.replace(/\?.*/s, '').replace(RECORD_IDS, '{id}')}`
    return {
      ...call,
      event: { ...call.event, source: call.event.source ?? hit?.event.source ?? null },
      kind: 'call',
      detail: `${method} ${shownWithin(shownUrl(url), LONGEST)}`,
      sink,
      template: method,
      contents: [`${url} ${body}`.trim()],
      uncut: uncut && `${url} ${uncut}`,
      isRefused: (status ?? 0) >= 300 || injected === 'reset-before' || injected === 'response',
      isInjected: hit !== undefined,
      isWrite: !/^(?:GET|HEAD|OPTIONS)$/i.test(method),
      ids: [...new Set([...idsIn([url, uncut ?? body, ...headers].join(' ')), ...(hit?.data.ids.map(String) ?? [])])],
      headers,
      end: isAnswered ? call : undefined,
      result: isAnswered && status !== null ? `${status} ${response}`.trim() : undefined,
      error: status !== null && status >= 300 ? `status ${status}` : injected && CALL_ERRORS[injected],
    }
  })
}

const CALL_ERRORS: Readonly<Record<string, string>> = {
  response: 'a failure response',
  'reset-before': 'ECONNRESET',
  'reset-after': 'ECONNRESET',
  late: 'a late response',
}
