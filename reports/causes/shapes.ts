/**
 * Recognizes the shapes in a chain that suggest a cause, such as one call that was stored twice, or two writes that
 * rest on the same read. A shape is only a suspicion until `chain-causes.ts` has tested its prediction.
 */
import { type Cause, type CauseCode, causeOf } from '../../checkers/catalogue/mistakes.ts'
import { isSameSink } from '../../src/base/sink-name.ts'
import { isInProcessOf, type FindingQuestion } from '../chain/chain.ts'
import {
  effectsOf,
  isAcknowledged,
  isAssignment,
  isLate,
  isRequest,
  isWrite,
  mayHaveWritten,
  type UserRequest,
} from '../chain/effects.ts'
import { shown } from '../chain/operations.ts'
import { fetchesOf, type LateStart, lateStartOf, storedRecords } from '../chain/positions.ts'
import { isMistakenForDuplicate } from '../chain/sends.ts'
import { operationOf, type SuiteRun } from '../chain/suite-question.ts'
import { holds, isDirect, isReadBy, isSameWrite, isStoredFor, type Trail } from '../chain/trails.ts'
import { hasValues, rowsIn, valuesOf } from '../chain/values.ts'
import { commitAfter } from '../story/service-commits.ts'
import { changesNothing, holdsLock, isInsert, isRelativeChange } from '../story/service-queries.ts'
import { factsOf, isSameProcess } from '../story/user-facts.ts'
import type { Correction } from './predictions.ts'

export interface Suspicion {
  readonly cause: Cause
  /** The operations that the story must show. */
  readonly trails: readonly Trail[]
  /** The index of the event at which the mistake takes effect. */
  readonly decisive: number
  /** What the cause predicts: with these corrections, the history is valid. */
  readonly corrections: readonly Correction[]
  /** Whether the trace itself shows the named value twice. No correction of the history can explain a duplicate. */
  readonly showsDuplicate?: boolean
}

export type Shape = (question: FindingQuestion, run: SuiteRun) => readonly Suspicion[]

const directWrites = ({ links }: Trail): UserRequest[] =>
  links
    .filter(isDirect)
    .map(({ effect }) => effect)
    .filter(isWrite)
/**
 * The writes on which the result depends. With an unknown outcome, an operation may or may not count, so a checker
 * accepts nearly any such prediction. The trace must therefore rule out locks, audit rows and a library's cleanup.
 */
function decidingWrites(trail: Trail, { readers, value }: FindingQuestion): UserRequest[] {
  const { values } = trail.origin
  const { until } = operationOf(trail)
  const done = directWrites(trail).filter(({ outcome }) => outcome === 'done')
  // What follows the return of an operation that has stored something may be the work of a queue or of a timer.
  const isHandedOver = done.some(({ settled }) => settled < until)
  const writes = directWrites(trail).filter(({ index }) => index < until || !isHandedOver)
  const carrying = writes.filter(({ given }) => values.length > 0 && hasValues(given, value ?? values))
  const isCarriedToReader = carrying.some(write => isReadBy(readers, write))
  const asksServer = readers.some(({ links }) => links.some(({ effect }) => isRequest(effect) && !isWrite(effect)))
  // An element is stored as it is, whereas the new value of a counter is computed from the argument.
  return (value !== undefined || isCarriedToReader ? carrying : writes).filter(
    write =>
      isReadBy(readers, write) ||
      (done.every(other => other === write) && (!asksServer || value !== undefined || write.kind === 'send')),
  )
}
const isOk = (trail: Trail): boolean => operationOf(trail).completed?.type === 'ok'
const clientOf = (trail: Trail, { nameOf }: SuiteRun): string => nameOf(operationOf(trail).begin.event.host)

function about(code: CauseCode, text: string, trail: Trail, { event, writes }: UserRequest, fix?: string): Cause {
  const evidence = { operation: operationOf(trail).invoked.index, place: writes[0] ?? null }
  return { ...causeOf(code, text, evidence, event.source), ...(fix !== undefined && { fix }) }
}

const RETRIED_SEND_FIX =
  'Give each record an id, and let the consumer ignore an id that it has applied already. An idempotent producer ' +
  'removes the copies of its own retries, but not those of a second `send()` or of a redelivery.'

