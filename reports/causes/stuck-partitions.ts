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
import { type Detector, faultsDuring, type FoundCause, type Scene } from './scene.ts'
import { decisiveAt, endOf, fieldsOf, NEVER_US, readStep, SHUTDOWN_US, silentSince } from './stands.ts'
import { type Stand, standOf, standsText } from './stands.ts'
import { type Failure, failuresIn } from './thrown-errors.ts'
import { differingSubscriptions, topicOf, unreadFeed } from './unread-topics.ts'

export const stuckPartitions: Detector = scene => {
  if (scene.finding.anomaly !== 'no-progress') return []
  const { unread = [], stall } = serviceEvidence(scene.finding)
  const failures = failuresIn(scene)
  const found = [...failingProcess(failures, scene), ...(stall === undefined ? [] : refusedStep(stall, scene))]
  // A dead-lettered record does not block its partition.
  if (stall?.refusal === undefined) found.push(...ofPartitions(unread, failures, scene))
  return found
}

function ofPartitions(
  unread: readonly Pick<Stand, 'partition' | 'offset'>[],
  failures: readonly Failure[],
  scene: Scene,
): FoundCause[] {
  const { stall } = serviceEvidence(scene.finding)
  const topics = new Set(unread.map(({ partition }) => topicOf(partition)))
  const stands = unread.map(({ partition, offset }) => standOf(partition, offset, failures, scene))
  const unfetched = stands.flatMap(({ partition, reads }) => (reads.length === 0 ? partition : []))
  return [
    ...[...topics].flatMap(topic => unreadFeed(topic, scene) ?? []),
    ...(stall === undefined ? [] : unread.flatMap(place => lateStart({ id: stall.id, ...place }, scene))),
    ...repeatedErrors(stands, failures, scene),
    ...stands.flatMap(stand => waitsAt(stand, stands, failures, scene)),
    ...stands.flatMap(stand => neverResumed(stand, scene)),
    ...stoppedConsumer(failures, scene),
    ...(stall?.evidence === 'stopped-fetching' && unfetched.length === stands.length ? [notFetching(stands[0]!)] : []),
    ...gaveUpOnCoordinator(scene),
    ...differingSubscriptions(unfetched, scene),
    ...stands.map(stand => standing(stand, stall, scene)),
  ]
}

/** Blames the consumer. The record was never fetched, so no handler can be blocked on it. */
function notFetching(stand: Stand): FoundCause {
  const text = `${standsText(stand)}. The process runs, but its consumer sends no fetch or heartbeat.`
  const step = { ...untimedStep({ code: 'cause' }, text), isDecisive: true } as const
  return { cause: causeOf('consumer-stopped', text, fieldsOf(stand)), steps: [step] }
}

function standing(stand: Stand, stall: Stall | undefined, scene: Scene): FoundCause {
  const point =
    stall?.lastPoint === undefined ? '' : ` The last injection point of ${stall.id} was '${stall.lastPoint}'.`
  const error = stall?.error === undefined ? '' : ` The service has had this error ${stall.times} times: ${stall.error}`
  const batch =
    stall?.evidence === 'repeats-batch'
      ? ' Its batch outlasts `max.poll.interval.ms` or the session each time. Take fewer records at once.'
      : ''
  const [read] = stand.reads.slice(-1).flatMap(last => readStep(stand, last, scene))
  const step = read ?? untimedStep({ code: 'cause' }, `${standsText(stand)}, which no instance fetches.`)
  return {
    cause: causeOf('stuck-partition', `${standsText(stand)}.${batch}${point}${error}`, fieldsOf(stand)),
    steps: [{ ...step, isDecisive: true }],
  }
}

