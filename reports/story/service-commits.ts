/** Finds a service's offset commit past a record, and the outcome of that commit. */
import { COMMIT_REQUEST } from '../../src/simulator/api/observations/service.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { requestedCommits } from './requested-commits.ts'
import type { PartitionOffset } from './find-subject.ts'
import type { StoryFact } from './story.ts'
import { type EventOfProcess, type TracedEvent, observedEvents, processOf } from './observed-events.ts'

export interface ServiceCommit extends TracedEvent<'service-commits'> {
  /** The offset to commit for the record's partition. */
  readonly offset: number
  readonly isConfirmed: boolean
  /** The coordinator has stored the offset, whether or not the process learned of it. */
  readonly isStored: boolean
  /** The error in the response, if any. */
  readonly error: string | undefined
  /** Whether the process learned that the commit's transaction had failed or was aborted. */
  readonly isAborted: boolean
  /** Whether the commit may have taken effect, so that the group would resume after the record. */
  readonly mayHaveSucceeded: boolean
  /** The number of rejected commits past the record, starting with this one. */
  readonly refusals?: number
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
  const isInTime = (one: EventOfProcess): boolean =>
    one.index > read.index && one.index < until && processOf(one) === processOf(read)
  const ofHost = requestedCommits(timeline, trace).filter(one => one.event.host === read.event.host)
  const asked = ofHost.filter(isInTime)
  const answers = observedEvents('client-committed', 'committed-offset', timeline, trace).filter(isInTime)
  const refusals = observedEvents('service-refused', 'retry', timeline, trace).filter(isInTime)
  const ends = [
    ...observedEvents('client-transaction', 'transaction', timeline, trace),
    ...observedEvents('client-transaction', 'failed', timeline, trace),
  ]
    .filter(one => isInTime(one) && one.data.phase !== 'begin')
    .sort((a, b) => a.index - b.index)
  const commits = asked
    .filter(({ data }) => offsetOf(data, record) > record.offset)
    .map((commit): ServiceCommit => {
      const { groupId, transactionalId } = commit.data
      const offset = offsetOf(commit.data, record)
      const next = asked.find(({ index, data }) => index > commit.index && data.groupId === groupId)?.index ?? Infinity
      const error =
        commit.thrown ??
        refusals.find(
          ({ index, data }) => index > commit.index && index < next && data.request === `${COMMIT_REQUEST} ${groupId}`,
        )?.data.error
      // A retry or a restarted process sends the same offsets, and what follows then belongs to that request.
      const again = ofHost.find(({ index, data }) => index > commit.index && offsetOf(data, record) === offset)
      const isOwn = ({ index }: { readonly index: number }): boolean =>
        index > commit.index && index < (again?.index ?? Infinity)
      const end = ends.find(({ index, data }) => index > commit.index && data.transactionalId === transactionalId)
      const isConfirmed =
        transactionalId === null
          ? error === undefined && answers.some(one => isOwn(one) && offsetOf(one.data, record) === offset)
          : error === undefined && end?.data.phase === 'commit'
      const isAborted = end !== undefined && end.data.phase !== 'commit'
      const isStored = (timeline.groups[groupId]?.committed[record.partition] ?? []).some(
        ([time, stored]) =>
          time >= commit.event.time &&
          time <= (again?.event.time ?? Infinity) &&
          stored?.offset === offset &&
          stored.by === commit.event.host,
      )
      return {
        ...commit,
        offset,
        isConfirmed,
        isStored,
        error,
        isAborted,
        mayHaveSucceeded: error === undefined && !isAborted,
      }
    })
  const counted = commits.find(one => one.isConfirmed || (one.isStored && one.mayHaveSucceeded))
  const refused = commits.filter(({ error, index }) => error !== undefined && index < (counted?.index ?? Infinity))
  const first = refused[0] && { ...refused[0], refusals: refused.length }
  if (counted !== undefined) return first === undefined ? counted : { ...counted, refusedBefore: first }
  return first ?? commits.find(one => one.mayHaveSucceeded) ?? commits[0]
}

/** @param isUndone whether the record's side effect is missing */
export function commitFact(commit: ServiceCommit, { partition }: PartitionOffset, isUndone = false): StoryFact {
  const { data, event, offset, isConfirmed, isStored, error } = commit
  const counts = isConfirmed || (error === undefined && data.transactionalId === null && isStored)
  if (!counts) return { code: 'commit-requested' }
  return { code: 'committed', client: event.host, partition, offset, ...(isUndone && { leavesUndone: true }) }
}

/** @param place a phrase such as `offset 5 of orders-0` */
export function commitText(
  { data, isConfirmed, isStored, error, isAborted, refusals = 1 }: ServiceCommit,
  place: string,
  record: string,
): string {
  if (isConfirmed) return `commits ${place}: ${record} counts as done`
  if (error !== undefined)
    return `asks to commit ${place}, but gets the error ${error}${refusals > 1 ? ` (${refusals} refusals)` : ''}`
  if (data.transactionalId === null && isStored)
    return `commits ${place}, and gets no response: ${record} counts as done`
  if (data.transactionalId === null) return `asks to commit ${place}, and gets no response`
  return `asks to commit ${place} in a transaction, ${isAborted ? 'but it is aborted' : 'and never learns how it ends'}`
}

/** Returns -1 if the commit does not include this partition. */
const offsetOf = (
  { offsets }: Pick<ObservationOf<'service-commits'>, 'offsets'>,
  { partition }: PartitionOffset,
): number => offsets.find(one => partitionName(one.topic, one.partition) === partition)?.offset ?? -1