/** One operation made the same write twice. */
const storedTwice: Shape = ({ writers, value }, { timeline }) =>
  writers.flatMap(trail => {
    const writes = trail.links.filter(({ effect }) => mayHaveWritten(effect))
    return writes.flatMap(({ effect, after }): Suspicion[] => {
      const second = effect as UserRequest
      const first = writes.findLast(
        one => one.after === after && one.effect.index < second.index && isSameWrite(one.effect, second),
      )?.effect as UserRequest | undefined
      const by = second.send?.retriedBy
      if (first === undefined || isAssignment(second)) return []
      const { name } = trail.origin
      const isInTime = isAcknowledged(first) && !isLate(first, timeline) && first.ended! < second.index
      const how = first.error !== undefined ? `got ${first.error}` : isInTime ? 'succeeded' : 'got no response in time'
      const text =
        second.send === undefined
          ? `${name} made its write to ${second.writes[0]} twice. The first request ${how}, and both took effect.`
          : `${name} put its record into the log twice. The first request ${how}, and ` +
            (by === undefined ? 'the record was sent again.' : `${by} retried it.`)
      const cause = about('retried-write', text, trail, second, second.send && RETRIED_SEND_FIX)
      const corrections = [{ kind: 'repeated', trail } as const]
      const showsDuplicate = hasValues(second.given, value)
      return [{ cause, trails: [trail], decisive: second.index, corrections, showsDuplicate }]
    })
  })

/** A record was fetched twice, and either the reader applied it both times, or each delivery made a write. */
const deliveredTwice: Shape = ({ writers, readers }) =>
  writers.flatMap(trail => {
    const { links } = trail
    const workOf = (link: (typeof links)[number]) => links.find(one => one.after === link && mayHaveWritten(one.effect))
    const fetches = links.filter(({ effect }) => effect.kind === 'fetch')
    return fetches.flatMap((second): Suspicion[] => {
      const work = workOf(second)?.effect as UserRequest | undefined
      const isOfReader = readers.some(
        reader => isInProcessOf(reader, second.effect) && second.effect.index < operationOf(reader).until,
      )
      // An operation that reads the whole log by itself fetches each record anew, and applies it once.
      const isInMemory = (first: typeof second): boolean =>
        isOfReader &&
        isSameProcess(first.effect, second.effect) &&
        !readers.some(reader => readsWholeLog(reader, second))
      const first = fetches.find(
        one =>
          one.effect.index < second.effect.index &&
          one.write === second.write &&
          (work === undefined ? isInMemory(one) && !workOf(one) : workOf(one)?.effect.kind === work.kind),
      )
      if (first === undefined) return []
      const done = work === undefined ? 'applied' : `written to ${work.writes[0]}`
      const text = `The record of ${trail.origin.name} was delivered and ${done} twice.`
      const { index, event } = work ?? second.effect
      const cause = causeOf('not-idempotent', text, { operation: operationOf(trail).invoked.index }, event.source)
      return [
        { cause, trails: [trail], decisive: index, corrections: [{ kind: 'repeated', trail }], showsDuplicate: true },
      ]
    })
  })

const readsWholeLog = (reader: Trail, { effect }: Trail['links'][number]): boolean =>
  effect.index > reader.origin.since && !reader.links.some(isDirect)

/** An operation reported success, although none of its writes took effect, or the broker lost its record. */
const acknowledgedInVain: Shape = (question, run) =>
  question.writers.filter(isOk).flatMap((trail): Suspicion[] => {
    const writes = directWrites(trail)
    // An earlier attempt may have succeeded.
    const last = decidingWrites(trail, question).findLast(write =>
      writes.every(other => other.outcome !== 'done' || !isSameSink(other.writes[0]!, write.writes[0]!)),
    )
    const cause = last && whyInVain(last, trail, run)
    return cause
      ? [{ cause, trails: [trail], decisive: last.index, corrections: [{ kind: 'unknown-outcome', trail }] }]
      : []
  })

