/**
 * Explains why a service keeps failing at the record at which a partition is stuck. The cause does not depend on the
 * wording of the error, but on whether a failed connection, a rejected request or a fault preceded it.
 */
import { type CauseCode, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { databaseOn } from '../../../src/config/databases.ts'
import type { InjectedErrorName } from '../../../src/simulator/api/injected-errors.ts'
import { COMMIT_REQUEST, sendRequest } from '../../../src/simulator/api/observations/service.ts'
import { hasName } from '../../trace/timeline/causes.ts'
import type { TimelineEvent } from '../../trace/timeline/timeline.ts'
import { shapeOf } from '../../../src/base/text/text-shape.ts'
import { listed } from '../../../src/base/text/words.ts'
import { type Attempt, hasSucceeded } from '../../story/service/attempts.ts'
import { containsRecord, type PartitionOffset } from '../../story/find-subject.ts'
import { type EventOfProcess, observedEvents, idsIn, isSameProcess } from '../../story/observed-events.ts'
import { type ControlRun, failsInNewProcess, hasCommitted, hasWritten } from '../controls.ts'
import { faultsDuring, type FoundCause, idAt, recordBefore, type DetectorContext } from '../detector.ts'
import { fieldsOf, hasStoppedAt, isNamedBy, type StuckRecord, stuckText, readBefore } from './stuck-records.ts'
import type { Failure } from '../thrown-errors.ts'
import { claim } from '../proofs.ts'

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
export function repeatedErrors(
  stuckRecords: readonly StuckRecord[],
  failures: readonly Failure[],
  context: DetectorContext,
): FoundCause[] {
  const found = stuckRecords.flatMap(one =>
    errorsAt([one], failuresAt(one, stuckRecords, failures, context), failures, context),
  )
  const fetched = stuckRecords.filter(({ reads }) => reads.length > 0)
  if (found.length > 0 || fetched.length < 2) return found
  // If a process has fetched several stuck partitions, an error that names no record may belong to any of them.
  const shared = failures.filter(one => fetched.some(stuck => followsFetch(one, stuck, context)))
  return errorsAt(fetched, shared, failures, context)
}

/** @param own the failures at these records. If there are several records, only control runs can prove a cause. */
function errorsAt(
  stuckRecords: readonly StuckRecord[],
  own: readonly Failure[],
  failures: readonly Failure[],
  context: DetectorContext,
): FoundCause[] {
  const stuck = stuckRecords[0]!
  const isShared = stuckRecords.length > 1
  // Take the last error, because earlier ones may be temporary effects of a fault.
  const last = own.findLast(({ how }) => how === 'throws') ?? own.at(-1)
  if (last === undefined) return []
  const isAlike = ({ error }: Failure): boolean => shapeOf(error) === shapeOf(last.error)
  const same = own.filter(one => isAlike(one) && one.source === last.source)
  // kafkajs retries after most errors, but stops its consumer after a TypeError or a SyntaxError.
  const hasStopped = last.how !== 'logs' && hasStoppedAt(last, context)
  if (same.length < 2 && !hasStopped) return []

  const claimAt = (code: CauseCode, at: Failure, setback?: Setback): FoundCause => {
    const does = `${at.verb} ${at.error}`
    const times = same.length === 1 ? '' : ` (${same.length} times)`
    const then = hasStopped
      ? 'Its consumer stops, and the process goes on without it'
      : `It never gets past the ${isShared ? 'records' : 'record'}`
    const text = `${listed(stuckRecords.map(stuckText))}: there the service ${does}${times}. ${then}.`
    const cause = causeOf(
      code,
      text,
      { ...(!isShared && fieldsOf(stuck)), error: at.error, times: same.length },
      at.source,
    )
    return claim(cause, at, setback, readBefore(stuck, at))
  }

  const isBroken = context.inputs?.some(
    ({ record, ...input }) => input.isBroken && record?.partition === stuck.partition && record.offset === stuck.offset,
  )
  // Errors that stopped when their fault ended do not explain why the partition is still stuck.
  const lasts = !hasStopped && context.timeline.end - last.event.time < last.event.time - same[0]!.event.time
  const isOfRecord = (failure: Failure): boolean => {
    const since = healthyAt(stuck, failure, context)
    const refusal = databaseError(stuck, failure, context) ?? ''
    if (lasts && OF_DATA.some(codes => codes.test(refusal))) return true
    if (!isBroken && OF_SESSION.test(refusal)) return false
    if (setbacksOf(failure, since, context).length > 0) return false
    const faults = faultsDuring(since, failure.event.time, context.timeline).filter(
      ({ from, to }) => (to ?? from) > since,
    )
    return faults.length === 0 || (lasts && isBroken === true)
  }
  // An error that mostly occurs after other records is not caused by this record.
  const alike = failures.filter(one => isAlike(one) && one.record === undefined)
  const isPeculiar = isNamedBy(last, stuck) || same.length * 2 > alike.length
  // A logged error counts only if it first appeared after the record was read, and has recurred ever since.
  if (last.how === 'logs' && (!lasts || alike[0]!.index < (stuck.reads[0]?.index ?? Infinity))) return []
  const proof = isPeculiar ? same.find(isOfRecord) : undefined
  if (proof !== undefined) {
    const mayBeRecord = isBroken === true || (passesOtherRecords(context) ?? alike.every(one => same.includes(one)))
    const records = fewestFetched(stuckRecords, same)
    return recordOrBatch(claimAt('poison-record', proof), stuckRecords, proof, { records, mayBeRecord }, context)
  }

  // A malformed record would fail with a working connection too.
  if (!lasts || isBroken || isShared) return []
  const first = same.find(one => isSameProcess(one, last))!
  const setbacks = setbacksOf(first, healthyAt(stuck, first, context), context)
  const lost = setbacks.filter(setback => isNeverRestored(setback, last, context))
  return lost.slice(0, 1).map(setback => claimAt('connection-not-restored', first, setback))
}

/**
 * If every record fails, as with a wrong URL, a dead-letter topic would get the whole input. Returns undefined if
 * neither the trial nor a control run shows whether the service gets past other records.
 */
function passesOtherRecords({ trace, control }: DetectorContext): boolean | undefined {
  if (hasCommitted(trace)) return true
  const run = control?.({ kind: 'other-records' })
  return run && (run.hasStalled ? run.hasCommitted : true)
}

/**
 * Tests what a poison record predicts: it also fails in a new process. If the process has gone bad instead, as when its
 * token has expired, a dead-letter topic would get all further input.
 */
function isDueToRecord(stuck: StuckRecord, proof: Failure, context: DetectorContext): boolean {
  const { inputs = [], attempts, control } = context
  const { partition, offset, id } = stuck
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
  stuckRecords: readonly StuckRecord[],
  proof: Failure,
  { records, mayBeRecord }: { readonly records: number; readonly mayBeRecord: boolean },
  context: DetectorContext,
): FoundCause[] {
  const stuck = stuckRecords[0]!
  if (stuckRecords.length === 1 && (records === 1 || isSingledOut(stuck, proof, context)))
    return mayBeRecord && isDueToRecord(stuck, proof, context) ? [poison] : []
  const failsAlone = (id: number, { partition, offset }: PartitionOffset): FoundCause[] => {
    const text = `${poison.cause.text} In a control run, record ${id} failed alone.`
    const evidence = { ...poison.cause.evidence, id, partition, offset }
    return [{ ...poison, cause: causeOf('poison-record', text, evidence, proof.source) }]
  }
  const alone = (id: number): ControlRun | undefined => context.control?.({ kind: 'record-alone', id })
  const first = stuck.id === undefined ? undefined : alone(Number(stuck.id))
  if (first?.hasStalled === true) return mayBeRecord ? failsAlone(Number(stuck.id), stuck) : []
  if (first === undefined || !hasWritten(first, Number(stuck.id))) return []
  // The first record is good, but a later record of its batch may be bad.
  const spread = context.control?.({ kind: 'spread-input' })
  if (spread === undefined || !hasWritten(spread, Number(stuck.id))) return []
  if (spread.hasStalled) {
    const isFetched = (record: PartitionOffset): boolean =>
      stuckRecords.some(
        ({ partition, reads }) => partition === record.partition && reads.some(read => containsRecord(read, record)),
      )
    const suspect = context.inputs?.find(({ id, record }) => record && isFetched(record) && !hasWritten(spread, id))
    return suspect && alone(suspect.id)?.hasStalled === true ? failsAlone(suspect.id, suspect.record!) : []
  }
  const text =
    `${poison.cause.text} Each failure followed a fetch of at least ${records} records. No record fails alone: in a ` +
    'control run with pauses between the same records, the service got past all of them.'
  return [{ ...poison, cause: causeOf('batch-fails', text, { ...poison.cause.evidence, records }, proof.source) }]
}

/** Returns the number of records in the smallest fetch after which the service failed. */
function fewestFetched(stuckRecords: readonly StuckRecord[], failures: readonly Failure[]): number {
  const sizes = failures.flatMap(failure => {
    const latest = stuckRecords
      .flatMap(({ reads }) => reads.findLast(one => one.index < failure.index && isSameProcess(one, failure)) ?? [])
      .map(({ data }) => data.partitions.reduce((sum, one) => sum + one.lastOffset - one.firstOffset + 1, 0))
    return latest.length === 0 ? [] : Math.max(...latest)
  })
  return sizes.length === 0 ? 1 : Math.min(...sizes)
}

/** Whether the run itself shows that a single record fails, and not its whole batch. */
function isSingledOut(stuck: StuckRecord, failure: Failure, { inputs = [], attempts }: DetectorContext): boolean {
  if (isNamedBy(failure, stuck) && (failure.record !== undefined || new Set(idsIn(failure.error)).size === 1))
    return true
  if (
    inputs.some(
      ({ isBroken, record }) => isBroken && record?.partition === stuck.partition && record.offset >= stuck.offset,
    )
  )
    return true
  return attempts.some(
    ({ ids, error, isInjected }) => ids.length === 1 && ids[0] === stuck.id && error !== undefined && !isInjected,
  )
}

function failuresAt(
  stuck: StuckRecord,
  stuckRecords: readonly StuckRecord[],
  failures: readonly Failure[],
  context: DetectorContext,
): Failure[] {
  /** A failure that names no record is attributed to this one if the preceding fetch returned no other stuck record. */
  const follows = (failure: Failure): boolean =>
    stuckRecords.every(other => followsFetch(failure, other, context) === (other === stuck))
  return failures.filter(failure => isNamedBy(failure, stuck) || follows(failure))
}

/** Whether the failure names no record, and the preceding fetch of its process returned this one. */
function followsFetch(failure: Failure, stuck: StuckRecord, { reads }: DetectorContext): boolean {
  if (failure.record !== undefined || idsIn(failure.error).length > 0) return false
  const read = reads.findLast(one => one.index < failure.index && isSameProcess(one, failure))
  return read !== undefined && stuck.reads.includes(read)
}

const isNeverRestored = ({ index, event }: Setback, failure: Failure, { attempts }: DetectorContext): boolean =>
  closesConnection(event, failure) &&
  !attempts.some(one => one.kind === 'statement' && one.index > index && one.end && isSameProcess(one, failure))

/**
 * Returns when the process was last known to be healthy: at its write for the previous record, or else at its start.
 */
function healthyAt(
  { partition, offset }: StuckRecord,
  failure: Failure,
  { timeline, trace, attempts }: DetectorContext,
): number {
  const id = idAt(partition, recordBefore(partition, offset, timeline), timeline) ?? ''
  const isOwn = (observed: EventOfProcess): boolean =>
    observed.index < failure.index && isSameProcess(observed, failure)
  const write = attempts.find(one => isOwn(one) && one.isWrite && one.ids.includes(id) && hasSucceeded(one))
  return (write ?? observedEvents('process-started', 'started', timeline, trace).find(isOwn))?.event.time ?? 0
}

/** The error with which the database itself has refused the latest statement with the record's id. */
function databaseError(stuck: StuckRecord, failure: Failure, { attempts }: DetectorContext): string | undefined {
  const latest = attempts.findLast(
    one => one.index < failure.index && isSameProcess(one, failure) && hasName(one.contents.join(' '), stuck.id ?? ''),
  )
  const read = stuck.reads.findLast(one => one.index < failure.index && isSameProcess(one, failure))
  if (latest?.kind !== 'statement' || latest.isInjected || latest.index < (read?.index ?? Infinity)) return undefined
  return latest.error
}

/** The injected errors, refused requests and failed connections of a process between a time and its failure. */
function setbacksOf(failure: Failure, since: number, { timeline }: DetectorContext): Setback[] {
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
