/** Lists a service's Kafka sends, database statements and HTTP calls in one form, each with its start and outcome. */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import { sinkName } from '../../../src/base/names/sink-name.ts'
import { sendRequest } from '../../../src/simulator/api/observations/service.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { shownWithin } from '../../trace/words/phrases.ts'
import { isWriteStatement, sinkOf, queriesIn, type Query, restOfTransaction, templateOf } from './service-queries.ts'
import { observedEvents, type EventOfProcess, idsIn, isSameProcess } from '../observed-events.ts'
import type { PartitionOffset } from '../find-subject.ts'
import { RECORD_IDS } from '../../../src/base/names/record-ids.ts'

/** One Kafka send, database statement or HTTP call of a service. A retry is another attempt. */
export interface Attempt extends EventOfProcess {
  readonly kind: 'send' | 'statement' | 'call'
  /** The words that follow the kind in a sentence: `to bills`, `POST https://example.com/bills`, or the statement. */
  readonly detail: string
  /** The topic, table or endpoint. It is the same for attempts that do the same work for different records. */
  readonly sink: string
  /** The attempt without its values: a normalized statement, the method of a call, or the sink of a send. */
  readonly template: string
  /** The statement, the URL with the body, or each record of a send. */
  readonly contents: readonly string[]
  /** A longer version of the statement or call, if `contents` is truncated. */
  readonly uncut?: string | undefined
  readonly query?: Query
  /** Only of a send: its `topic-partition`, and the first and last offset that a broker has acknowledged. */
  readonly batch?: { readonly partition: string; readonly stored: readonly [number, number] | undefined }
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

const MAX_TEXT_LENGTH = 120

/** Returns a phrase such as `send to bills`. */
export const attemptText = ({ kind, detail }: Attempt): string => `${kind} ${detail}`

export const hasSucceeded = ({ end, error }: Attempt): boolean => end !== undefined && error === undefined

/** Returns whether a broker has acknowledged the send with this offset. */
export const isStoredAt = ({ batch }: Attempt, { partition, offset }: PartitionOffset): boolean =>
  batch?.partition === partition && batch.stored !== undefined && batch.stored[0] <= offset && offset <= batch.stored[1]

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
      const isAfter = (response: EventOfProcess): boolean =>
        response.index > send.index && isSameProcess(response, send)
      const success = stored.find(
        ack => ack.data.id === id && ack.data.topic === topic && ack.data.partition === partition && isAfter(ack),
      )
      const name = partitionName(topic, partition)
      const request = sendRequest(name)
      const refusal = success ? undefined : refusals.find(error => error.data.request === request && isAfter(error))
      const detail = `to ${topic}`
      const sink = sinkName('topic', topic)
      const ids = idsIn(records.join(' '))
      return {
        ...send,
        kind: 'send',
        detail,
        sink,
        template: sink,
        contents: records,
        batch: { partition: name, stored: success && [success.data.firstOffset, success.data.lastOffset] },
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
  const injectedErrors = observedEvents('dependency-failed', 'failed', timeline, trace)
  return queriesIn(timeline, trace).map(query => {
    const { data, end, ...start } = query
    const error = end?.data.error ?? undefined
    return {
      ...start,
      kind: 'statement',
      detail: shownWithin(data.sql, MAX_TEXT_LENGTH),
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
      isInjected: injectedErrors.some(
        injection =>
          injection.data.client === start.event.host &&
          injection.index > start.index &&
          injection.index < (end?.index ?? Infinity),
      ),
    }
  })
}

/** Gives a statement the outcome of its transaction, because a write succeeds or fails only with that transaction. */
export function withTransactionEnd(attempt: Attempt, queries: readonly Query[]): Attempt {
  if (attempt.query?.end?.data.isOpen !== true || attempt.error !== undefined) return attempt
  const rest = restOfTransaction(attempt.query, queries)
  const { data, end } =
    rest.find(query => typeof query.end?.data.error === 'string' && isFatal(query, rest)) ?? rest.at(-1)!
  const error = end?.data.error ?? undefined
  if (end !== undefined && error === undefined) return { ...attempt, end, error }
  // Name the statement at which the transaction broke off, rather than this one.
  return { ...attempt, end, error, detail: shownWithin(data.sql, MAX_TEXT_LENGTH) }
}

/** Returns whether an error doomed its transaction. It did not if a later write in the same transaction succeeds. */
const isFatal = (failed: Query, transaction: readonly Query[]): boolean =>
  !transaction.some(
    ({ index, data, end }) => index > failed.index && isWriteStatement(data) && end?.data.error === null,
  )

/** Lists the HTTP calls. A stubbed endpoint responds immediately, unless a fault hits the call. */
export function callsIn(timeline: Timeline, trace: ColumnarTrace): Attempt[] {
  const injectedErrors = observedEvents('dependency-failed', 'failed', timeline, trace).filter(
    ({ data }) => data.operation === 'call',
  )
  const calls = observedEvents('service-called', 'call', timeline, trace)
  // A call to another program of the trial takes time, so it is traced twice: when it starts and when it returns.
  const pending = observedEvents('service-awaits-call', 'call', timeline, trace).filter(
    started =>
      !calls.some(
        call => call.index > started.index && call.data.url === started.data.url && isSameProcess(call, started),
      ),
  )
  // The entries from `calls.length` on are the pending calls, which have no response.
  return [...calls, ...pending].map(({ data: traced, ...call }, nth) => {
    // A pending call lacks these fields.
    const fields = { response: undefined, status: undefined, headers: undefined, uncut: undefined, ...traced }
    const { method, url, body, uncut, headers = [], response = '', status = 200 } = fields
    const subject = `${method} ${url}`
    const previous = calls.findLast(
      (other, position) => position < nth && other.data.url === url && isSameProcess(other, call),
    )
    // An injected error is traced before the call that it hits, and after the previous call to the same URL.
    const injection = injectedErrors.findLast(
      ({ data, ...injected }) =>
        data.subject === subject &&
        injected.index < call.index &&
        injected.index > (previous?.index ?? -1) &&
        isSameProcess(injected, call),
    )
    const injectedError = injection?.data.error
    const containedIds = idsIn([url, uncut ?? body, ...headers].join(' '))
    const hasResponse = injectedError !== 'no-response' && nth < calls.length
    const sink = `${method} ${url.replace(/\?.*/s, '').replace(RECORD_IDS, '{id}')}`
    return {
      ...call,
      event: { ...call.event, source: call.event.source ?? injection?.event.source ?? null },
      kind: 'call',
      detail: `${method} ${shownWithin(url, MAX_TEXT_LENGTH)}`,
      sink,
      template: method,
      contents: [`${url} ${body}`.trim()],
      uncut: uncut && `${url} ${uncut}`,
      isRefused: (status ?? 0) >= 300 || injectedError === 'reset-before' || injectedError === 'response',
      isInjected: injection !== undefined,
      isWrite: !/^(?:GET|HEAD|OPTIONS)$/i.test(method),
      ids: [...new Set([...containedIds, ...(injection?.data.ids.map(String) ?? [])])],
      headers,
      end: hasResponse ? call : undefined,
      result: hasResponse && status !== null ? `${status} ${response}`.trim() : undefined,
      error: status !== null && status >= 300 ? `status ${status}` : injectedError && CALL_ERRORS[injectedError],
    }
  })
}

/** Says how each kind of injected error looks to the caller. */
const CALL_ERRORS: Readonly<Record<string, string>> = {
  response: 'a failure response',
  'reset-before': 'ECONNRESET',
  'reset-after': 'ECONNRESET',
  late: 'a late response',
}
