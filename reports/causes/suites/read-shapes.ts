/** Recognizes the shapes in a chain in which an operation acts on an outdated read, or returns one. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { groupBy } from '../../../src/base/group-by.ts'
import { accessOf } from '../../../src/base/sql/classify.ts'
import { isInProcessOf, type FindingQuestion } from '../../chain/chain.ts'
import {
  effectsOf,
  isAcknowledged,
  isLate,
  isRequest,
  executionIndexOf,
  type UserRequest,
} from '../../chain/effects.ts'
import { fetchesOf, storedRecords } from '../../chain/positions.ts'
import { operationOf, type SuiteRun } from '../../chain/suite-question.ts'
import { isDirect, isStoredFor, type Trail } from '../../chain/trails.ts'
import { hasValues, rowsIn, valuesIn, valuesOf } from '../../chain/values.ts'
import { changesNothing, holdsLock, isInsert, isRelativeChange } from '../../story/service/service-queries.ts'
import { isSameProcess, processOf } from '../../story/observed-events.ts'
import { type Guarded, lostLock } from './lost-lock.ts'
import { clientOf, directRequests, directWrites, isOk, lineOf, type Shape, type Suspicion } from './suspicion.ts'

const isRead = (request: UserRequest): boolean => request.writes.length === 0 && isAcknowledged(request)
const returns = ({ got }: UserRequest, value: FindingQuestion['value']): boolean =>
  value !== undefined && hasValues(rowsIn(got).join(' '), value)
const isUnchanged = ({ attempt }: UserRequest): boolean => attempt?.query !== undefined && changesNothing(attempt.query)

/** An insert, a send or a change such as `n = n + 1` overwrites nothing. */
function addsUp({ kind, attempt }: UserRequest): boolean {
  const change = attempt?.query?.data
  return kind === 'send' || (change !== undefined && (isInsert(change) || isRelativeChange(change)))
}

/** Whether two writes select their row, key or document by the same values. */
function isOfSameRow(one: UserRequest, other: UserRequest): boolean {
  const [fewer, more] = [one, other].map(selectorOf).sort((a, b) => a.length - b.length)
  return hasValues(more!, fewer)
}

function selectorOf({ given, attempt }: UserRequest): string {
  if (attempt?.query !== undefined && attempt.query.data.place === undefined)
    return /\bWHERE\b(.*?)(?:\bAND\b|\bRETURNING\b|$)/is.exec(given)?.[1] ?? ''
  // A command names its key or collection first. The filter for a document follows.
  const [, target = '', filter = ''] = /^\S+ (\S+)( \{[^,}]*)?/.exec(given) ?? []
  return attempt?.query?.data.place?.startsWith('collection') === true ? target + filter : target
}

/** Pairs each read of an operation with the write that rests on it. One statement may be both. */
function readsThenWrites(trail: Trail, { value }: FindingQuestion, run: SuiteRun): Guarded[] {
  const own = trail.links.flatMap(({ effect, after }) => (isRequest(effect) && after === undefined ? effect : []))
  const name = `${trail.origin.name} of ${clientOf(trail, run)}`
  // A statement such as `UPDATE … RETURNING` takes the value itself. If its response is late, its commit may not be.
  const taking = own.find(one => one.attempt?.query && one.outcome === 'done' && returns(one, value))
  if (taking !== undefined && own.every(one => one.index >= taking.index || !taking.writes.some(one.reads)))
    return isLate(taking, run.timeline) ? [] : [{ trail, name, read: taking, write: taking }]
  return own.filter(isRead).flatMap(read => {
    const later = own.filter(({ index }) => index > read.index)
    // A write that follows a second read of the same state, or one with a lock, rests on that read.
    const again = later.find(one => one.given === read.given || (one.attempt?.query && holdsLock(one.attempt.query)))
    const writes = later.filter(
      one =>
        one.index < (again?.index ?? Infinity) &&
        one.writes.some(read.reads) &&
        (one.outcome === 'done' || (isUnchanged(one) && returns(read, value))),
    )
    // Of several writes to a table, the one for the row that was read has most words in common with the read.
    const words = [...valuesIn(read.given)]
    const likeness = (write: UserRequest): number =>
      2 * words.filter(word => valuesIn(write.given).has(word)).length - Number(addsUp(write))
    const [write] = writes.toSorted((a, b) => likeness(b) - likeness(a))
    return write === undefined ? [] : { trail, name, read, write }
  })
}

