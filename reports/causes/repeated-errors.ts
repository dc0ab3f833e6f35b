/**
 * Explains why a service keeps failing at the record at which a partition is stuck. The cause does not depend on the
 * wording of the error, but on whether a failed connection, a rejected request or a fault preceded it.
 */
import { type CauseCode, causeOf } from '../../checkers/catalogue/mistakes.ts'
import { databaseOn } from '../../src/base/database-titles.ts'
import type { InjectedErrorName } from '../../src/simulator/api/injected-errors.ts'
import { COMMIT_REQUEST, sendRequest } from '../../src/simulator/api/observations/service.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { TimelineEvent } from '../trace/timeline/timeline.ts'
import { shapeOf } from '../../src/base/text-shape.ts'
import { listed } from '../../src/base/words.ts'
import { type Attempt, hasSucceeded } from '../story/attempts.ts'
import { containsRecord, type PartitionOffset } from '../story/find-subject.ts'
import { stepAt } from '../story/story.ts'
import { type EventOfProcess, observedEvents, idsIn, isSameProcess } from '../story/observed-events.ts'
import { type ControlRun, failsInNewProcess, hasCommitted, hasWritten } from './controls.ts'
import { faultsDuring, type FoundCause, idAt, recordBefore, type Scene } from './scene.ts'
import { decisiveAt, fieldsOf, hasStoppedAt, isNamedBy, readStep, type Stand, standsText } from './stands.ts'
import type { Failure } from './thrown-errors.ts'

type Setback = Pick<EventOfProcess, 'index' | 'event'>

const CLOSING: readonly InjectedErrorName[] = ['terminated', 'connection-lost', 'closed', 'response-lost']
/** The codes with which a broker refuses the content of a record. */
const OF_CONTENT = ['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE', 'INVALID_RECORD', 'INVALID_TIMESTAMP']
/** These SQLSTATE classes report a problem with the connection, the transaction, a lock or the server. */
const OF_SESSION = /^(?:08|25|40|53|55|57)[\dA-Z]{3}\b/
/** Invalid data and violated constraints: their codes in PostgreSQL, SQLite, MySQL and MongoDB. */
const OF_DATA = [
  /^2[23][\dA-Z]{3}\b/,
  /^SQLITE_(?:CONSTRAINT|MISMATCH|TOOBIG)/,
  /^(?:1048|1062|1264|1292|1366|1406|1451|1452)\b/,
  /^(?:121|11000)\b/,
]

/** @param failures all failures of the run, in chronological order */
export function repeatedErrors(stands: readonly Stand[], failures: readonly Failure[], scene: Scene): FoundCause[] {
  const found = stands.flatMap(one => errorsAt([one], failuresAt(one, stands, failures, scene), failures, scene))
  const fetched = stands.filter(({ reads }) => reads.length > 0)
  if (found.length > 0 || fetched.length < 2) return found
  // If a process has fetched several stuck partitions, an error that names no record may belong to any of them.
  const shared = failures.filter(one => fetched.some(stand => followsFetch(one, stand, scene)))
  return errorsAt(fetched, shared, failures, scene)
}

