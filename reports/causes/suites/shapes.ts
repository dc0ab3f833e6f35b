/** Recognizes the shapes in a chain in which a write is repeated, lost or late. */
import { type Cause, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { isSameSink } from '../../../src/base/names/sink-name.ts'
import { isInProcessOf } from '../../chain/chain.ts'
import {
  type Effect,
  effectsOf,
  isAcknowledged,
  isAssignment,
  isLate,
  isWrite,
  mayHaveWritten,
  executionIndexOf,
  type UserRequest,
} from '../../chain/effects.ts'
import { shown } from '../../chain/operations.ts'
import { type LateStart, lateStartOf } from '../../chain/positions.ts'
import { appendedBy } from '../../chain/sends.ts'
import { operationOf, type SuiteRun } from '../../chain/suite-question.ts'
import { hasTimedOut } from '../../chain/timeouts.ts'
import { isDirect, isReadBy, isSameWrite, type Trail, type TrailLink } from '../../chain/trails.ts'
import { hasValues, valuesOf } from '../../chain/values.ts'
import { commitAfter } from '../../story/service/service-commits.ts'
import { isDelete, verbOf } from '../../story/service/service-queries.ts'
import { observedEvents, isSameProcess } from '../../story/observed-events.ts'
import { handlerLine } from './handler-line.ts'
import { lockOf } from './lost-lock.ts'
import { about, clientOf, decidingWrites, directWrites, isOk, lineOf, type Shape, type Suspicion } from './suspicion.ts'

const RETRIED_SEND_FIX =
  'Let the consumer remember the id of each record that it has applied, and skip a second record with that id.'

/** One operation made the same write twice. */
export const storedTwice: Shape = ({ writers, value }, run) =>
  writers.flatMap(trail => {
    const writes = trail.links.filter(({ effect }) => mayHaveWritten(effect))
    return writes.flatMap(({ effect, after }): Suspicion[] => {
      const second = effect as UserRequest
      const first = writes.findLast(
        one => one.after === after && one.effect.index < second.index && isSameWrite(one.effect, second),
      )?.effect as UserRequest | undefined
      const by = second.send?.retriedBy
      if (first === undefined || isAssignment(second) || wasNeverRun(first, second) || wasNeverRun(second, first))
        return []
      const { name } = trail.origin
      const isInTime = isAcknowledged(first) && !isLate(first, run.timeline) && first.ended! < second.index
      const how = isInTime ? 'succeeded' : failureText(first, run)
      const isUnnumbered = !isInTime && (appendedBy(second)[0]?.batch.producerId ?? 0) < 0
      const text =
        second.send === undefined
          ? `${name} made its write to ${second.writes[0]} twice. The first request ${how}, and both took effect.`
          : `${name} put its record into the log twice. The first request ${how}, and ` +
            (by === undefined ? 'the record was sent again.' : `${by} retried it.`) +
            (isUnnumbered ? ' The producer is not idempotent.' : '')
      // A library that retries by itself does so from the line that opened its connection.
      const call = isInTime ? second : first
      const { source, ...found } = about('retried-write', text, trail, call, second.send && RETRIED_SEND_FIX)
      // The fix for a record belongs in its consumer, and not at its send.
      const handler = trail.links.find(({ write }) => write?.effect === second)?.effect.event.source ?? undefined
      const line = second.send === undefined ? source : handler && handlerLine(handler, run.textOf)
      const cause = line === undefined ? found : { ...found, source: line }
      const corrections = [{ kind: 'repeated', trail } as const]
      const showsDuplicate = hasValues(second.given, value)
      const harmed = !isInTime && [first, second].every(one => addsUp(one, trail)) ? second : undefined
      const isAside = isUnread(second, trail, run)
      return [{ cause, trails: [trail], decisive: second.index, corrections, showsDuplicate, harmed, isAside }]
    })
  })

function failureText(request: UserRequest, run: SuiteRun): string {
  if (request.error !== undefined) return `got ${request.error}`
  return hasTimedOut(request, run) ? 'timed out' : 'got no response in time'
}

/** If the trace shows that the server has run one attempt, it would also show the other. */
const wasNeverRun = (attempt: UserRequest, other: UserRequest): boolean =>
  attempt.ended === undefined && attempt.ran === undefined && other.ran !== undefined

/** Whether the operation has also written elsewhere, and no process has read this write, as with an audit log. */
function isUnread(write: UserRequest, { links }: Trail, run: SuiteRun): boolean {
  const isOfSink = ({ writes }: UserRequest): boolean => writes.some(sink => isSameSink(sink, write.writes[0]!))
  // A trigger or a view may carry the only write of an operation to another table.
  const isElsewhere = ({ effect }: TrailLink): boolean =>
    isDone(effect) && !isOfSink(effect) && (effect.kind !== 'send' || write.kind === 'send')
  const hasRead = (one: Effect): boolean =>
    one.kind === 'fetch'
      ? appendedBy(write).some(record => one.hasBrought(record))
      : one.shape !== write.shape && write.writes.some(one.reads)
  return write.kind !== 'call' && links.some(isElsewhere) && !effectsOf(run).some(hasRead)
}

/** The commands of Redis and MongoDB that add to what is stored. A script may be safe to repeat. */
const ADDING_COMMAND = /^\w*(?:INCR|DECR|PUSH|APPEND|XADD|insert)|\$(?:inc|push)\b/i

/** Whether a write certainly took effect, and nothing that the trace does not show can have ignored it as a copy. */
function addsUp(write: UserRequest, { links }: Trail): boolean {
  const { attempt, outcome, ran, given } = write
  if (write.kind === 'call') return isAcknowledged(write) && !/idempot/i.test(`${attempt!.headers} ${given}`)
  if (write.kind === 'statement')
    return (outcome === 'done' || ran !== undefined) && (!attempt?.query?.data.place || ADDING_COMMAND.test(given))
  const fetches = links.filter(link => link.write?.effect === write)
  const isStored = (fetch: TrailLink): boolean =>
    links.some(({ after, effect }) => after === fetch && isDone(effect) && !isAssignment(effect))
  return outcome === 'done' && (fetches.length === 0 || fetches.some(isStored))
}

const isDone = (effect: Effect): effect is UserRequest => isWrite(effect) && effect.outcome === 'done'

/** A record was fetched twice, and either the reader applied it both times, or each delivery made a write. */
export const deliveredTwice: Shape = ({ writers, readers, trails }, run) =>
  writers.flatMap(trail => {
    const { links } = trail
    const writesAfter = (link: TrailLink): UserRequest[] =>
      links.flatMap(({ after, effect }) => (after === link && mayHaveWritten(effect) ? effect : []))
    const fetches = links.filter(({ effect }) => effect.kind === 'fetch')
    return fetches.flatMap((second): Suspicion[] => {
      const own = writesAfter(second)
      // Two consumer groups get the same record, but each does its own work with it.
      const twinIn = (fetch: TrailLink, { writes }: UserRequest) =>
        writesAfter(fetch).find(one => isSameSink(one.writes[0]!, writes[0]!))
      const earlier = fetches.filter(one => one.effect.index < second.effect.index && one.write === second.write)
      const repeated = own.filter(write => earlier.some(one => twinIn(one, write)))
      const handlerWrite = repeated.find(write => !isUnread(write, trail, run)) ?? repeated[0] ?? own[0]
      const isOfReader = readers.some(
        reader => isInProcessOf(reader, second.effect) && second.effect.index < operationOf(reader).until,
      )
      // An operation that reads the whole log by itself fetches each record anew, and applies it once.
      const isInMemory = (first: typeof second): boolean =>
        isOfReader &&
        isSameProcess(first.effect, second.effect) &&
        !readers.some(reader => readsWholeLog(reader, second))
      const first = earlier.find(one =>
        handlerWrite ? twinIn(one, handlerWrite) : isInMemory(one) && writesAfter(one).length === 0,
      )
      if (first === undefined) return []
      const done = handlerWrite === undefined ? 'applied' : `written to ${handlerWrite.writes[0]}`
      const text = `The record of ${trail.origin.name} was delivered and ${done} twice.`
      const { index, event } = handlerWrite ?? second.effect
      const cause = causeOf('not-idempotent', text, { operation: operationOf(trail).invoked.index }, event.source)
      const corrections = [{ kind: 'repeated', trail } as const]
      const writes = [handlerWrite && twinIn(first, handlerWrite), handlerWrite]
      const added = writes.filter(
        (one): one is UserRequest => !!one && isWrite(one) && !isAssignment(one) && addsUp(one, trail),
      )
      const [, harmed] = added
      const alike = [first, second].flatMap(fetch => {
        const shape = handlerWrite && twinIn(fetch, handlerWrite)?.shape
        return links.filter(({ after, effect }) => after === fetch && mayHaveWritten(effect) && effect.shape === shape)
      })
      const mayBeOfOther = handlerWrite !== undefined && !exceedRecords(alike, trails)
      // A reader that asks no server has its result from the records themselves.
      const isAside = handlerWrite !== undefined && !isOfReader && isUnread(handlerWrite, trail, run)
      return [
        { cause, trails: [trail], decisive: index, corrections, showsDuplicate: true, harmed, isAside, mayBeOfOther },
      ]
    })
  })

/** A write that was recognized by a value may be for any record of its fetch that has this value. */
function exceedRecords(writes: readonly TrailLink[], trails: readonly Trail[]): boolean {
  const mayBeFor = ({ origin, links }: Trail): boolean =>
    writes.some(
      ({ value, after }) => origin.values.includes(value!) && links.some(({ effect }) => effect === after!.effect),
    )
  return writes.length > trails.filter(mayBeFor).length
}

const readsWholeLog = (reader: Trail, { effect }: Trail['links'][number]): boolean =>
  effect.index > reader.origin.since && !reader.links.some(isDirect)

/** An operation ended with `fail`, although its write took effect, or a read has returned its value. */
export const failedButApplied: Shape = question =>
  question.writers.flatMap((trail): Suspicion[] => {
    const { readers, trails } = question
    const { completed, end } = operationOf(trail)
    if (completed?.type !== 'fail') return []
    const write = decidingWrites(trail, question).find(mayHaveWritten)
    const read = readers.flatMap(reader => valuesOf(operationOf(reader).completed?.value))
    const isRead = trail.origin.values.some(
      value => read.includes(value) && trails.every(other => other === trail || !other.origin.values.includes(value)),
    )
    if (write === undefined && (!isRead || trail.links.some(isDirect))) return []
    const text = `${trail.origin.name} ended with \`fail\` (${shown(completed.error)}), but took effect.`
    const evidence = { operation: operationOf(trail).invoked.index }
    const cause = causeOf('failed-but-applied', text, evidence, end!.event.source ?? write?.event.source)
    const corrections = [{ kind: 'unknown-outcome', trail } as const]
    const harmed = write && !isAcknowledged(write) && (write.outcome === 'done' || !!write.ran) ? write : undefined
    return [{ cause, trails: [trail], decisive: end!.index, corrections, harmed }]
  })

/** The reader's consumer began at the end of a partition, after the record. */
export const beganAfterRecord: Shape = ({ writers, readers }, run) =>
  writers.flatMap(trail =>
    readers.slice(-1).flatMap((reader): Suspicion[] => {
      const start = lateStartOf(reader, trail, run)
      if (start?.isAtEnd !== true) return []
      const cause = beginsAtEnd(start, reader, run)
      return [{ cause, trails: [trail], decisive: start.index, corrections: [{ kind: 'unknown-outcome', trail }] }]
    }),
  )

export function beginsAtEnd(start: LateStart, reader: Trail, run: SuiteRun): Cause {
  const { record, offset: beganAt, event } = start
  const { partition, offset } = record
  const text =
    `The consumer of ${clientOf(reader, run)} looked up the end of ${partition} only after the record at offset ` +
    `${offset} was written. It began at offset ${beganAt}, and so skipped that record.`
  const fix =
    'Begin at the earliest offset (`fromBeginning: true` in kafkajs). Without a committed offset, a consumer looks ' +
    'up the end only after it has joined its group, and skips what was written before that.'
  return { ...causeOf('begins-at-end', text, { partition, offset, beganAt }, event.source), fix }
}

/** A consumer committed an offset after the record, although it had not written the record, and never did. */
export const committedUndone: Shape = ({ writers, readers }, run) =>
  writers.flatMap((trail): Suspicion[] => {
    const { links, origin } = trail
    const handled = links.filter(({ after }) => after?.effect.kind === 'fetch')
    const fetched = handled.at(-1)?.after ?? links.findLast(({ effect }) => effect.kind === 'fetch')
    const fetch = fetched?.effect
    if (fetch?.kind !== 'fetch' || handled.some(({ effect }) => mayHaveWritten(effect) && effect.outcome === 'done'))
      return []
    const commit = commitAfter(
      fetch,
      { partition: fetch.partition, offset: fetched!.offsets![0]! },
      run.timeline,
      run.trace,
    )
    // A reader that asks no server has its result from memory, so no write is missing.
    const isStored = readers.every(reader => reader.links.some(({ effect }) => effect.kind === 'statement'))
    if (commit === undefined || !(commit.isConfirmed || commit.isStored) || readers.length === 0 || !isStored) return []
    const write = handled.findLast(({ effect }) => isWrite(effect))?.effect as UserRequest | undefined
    const stop = observedEvents('process-stopped', 'stopped', run.timeline, run.trace).find(one =>
      isSameProcess(one, fetch),
    )
    if (write === undefined && (stop === undefined || stop.index > operationOf(readers.at(-1)!).begin.index)) return []
    // A consumer that has gone on to store later records has left this one out, which no order of commits explains.
    const later = effectsOf(run).filter(one => one.index > commit.index && isSameProcess(one, fetch))
    const next = later.find(one => one.kind === 'fetch' && one.partition === fetch.partition)?.index ?? Infinity
    const goesOn = later.some(
      one => one.index > next && isWrite(one) && one.outcome === 'done' && isReadBy(readers, one),
    )
    if (write === undefined && goesOn) return []
    const committed = `${run.nameOf(commit.event.host)} committed offset ${commit.offset} of ${fetch.partition}`
    const [code, text] =
      write === undefined || commit.index < write.index
        ? (['commit-before-work', `${committed} before it had written anything for ${origin.name}.`] as const)
        : write.error !== undefined && write.ended! < commit.index
          ? ([
              'swallowed-error',
              `${committed}, although its write for ${origin.name} had got ${write.error}.`,
            ] as const)
          : (['write-not-awaited', `${committed} while its write for ${origin.name} had no response yet.`] as const)
    if (code === 'write-not-awaited' && (write!.ended ?? Infinity) < commit.index) return []
    const source = (code === 'commit-before-work' ? commit.data.source : null) ?? (write ?? fetch).event.source
    const cause = causeOf(code, text, { partition: fetch.partition, committed: commit.offset }, source)
    return [{ cause, trails: [trail], decisive: commit.index, corrections: [{ kind: 'unknown-outcome', trail }] }]
  })

const FINISHED_EARLY_FIX =
  'Remove or complete a job only after its work has succeeded, and await that work. Until then, only lease the job, ' +
  'so that another worker takes it after a crash.'

/** A worker removed or completed a job in a database before the job's own write had taken effect. */
export const finishedUndone: Shape = ({ writers, readers }, run) =>
  writers.flatMap((trail): Suspicion[] => {
    const { links, origin } = trail
    const taken = links.findLast(link => link.effect.kind === 'statement' && links.some(one => isOfJob(one, link)))
    if (taken === undefined) return []
    const handled = [taken, ...links.filter(({ after }) => after === taken)].map(({ effect }) => effect).filter(isWrite)
    const [queue] = (taken.write!.effect as UserRequest).writes
    const isOfQueue = ({ writes }: UserRequest): boolean => writes.some(sink => isSameSink(sink, queue!))
    const last = handled.findLast(one => isOfQueue(one) && one.outcome === 'done')
    const results = handled.filter(one => !isOfQueue(one) && isReadBy(readers, one))
    const result = results.find(({ outcome }) => outcome === 'done') ?? results.at(-1)
    if (
      last?.attempt?.query === undefined ||
      (result?.outcome === 'done' && executionIndexOf(result) < executionIndexOf(last))
    )
      return []
    // The statement that takes a job may only lease it, and the lease may still have been running at the last read.
    const { data } = last.attempt.query
    if (last === taken.effect && !isDelete(data) && !verbOf(data).includes('POP')) return []
    const stop = observedEvents('process-stopped', 'stopped', run.timeline, run.trace).find(one =>
      isSameProcess(one, last),
    )
    const isStopped = readers.some(reader => (stop?.index ?? Infinity) < operationOf(reader).until)
    const isAlive = effectsOf(run).some(one => isSameProcess(one, last) && one.index > last.index && isDone(one))
    if (result === undefined && (!isStopped || isAlive || last !== taken.effect)) return []
    // Without a crash, a job that is removed as it is taken only makes its result late.
    if (result?.outcome === 'done' && last === taken.effect) return []
    const finished = `${run.nameOf(last.event.host)} finished the job of ${origin.name} in ${queue}`
    const isSwallowed = result?.error !== undefined && result.ended! < last.index
    const text = isSwallowed
      ? `${finished}, although its write to ${result.writes[0]} had got ${result.error}.`
      : result?.outcome === 'done'
        ? `${finished} before its write to ${result.writes[0]} had taken effect.`
        : `${finished} before it had stored the result, and never stored it. No worker got the job again.`
    const cause = about(isSwallowed ? 'swallowed-error' : 'commit-before-work', text, trail, last, FINISHED_EARLY_FIX)
    return [{ cause, trails: [trail], decisive: last.index, corrections: [{ kind: 'unknown-outcome', trail }] }]
  })

/** Whether `taken` has returned what the operation stored, and has changed it or has led to this link. */
const isOfJob = (link: TrailLink, taken: TrailLink): boolean =>
  taken.write !== undefined && isDirect(taken.write) && isWrite(link.effect) && (link === taken || link.after === taken)

const HALF_DONE_FIX =
  'Make the writes in one transaction, on one connection, or in one script. If they go to different systems, store ' +
  'the second in an outbox with the first, and let a relay make it.'

/** An operation was interrupted between two writes, which every successful operation of its kind makes. */
export const halfDone: Shape = ({ writers, trails }) =>
  writers.flatMap((trail): Suspicion[] => {
    const { invoked, completed } = operationOf(trail)
    const writes = directWrites(trail)
    const done = writes.findLast(({ outcome }) => outcome === 'done')
    if (done === undefined || (completed?.type ?? 'info') !== 'info') return []
    const whole = trails.filter(one => isOk(one) && operationOf(one).invoked.f === invoked.f).map(directWrites)
    const isMissing = ({ shape }: UserRequest): boolean =>
      whole.every(others => others.some(one => one.shape === shape && one.outcome === 'done')) &&
      writes.every(one => one.shape !== shape || (one.outcome !== 'done' && one.ran === undefined))
    const next = whole[0]?.findIndex(({ shape }) => shape === done.shape) ?? -1
    const missing = next < 0 ? undefined : whole[0]!.slice(next + 1).find(isMissing)
    // A lock that is left behind may expire.
    if (missing === undefined || (missing.attempt?.query && releases(missing, writes))) return []
    const text =
      `${trail.origin.name} was interrupted between two writes. Its write to ${done.writes[0]}${lineOf(done)} took ` +
      `effect, but its write to ${missing.writes[0]} did not.`
    const cause = about('dual-write', text, trail, missing, HALF_DONE_FIX)
    return [{ cause, trails: [trail], decisive: done.index, corrections: [], harmed: missing }]
  })

const releases = (write: UserRequest, earlier: readonly UserRequest[]): boolean =>
  earlier.some(one => lockOf(one) !== undefined && isSameSink(one.writes[0]!, write.writes[0]!))
