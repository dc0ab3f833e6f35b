/**
 * Collects a service's exceptions, logged errors and failed exits. The patterns here match the fixed log formats of
 * kafkajs and NestJS, and do not depend on the user's own messages.
 */
import { CLEAN_EXIT } from '../../src/base/exit-reason.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { PartitionOffset } from '../story/find-subject.ts'
import { loggedErrors } from '../story/service/service-failures.ts'
import { observedEvents, type EventOfProcess, isSameProcess } from '../story/observed-events.ts'
import { errorVerb } from '../trace/words/services.ts'
import type { DetectorContext } from './detector.ts'

export interface Failure extends EventOfProcess {
  /** A text such as `SyntaxError: Unexpected token` or `exit code 1`. */
  readonly error: string
  readonly how: 'throws' | 'logs' | 'ends with'
  /** The words for `how`. They say `throws` only if the error is known to have left the user's code. */
  readonly verb: string
  readonly source: string | null
  /** The record, if the client has logged it with the error. */
  readonly record: PartitionOffset | undefined
}

/** Matches the line that kafkajs logs when a handler throws. */
const HANDLER_ERROR = /Error when calling each\w+.*?"topic":"([^"]+)","partition":(\d+),"offset":"(\d+)"/
/** Matches the line in which the exception filter of NestJS logs an error that it then hides from kafkajs. */
const FILTERED = /ExceptionsHandler\] +(.+)/
/** Extracts the first line of the `stack`, `error` or `message` field from a log line of kafkajs. */
const MESSAGE = /"(?:stack|error|message)":"(?!\[Runner)((?:[^"\\]|\\[^n])+)/
const HIDDEN = 'an exception that NestJS turns into "Internal server error" without a log, such as that of a pipe'
const JUST_BEFORE_US = 100_000

const plain = (line: string): string => line.replace(/\p{Cc}\[[\d;]*m/gu, '')

function loggedRecord(logged: string): PartitionOffset | undefined {
  // For `eachBatch`, kafkajs logs the batch's first offset, which need not be that of the failing record.
  const [line, topic, partition, offset] = HANDLER_ERROR.exec(logged) ?? []
  return line?.includes('eachMessage')
    ? { partition: partitionName(topic!, Number(partition)), offset: Number(offset) }
    : undefined
}

/** Returns the failures in chronological order. */
export function failuresIn({ timeline, trace, attempts }: DetectorContext): Failure[] {
  const written = observedEvents('service-wrote', 'note', timeline, trace)
  const lines = written.filter(({ data }) => HANDLER_ERROR.test(data.line))
  const thrown = observedEvents('service-threw', 'note', timeline, trace).map(({ data, ...observed }): Failure => {
    const logged = lines.find(
      one => one.index > observed.index && one.event.time === observed.event.time && isSameProcess(one, observed),
    )
    return {
      ...observed,
      error: data.error,
      how: 'throws',
      verb: errorVerb(data.caughtBy !== undefined || logged !== undefined),
      source: data.source,
      record: loggedRecord(logged?.data.line ?? ''),
    }
  })
  // NestJS passes kafkajs a plain object some time after the exception, and may never read the exception's stack. Such
  // failures are reconstructed from the log.
  const unseen = lines.flatMap(({ data, ...observed }, nth): Failure[] => {
    const isBefore = (one: EventOfProcess): boolean => one.index < observed.index && isSameProcess(one, observed)
    const since = lines.findLast((one, at) => at < nth && isSameProcess(one, observed))?.index ?? -1
    const isJustBefore = (one: EventOfProcess): boolean =>
      isBefore(one) && one.index > since && observed.event.time - one.event.time < JUST_BEFORE_US
    const exception = thrown.findLast(isJustBefore)
    const record = loggedRecord(data.line)
    if (record === undefined || exception?.record !== undefined) return []
    const filtered = FILTERED.exec(
      plain(
        written.findLast(one => isJustBefore(one) && one.data.line.includes('ExceptionsHandler]'))?.data.line ?? '',
      ),
    )?.[1]
    const error =
      exception?.error ?? filtered ?? MESSAGE.exec(data.line)?.[1]?.replace(/^Internal server error$/, HIDDEN)
    const source = exception?.source ?? attempts.findLast(isJustBefore)?.event.source ?? null
    return error === undefined ? [] : [{ ...observed, error, how: 'throws', verb: 'throws', source, record }]
  })
  const ends = observedEvents('process-stopped', 'stopped', timeline, trace)
    .filter(({ data }) => data.how === 'halt' && data.reason !== CLEAN_EXIT)
    .map(({ data, ...observed }): Failure => ({
      ...observed,
      error: data.reason,
      how: 'ends with',
      verb: 'ends with',
      source: null,
      record: undefined,
    }))
  // Where exceptions cannot be observed, as in languages other than JavaScript, the log is the only evidence.
  const logged = loggedErrors({ timeline, trace })
    .filter(one => !one.isFromKafkaClient && ![...thrown, ...unseen].some(other => isSameProcess(one, other)))
    .map((one): Failure => ({ ...one, how: 'logs', verb: 'logs', source: one.event.source, record: undefined }))
  return [...thrown, ...unseen, ...logged, ...ends].sort((a, b) => a.index - b.index)
}
