/** The sends, statements and calls of services in one form: when each began, and whether and how it ended. */
import { partitionName } from '../../src/base/partition-name.ts'
import { sinkName } from '../../src/base/sink-name.ts'
import { sendRequest } from '../../src/sim-api/observations/service.ts'
import type { ColumnarTrace } from '../../src/trace/columnar-trace.ts'
import type { Timeline } from '../../src/trace/timeline/timeline.ts'
import { shownWithin } from '../../src/trace/words/phrases.ts'
import { isChange, placeOf, queriesIn, type Query, restOfTransaction, workOf } from './service-queries.ts'
import { factsOf, type Act, idsIn, isSameProcess } from './user-facts.ts'

export interface Attempt extends Act {
  readonly kind: 'send' | 'statement' | 'call'
  /** What follows the kind in a sentence: `to bills`, `POST https://example.com/bills`, or the statement. */
  readonly detail: string
  /** Equal for attempts that do the same work for different records. */
  readonly place: string
  /** Tells apart the kinds of access to one sink: a statement without its values. */
  readonly work: string
  /** The statement, the URL with the body, or each record of a send. */
  readonly contents: readonly string[]
  readonly query?: Query
  readonly isWrite: boolean
  /** Of the records that it carries. */
  readonly ids: readonly string[]
  /** Undefined: there was no response. */
  readonly end: Pick<Act, 'index' | 'event'> | undefined
  /** What a successful response says, such as the first rows. */
  readonly result: string | undefined
  /** Only of a call. */
  readonly headers?: readonly string[]
  /** Undefined: it has succeeded, or had no response. */
  readonly error: string | undefined
  /** The error shows that it had no effect. */
  readonly isRefused: boolean
  /** A fault of a dependency has hit it. */
  readonly isInjected: boolean
}

const LONGEST = 120

/** `send to bills` */
export const attemptText = ({ kind, detail }: Attempt): string => `${kind} ${detail}`

export const hasSucceeded = ({ end, error }: Attempt): boolean => end !== undefined && error === undefined

/** In the order of time. */
export const attemptsIn = (timeline: Timeline, trace: ColumnarTrace): Attempt[] =>
  [...sendsIn(timeline, trace), ...statementsIn(timeline, trace), ...callsIn(timeline, trace)].sort(
    (a, b) => a.index - b.index,
  )

function sendsIn(timeline: Timeline, trace: ColumnarTrace): Attempt[] {
  const stored = factsOf('service-stored', 'call', timeline, trace)
  const refusals = factsOf('service-refused', 'retry', timeline, trace)
  return factsOf('service-sent', 'call', timeline, trace).flatMap(({ data: { id, batches }, ...send }) =>
    batches.map(({ topic, partition, records }): Attempt => {
      const isAfter = (one: Act): boolean => one.index > send.index && isSameProcess(one, send)
      const success = stored.find(
        one => one.data.id === id && one.data.topic === topic && one.data.partition === partition && isAfter(one),
      )
      const request = sendRequest(partitionName(topic, partition))
      const refusal = success ? undefined : refusals.find(one => one.data.request === request && isAfter(one))
      const [detail, place, ids] = [`to ${topic}`, sinkName('topic', topic), idsIn(records.join(' '))]
      return {
        ...send,
        kind: 'send',
        detail,
        place,
        work: place,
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
  const hits = factsOf('dependency-failed', 'failed', timeline, trace)
  return queriesIn(timeline, trace).map(query => {
    const { data, end, ...act } = query
    const error = end?.data.error ?? undefined
    return {
      ...act,
      kind: 'statement',
      detail: shownWithin(data.sql, LONGEST),
      place: placeOf(data),
      work: workOf(data),
      contents: [data.sql],
      query,
      isWrite: isChange(data),
      ids: idsIn(data.sql),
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

/** A write in a transaction has its response only when the transaction ends, and fails with the transaction. */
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

/** A transaction that writes on after an error has recovered from it. */
const isFatal = (failed: Query, transaction: readonly Query[]): boolean =>
  !transaction.some(({ index, data, end }) => index > failed.index && isChange(data) && end?.data.error === null)

/** The host of a call responds at once, unless a fault has hit the call. */
export function callsIn(timeline: Timeline, trace: ColumnarTrace): Attempt[] {
  const hits = factsOf('dependency-failed', 'failed', timeline, trace).filter(({ data }) => data.operation === 'call')
  const calls = factsOf('service-called', 'call', timeline, trace)
  // A program of the trial may take long, and a call to it is observed again with its response.
  const pending = factsOf('service-awaits-call', 'call', timeline, trace).filter(
    one => !calls.some(call => call.index > one.index && call.data.url === one.data.url && isSameProcess(call, one)),
  )
  return [...calls, ...pending].map(({ data: given, ...call }, nth) => {
    const {
      method,
      url,
      body,
      headers = [],
      response = '',
      status = 200,
    } = { response: undefined, status: undefined, headers: undefined, ...given }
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
    const place = `${method} ${url.replace(/\?.*/s, '').replace(/(?<!\d)1\d{6}(?!\d)/g, '{id}')}`
    return {
      ...call,
      event: { ...call.event, source: call.event.source ?? hit?.event.source ?? null },
      kind: 'call',
      detail: `${method} ${shownWithin(url, LONGEST)}`,
      place,
      work: method,
      contents: [`${url} ${body}`.trim()],
      isRefused: (status ?? 0) >= 300 || injected === 'reset-before',
      isInjected: hit !== undefined,
      isWrite: !/^(?:GET|HEAD|OPTIONS)$/i.test(method),
      ids: [...new Set([...idsIn(`${url} ${body}`), ...(hit?.data.ids.map(String) ?? [])])],
      headers,
      end: isAnswered ? call : undefined,
      result: isAnswered && status !== null ? `${status} ${response}`.trim() : undefined,
      error: status !== null && status >= 300 ? `status ${status}` : injected && CALL_ERRORS[injected],
    }
  })
}

const CALL_ERRORS: Readonly<Record<string, string>> = {
  'reset-before': 'ECONNRESET',
  'reset-after': 'ECONNRESET',
  late: 'a late response',
}
