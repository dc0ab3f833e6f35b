/** Finds the outcome of an offset commit, and the commit with which a process moved past a record. */
import { COMMIT_REQUEST } from '../../../src/simulator/api/observations/service.ts'
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../../trace/timeline/timeline.ts'
import { requestedCommits, type RequestedCommit } from './requested-commits.ts'
import type { PartitionOffset } from '../find-subject.ts'
import { type EventOfProcess, type TracedEvent, observedEvents, isSameProcess } from '../observed-events.ts'
import { attemptLog } from './attempt-log.ts'
import { eventsAt } from '../events-at.ts'
import type { InputDelivery } from './deliveries.ts'
import type { ServiceRun } from './service-run.ts'

export interface ServiceCommit extends TracedEvent<'service-commits'> {
  /** The offset to commit for the record's partition. */
  readonly offset: number
  /** Whether the process learned that the commit had succeeded. */
  readonly isConfirmed: boolean
  /** Whether the coordinator stored the offset, even if the process never learned of it. */
  readonly isStored: boolean
  /** The error in the response, if any. */
  readonly error: string | undefined
  /** Whether the process learned that the commit's transaction had failed or was aborted. */
  readonly isAborted: boolean
  /** Whether the commit may have taken effect, so that the group would resume after the record. */
  readonly mayHaveSucceeded: boolean
  /** The index of the event with its response, if it got one. */
  readonly ended: number | undefined
  /** The index of the event of its step. The automatic commit of a script has an event only if it is stored. */
  readonly toldAt: number | undefined
  /** The first commit past the record that was rejected before this one. */
  readonly refusedBefore?: ServiceCommit
}

/**
 * Returns the process's first successful commit past the record after `read`. Failing that, it returns the first that
 * was rejected, then the first that may have succeeded, and then simply the first. `until` is the event index of the
 * process's next read of the record, to which later commits belong.
 */
export function commitAfter(
  read: EventOfProcess,
  record: PartitionOffset,
  timeline: Timeline,
  trace: ColumnarTrace,
  until = Infinity,
): ServiceCommit | undefined {
  const commits = requestedCommits(timeline, trace)
    .filter(one => one.index > read.index && one.index < until && isSameProcess(one, read))
    .filter(({ data }) => offsetOf(data, record.partition) > record.offset)
  const all: ServiceCommit[] = []
  for (const commit of commits) {
    const one = withOutcome(commit, record.partition, timeline, trace, until)
    const refused = all.find(({ error }) => error !== undefined)
    if (one.isConfirmed || (one.isStored && one.mayHaveSucceeded))
      return refused ? { ...one, refusedBefore: refused } : one
    all.push(one)
  }
  return all.find(({ error }) => error !== undefined) ?? all.find(({ mayHaveSucceeded }) => mayHaveSucceeded) ?? all[0]
}

/** Adds what became of a commit for one of its partitions. Events from the index `until` on do not count. */
export function withOutcome(
  commit: RequestedCommit,
  partition: string,
  timeline: Timeline,
  trace: ColumnarTrace,
  until = Infinity,
): ServiceCommit {
  const { groupId, transactionalId } = commit.data
  const offset = offsetOf(commit.data, partition)
  const follows = (one: EventOfProcess): boolean =>
    one.index > commit.index && one.index < until && isSameProcess(one, commit)
  const requested = requestedCommits(timeline, trace)
  const next = requested.find(one => follows(one) && one.data.groupId === groupId)?.index ?? Infinity
  const refusal = observedEvents('service-refused', 'retry', timeline, trace).find(
    one => follows(one) && one.index < next && one.data.request === `${COMMIT_REQUEST} ${groupId}`,
  )
  const error = commit.thrown ?? refusal?.data.error
  // A retry or a restarted process sends the same offsets, and what follows then belongs to that request.
  const repeat = requested.find(
    ({ index, event, data }) =>
      index > commit.index && event.host === commit.event.host && offsetOf(data, partition) === offset,
  )
  const confirmation = observedEvents('client-committed', 'committed-offset', timeline, trace).find(
    one => follows(one) && one.index < (repeat?.index ?? Infinity) && offsetOf(one.data, partition) === offset,
  )
  const [transactionEnd] = (['transaction', 'failed'] as const)
    .flatMap(
      kind =>
        observedEvents('client-transaction', kind, timeline, trace).find(
          one => follows(one) && one.data.phase !== 'begin' && one.data.transactionalId === transactionalId,
        ) ?? [],
    )
    .sort((a, b) => a.index - b.index)
  const isAborted = transactionEnd !== undefined && transactionEnd.data.phase !== 'commit'
  const stored = (timeline.groups[groupId]?.committed[partition] ?? []).find(
    ([time, one]) =>
      time >= commit.event.time &&
      time <= (repeat?.event.time ?? Infinity) &&
      one?.offset === offset &&
      one.by === commit.event.host,
  )
  const isOfTimer = commit.event.code === 'call-begun' && commit.data.source === null
  const storedAt =
    stored && eventsAt(timeline.events, stored[0]).find(at => timeline.events[at]!.code === 'offset-committed')
  return {
    ...commit,
    offset,
    isConfirmed:
      error === undefined &&
      (transactionalId === null ? confirmation !== undefined : transactionEnd?.data.phase === 'commit'),
    isStored: stored !== undefined,
    error,
    isAborted,
    mayHaveSucceeded: error === undefined && !isAborted,
    ended: (refusal ?? confirmation)?.index,
    toldAt: isOfTimer ? (confirmation?.index ?? storedAt) : commit.index,
  }
}

/** Returns the commit that ends a delivery, unless its process received the record again first. */
export function commitOf(delivery: InputDelivery, run: ServiceRun): ServiceCommit | undefined {
  const { input, topicAndProgram, record, start } = delivery
  const redelivery = attemptLog(run).deliveries.find(
    other =>
      other.input === input &&
      other.topicAndProgram === topicAndProgram &&
      other.start.index > start.index &&
      isSameProcess(other.start, start),
  )
  return record && commitAfter(start, record, run.timeline, run.trace, redelivery?.start.index)
}

/** Returns -1 if the commit does not include this partition. */
const offsetOf = ({ offsets }: Pick<ObservationOf<'service-commits'>, 'offsets'>, partition: string): number =>
  offsets.find(entry => partitionName(entry.topic, entry.partition) === partition)?.offset ?? -1
