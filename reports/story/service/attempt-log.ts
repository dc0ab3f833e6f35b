/**
 * Builds a log of a service's attempts, which are its database statements, Kafka sends and HTTP calls. Each has its
 * transaction, its effect and the deliveries of inputs that it may belong to. Stories, causes and the comparison of two
 * runs all read this log. Where the record of the run has a write, its effect and its inputs come from there.
 */
import { groupBy } from '../../../src/base/group-by.ts'
import { originOf, type WriteEvidence, type WriteOrigin } from '../../../src/history/write-origin.ts'
import { type Attempt, attemptsIn, hasSucceeded, withTransactionEnd } from './attempts.ts'
import { deliveriesIn, type InputDelivery, type ServiceInput } from './deliveries.ts'
import { reachedDeliveries } from './serial-deliveries.ts'
import { type RecordedWrite, withRecord } from './recorded-writes.ts'
import { timersOf } from './timers.ts'
import { effectOf, type Query, verbOf } from './service-queries.ts'
import type { ServiceRun } from './service-run.ts'
import { observedEvents, idsIn, isSameProcess, processOf } from '../observed-events.ts'
import { sinkName } from '../../../src/base/names/sink-name.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { copiesOf } from '../cluster/stored-copies.ts'

export type ObservedRun = Pick<ServiceRun, 'timeline' | 'trace' | 'programs' | 'inputs' | 'writes'>

interface Transaction {
  /** The transactions of a run are numbered from 1. */
  readonly number: number
  readonly queries: readonly Query[]
}

/** An attempt, together with its transaction, effect and deliveries, which only the rest of the run reveals. */
export interface ServiceAttempt extends Attempt {
  /** The sink and the template. It is the same whenever this attempt is executed, for whichever record. */
  readonly signature: string
  /**
   * The sink and the verb. It is the same for two INSERTs into a table, even if they have different numbers of rows.
   */
  readonly writeKind: string
  /** `unknown` means that the process never learned of the effect, and that the record does not rule it out. */
  readonly effect: 'done' | 'none' | 'unknown'
  /** What the record of the run has of this attempt. */
  readonly recorded: readonly RecordedWrite[]
  /** Whether the attempt or its transaction got an error or no response. */
  readonly isInterrupted: boolean
  /** A phrase that says why the effect is not `done`. */
  readonly outcome: string | undefined
  /** The event index of the response that ended its transaction. A committed write is visible by then at the latest. */
  readonly settledIndex: number
  /** The database transaction that it is part of, if any. */
  readonly transaction: Transaction | undefined
  /** The deliveries that it may belong to. There are several if records overlap and no id distinguishes them. */
  readonly deliveries: readonly InputDelivery[]
  readonly attributedBy: WriteOrigin<InputDelivery>['by']
}

export interface ServiceLog {
  readonly deliveries: readonly InputDelivery[]
  /** The attempts in chronological order. */
  readonly attempts: readonly ServiceAttempt[]
}

/** Returns the input for which the attempt was made, or undefined if the trace does not show exactly one. */
export const soleInputOf = ({ deliveries }: ServiceAttempt): ServiceInput | undefined =>
  deliveries.length === 1 ? deliveries[0]!.input : undefined

export const mayBelongTo = ({ deliveries }: ServiceAttempt, input: ServiceInput): boolean =>
  deliveries.some(delivery => delivery.input === input)

export const mayHaveWritten = ({ isWrite, effect }: ServiceAttempt): boolean => isWrite && effect !== 'none'

export const tookEffect = ({ effect, recorded }: ServiceAttempt): boolean =>
  effect === 'done' || (effect === 'unknown' && recorded.length > 0)

/** The record also has the ids that are in binary data, or beyond the part of a text that is traced. */
export const carriesId = ({ ids, recorded }: ServiceAttempt, id: string): boolean =>
  ids.includes(id) || recorded.some(write => write.ids.has(Number(id)))

const cache = new WeakMap<ObservedRun['timeline'], ServiceLog>()