/** @param own the failures at these records. If there are several records, only control runs can prove a cause. */
function errorsAt(
  stands: readonly Stand[],
  own: readonly Failure[],
  failures: readonly Failure[],
  scene: Scene,
): FoundCause[] {
  const [stand, isShared] = [stands[0]!, stands.length > 1]
  // Take the last error, because earlier ones may be temporary effects of a fault.
  const last = own.findLast(({ how }) => how === 'throws') ?? own.at(-1)
  if (last === undefined) return []
  const isAlike = ({ error }: Failure): boolean => shapeOf(error) === shapeOf(last.error)
  const same = own.filter(one => isAlike(one) && one.source === last.source)
  // kafkajs retries after most errors, but stops its consumer after a TypeError or a SyntaxError.
  const hasStopped = last.how !== 'logs' && hasStoppedAt(last, scene)
  if (same.length < 2 && !hasStopped) return []

  const claim = (code: CauseCode, at: Failure, setback?: Setback): FoundCause => {
    const [does, times] = [`${at.how} ${at.error}`, same.length === 1 ? '' : ` (${same.length} times)`]
    const then = hasStopped
      ? 'Its consumer stops, and the process goes on without it'
      : `It never gets past the ${isShared ? 'records' : 'record'}`
    const before = setback && stepAt({ code: 'event' }, sentence(setback.event, scene), setback.index, setback.event)
    const text = `${listed(stands.map(standsText))}: there the service ${does}${times}. ${then}.`
    const step = decisiveAt(`${scene.nameOf(at.event.host)} ${does}. ${then}.`, at)
    return {
      cause: causeOf(code, text, { ...(!isShared && fieldsOf(stand)), error: at.error, times: same.length }, at.source),
      steps: [...(before ? [before] : []), ...readStep(stand, at, scene), { ...step, source: at.source }],
    }
  }

  const isBroken = scene.inputs?.some(
    ({ record, ...input }) => input.isBroken && record?.partition === stand.partition && record.offset === stand.offset,
  )
  // Errors that stopped when their fault ended do not explain why the partition is still stuck.
  const lasts = !hasStopped && scene.timeline.end - last.event.time < last.event.time - same[0]!.event.time
  const isOfRecord = (failure: Failure): boolean => {
    const since = healthyAt(stand, failure, scene)
    const refusal = databaseError(stand, failure, scene) ?? ''
    if (lasts && OF_DATA.some(codes => codes.test(refusal))) return true
    if (!isBroken && OF_SESSION.test(refusal)) return false
    if (setbacksOf(failure, since, scene).length > 0) return false
    const faults = faultsDuring(since, failure.event.time, scene.timeline).filter(
      ({ from, to }) => (to ?? from) > since,
    )
    return faults.length === 0 || (lasts && isBroken === true)
  }
  // An error that mostly occurs after other records is not caused by this record.
  const alike = failures.filter(one => isAlike(one) && one.place === undefined)
  const isPeculiar = isNamedBy(last, stand) || same.length * 2 > alike.length
  // A logged error counts only if it first appeared after the record was read, and has recurred ever since.
  if (last.how === 'logs' && (!lasts || alike[0]!.index < (stand.reads[0]?.index ?? Infinity))) return []
  const proof = isPeculiar ? same.find(isOfRecord) : undefined
  if (proof !== undefined) {
    const mayBeRecord = isBroken === true || (passesOtherRecords(scene) ?? alike.every(one => same.includes(one)))
    const records = fewestFetched(stands, same)
    return recordOrBatch(claim('poison-record', proof), stands, proof, { records, mayBeRecord }, scene)
  }

  // A malformed record would fail with a working connection too.
  if (!lasts || isBroken || isShared) return []
  const first = same.find(one => isSameProcess(one, last))!
  const setbacks = setbacksOf(first, healthyAt(stand, first, scene), scene)
  const lost = setbacks.filter(setback => isNeverRestored(setback, last, scene))
  return [
    ...lost.slice(0, 1).map(setback => claim('connection-not-restored', first, setback)),
    ...setbacks.slice(0, 1).map(setback => claim('error-repeats', first, setback)),
  ]
}

/**
 * If every record fails, as with a wrong URL, a dead-letter topic would get the whole input. Returns undefined if
 * neither the trial nor a control run shows whether the service gets past other records.
 */
function passesOtherRecords({ trace, control }: Scene): boolean | undefined {
  if (hasCommitted(trace)) return true
  const run = control?.({ kind: 'other-records' })
  return run && (run.hasStalled ? run.hasCommitted : true)
}

/**
 * Tests what a poison record predicts: it also fails in a new process. If the process has gone bad instead, as when its
 * token has expired, a dead-letter topic would get all further input.
 */
