/**
 * Explains why a service makes no progress, in the simulation or as real processes. For each partition with unread
 * records, it finds the record at which the consumer is stuck, and the reason.
 */
import { hasConnectionFailed } from '../../story/service/lost-connections.ts'
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { databaseOn } from '../../../src/config/databases.ts'
import { duration } from '../../../src/base/text/words.ts'
import { COMMIT_REQUEST } from '../../../src/simulator/api/observations/service.ts'
import { attemptText } from '../../story/service/attempts.ts'
import { touchesSink } from '../../story/service/row-match.ts'
import { loggedErrors } from '../../story/service/service-failures.ts'
import { holdsLock } from '../../story/service/service-queries.ts'
import { type EventOfProcess, observedEvents, isSameProcess, requestTimes } from '../../story/observed-events.ts'
import { type ServiceAttempt, attemptLog } from '../../story/service/attempt-log.ts'
import { neverResumed } from './fetch-controls.ts'
import { lateStart } from '../losses/late-start.ts'
import { gaveUpOnCoordinator } from './lost-coordinator.ts'
import { repeatedErrors } from './repeated-errors.ts'
import { type Detector, faultsDuring, type FoundCause, type DetectorContext } from '../detector.ts'
import { endOf, fieldsOf, NEVER_US, SHUTDOWN_US, silentSince, readBefore } from './stuck-records.ts'
import { type StuckRecord, stuckRecordOf, stuckText } from './stuck-records.ts'
import { type Failure, failuresIn } from '../thrown-errors.ts'
import { differingSubscriptions, topicOf, unreadFeed } from './unread-topics.ts'
import { claim } from '../proofs.ts'

export const stuckPartitions: Detector = context => {
  if (context.finding.anomaly !== 'no-progress') return []
  const { unread = [], stall } = serviceEvidence(context.finding)
  const failures = failuresIn(context)
  // A dead-lettered record does not block its partition.
  return stall?.refusal === undefined ? ofPartitions(unread, failures, context) : []
}

function ofPartitions(
  unread: readonly Pick<StuckRecord, 'partition' | 'offset'>[],
  failures: readonly Failure[],
  context: DetectorContext,
): FoundCause[] {
  const { stall, failedPrograms = [] } = serviceEvidence(context.finding)
  const topics = new Set(unread.map(({ partition }) => topicOf(partition)))
  const stuckRecords = unread.map(({ partition, offset }) => stuckRecordOf(partition, offset, failures, context))
  const unfetched = stuckRecords.flatMap(({ partition, reads }) => (reads.length === 0 ? partition : []))
  const ofRecords = [
    ...(stall === undefined ? [] : unread.flatMap(position => lateStart({ id: stall.id, ...position }, context))),
    ...repeatedErrors(stuckRecords, failures, context),
  ]
  // A process that does not stay up also stops its consumer, and leaves topics unread and requests open.
  if (stall?.evidence === 'exits' || failedPrograms.length > 0) return ofRecords
  const hasStopped =
    stall?.evidence === 'stopped-fetching' && stuckRecords.length > 0 && unfetched.length === stuckRecords.length
  return [
    ...ofRecords,
    ...[...topics].flatMap(topic => unreadFeed(topic, context) ?? []),
    ...stuckRecords.flatMap(stuck => [
      ...waitsAt(stuck, stuckRecords, failures, context),
      ...neverResumed(stuck, context),
    ]),
    ...stoppedConsumer(failures, context),
    ...(hasStopped ? [notFetching(stuckRecords[0]!)] : []),
    ...gaveUpOnCoordinator(context),
    ...differingSubscriptions(unfetched, context),
  ]
}

/** Blames the consumer. The record was never fetched, so no handler can be blocked on it. */
function notFetching(stuck: StuckRecord): FoundCause {
  const text = `${stuckText(stuck)}. The process runs, but its consumer sends no fetch or heartbeat.`
  return claim(causeOf('consumer-stopped', text, fieldsOf(stuck)))
}

function waitsAt(
  stuck: StuckRecord,
  stuckRecords: readonly StuckRecord[],
  failures: readonly Failure[],
  context: DetectorContext,
): FoundCause[] {
  const attempts = attemptLog(context).attempts
  const waiting = attempts.findLast(one => {
    if (one.end !== undefined || one.kind === 'send' || hasConnectionFailed(one.query, context)) return false
    const read = context.reads.findLast(other => other.index < one.index && isSameProcess(other, one))
    const isOwn =
      one.ids.length > 0
        ? one.ids.includes(stuck.id ?? '')
        : stuckRecords.find(other => read !== undefined && other.reads.includes(read)) === stuck
    if (!isOwn) return false
    const isLater = (other: EventOfProcess): boolean => other.index > one.index && isSameProcess(other, one)
    // A process that had given up on this attempt would have thrown, retried it or fetched the record again.
    const hasGoneOn =
      failures.some(other => other.how === 'throws' && isLater(other)) ||
      attempts.some(other => isLater(other) && other.detail === one.detail) ||
      stuck.reads.some(isLater)
    return !hasGoneOn && endOf(one, context) - one.event.time > NEVER_US
  })
  if (waiting === undefined) return []
  const who = context.nameOf(waiting.event.host)
  const waited = duration(endOf(waiting, context) - waiting.event.time)
  const holder = lockHolder(waiting, context)
  const isLost = mayBeLost(waiting, context)
  const why = holder
    ? ` Transaction ${holder.transaction!.number} has locks in that table, and is never ended.`
    : isLost
      ? ''
      : ' No fault has hit it, so it waits for something else, such as a lock.'
  const text = `${stuckText(stuck)}: the ${attemptText(waiting)} of ${who} has had no response for ${waited}.${why}`
  const evidence = { ...fieldsOf(stuck), operation: waiting.kind, text: waiting.detail }
  const { fix: timeout, ...cause } = causeOf('never-returns', text, evidence, (holder ?? waiting).event)
  const fix = holder ? OPEN_TRANSACTION_FIX : isLost ? timeout : undefined
  return [claim({ ...cause, ...(fix !== undefined && { fix }) }, waiting, readBefore(stuck, waiting), holder)]
}