/**
 * Builds the log once for each timeline. Later calls return that log, whatever their `isSerial`.
 * `isSerial` says that the run processes one record at a time, even if it commits their offsets later.
 */
export function attemptLog(run: ObservedRun, { isSerial = false } = {}): ServiceLog {
  const { timeline, trace } = run
  if (cache.has(timeline)) return cache.get(timeline)!
  const tracedAttempts = attemptsIn(timeline, trace)
  const queries = tracedAttempts.flatMap(({ query }) => query ?? [])
  const transactions = transactionsOf(queries)
  const deliveries = deliveriesIn(run)
  const byProcess = groupBy(deliveries, ({ start }) => processOf(start))
  const seenEffect = responseReader(queries, run)
  const seen = tracedAttempts.map(attempt => {
    const transaction = attempt.query && transactions.get(attempt.query)
    const statements = transaction?.queries ?? (attempt.query === undefined ? [] : [attempt.query])
    return {
      ...attempt,
      signature: `${attempt.sink} ${attempt.template}`,
      writeKind: `${attempt.sink} ${attempt.query ? verbOf(attempt.query.data) : ''}`,
      ...seenEffect(attempt, statements),
      isInterrupted: !hasSucceeded(withTransactionEnd(attempt, statements)),
      transaction,
    }
  })
  const observed = withRecord(seen, run.writes ?? [], timeline).map(attempt => {
    const { signature, transaction } = attempt
    const earlier = (byProcess.get(processOf(attempt)) ?? []).filter(({ start }) => start.index < attempt.index)
    const open = earlier.filter(({ endIndex }) => attempt.index < endIndex).slice(isSerial ? -1 : 0)
    // An id in any statement of a transaction identifies the record of all its statements.
    const ids = transaction
      ? idsIn(transaction.queries.map(({ data }) => data.uncut ?? data.sql).join(' '))
      : attempt.ids
    const evidence = { signature, inProgress: open, ...evidenceOfIds(ids, open, earlier) }
    return { attempt, evidence, known: recordedOrigin(attempt, open, earlier) }
  })
  const idle = observed.filter(({ evidence }) => evidence.named === undefined && evidence.inProgress.length === 0)
  const timers = timersOf(
    idle.map(({ attempt }) => attempt),
    deliveries,
  )
  const attributed = (reached: readonly (InputDelivery | undefined)[]): ServiceAttempt[] =>
    observed.map(({ attempt, evidence, known }, at) => {
      const { by, inputs } = known ?? originOf({ ...evidence, reached: reached[at] }, timers)
      return { ...attempt, deliveries: inputs, attributedBy: by }
    })
  // The attempts with ids show the order of the deliveries, which is further evidence for the others.
  const attempts = attributed(reachedDeliveries(attributed([])))
  return cache.set(timeline, { deliveries, attempts }).get(timeline)!
}

/**
 * Returns the deliveries of the inputs to which the verdict attributes the attempt's writes. If another input in
 * progress refers to one of them, as a payment to its order, only the trace shows for which the process was working.
 */
function recordedOrigin(
  { recorded }: Pick<ServiceAttempt, 'recorded'>,
  open: readonly InputDelivery[],
  earlier: readonly InputDelivery[],
): WriteOrigin<InputDelivery> | undefined {
  const origins = recorded.flatMap(({ origin }) => origin ?? [])
  const by = (origins.find(one => one.by === 'id') ?? origins[0])?.by
  if (by === undefined) return undefined
  const ids = [...new Set(origins.flatMap(one => (one.by === by ? one.inputs.map(String) : [])))]
  if (by === 'id' && open.some(one => one.ids.some(id => id !== one.input.id && ids.includes(id)))) return undefined
  return { by, inputs: ids.flatMap(id => earlier.findLast(({ input }) => input.id === id) ?? []) }
}

/**
 * `open` has the deliveries in progress, and `earlier` all that have begun, because an attempt may still run after its
 * record's offset was committed.
 */