function isDueToRecord(stand: Stand, proof: Failure, scene: Scene): boolean {
  const { inputs = [], attempts, control } = scene
  const { partition, offset, id } = stand
  if (inputs.some(({ isBroken, record }) => isBroken && record?.partition === partition && record.offset === offset))
    return true
  const fails = id === undefined ? undefined : failsInNewProcess(Number(id), control)
  if (fails !== undefined) return fails
  // Without a control run, the record is not to blame if the same request has since failed for other records too.
  const failed = attempts.findLast(
    one => one.index < proof.index && one.error !== undefined && one.ids.includes(id ?? ''),
  )
  // Nor is it if that request once succeeded for it, as an INSERT does before a redelivery.
  const isSame = (one: Attempt): boolean => one.sink === failed?.sink && one.template === failed.template
  if (attempts.some(one => isSame(one) && one.ids.includes(id!) && one.isWrite && hasSucceeded(one))) return false
  const later = attempts.filter(one => one.index > proof.index && one.sink === failed?.sink && !one.ids.includes(id!))
  return later.length === 0 || later.some(hasSucceeded)
}

/**
 * Blames the record only if it fails alone. Without a control run, a failing batch proves neither cause.
 * `mayBeRecord` is false if other records fail in the same way, and none succeeds
 */
function recordOrBatch(
  poison: FoundCause,
  stands: readonly Stand[],
  proof: Failure,
  { records, mayBeRecord }: { readonly records: number; readonly mayBeRecord: boolean },
  scene: Scene,
): FoundCause[] {
  const stand = stands[0]!
  if (stands.length === 1 && (records === 1 || isSingledOut(stand, proof, scene)))
    return mayBeRecord && isDueToRecord(stand, proof, scene) ? [poison] : []
  const failsAlone = (id: number, { partition, offset }: PartitionOffset): FoundCause[] => {
    const text = `${poison.cause.text} In a control run, record ${id} failed alone.`
    const evidence = { ...poison.cause.evidence, id, partition, offset }
    return [{ ...poison, cause: causeOf('poison-record', text, evidence, proof.source) }]
  }
  const alone = (id: number): ControlRun | undefined => scene.control?.({ kind: 'record-alone', id })
  const first = stand.id === undefined ? undefined : alone(Number(stand.id))
  if (first?.hasStalled === true) return mayBeRecord ? failsAlone(Number(stand.id), stand) : []
  if (first === undefined || !hasWritten(first, Number(stand.id))) return []
  // The first record is good, but a later record of its batch may be bad.
  const spread = scene.control?.({ kind: 'spread-input' })
  if (spread === undefined || !hasWritten(spread, Number(stand.id))) return []
  if (spread.hasStalled) {
    const isFetched = (record: PartitionOffset): boolean =>
      stands.some(
        ({ partition, reads }) => partition === record.partition && reads.some(read => containsRecord(read, record)),
      )
    const suspect = scene.inputs?.find(({ id, record }) => record && isFetched(record) && !hasWritten(spread, id))
    return suspect && alone(suspect.id)?.hasStalled === true ? failsAlone(suspect.id, suspect.record!) : []
  }
  const text =
    `${poison.cause.text} Each failure followed a fetch of at least ${records} records. No record fails alone: in a ` +
    'control run with pauses between the same records, the service got past all of them.'
  return [{ ...poison, cause: causeOf('batch-fails', text, { ...poison.cause.evidence, records }, proof.source) }]
}

/** Returns the number of records in the smallest fetch after which the service failed. */
function fewestFetched(stands: readonly Stand[], failures: readonly Failure[]): number {
  const sizes = failures.flatMap(failure => {
    const latest = stands
      .flatMap(({ reads }) => reads.findLast(one => one.index < failure.index && isSameProcess(one, failure)) ?? [])
      .map(({ data }) => data.partitions.reduce((sum, one) => sum + one.lastOffset - one.firstOffset + 1, 0))
    return latest.length === 0 ? [] : Math.max(...latest)
  })
  return sizes.length === 0 ? 1 : Math.min(...sizes)
}

/** Whether the run itself shows that a single record fails, and not its whole batch. */
function isSingledOut(stand: Stand, failure: Failure, { inputs = [], attempts }: Scene): boolean {
  if (isNamedBy(failure, stand) && (failure.place !== undefined || new Set(idsIn(failure.error)).size === 1))
    return true
  if (
    inputs.some(
      ({ isBroken, record }) => isBroken && record?.partition === stand.partition && record.offset >= stand.offset,
    )
  )
    return true
  return attempts.some(
    ({ ids, error, isInjected }) => ids.length === 1 && ids[0] === stand.id && error !== undefined && !isInjected,
  )
}