/** Explains a stall in which the service keeps rejecting requests or dead-lettering records. */
function refusedStep({ id, isRequest, refusal, waitedMs }: Stall, scene: Scene): FoundCause[] {
  if (isRequest !== true && refusal === undefined) return []
  const { timeline, trace, attempts, nameOf } = scene
  const text =
    refusal === undefined
      ? `The service has refused request ${id}, or has not responded.`
      : `The service has refused ${isRequest ? 'request' : 'record'} ${id}. After ${timeSpan(waitedMs)} without ` +
        `faults (\`recoveryMs\`), new ones still end with ${refusal}.`
  const exchange = (['service-requested', 'service-responded'] as const).flatMap(
    kind => observedEvents(kind, 'call', timeline, trace).findLast(({ data }) => data.id === id) ?? [],
  )
  const acts = isRequest ? exchange : attempts.filter(({ ids, isWrite }) => isWrite && ids.includes(`${id}`)).slice(-1)
  const steps = acts.map(({ index, event }) =>
    stepAt({ code: 'cause' }, `${nameOf(event.host)} ${event.text}.`, index, event),
  )
  const decisive = { ...(steps.pop() ?? untimedStep({ code: 'cause' }, text)), isDecisive: true } as const
  return [{ cause: causeOf(isRequest ? 'server-unavailable' : 'error-repeats', text, {}), steps: [...steps, decisive] }]
}

function waitsAt(stand: Stand, stands: readonly Stand[], failures: readonly Failure[], scene: Scene): FoundCause[] {
  const attempts = attemptLog(scene).attempts
  const waiting = attempts.findLast(one => {
    if (one.end !== undefined || one.kind === 'send') return false
    const read = scene.reads.findLast(other => other.index < one.index && isSameProcess(other, one))
    const isOwn =
      one.ids.length > 0
        ? one.ids.includes(stand.id ?? '')
        : stands.find(other => read !== undefined && other.reads.includes(read)) === stand
    if (!isOwn) return false
    const isLater = (other: EventOfProcess): boolean => other.index > one.index && isSameProcess(other, one)
    // A process that had given up on this operation would have thrown, retried it or fetched the record again.
    const hasGoneOn =
      failures.some(other => other.how === 'throws' && isLater(other)) ||
      attempts.some(other => isLater(other) && other.detail === one.detail) ||
      stand.reads.some(isLater)
    return !hasGoneOn && endOf(one, scene) - one.event.time > NEVER_US
  })
  if (waiting === undefined) return []
  const [who, waited] = [scene.nameOf(waiting.event.host), duration(endOf(waiting, scene) - waiting.event.time)]
  const [holder, isLost] = [lockHolder(waiting, scene), mayBeLost(waiting, scene)]
  const why = holder
    ? ` Transaction ${holder.transaction!.number} has locks in that table, and is never ended.`
    : isLost
      ? ''
      : ' No fault has hit it, so it waits for something else, such as a lock.'
  const text = `${standsText(stand)}: the ${attemptText(waiting)} of ${who} has had no response for ${waited}.${why}`
  const evidence = { ...fieldsOf(stand), operation: waiting.kind, text: waiting.detail }
  const step = decisiveAt(`${who} begins its ${attemptText(waiting)}, which never returns.`, waiting)
  const { fix: timeout, ...cause } = causeOf('never-returns', text, evidence, (holder ?? waiting).event)
  const fix = holder ? OPEN_TRANSACTION_FIX : isLost ? timeout : undefined
  const steps = [...readStep(stand, waiting, scene), ...(holder ? [accessStoryStep(holder, scene)] : []), step]
  return [{ cause: { ...cause, ...(fix !== undefined && { fix }) }, steps }]
}

/**
 * A timeout is the fix only if a fault may have dropped the request or its response. Otherwise it would hide why the
 * request waits. A connection may have been dead ever since its last response.
 */