function whyInVain(write: UserRequest, trail: Trail, run: SuiteRun): Cause | undefined {
  const { name } = trail.origin
  const { send, work, error, ended, writes } = write
  const { until } = operationOf(trail)
  if (isMistakenForDuplicate(write)) {
    const text =
      `The producer of ${clientOf(trail, run)} gave the record of ${name} the producer id and sequence number of an ` +
      'earlier batch. So the broker acknowledged the record, but did not append it.'
    const fix =
      'After a failed send, the producer must keep its sequence numbers, or get a new producer id or epoch before ' +
      'it begins at 0 again. This is the job of the client library.'
    return about('client-reuses-sequence', text, trail, write, fix)
  }
  if (send?.action?.fate === 'lost' && send.action.acks !== -1) {
    const text = `${name} sent its record with acks=${send.action.acks}, and no replica kept it.`
    return about('acknowledged-unreplicated', text, trail, write)
  }
  if (error !== undefined && ended! < until) {
    const text = `The write of ${name} to ${writes[0]} got ${error}, but the operation returned ok.`
    return about('swallowed-error', text, trail, write, 'Throw the error, or retry until the write has succeeded.')
  }
  if (work?.query !== undefined && changesNothing(work.query) && !isInsert(work.query.data)) {
    const text = `The write of ${name} to ${writes[0]} changed nothing, but the operation returned ok.`
    return about('unchecked-write', text, trail, write)
  }
  if ((ended ?? Infinity) < until) return undefined
  const text = `${name} returned ok before its write to ${writes[0]} had a response, and that write was then lost.`
  return about('response-before-write', text, trail, write, RETURNED_EARLY_FIX)
}

const RETURNED_EARLY_FIX =
  'Await the write, and check its outcome, before the operation returns. With Kafka, use `acks=all`.'

/** An operation returned before its write took effect. */
const returnedEarly: Shape = question =>
  question.writers.filter(isOk).flatMap((trail): Suspicion[] => {
    const { until } = operationOf(trail)
    // An equal value may be a coincidence, so a write after the wrong result must be to something that was read.
    const resultAt = Math.max(until, ...question.readers.map(reader => operationOf(reader).until))
    const late = decidingWrites(trail, question).findLast(
      write =>
        write.outcome === 'done' &&
        write.settled > until &&
        (write.index < resultAt || isReadBy(question.readers, write)),
    )
    if (late === undefined) return []
    const text = `${trail.origin.name} returned ok before its write to ${late.writes[0]} had taken effect.`
    const cause = about('response-before-write', text, trail, late, RETURNED_EARLY_FIX)
    const at = Math.max(late.settled, late.ended ?? 0)
    return [{ cause, trails: [trail], decisive: until, corrections: [{ kind: 'ends-later', trail, at }] }]
  })

/** An operation ended with `fail`, although its write took effect, or a read has returned its value. */
const failedButApplied: Shape = question =>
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
    return [{ cause, trails: [trail], decisive: end!.index, corrections: [{ kind: 'unknown-outcome', trail }] }]
  })

/** The last write of an operation, with the read of the same sink on which it rests. One statement may be both. */
function readThenWrite(trail: Trail, { value }: FindingQuestion, { timeline }: SuiteRun) {
  const own = trail.links.flatMap(({ effect, after }) => (isRequest(effect) && after === undefined ? effect : []))
  // A statement such as `UPDATE … RETURNING` takes the value itself. If its response is late, its commit may not be.
  const taking = own.find(
    one =>
      one.work?.query && one.outcome === 'done' && value !== undefined && hasValues(rowsIn(one.got).join(' '), value),
  )
  if (taking !== undefined && own.every(one => one.index >= taking.index || !taking.writes.some(one.reads)))
    return isLate(taking, timeline) ? undefined : { trail, read: taking, write: taking }
  const write = own.findLast(one => isWrite(one) && one.outcome === 'done')
  const read =
    write && own.findLast(one => one.writes.length === 0 && one.index < write.index && write.writes.some(one.reads))
  return read && { trail, read, write }
}

