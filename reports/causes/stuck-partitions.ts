/**
 * Explains why a service makes no progress, in the simulation or as real processes. For each partition with unread
 * records, it finds the record at which the consumer is stuck, and the reason.
 */
import { causeOf } from '../../checkers/catalogue/mistakes.ts'
import { serviceEvidence } from '../../checkers/evidence/evidence.ts'
import type { Stall } from '../../checkers/stall.ts'
import { databaseOn } from '../../src/base/database-titles.ts'
import { duration, timeSpan } from '../../src/base/words.ts'
import { COMMIT_REQUEST } from '../../src/simulator/api/observations/service.ts'
import { attemptText } from '../story/attempts.ts'
import { withProgram } from '../story/host-names.ts'
import { touchesSink } from '../story/row-match.ts'
import { loggedErrors } from '../story/service-failures.ts'
import { holdsLock } from '../story/service-queries.ts'
import { accessStoryStep } from '../story/state-steps.ts'
import { stepAt, untimedStep } from '../story/story.ts'
import { type EventOfProcess, observedEvents, isSameProcess, requestTimes } from '../story/observed-events.ts'
import { type ServiceAttempt, attemptLog } from '../story/attempt-log.ts'
import { neverResumed } from './fetch-controls.ts'
import { lateStart } from './late-start.ts'
import { gaveUpOnCoordinator } from './lost-coordinator.ts'
import { repeatedErrors } from './repeated-errors.ts'
import { type Detector, faultsDuring, type FoundCause, type DetectorContext } from './detector.ts'
import { decisiveAt, endOf, fieldsOf, NEVER_US, readStoryStep, SHUTDOWN_US, silentSince } from './stuck-records.ts'
import { type StuckRecord, stuckRecordOf, stuckText } from './stuck-records.ts'
import { type Failure, failuresIn } from './thrown-errors.ts'
import { differingSubscriptions, topicOf, unreadFeed } from './unread-topics.ts'

export const stuckPartitions: Detector = context => {
  if (context.finding.anomaly !== 'no-progress') return []
  const { unread = [], stall } = serviceEvidence(context.finding)
  const failures = failuresIn(context)
  const found = [...failingProcess(failures, context), ...(stall === undefined ? [] : refusedStep(stall, context))]
  // A dead-lettered record does not block its partition.
  if (stall?.refusal === undefined) found.push(...ofPartitions(unread, failures, context))
  return found
}

function ofPartitions(
  unread: readonly Pick<StuckRecord, 'partition' | 'offset'>[],
  failures: readonly Failure[],
  context: DetectorContext,
): FoundCause[] {
  const { stall } = serviceEvidence(context.finding)
  const topics = new Set(unread.map(({ partition }) => topicOf(partition)))
  const stuckRecords = unread.map(({ partition, offset }) => stuckRecordOf(partition, offset, failures, context))
  const unfetched = stuckRecords.flatMap(({ partition, reads }) => (reads.length === 0 ? partition : []))
  return [
    ...[...topics].flatMap(topic => unreadFeed(topic, context) ?? []),
    ...(stall === undefined ? [] : unread.flatMap(position => lateStart({ id: stall.id, ...position }, context))),
    ...repeatedErrors(stuckRecords, failures, context),
    ...stuckRecords.flatMap(stuck => waitsAt(stuck, stuckRecords, failures, context)),
    ...stuckRecords.flatMap(stuck => neverResumed(stuck, context)),
    ...stoppedConsumer(failures, context),
    ...(stall?.evidence === 'stopped-fetching' && unfetched.length === stuckRecords.length
      ? [notFetching(stuckRecords[0]!)]
      : []),
    ...gaveUpOnCoordinator(context),
    ...differingSubscriptions(unfetched, context),
    ...stuckRecords.map(stuck => unexplainedStall(stuck, stall, context)),
  ]
}

/** Blames the consumer. The record was never fetched, so no handler can be blocked on it. */
function notFetching(stuck: StuckRecord): FoundCause {
  const text = `${stuckText(stuck)}. The process runs, but its consumer sends no fetch or heartbeat.`
  const step = { ...untimedStep({ code: 'cause' }, text), isDecisive: true } as const
  return { cause: causeOf('consumer-stopped', text, fieldsOf(stuck)), steps: [step] }
}

function unexplainedStall(stuck: StuckRecord, stall: Stall | undefined, context: DetectorContext): FoundCause {
  const point =
    stall?.lastPoint === undefined ? '' : ` The last injection point of ${stall.id} was '${stall.lastPoint}'.`
  const error = stall?.error === undefined ? '' : ` The service has had this error ${stall.times} times: ${stall.error}`
  const batch =
    stall?.evidence === 'repeats-batch'
      ? ' Its batch outlasts `max.poll.interval.ms` or the session each time. Take fewer records at once.'
      : ''
  const [read] = stuck.reads.slice(-1).flatMap(last => readStoryStep(stuck, last, context))
  const step = read ?? untimedStep({ code: 'cause' }, `${stuckText(stuck)}, which no instance fetches.`)
  return {
    cause: causeOf('stuck-partition', `${stuckText(stuck)}.${batch}${point}${error}`, fieldsOf(stuck)),
    steps: [{ ...step, isDecisive: true }],
  }
}

