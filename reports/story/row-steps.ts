/**
 * Builds story steps for the database row that the finding of a workload's own check is about: its writes, and the
 * statements that failed to change it. Reads are included if they explain the failure, because a client acted on a
 * stale value (a lost update), or found the row already written when a record was redelivered.
 */
import { accessOf } from '../../src/base/sql/classify.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { SubjectRecord } from './find-subject.ts'
import { Priority } from './priority.ts'
import type { StoryStep } from './story.ts'
import type { ClientActivity, ExecutedStatement, RowRead, RowWrite } from './observed-events.ts'
import type { RankedStep } from './user-steps.ts'

interface RowRun {
  readonly timeline: Timeline
  readonly nameOf: (host: string) => string
}

type Read = RowRead | ExecutedStatement

/** If a row has more writes than this, the story shows only some of them. */
const MAX_WRITES = 3
/** The story shows at most this many statements that should have changed the row but did not. */
const MAX_WITHOUT_EFFECT = 2
/** The story mentions the delay between a poll and its write only if it is at least this long. */
const LATE_US = 300_000

/** The polls in `activity` must be limited to those that may have led to the writes. */
export function rowStorySteps(subject: SubjectRecord, activity: ClientActivity, run: RowRun): RankedStep[] {
  const { row } = subject
  const writes = activity.writes.filter(({ key }) => key === row)
  const reads: Read[] = [
    ...activity.reads.filter(({ key }) => key === row),
    ...activity.statements.filter(({ sql }) => row !== null && namesRow(sql, row)),
  ].sort((a, b) => a.index - b.index)
  const lostUpdate = firstLostUpdate(writes, reads, run.timeline)
  // Of many writes, show the two of the lost update, or else the first ones and the last.
  const shownWrites =
    writes.length <= MAX_WRITES ? writes : (lostUpdate?.writes ?? [...writes.slice(0, MAX_WRITES - 1), writes.at(-1)!])
  const shownReads = lostUpdate?.reads ?? [readAfterRedelivery(subject, activity, writes) ?? []].flat()
  const withoutEffect = statementsWithoutEffect(subject, activity).filter(statement => !shownReads.includes(statement))

  const steps: RankedStep[] = []
  for (const read of shownReads)
    steps.push({ step: rowStoryStep('row-read', readText(read, run), read), priority: Priority.RowAccess })
  for (const write of shownWrites)
    steps.push({ step: rowStoryStep('written', writeText(write, activity, run), write), priority: Priority.RowAccess })
  for (const statement of withoutEffect.slice(0, MAX_WITHOUT_EFFECT)) {
    const step = rowStoryStep('row-read', readText(statement, run), statement)
    steps.push({ step, priority: Priority.StatementWithoutEffect })
  }
  return steps
}

/**
 * Finds the first lost update, and returns both writes and what each writer had read before. For example:
 * 1. client-1 and client-2 both read the total 1.
 * 2. client-1 writes 2.
 * 3. client-2 writes 2 as well, because it has not seen that write.
 */
function firstLostUpdate(
  writes: readonly RowWrite[],
  reads: readonly Read[],
  { events }: Timeline,
): { readonly writes: readonly RowWrite[]; readonly reads: readonly Read[] } | undefined {
  /** Returns the earlier reads of the process that made this write. */
  const readsBefore = ({ index, event: { host } }: RowWrite): Read[] => {
    const lastStop = events.findLastIndex(
      (event, eventIndex) => eventIndex < index && event.host === host && event.kind === 'stopped',
    )
    return reads.filter(read => read.event.host === host && read.index > lastStop && read.index < index)
  }
  for (const write of writes) {
    const before = readsBefore(write)
    const read = before.at(-1)
    const other = writes.findLast(earlier => earlier.index < write.index && earlier.index > (read?.index ?? Infinity))
    if (read === undefined || other === undefined) continue
    const previous =
      writes.findLast(({ event, index }) => event.host === other.event.host && index < other.index)?.index ?? -1
    const otherReads = readsBefore(other).filter(otherRead => otherRead !== read && otherRead.index > previous)
    // One client may have made both writes. If it read the row only once, it knows what it wrote first, and nothing is
    // lost. If it read the row twice, it handles two records at a time, and one may undo what the other wrote.
    if (other.event.host === write.event.host && otherReads.length === 0) continue
    return { writes: [other, write], reads: [...otherReads.slice(-1), read] }
  }
  return undefined
}

/** Finds the read in which a client saw the row of an earlier attempt, and so may have skipped a redelivered record. */
function readAfterRedelivery(
  { row, record }: SubjectRecord,
  activity: ClientActivity,
  writes: readonly RowWrite[],
): RowRead | undefined {
  const [first, ...redeliveries] = record === null ? [] : activity.polls
  const poll = redeliveries.at(-1)
  if (first === undefined || poll === undefined || writes.length !== 1 || writes[0]!.index > poll.index)
    return undefined
  return activity.reads.find(
    ({ key, value, index, event }) =>
      key === row && value !== null && index > poll.index && event.host === poll.event.host,
  )
}

/** Returns the statements that should have changed the row, but changed none. */
function statementsWithoutEffect(
  { id, row }: SubjectRecord,
  { statements, polls }: ClientActivity,
): ExecutedStatement[] {
  return statements.filter(({ sql, result, index, event }) => {
    if (result !== null || isReadOnly(sql)) return false
    if (row !== null) return namesRow(sql, row)
    const isPolled = polls.some(poll => poll.event.host === event.host && poll.index < index)
    return isPolled && hasName(sql, id)
  })
}

/** Returns whether a statement names both parts of a row such as `bills/order-7`: the table and the key. */
function namesRow(sql: string, row: string): boolean {
  const end = row.indexOf('/')
  return end > 0 && hasName(sql, row.slice(0, end)) && hasName(sql, row.slice(end + 1))
}

const isReadOnly = (sql: string): boolean => accessOf(sql).writes.length === 0

function readText(read: Read, { nameOf }: RowRun): string {
  const client = nameOf(read.event.host)
  if ('key' in read) return `${client} reads ${read.key}: ${read.value ?? 'no row'}.`
  const { sql, result } = read
  if (result !== null) return `${client} gets ${result} from ${sql}.`
  return `${client} ${isReadOnly(sql) ? 'finds' : 'changes'} no row with ${sql}.`
}

function writeText({ event, key, previous, value }: RowWrite, { polls }: ClientActivity, { nameOf }: RowRun): string {
  const lastPoll = polls.findLast(poll => poll.event.host === event.host && poll.event.time <= event.time)
  const elapsed = lastPoll === undefined ? 0 : event.time - lastPoll.event.time
  const delay = elapsed < LATE_US ? '' : `, ${(elapsed / 1e6).toFixed(1)} s after it got the record`
  return `${nameOf(event.host)} writes ${key}: ${previous ?? 'no row'} → ${value ?? 'no row'}${delay}.`
}

function rowStoryStep(
  code: 'row-read' | 'written',
  text: string,
  { index, event, source }: Read | RowWrite,
): StoryStep {
  return { code, text, time: event.time, event: index, operation: null, source, isAdded: true }
}
