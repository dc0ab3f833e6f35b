/** Finds the errors that a service's process got while it handled a record whose write is missing. */
import type { Finding } from '../../../checkers/contract.ts'
import { provesError } from '../../../src/base/text/log-message.ts'
import { loggedMessage } from '../../trace/words/services.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { FaultSpan, Timeline } from '../../trace/timeline/timeline.ts'
import { isBaselineError } from '../finding-fields.ts'
import { sinkOf, type Query } from './service-queries.ts'
import { type EventOfProcess, type TracedEvent, idsIn, observedEvents, processOf } from '../observed-events.ts'
import { RECORD_IDS } from '../../../src/base/names/record-ids.ts'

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

/** An error of a process. `text` follows the name of its host. */
export interface HandlingError extends Pick<EventOfProcess, 'index' | 'event'> {
  readonly text: string
  readonly isLogged: boolean
}

/**
 * Finds the first statement or delivery that failed, such as a BEGIN or a lookup. A failure to connect leaves neither,
 * so the first logged error is the fallback. Anything that contains only other records' ids is ignored.
 */
export function errorDuring(
  { id, read, until, queries }: RecordHandling,
  {
    finding,
    timeline,
    trace,
  }: { readonly finding: Finding; readonly timeline: Timeline; readonly trace: ColumnarTrace },
): HandlingError | undefined {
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
    return { ...failed, text: `gets ${outcome} from its database: ${failed.data.sql}.`, isLogged: false }
  }
  const undelivered = observedEvents('service-delivery-failed', 'failed', timeline, trace).find(
    one => isDuring(one, '') && idsIn(one.data.record).includes(id),
  )
  if (undelivered !== undefined) return { ...undelivered, text: `${undelivered.event.text}.`, isLogged: false }
  // If the service got an error that it also gets without faults, the logged line may be about that one.
  if (queries.some(query => isDuring(query, '') && isBaseline(query))) return undefined
  const logged = loggedErrors({ timeline, trace }).find(
    line => !line.isFromKafkaClient && isDuring(line, line.data.line),
  )
  return logged && { ...logged, text: `${logged.event.text.replace(/\.$/, '')}.`, isLogged: true }
}