function mayBeLost(waiting: ServiceAttempt, { attempts, timeline }: Scene): boolean {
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
function lockHolder(waiting: ServiceAttempt, scene: Scene): ServiceAttempt | undefined {
  const isLeftOpen = ({ transaction }: ServiceAttempt): boolean =>
    transaction !== waiting.transaction && transaction?.queries.at(-1)!.end?.data.isOpen === true
  const { time } = waiting.event
  if (waiting.isInjected || faultsDuring(time, time, scene.timeline).length > 0) return undefined
  return attemptLog(scene).attempts.findLast(
    one =>
      one.index < waiting.index &&
      isLeftOpen(one) &&
      endOf(one, scene) - time > NEVER_US &&
      (one.isWrite
        ? touchesSink(waiting, one.sink)
        : holdsLock(one.query!) && (one.signature === waiting.signature || touchesSink(one, waiting.sink))),
  )
}

function failingProcess(failures: readonly Failure[], scene: Scene): FoundCause[] {
  const { failedPrograms = [], stall } = serviceEvidence(scene.finding)
  const ofFailed = ({ event }: EventOfProcess): boolean =>
    stall?.evidence === 'exits' ||
    failedPrograms.some(name => scene.nameOf(event.host) === withProgram(event.host, name))
  const end = failures.findLast(one => one.how === 'ends with' && ofFailed(one))
  if (end === undefined) return []
  const thrown = failures.findLast(one => one.how !== 'ends with' && one.index < end.index && isSameProcess(one, end))
  const text = `${scene.nameOf(end.event.host)} ends with ${end.error}${thrown ? `, after ${thrown.error}` : ''}.`
  const evidence = { end: end.error, error: thrown?.error ?? stall?.error ?? null }
  return [{ cause: causeOf('process-fails', text, evidence, thrown?.source), steps: [decisiveAt(text, end)] }]
}

/**
 * Detects a consumer that stopped sending requests right after an error, or left its group. Silence alone is not
 * enough, because its handler may still be waiting.
 */
function stoppedConsumer(failures: readonly Failure[], scene: Scene): FoundCause[] {
  const { timeline, trace } = scene
  const join = observedEvents('service-joins', 'call', timeline, trace).findLast(
    one => silentSince(one, scene) !== undefined,
  )
  if (join === undefined) return []
  const time = silentSince(join, scene)!
  const isThen = (one: EventOfProcess): boolean =>
    isSameProcess(one, join) && Math.abs(one.event.time - time) < SHUTDOWN_US
  const refused = observedEvents('service-refused', 'retry', timeline, trace)
    .filter(({ data }) => data.request.startsWith(COMMIT_REQUEST))
    .map(({ data, ...act }) => ({ ...act, error: data.error, source: null }))
  const logged = loggedErrors(scene).map(one => ({ ...one, source: null }))
  const signs = [...refused, ...logged, ...failures.filter(({ how }) => how === 'throws')].filter(isThen)
  const leaves = requestTimes(join.event.host, /^LeaveGroup$/, timeline)
  const hasLeft = leaves.includes(time)
  // Errors after the first LeaveGroup request come from the shutdown, so they did not cause it.
  const leftAt = leaves.find(at => at > join.event.time && at <= time) ?? Infinity
  // An error that is never logged, or whose stack lacks the user's code, shows only as a failed request.
  const last = hasLeft ? scene.attempts.findLast(one => isThen(one) && one.event.time <= leftAt) : undefined
  const failed = last?.error === undefined ? undefined : { ...last, error: last.error, source: last.event.source }
  const sign = signs.findLast(one => one.event.time <= leftAt || one.source !== null) ?? signs[0] ?? failed
  // A consumer that has fetched again since the error is alive, and its handler waits.
  const hasResumed = sign !== undefined && scene.reads.some(one => one.index > sign.index && isSameProcess(one, join))
  // So is one whose handler has caught the error itself. A client that stops in the simulation says so, or leaves.
  const isFromKafkaClient =
    scene.isReal === true || [...refused, ...logged.filter(one => one.isFromKafkaClient)].some(isThen)
  if (!hasLeft && (sign === undefined || hasResumed || !isFromKafkaClient)) return []
  const [who, after] = [scene.nameOf(join.event.host), sign === undefined ? '' : `, after ${sign.error}`]
  const text = `The consumer of ${who} stopped for ever${after}. The process went on without it.`
  const stops = `The consumer of ${who} stops, and never fetches again${after}.`
  const step = sign
    ? decisiveAt(stops, sign)
    : { ...untimedStep({ code: 'cause' }, stops), time, isDecisive: true as const }
  const evidence = { group: join.data.groupId, error: sign?.error ?? null }
  return [{ cause: causeOf('consumer-stopped', text, evidence, sign?.source), steps: [step] }]
}