/** Two operations read the same state, each before the other's write, and both acted on it. */
const sameRead: Shape = (question, run) => {
  const { writers, named, trails } = question
  const pairs = [...new Set([...writers, ...named])]
    .filter(isOk)
    .flatMap(trail => readThenWrite(trail, question, run) ?? [])
  return pairs.flatMap((second): Suspicion[] => {
    const first = pairs.find(
      ({ read, write }) =>
        write.settled < second.write.settled &&
        read.given === second.read.given &&
        (read === write || read.got === second.read.got || second.read.ended! < write.index) &&
        second.read.index < write.settled,
    )
    const { read, write } = second
    const [query, change] = [read.work?.query, write.work?.query?.data]
    if (first === undefined || (query !== undefined && holdsLock(query))) return []
    const isUpdate =
      !question.readers.includes(first.trail) && second.trail.origin.values.length > 0 && !(change && isInsert(change))
    // An insert or a change such as `n = n + 1` overwrites nothing. It matters only if the operation's result is wrong.
    const isReported = [first, second].some(({ trail }) => question.readers.includes(trail))
    const addsUp = write.kind === 'send' || (change !== undefined && (isInsert(change) || isRelativeChange(change)))
    if (addsUp && (isUpdate || !isReported)) return []
    if (!isUpdate && read !== write && read.got !== first.read.got) return []
    const [one, other] = [first, second].map(({ trail }) => `${trail.origin.name} of ${clientOf(trail, run)}`)
    const text = isUpdate
      ? `${other} read ${write.writes[0]} before the write of ${one} had taken effect, and then overwrote that write.`
      : `${one} and ${other} read the same state of ${write.writes[0]} before either had written. Both acted on it.`
    const evidence = {
      place: write.writes[0]!,
      operations: [first, second].map(one => operationOf(one.trail).invoked.index),
    }
    const cause = causeOf(isUpdate ? 'lost-update' : 'check-then-act', text, evidence, read.event.source)
    // A read between the two writes has seen the first.
    const seen = trails.filter(one => {
      const { begin, until } = operationOf(one)
      const isBetween = until > first.write.index && begin.index < write.settled
      return isBetween && !writers.includes(one) && !named.includes(one)
    })
    const corrections = [
      { kind: 'unknown-outcome', trail: first.trail } as const,
      ...seen.map(trail => ({ kind: 'omitted', trail }) as const),
    ]
    const showsDuplicate = [first, second].every(({ trail }) => question.readers.includes(trail))
    return [{ cause, trails: [first.trail, second.trail], decisive: write.index, corrections, showsDuplicate }]
  })
}

/** The reader's consumer began at the end of a partition, after the record. */
const beganAfterRecord: Shape = ({ writers, readers }, run) =>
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

/** A read was answered from memory, before its process had fetched the record of an operation that had returned. */
const readTooEarly: Shape = ({ writers, trails }, run) =>
  trails
    .filter(trail => isOk(trail) && !writers.includes(trail))
    .flatMap((reader): Suspicion[] => {
      const { begin, until, end } = operationOf(reader)
      const isUnseen = (writer: Trail): boolean =>
        operationOf(writer).until < begin.index &&
        !isStoredFor([reader], writer.links.filter(isDirect)) &&
        storedRecords(writer).some(({ record }) => {
          const fetch = fetchesOf(reader, record.partition, run).find(one => holds(one, record))
          return fetch !== undefined && fetch.index > until
        })
      const writer = writers
        .filter(isOk)
        .toSorted((a, b) => a.origin.since - b.origin.since)
        .find(isUnseen)
      if (writer === undefined) return []
      const text =
        `${clientOf(reader, run)} answered ${reader.origin.name} before it had fetched the record of ` +
        `${writer.origin.name}, which had returned earlier.`
      const evidence = { operation: operationOf(reader).invoked.index }
      const fix =
        'Before a read, wait until the view has reached the offset at which the log ended when the read began.'
      const cause = { ...causeOf('stale-view', text, evidence, end!.event.source), fix }
      const corrections = [{ kind: 'begins-earlier', trail: reader, at: writer.origin.since } as const]
      return [{ cause, trails: [writer], decisive: until, corrections }]
    })

/** A consumer committed an offset after the record, although it had not written the record, and never did. */
const committedUndone: Shape = ({ writers, readers }, run) =>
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
    const stop = factsOf('process-stopped', 'stopped', run.timeline, run.trace).find(one => isSameProcess(one, fetch))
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

/** Those that need the least inference come first. */
export const SHAPES: readonly Shape[] = [
  acknowledgedInVain,
  storedTwice,
  failedButApplied,
  beganAfterRecord,
  committedUndone,
  returnedEarly,
  sameRead,
  deliveredTwice,
  readTooEarly,
]
