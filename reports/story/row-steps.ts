/**
 * Builds story steps for the database row that a finding is about: its writes, and the statements that failed to change
 * it. Reads are included if they explain the failure, because a client acted on a stale value (a lost update), or found
 * the row already written when a record was redelivered.
 */
import { accessOf } from '../../src/base/sql/classify.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { StorySubject } from './find-subject.ts'
import type { StoryStep } from './story.ts'
import type { RowRead, RowWrite, ExecutedStatement, ClientActivity } from './observed-events.ts'

interface RowRun {
  readonly timeline: Timeline
  readonly nameOf: (host: string) => string
}

type Read = RowRead | ExecutedStatement

/** If a row has more writes than this, the story shows only some of them. */
const MAX_WRITES = 3
/** The story shows at most this many statements that should have changed the row but did not. */
const MAX_IDLE = 2
/** The story mentions the delay between a poll and its write only if it is at least this long. */
const LATE_US = 300_000

/** @param facts its `polls` must be limited to those that may have led to the writes */
export function rowSteps(
  subject: StorySubject,
  facts: ClientActivity,
  run: RowRun,
): { readonly step: StoryStep; readonly priority: number }[] {
  const { row } = subject
  const writes = facts.writes.filter(({ key }) => key === row)
  const reads: Read[] = [
    ...facts.reads.filter(({ key }) => key === row),
    ...facts.statements.filter(({ sql }) => row !== null && namesRow(sql, row)),
  ].sort((a, b) => a.index - b.index)
  const outdated = firstOutdated(writes, reads, run.timeline)
  const told =
    writes.length <= MAX_WRITES ? writes : (outdated?.writes ?? [...writes.slice(0, MAX_WRITES - 1), writes.at(-1)!])
  const known = outdated === undefined ? readOfKnown(subject, facts, writes) : undefined
  const idle = idleStatements(subject, facts).filter(one => outdated?.reads.includes(one) !== true)
  return [
    ...(outdated?.reads ?? (known === undefined ? [] : [known])).map(read => ({
      step: stepAt('row-read', readText(read, run), read),
      priority: 9,
    })),
    ...told.map(write => ({ step: stepAt('written', writeText(write, facts, run), write), priority: 9 })),
    ...idle.slice(0, MAX_IDLE).map(one => ({ step: stepAt('row-read', readText(one, run), one), priority: 7 })),
  ]
}

/**
 * Finds the first lost update: a client reads the row, another write changes it, and then the client writes what it
 * made of the old value. Returns both writes, and what each writer had read before.
 */
function firstOutdated(
  writes: readonly RowWrite[],
  reads: readonly Read[],
  { events }: Timeline,
): { readonly writes: readonly RowWrite[]; readonly reads: readonly Read[] } | undefined {
  /** Returns the earlier reads of the process that made this write. */
  const readsBefore = ({ index, event: { host } }: RowWrite): Read[] => {
    const started = events.findLastIndex((event, at) => at < index && event.host === host && event.kind === 'stopped')
    return reads.filter(read => read.event.host === host && read.index > started && read.index < index)
  }
  for (const write of writes) {
    const before = readsBefore(write)
    const read = before.at(-1)
    const other = writes.findLast(one => one.index < write.index && one.index > (read?.index ?? Infinity))
    if (read === undefined || other === undefined) continue
    const previous = writes.findLast(one => one.event.host === other.event.host && one.index < other.index)?.index ?? -1
    const ofOther = readsBefore(other).filter(one => one !== read && one.index > previous)
    // Both writes may be of one client. If it read the row only once, it knows what it wrote first, and nothing is
    // lost. If it read the row twice, it handles two records at a time, and one may undo what the other wrote.
    if (other.event.host === write.event.host && ofOther.length === 0) continue
    return { writes: [other, write], reads: [...ofOther.slice(-1), read] }
  }
  return undefined
}

/** Finds the read in which a client saw the row of an earlier attempt, and so may have skipped a redelivered record. */
function readOfKnown(
  { row, record }: StorySubject,
  facts: ClientActivity,
  writes: readonly RowWrite[],
): RowRead | undefined {
  const [first, ...again] = record === null ? [] : facts.polls
  const poll = again.at(-1)
  if (first === undefined || poll === undefined || writes.length !== 1 || writes[0]!.index > poll.index)
    return undefined
  return facts.reads.find(
    ({ key, value, index, event }) =>
      key === row && value !== null && index > poll.index && event.host === poll.event.host,
  )
}

/** Statements that should have changed the row, but changed none. */
function idleStatements({ id, row }: StorySubject, { statements, polls }: ClientActivity): ExecutedStatement[] {
  return statements.filter(({ sql, result, index, event }) => {
    if (result !== null || isQuery(sql)) return false
    if (row !== null) return namesRow(sql, row)
    const isPolled = polls.some(poll => poll.event.host === event.host && poll.index < index)
    return isPolled && hasName(sql, id)
  })
}

/** `bills/order-7` is a row of the table `bills`. */
function namesRow(sql: string, row: string): boolean {
  const end = row.indexOf('/')
  return end > 0 && hasName(sql, row.slice(0, end)) && hasName(sql, row.slice(end + 1))
}

const isQuery = (sql: string): boolean => accessOf(sql).writes.length === 0

function readText(read: Read, { nameOf }: RowRun): string {
  const client = nameOf(read.event.host)
  if ('key' in read) return `${client} reads ${read.key}: ${read.value ?? 'no row'}.`
  const { sql, result } = read
  if (result !== null) return `${client} gets ${result} from ${sql}.`
  return `${client} ${isQuery(sql) ? 'finds' : 'changes'} no row with ${sql}.`
}

function writeText({ event, key, previous, value }: RowWrite, { polls }: ClientActivity, { nameOf }: RowRun): string {
  const poll = polls.findLast(one => one.event.host === event.host && one.event.time <= event.time)
  const late = poll === undefined ? 0 : event.time - poll.event.time
  const delay = late < LATE_US ? '' : `, ${(late / 1e6).toFixed(1)} s after it got the record`
  return `${nameOf(event.host)} writes ${key}: ${previous ?? 'no row'} → ${value ?? 'no row'}${delay}.`
}

function stepAt(code: 'row-read' | 'written', text: string, { index, event, source }: Read | RowWrite): StoryStep {
  return { code, text, time: event.time, event: index, operation: null, source, isAdded: true }
}