function failuresAt(stand: Stand, stands: readonly Stand[], failures: readonly Failure[], scene: Scene): Failure[] {
  /** A failure that names no record is attributed to this one if the preceding fetch returned no other stuck record. */
  const follows = (failure: Failure): boolean =>
    stands.every(other => followsFetch(failure, other, scene) === (other === stand))
  return failures.filter(failure => isNamedBy(failure, stand) || follows(failure))
}

/** Whether the failure names no record, and the preceding fetch of its process returned this one. */
function followsFetch(failure: Failure, stand: Stand, { reads }: Scene): boolean {
  if (failure.place !== undefined || idsIn(failure.error).length > 0) return false
  const read = reads.findLast(one => one.index < failure.index && isSameProcess(one, failure))
  return read !== undefined && stand.reads.includes(read)
}

const isNeverRestored = ({ index, event }: Setback, failure: Failure, { attempts }: Scene): boolean =>
  closesConnection(event, failure) &&
  !attempts.some(one => one.kind === 'statement' && one.index > index && one.end && isSameProcess(one, failure))

const sentence = ({ kind, host, text }: TimelineEvent, { nameOf }: Scene): string =>
  kind === 'fault' ? text : `${nameOf(host)} ${text.replace(/\.$/, '')}.`

/**
 * Returns when the process was last known to be healthy: at its write for the previous record, or else at its start.
 */
function healthyAt({ partition, offset }: Stand, failure: Failure, { timeline, trace, attempts }: Scene): number {
  const id = idAt(partition, recordBefore(partition, offset, timeline), timeline) ?? ''
  const isOwn = (act: EventOfProcess): boolean => act.index < failure.index && isSameProcess(act, failure)
  const write = attempts.find(one => isOwn(one) && one.isWrite && one.ids.includes(id) && hasSucceeded(one))
  return (write ?? observedEvents('process-started', 'started', timeline, trace).find(isOwn))?.event.time ?? 0
}

/** The error with which the database itself has refused the latest statement with the record's id. */
function databaseError(stand: Stand, failure: Failure, { attempts }: Scene): string | undefined {
  const latest = attempts.findLast(
    one => one.index < failure.index && isSameProcess(one, failure) && hasName(one.contents.join(' '), stand.id ?? ''),
  )
  const read = stand.reads.findLast(one => one.index < failure.index && isSameProcess(one, failure))
  if (latest?.kind !== 'statement' || latest.isInjected || latest.index < (read?.index ?? Infinity)) return undefined
  return latest.error
}

/** The injected errors, refused requests and failed connections of a process between a time and its failure. */
function setbacksOf(failure: Failure, since: number, { timeline }: Scene): Setback[] {
  const isSetback = (event: TimelineEvent): boolean => {
    if (closesConnection(event, failure)) return true
    if (event.code === 'dependency-failed') return event.fields.client === failure.event.host
    if (event.host !== failure.event.host) return false
    if (event.code === 'client-transaction') return event.kind === 'failed'
    if (event.code !== 'service-refused' || OF_CONTENT.includes(event.fields.error)) return false
    return [COMMIT_REQUEST, sendRequest('')].some(start => event.fields.request.startsWith(start))
  }
  return timeline.events
    .slice(0, failure.index)
    .flatMap((event, index) => (event.time >= since && isSetback(event) ? [{ index, event }] : []))
}

/** Whether the event ends a connection between the process and a database. */
function closesConnection(event: TimelineEvent, { event: { host } }: EventOfProcess): boolean {
  if (event.code === 'dependency-failed') return event.fields.client === host && CLOSING.includes(event.fields.error)
  if (event.code === 'process-stopped') return databaseOn(event.host) !== undefined
  const isBreak =
    event.code === 'connections-broken' ||
    event.code === 'link-cut' ||
    (event.code === 'fault' && event.fields.phase === 'start' && event.fields.fault === 'break')
  const ends = isBreak ? [event.host, ...event.involved] : []
  return ends.includes(host) && ends.some(one => databaseOn(one) !== undefined)
}