/** Two operations read the same state, each before the other's write, and both acted on it. */
export const sameRead: Shape = (question, run) => {
  const { writers, named, readers, trails, value } = question
  const pairs = [...new Set([...writers, ...named])].filter(isOk).flatMap(one => readsThenWrites(one, question, run))
  const isOfUser = run.finding.historyChecker?.isBuiltIn !== true
  return pairs.flatMap((second): Suspicion[] => {
    const { read, write } = second
    const isSameItem = (other: UserRequest): boolean =>
      other.shape === read.shape && returns(other, value) && returns(read, value)
    const first = pairs.find(
      one =>
        one.trail !== second.trail &&
        one.write.outcome === 'done' &&
        (executionIndexOf(one.write) < executionIndexOf(write) || isUnchanged(write)) &&
        read.index < one.write.settled &&
        (isSameItem(one.read) ||
          (one.read.given === read.given &&
            (read === write || one.read.got === read.got || (read.ran ?? read.ended!) < executionIndexOf(one.write)))),
    )
    if (first === undefined || (read.attempt?.query !== undefined && holdsLock(read.attempt.query))) return []
    const reported = [first, second].filter(({ trail }) => readers.includes(trail))
    const overwrites = !addsUp(write) && isOfSameRow(first.write, write)
    const isUpdate = overwrites && !readers.includes(first.trail) && (isOfUser || second.trail.origin.values.length > 0)
    // A write that overwrites nothing matters only if a result is wrong, or if a user's own rule forbids it.
    if (!overwrites && reported.length === 0 && !isOfUser) return []
    if (isUnchanged(write) && reported.length < 2) return []
    if (!isUpdate && read !== write && read.got !== first.read.got && !isSameItem(first.read)) return []
    const [sink] = write.writes
    const race = isUpdate
      ? `${second.name} read ${sink} before the write of ${first.name} had taken effect, and then ` +
        `overwrote that write${lineOf(write)}.`
      : `${first.name} and ${second.name} read the same state of ${sink} before either write had taken effect. ` +
        `Both acted on it${read === write ? '' : lineOf(write)}.${remarkOn(second)}`
    const lock = lostLock(first, second)
    const evidence = { place: sink!, operations: [first, second].map(one => operationOf(one.trail).invoked.index) }
    const isInserted = reported.length === 0 && write.attempt?.query !== undefined && isInsert(write.attempt.query.data)
    const code = isUpdate ? 'lost-update' : isInserted && !/\{/.test(read.got) ? 'check-then-insert' : 'check-then-act'
    const at = lock?.at ?? read
    const text = (lock ? `${lock.text} ${race}` : race).replaceAll(lineOf(at), '')
    const found = causeOf(code, text, evidence, at.event.source)
    // A read between the two writes has seen the first.
    const seen = trails.filter(one => {
      const { begin, until } = operationOf(one)
      const isBetween = until > first.write.index && begin.index < write.settled
      return isBetween && !writers.includes(one) && !named.includes(one)
    })
    return [
      {
        cause: lock?.fix === undefined ? found : { ...found, fix: lock.fix },
        trails: [first.trail, second.trail, ...(reported.length === 2 ? writers.slice(-1) : [])],
        decisive: write.index,
        corrections: [
          { kind: 'unknown-outcome', trail: first.trail },
          ...seen.map(trail => ({ kind: 'omitted', trail }) as const),
        ],
        showsDuplicate: reported.length === 2,
        harmed: write,
      },
    ]
  })
}

function remarkOn({ name, read, write }: Guarded): string {
  const isUnlocked = read !== write && read.attempt?.query?.data.place === undefined && accessOf(read.given).locks
  return (
    (isUnlocked ? ' The lock of the read ended with its statement, because no transaction was open.' : '') +
    (isUnchanged(write) ? ` The write of ${name} changed nothing, but the operation went on.` : '')
  )
}

/** Finds where a reader has its result from: the last read of its process, or the read that filled a cache. */
function copyOf(reader: Trail, write: UserRequest, run: SuiteRun) {
  const requests = effectsOf(run).filter(isRequest)
  const isOfSource = (one: UserRequest): boolean => isRead(one) && write.writes.some(one.reads)
  const own = directRequests(reader)
  const { begin, completed } = operationOf(reader)
  if (own.length === 0) {
    // A process that fetches records may keep its copy up to date with them.
    if (effectsOf(run).some(one => one.kind === 'fetch' && isInProcessOf(reader, one))) return undefined
    const result = valuesOf(completed!.value)
    const read = requests.findLast(
      one =>
        isInProcessOf(reader, one) &&
        one.index < begin.index &&
        isOfSource(one) &&
        result.every(value => valuesIn(`${one.given} ${one.got}`).has(value)),
    )
    return read && { read, fill: undefined }
  }
  const hit = own.findLast(isRead)
  if (hit === undefined || own.some(isOfSource)) return undefined
  const [, key = ''] = hit.given.split(' ')
  const fill = requests.findLast(
    one =>
      one.outcome === 'done' &&
      executionIndexOf(one) < executionIndexOf(hit) &&
      one.writes.some(hit.reads) &&
      hasValues(one.given, key),
  )
  if (fill === undefined || !hasValues(fill.given, hit.got)) return undefined
  const read = requests.findLast(one => isSameProcess(one, fill) && one.index < fill.index && isOfSource(one))
  return read && valuesOf(hit.got).some(value => valuesIn(read.got).has(value)) ? { read, fill } : undefined
}

const STALE_COPY_FIX =
  'Read from the source, or check the version of the copy there. An invalidation must reach every copy, and must ' +
  'also keep a read that is still in progress from storing its older result.'

/** A reader returned a copy that was made before the write of an operation that had returned. */
export const staleCopy: Shape = ({ writers, readers, trails }, run) =>
  readers.filter(isOk).flatMap(reader =>
    writers.flatMap((writer): Suspicion[] => {
      const [write] = directWrites(writer).filter(
        one => one.outcome === 'done' && one.kind === 'statement' && copyOf(reader, one, run) !== undefined,
      )
      if (write === undefined || write.settled > reader.origin.since) return []
      const { read, fill } = copyOf(reader, write, run)!
      if (executionIndexOf(read) > executionIndexOf(write)) return []
      const removal = fill && directWrites(writer).findLast(one => isAcknowledged(one) && one.writes.some(fill.reads))
      const how =
        fill === undefined
          ? `from the memory of its process, which had read ${write.writes[0]}`
          : `from ${fill.writes[0]}, which ${run.nameOf(fill.event.host)} had filled with what it read from ` +
            write.writes[0]
      const why =
        fill === undefined
          ? ''
          : removal === undefined
            ? ` ${writer.origin.name} did not invalidate that copy.`
            : executionIndexOf(removal) < executionIndexOf(fill)
              ? ` The copy was stored${lineOf(fill)} only after its invalidation${lineOf(removal)}.`
              : undefined
      if (why === undefined) return []
      const text =
        `${reader.origin.name} of ${clientOf(reader, run)} was answered ${how} before ` +
        `${writer.origin.name} changed it.${why}`
      const evidence = { operation: operationOf(reader).invoked.index, place: write.writes[0]! }
      const at = fill === undefined ? read : removal === undefined ? write : fill
      const cause = { ...causeOf('stale-cache', text, evidence, at.event.source), fix: STALE_COPY_FIX }
      const filler = trails.filter(one => directRequests(one).includes(read))
      const corrections = [{ kind: 'begins-earlier', trail: reader, at: read.index } as const]
      return [{ cause, trails: [...filler, writer], decisive: (fill ?? write).index, corrections }]
    }),
  )

/** A read was answered from memory, before its process had fetched the record of an operation that had returned. */
export const readTooEarly: Shape = ({ writers, trails }, run) => {
  const done = writers.filter(isOk).sort((a, b) => a.origin.since - b.origin.since)
  const readers = trails.filter(trail => isOk(trail) && !writers.includes(trail))
  // A long history has thousands of reads, so the fetches are searched once for each process.
  const byProcess = groupBy(readers, reader => processOf(operationOf(reader).begin))
  const fetchedAt = new Map([...byProcess].map(([process, [one]]) => [process, done.map(lastFetchIn(one!, run))]))
  return readers.flatMap((reader): Suspicion[] => {
    const { begin, until } = operationOf(reader)
    const fetched = fetchedAt.get(processOf(begin))!
    const writer = done.find(
      (one, nth) =>
        fetched[nth]! > until &&
        operationOf(one).until < begin.index &&
        // No read can wait for a record that is not in the log yet.
        directWrites(one).some(({ outcome, settled }) => outcome === 'done' && settled < begin.index) &&
        !isStoredFor([reader], one.links.filter(isDirect)),
    )
    if (writer === undefined) return []
    const text =
      `${clientOf(reader, run)} answered ${reader.origin.name} before it had fetched the record of ` +
      `${writer.origin.name}, which had returned earlier.`
    const evidence = { operation: operationOf(reader).invoked.index }
    const fix = 'Before a read, wait until the view has reached the offset at which the log ended when the read began.'
    const cause = { ...causeOf('stale-view', text, evidence, directRequests(reader).at(-1)?.event.source), fix }
    const corrections = [{ kind: 'begins-earlier', trail: reader, at: writer.origin.since } as const]
    return [{ cause, trails: [writer], decisive: until, corrections }]
  })
}

/** Finds the event with which the reader's process has got all those records of a writer that it ever gets. */
const lastFetchIn =
  (reader: Trail, run: SuiteRun) =>
  (writer: Trail): number =>
    Math.max(
      ...storedRecords(writer).map(
        ({ record }) => fetchesOf(reader, record.partition, run).find(one => one.hasBrought(record))?.index ?? -1,
      ),
    )