function evidenceOfIds(
  ids: readonly string[],
  open: readonly InputDelivery[],
  earlier: readonly InputDelivery[],
): Pick<WriteEvidence<InputDelivery>, 'named' | 'references'> {
  if (ids.length === 0) return { named: undefined }
  const named = ids.flatMap(id => earlier.findLast(({ input }) => input.id === id) ?? [])
  const containing = open.filter(delivery => delivery.ids.some(id => ids.includes(id)))
  const referredBy = (delivery: InputDelivery) => named.filter(({ input }) => delivery.ids.includes(input.id))
  return { named, references: new Map(containing.map(delivery => [delivery, referredBy(delivery)])) }
}

function transactionsOf(queries: readonly Query[]): ReadonlyMap<Query, Transaction> {
  const transactions = new Map<Query, Transaction>()
  const open = new Map<string, { readonly number: number; readonly queries: Query[] }>()
  let count = 0
  for (const query of queries) {
    const connection = `${processOf(query)} ${query.data.connection}`
    const isOpen = query.end?.data.isOpen === true
    const transaction = open.get(connection) ?? (isOpen ? { number: ++count, queries: [] } : undefined)
    if (transaction === undefined) continue
    transaction.queries.push(query)
    transactions.set(query, transaction)
    if (isOpen) open.set(connection, transaction)
    else open.delete(connection)
  }
  return transactions
}

/** Returns a function that reads an attempt's effect from the trace, given the statements of its transaction. */
function responseReader(queries: readonly Query[], { timeline, trace }: ObservedRun) {
  const losses = observedEvents('machine-crash-loss', 'stopped', timeline, trace)
  const transactions = (['transaction', 'failed'] as const)
    .flatMap(kind => observedEvents('client-transaction', kind, timeline, trace))
    .sort((a, b) => a.index - b.index)
  return (
    attempt: Attempt,
    statements: readonly Query[],
  ): Pick<ServiceAttempt, 'effect' | 'outcome' | 'settledIndex'> => {
    const { query, kind, isWrite, index, end, error } = attempt
    if (query !== undefined && isWrite) {
      // Statements outside the transaction are needed only to work out what a power failure lost.
      const { outcome, loss, isUnknown, last } = effectOf(query, losses.length > 0 ? queries : statements, losses)
      const settledIndex = last.end?.index ?? last.index
      if (loss !== undefined)
        return {
          effect: 'none',
          outcome: 'loses it in a power failure, because SQLite has not synced it',
          settledIndex,
        }
      return { effect: outcome === undefined ? 'done' : isUnknown ? 'unknown' : 'none', outcome, settledIndex }
    }
    const settledIndex = end?.index ?? index
    // A send in a Kafka transaction takes effect only if that transaction commits.
    const phases = kind === 'send' ? transactions.filter(change => isSameProcess(change, attempt)) : []
    if (phases.findLast(change => change.index < index)?.data.phase === 'begin') {
      const phase = phases.find(change => change.index > index)?.data.phase
      if (phase !== 'commit') return { effect: 'none', outcome: 'does not see its transaction committed', settledIndex }
    }
    if (hasSucceeded(attempt)) return { effect: 'done', outcome: undefined, settledIndex }
    if (kind === 'send' && isNeverStored(attempt, timeline))
      return { effect: 'none', outcome: 'no broker stores it', settledIndex }
    return { effect: attempt.isRefused ? 'none' : 'unknown', outcome: `gets ${error ?? 'no response'}`, settledIndex }
  }
}

/** Returns whether no broker has ever stored a record with one of the send's ids in its topic. */
const isNeverStored = ({ ids, sink }: Attempt, timeline: Timeline): boolean =>
  ids.length > 0 &&
  ids.every(id =>
    // No record has the offset -1, so no copy is excluded.
    copiesOf(id, { partition: '', offset: -1 }, timeline).every(
      ({ partition }) => sinkName('topic', partition.slice(0, partition.lastIndexOf('-'))) !== sink,
    ),
  )