/**
 * A timeout is the fix only if a fault may have dropped the request or its response. Otherwise it would hide why the
 * request waits. A connection may have been dead ever since its last response.
 */
function mayBeLost(waiting: ServiceAttempt, { attempts, timeline }: DetectorContext): boolean {
  if (waiting.isInjected) return true
  const { host, time } = waiting.event
  const connection = waiting.query?.data.connection
  const previous = attempts.findLast(
    one => one.index < waiting.index && isSameProcess(one, waiting) && one.query?.data.connection === connection,
  )
  if (previous?.isInjected === true && previous.end === undefined) return true
  const isOnPath = (one: string): boolean => one === host || databaseOn(one) !== undefined
  // An injected error marks the request that it hits.
  return faultsDuring(previous?.event.time ?? 0, time + NEVER_US, timeline).some(
    ({ kind, hosts, involved = [] }) => !kind.endsWith('-error') && [...hosts, ...involved].some(isOnPath),
  )
}

const OPEN_TRANSACTION_FIX =
  'End each transaction on every path, also after an error or an early return, and run all its statements on its ' +
  'own connection. A timeout would not release its locks.'

/** Finds a write or a locking read of the same table, in a transaction that a running process has left open. */
function lockHolder(waiting: ServiceAttempt, context: DetectorContext): ServiceAttempt | undefined {
  const isLeftOpen = ({ transaction }: ServiceAttempt): boolean =>
    transaction !== waiting.transaction && transaction?.queries.at(-1)!.end?.data.isOpen === true
  const { time } = waiting.event
  if (waiting.isInjected || faultsDuring(time, time, context.timeline).length > 0) return undefined
  return attemptLog(context).attempts.findLast(
    one =>
      one.index < waiting.index &&
      isLeftOpen(one) &&
      endOf(one, context) - time > NEVER_US &&
      (one.isWrite
        ? touchesSink(waiting, one.sink)
        : holdsLock(one.query!) && (one.signature === waiting.signature || touchesSink(one, waiting.sink))),
  )
}

/**
 * Detects a consumer that stopped sending requests right after an error, or left its group. Silence alone is not
 * enough, because its handler may still be waiting.
 */
function stoppedConsumer(failures: readonly Failure[], context: DetectorContext): FoundCause[] {
  const { timeline, trace } = context
  const join = observedEvents('service-joins', 'call', timeline, trace).findLast(
    one => silentSince(one, context) !== undefined,
  )
  if (join === undefined) return []
  const time = silentSince(join, context)!
  const isThen = (one: EventOfProcess): boolean =>
    isSameProcess(one, join) && Math.abs(one.event.time - time) < SHUTDOWN_US
  const refused = observedEvents('service-refused', 'retry', timeline, trace)
    .filter(({ data }) => data.request.startsWith(COMMIT_REQUEST))
    .map(({ data, ...observed }) => ({ ...observed, error: data.error, source: null }))
  const logged = loggedErrors(context).map(one => ({ ...one, source: null }))
  const signs = [...refused, ...logged, ...failures.filter(({ how }) => how === 'throws')].filter(isThen)
  const leaves = requestTimes(join.event.host, /^LeaveGroup$/, timeline)
  const hasLeft = leaves.includes(time)
  // Errors after the first LeaveGroup request come from the shutdown, so they did not cause it.
  const leftAt = leaves.find(at => at > join.event.time && at <= time) ?? Infinity
  // An error that is never logged, or whose stack lacks the user's code, shows only as a failed request.
  const last = hasLeft ? context.attempts.findLast(one => isThen(one) && one.event.time <= leftAt) : undefined
  const failed = last?.error === undefined ? undefined : { ...last, error: last.error, source: last.event.source }
  const sign = signs.findLast(one => one.event.time <= leftAt || one.source !== null) ?? signs[0] ?? failed
  // A consumer that has fetched again since the error is alive, and its handler waits.
  const hasResumed = sign !== undefined && context.reads.some(one => one.index > sign.index && isSameProcess(one, join))
  // So is one whose handler has caught the error itself. A client that stops in the simulation says so, or leaves.
  const isFromKafkaClient =
    context.isReal === true || [...refused, ...logged.filter(one => one.isFromKafkaClient)].some(isThen)
  if (!hasLeft && (sign === undefined || hasResumed || !isFromKafkaClient)) return []
  const who = context.nameOf(join.event.host)
  const after = sign === undefined ? '' : `, after ${sign.error}`
  const text = `The consumer of ${who} stopped for ever${after}. The process went on without it.`
  const evidence = { group: join.data.groupId, error: sign?.error ?? null }
  return [claim(causeOf('consumer-stopped', text, evidence, sign?.source), sign)]
}