/** Explains a stall in which the service keeps rejecting requests or dead-lettering records. */
function refusedStep({ id, isRequest, refusal, waitedMs }: Stall, context: DetectorContext): FoundCause[] {
  if (isRequest !== true && refusal === undefined) return []
  const { timeline, trace, attempts, nameOf } = context
  const text =
    refusal === undefined
      ? `The service has refused request ${id}, or has not responded.`
      : `The service has refused ${isRequest ? 'request' : 'record'} ${id}. After ${timeSpan(waitedMs)} without ` +
        `faults (\`recoveryMs\`), new ones still end with ${refusal}.`
  const exchange = (['service-requested', 'service-responded'] as const).flatMap(
    kind => observedEvents(kind, 'call', timeline, trace).findLast(({ data }) => data.id === id) ?? [],
  )
  const observations = isRequest
    ? exchange
    : attempts.filter(({ ids, isWrite }) => isWrite && ids.includes(`${id}`)).slice(-1)
  const steps = observations.map(({ index, event }) =>
    stepAt({ code: 'cause' }, `${nameOf(event.host)} ${event.text}.`, index, event),
  )
  const decisive = { ...(steps.pop() ?? untimedStep({ code: 'cause' }, text)), isDecisive: true } as const
  return [{ cause: causeOf(isRequest ? 'server-unavailable' : 'error-repeats', text, {}), steps: [...steps, decisive] }]
}

function waitsAt(
  stuck: StuckRecord,
  stuckRecords: readonly StuckRecord[],
  failures: readonly Failure[],
  context: DetectorContext,
): FoundCause[] {
  const attempts = attemptLog(context).attempts
  const waiting = attempts.findLast(one => {
    if (one.end !== undefined || one.kind === 'send') return false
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
  const [who, waited] = [context.nameOf(waiting.event.host), duration(endOf(waiting, context) - waiting.event.time)]
  const [holder, isLost] = [lockHolder(waiting, context), mayBeLost(waiting, context)]
  const why = holder
    ? ` Transaction ${holder.transaction!.number} has locks in that table, and is never ended.`
    : isLost
      ? ''
      : ' No fault has hit it, so it waits for something else, such as a lock.'
  const text = `${stuckText(stuck)}: the ${attemptText(waiting)} of ${who} has had no response for ${waited}.${why}`
  const evidence = { ...fieldsOf(stuck), operation: waiting.kind, text: waiting.detail }
  const step = decisiveAt(`${who} begins its ${attemptText(waiting)}, which never returns.`, waiting)
  const { fix: timeout, ...cause } = causeOf('never-returns', text, evidence, (holder ?? waiting).event)
  const fix = holder ? OPEN_TRANSACTION_FIX : isLost ? timeout : undefined
  const steps = [...readStoryStep(stuck, waiting, context), ...(holder ? [accessStoryStep(holder, context)] : []), step]
  return [{ cause: { ...cause, ...(fix !== undefined && { fix }) }, steps }]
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

function failingProcess(failures: readonly Failure[], context: DetectorContext): FoundCause[] {
  const { failedPrograms = [], stall } = serviceEvidence(context.finding)
  const ofFailed = ({ event }: EventOfProcess): boolean =>
    stall?.evidence === 'exits' ||
    failedPrograms.some(name => context.nameOf(event.host) === withProgram(event.host, name))
  const end = failures.findLast(one => one.how === 'ends with' && ofFailed(one))
  if (end === undefined) return []
  const thrown = failures.findLast(one => one.how !== 'ends with' && one.index < end.index && isSameProcess(one, end))
  const text = `${context.nameOf(end.event.host)} ends with ${end.error}${thrown ? `, after ${thrown.error}` : ''}.`
  const evidence = { end: end.error, error: thrown?.error ?? stall?.error ?? null }
  return [{ cause: causeOf('process-fails', text, evidence, thrown?.source), steps: [decisiveAt(text, end)] }]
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
  const [who, after] = [context.nameOf(join.event.host), sign === undefined ? '' : `, after ${sign.error}`]
  const text = `The consumer of ${who} stopped for ever${after}. The process went on without it.`
  const stops = `The consumer of ${who} stops, and never fetches again${after}.`
  const step = sign
    ? decisiveAt(stops, sign)
    : { ...untimedStep({ code: 'cause' }, stops), time, isDecisive: true as const }
  const evidence = { group: join.data.groupId, error: sign?.error ?? null }
  return [{ cause: causeOf('consumer-stopped', text, evidence, sign?.source), steps: [step] }]
}
