/** The reads and writes of the row that a finding is about, each with the deliveries that it may belong to. */
import type { RowWriter, StateEvidence } from '../../checkers/sinks.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import { type Attempt, hasSucceeded, withTransactionEnd } from './attempts.ts'
import { holds, type PartitionOffset } from './find-subject.ts'
import { attemptsOnRow, touchesSink } from './row-match.ts'
import { effectOf, type Query, transactionOf } from './service-queries.ts'
import type { ServiceRun } from './service-steps.ts'
import { isHarness } from './telling-events.ts'
import { type Fact, factsOf, idsIn, isSameProcess } from './user-facts.ts'

export interface WritingStep {
  readonly id: string
  /** `record 1000017` or `request 1000017` */
  readonly name: string
  /** Undefined for a request. */
  readonly record: PartitionOffset | undefined
}

/** The time in which one process had a record or a request in work. */
export interface WriterDelivery {
  readonly writer: WritingStep
  readonly start: Fact<'client-polled'> | Fact<'service-requested'>
  /** The index of its commit, its response, or the next delivery to the same process. */
  readonly until: number
}

export interface RowAccess extends Attempt {
  /** `unknown`: the process has not learned whether a write took effect. */
  readonly effect: 'done' | 'none' | 'unknown'
  /** It, or its transaction, got an error or no response. */
  readonly isInterrupted: boolean
  /** Why a write is not done, as the end of a sentence. */
  readonly outcome: string | undefined
  /** The index of the response that ended its transaction. From then on, at the latest, others see a write. */
  readonly settled: number
  /** More than one if the process had several writers in work, and no id tells them apart. */
  readonly during: readonly WriterDelivery[]
}

export interface RowCase {
  readonly evidence: StateEvidence
  readonly writers: readonly WritingStep[]
  readonly deliveries: readonly WriterDelivery[]
  /** The accesses to the row, and to its whole sink, in the order of time. */
  readonly accesses: readonly RowAccess[]
  readonly ofSink: readonly RowAccess[]
}

/** Undefined: the trace does not tell. */
export const writerOf = ({ during }: RowAccess): WritingStep | undefined =>
  during.length === 1 ? during[0]!.writer : undefined

export const mayBeOf = ({ during }: RowAccess, writer: WritingStep): boolean =>
  during.some(one => one.writer === writer)

export const mayHaveChanged = ({ isWrite, effect }: RowAccess): boolean => isWrite && effect !== 'none'

export function rowCase(evidence: StateEvidence, attempts: readonly Attempt[], run: ServiceRun): RowCase {
  const writers = evidence.writers.map(writerFrom)
  const deliveries = deliveriesOf(writers, run)
  const queries = attempts.flatMap(({ query }) => query ?? [])
  const touching = attempts.filter(one => touchesSink(one, evidence.place))
  const onRow = new Set(attemptsOnRow(touching, evidence))
  // An id in the key of the row names an entity, which all writers share.
  const shared = idsIn(Object.values(evidence.row).join(' '))
  const duringOf = (attempt: Attempt): WriterDelivery[] => {
    const texts = attempt.query ? transactionOf(attempt.query, queries).map(({ data }) => data.sql) : attempt.contents
    const ids = idsIn(texts.join(' ')).filter(id => !shared.includes(id))
    const earlier = deliveries.filter(({ start }) => start.index < attempt.index && isSameProcess(start, attempt))
    const named = ids.flatMap(id => earlier.findLast(({ writer }) => writer.id === id) ?? [])
    return ids.length > 0 ? named : earlier.filter(({ until }) => attempt.index < until)
  }
  const effectOfAttempt = effectsIn(queries, run)
  const ofSink = touching.map(one => ({
    ...one,
    ...effectOfAttempt(one),
    isInterrupted: !hasSucceeded(withTransactionEnd(one, queries)),
    during: onRow.has(one) ? duringOf(one) : [],
  }))
  return { evidence, writers, deliveries, ofSink, accesses: ofSink.filter((_, at) => onRow.has(touching[at]!)) }
}

const writerFrom = ({ id, topic, partition, offset }: RowWriter): WritingStep =>
  topic === undefined || partition === undefined || offset === undefined
    ? { id: String(id), name: `request ${id}`, record: undefined }
    : { id: String(id), name: `record ${id}`, record: { partition: partitionName(topic, partition), offset } }

function deliveriesOf(writers: readonly WritingStep[], { timeline, trace }: ServiceRun): WriterDelivery[] {
  const reads = factsOf('client-polled', 'polled', timeline, trace).filter(
    ({ data, event }) => data.isFetched === true && !isHarness(event.host),
  )
  const commits = factsOf('service-commits', 'call', timeline, trace)
  const requests = factsOf('service-requested', 'call', timeline, trace)
  const responses = factsOf('service-responded', 'call', timeline, trace)
  return writers.flatMap(writer => {
    const { id, record } = writer
    const starts = record ? reads.filter(one => holds(one, record)) : requests.filter(({ data }) => `${data.id}` === id)
    const ends = record
      ? commits.filter(({ data }) =>
          data.offsets.some(
            at => partitionName(at.topic, at.partition) === record.partition && at.offset > record.offset,
          ),
        )
      : responses.filter(({ data }) => `${data.id}` === id)
    return starts.map(start => {
      const later = [...starts, ...ends].filter(one => one.index > start.index && isSameProcess(one, start))
      return { writer, start, until: Math.min(...later.map(({ index }) => index)) }
    })
  })
}

function effectsIn(queries: readonly Query[], { timeline, trace }: ServiceRun) {
  const losses = factsOf('machine-crash-loss', 'stopped', timeline, trace)
  const transactions = (['transaction', 'failed'] as const)
    .flatMap(kind => factsOf('client-transaction', kind, timeline, trace))
    .sort((a, b) => a.index - b.index)
  return (attempt: Attempt): Pick<RowAccess, 'effect' | 'outcome' | 'settled'> => {
    const { query, kind, isWrite, index, end, error } = attempt
    if (query !== undefined && isWrite) {
      const { outcome, loss, isUnknown, last } = effectOf(query, queries, losses)
      const settled = last.end?.index ?? last.index
      if (loss !== undefined) return { effect: 'none', outcome: 'loses it in a power failure', settled }
      return { effect: outcome === undefined ? 'done' : isUnknown ? 'unknown' : 'none', outcome, settled }
    }
    const settled = end?.index ?? index
    const own = kind === 'send' ? transactions.filter(one => isSameProcess(one, attempt)) : []
    if (own.findLast(one => one.index < index)?.data.phase === 'begin') {
      const phase = own.find(one => one.index > index)?.data.phase
      if (phase !== 'commit') return { effect: 'none', outcome: 'does not see its transaction committed', settled }
    }
    if (hasSucceeded(attempt)) return { effect: 'done', outcome: undefined, settled }
    return { effect: attempt.isRefused ? 'none' : 'unknown', outcome: `gets ${error ?? 'no response'}`, settled }
  }
}
