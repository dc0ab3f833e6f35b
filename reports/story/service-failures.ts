/**
 * Finds the errors that a service's process got while it handled a record whose write is missing, and builds story
 * steps for them.
 */
import type { Finding } from '../../checkers/contract.ts'
import { provesError } from '../../src/base/log-message.ts'
import { loggedMessage } from '../trace/words/services.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { FaultSpan, Timeline } from '../trace/timeline/timeline.ts'
import type { InputDelivery } from './deliveries.ts'
import { isBaselineError } from './finding-fields.ts'
import { sinkOf, type Query } from './service-queries.ts'
import type { ServiceRun } from './service-run.ts'
import { stepAt, type StoryStep } from './story.ts'
import {
  type EventOfProcess,
  type TracedEvent,
  observedEvents,
  idsIn,
  isSameProcess,
  processOf,
} from './observed-events.ts'
import { RECORD_IDS } from '../../src/base/record-ids.ts'

/** The period in which one process handled the record with this id. */
export interface RecordHandling {
  readonly id: string
  readonly read: TracedEvent<'client-polled'>
  /** The index of the event with which the process finished the record. */
  readonly until: number
  readonly queries: readonly Query[]
}

/** Matches the log lines of KafkaJS, which logs even the errors that it retries by itself. */
export const KAFKA_CLIENT_LOG = /"logger":\s*"kafkajs"/

/** Returns the lines that services have logged as errors, in chronological order. */
export const loggedErrors = ({ timeline, trace }: { readonly timeline: Timeline; readonly trace: ColumnarTrace }) =>
  observedEvents('service-wrote', 'note', timeline, trace)
    .filter(({ data }) => provesError(data.line.split('\n', 1)[0]!))
    .map(logged => ({
      ...logged,
      error: loggedMessage(logged.data.line),
      isFromKafkaClient: KAFKA_CLIENT_LOG.test(logged.data.line),
    }))

/** Returns the faults that reset a connection of a process between two of its events. */
export const resetsBetween = (
  first: Pick<EventOfProcess, 'event'>,
  last: Pick<EventOfProcess, 'event'>,
  { faults }: Timeline,
): FaultSpan[] =>
  faults.filter(
    ({ kind, from, to, involved = [] }) =>
      kind === 'break' &&
      from <= last.event.time &&
      (to ?? from) >= first.event.time &&
      involved.includes(first.event.host),
  )

/**
 * Returns a step for the first statement that failed, such as a BEGIN or a lookup. A failure to connect leaves no
 * statement, so the first logged error is the fallback. Anything that contains only other records' ids is ignored.
 * `name` is the name of the host.
 */
export function failureStoryStep(
  name: string,
  { id, read, until, queries }: RecordHandling,
  {
    finding,
    timeline,
    trace,
  }: { readonly finding: Finding; readonly timeline: Timeline; readonly trace: ColumnarTrace },
): StoryStep | undefined {
  const isDuring = (other: Pick<Query, 'index' | 'event' | 'incarnation'>, text: string): boolean =>
    other.index > read.index &&
    other.index < until &&
    processOf(other) === processOf(read) &&
    (text.match(RECORD_IDS)?.includes(id) ?? true)
  const isBaseline = ({ data, end }: Query): boolean =>
    isBaselineError(finding, { sink: sinkOf(data), error: end?.data.error ?? undefined })
  const failed = queries.find(
    query => query.end?.data.error !== null && isDuring(query, query.data.sql) && !isBaseline(query),
  )
  if (failed !== undefined) {
    const outcome = failed.end === undefined ? 'no response' : `the error ${failed.end.data.error}`
    return stepAt(
      { code: 'query-failed' },
      `${name} gets ${outcome} from its database: ${failed.data.sql}.`,
      failed.index,
      failed.event,
    )
  }
  // If the service got an error that it also gets without faults, the logged line may be about that one.
  if (queries.some(query => isDuring(query, '') && isBaseline(query))) return undefined
  const logged = loggedErrors({ timeline, trace }).find(
    line => !line.isFromKafkaClient && isDuring(line, line.data.line),
  )
  return (
    logged && stepAt({ code: 'logged' }, `${name} ${logged.event.text.replace(/\.$/, '')}.`, logged.index, logged.event)
  )
}

/**
 * Returns steps for the last injected error during a delivery, and for the next line that the process logged. A refused
 * connection leaves no statement, so that line is the only pointer to the code that got the error.
 */
export function injectedErrorStorySteps({ input, start, endIndex }: InputDelivery, run: ServiceRun): StoryStep[] {
  const { timeline, trace, nameOf } = run
  const { host } = start.event
  const stop = observedEvents('process-stopped', 'stopped', timeline, trace).find(stopped =>
    isSameProcess(stopped, start),
  )
  const end = Math.min(endIndex, stop?.index ?? Infinity)
  const isDuring = (index: number, ids: readonly string[]): boolean =>
    index > start.index && index < end && (ids.length === 0 || ids.includes(input.id))
  const injectedError = observedEvents('dependency-failed', 'failed', timeline, trace).findLast(
    ({ index, data }) => data.client === host && isDuring(index, data.ids.map(String)),
  )
  if (injectedError === undefined) return []
  const logged = observedEvents('service-wrote', 'note', timeline, trace).find(
    ({ index, event, data: { line } }) =>
      index > injectedError.index &&
      event.host === host &&
      isDuring(index, idsIn(line)) &&
      !KAFKA_CLIENT_LOG.test(line),
  )
  const step = (code: 'event' | 'logged', { index, event }: Pick<Query, 'index' | 'event'>): StoryStep =>
    stepAt({ code }, `${nameOf(host)} ${event.text.replace(/\.$/, '')}.`, index, event)
  return [step('event', injectedError), ...(logged ? [step('logged', logged)] : [])]
}
