/**
 * Finds the offset commit with which a service's process moved past a record, and describes its outcome for a story.
 */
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
  const isAfterRead = (other: EventOfProcess): boolean =>
    other.index > read.index && other.index < until && processOf(other) === processOf(read)
  const hostCommits = requestedCommits(timeline, trace).filter(commit => commit.event.host === read.event.host)
  const requested = hostCommits.filter(isAfterRead)
  const confirmations = observedEvents('client-committed', 'committed-offset', timeline, trace).filter(isAfterRead)
  const refusals = observedEvents('service-refused', 'retry', timeline, trace).filter(isAfterRead)
  const transactionEnds = [
    ...observedEvents('client-transaction', 'transaction', timeline, trace),
    ...observedEvents('client-transaction', 'failed', timeline, trace),
  ]
    .filter(change => isAfterRead(change) && change.data.phase !== 'begin')
    .sort((a, b) => a.index - b.index)
  const commits = requested
    .filter(({ data }) => offsetOf(data, record) > record.offset)
    .map((commit): ServiceCommit => {
      const { groupId, transactionalId } = commit.data
      const offset = offsetOf(commit.data, record)
      const nextCommitIndex =
        requested.find(({ index, data }) => index > commit.index && data.groupId === groupId)?.index ?? Infinity
      const error =
        commit.thrown ??
        refusals.find(
          ({ index, data }) =>
            index > commit.index && index < nextCommitIndex && data.request === `${COMMIT_REQUEST} ${groupId}`,
        )?.data.error
      // A retry or a restarted process sends the same offsets, and what follows then belongs to that request.
      const repeat = hostCommits.find(({ index, data }) => index > commit.index && offsetOf(data, record) === offset)
      const isBeforeRepeat = ({ index }: { readonly index: number }): boolean =>
        index > commit.index && index < (repeat?.index ?? Infinity)
      const transactionEnd = transactionEnds.find(
        ({ index, data }) => index > commit.index && data.transactionalId === transactionalId,
      )
      const isConfirmed =
        transactionalId === null
          ? error === undefined &&
            confirmations.some(
              confirmation => isBeforeRepeat(confirmation) && offsetOf(confirmation.data, record) === offset,
            )
          : error === undefined && transactionEnd?.data.phase === 'commit'
      const isAborted = transactionEnd !== undefined && transactionEnd.data.phase !== 'commit'
      const isStored = (timeline.groups[groupId]?.committed[record.partition] ?? []).some(
        ([time, stored]) =>
          time >= commit.event.time &&
          time <= (repeat?.event.time ?? Infinity) &&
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
  return chooseCommit(commits)
}

function chooseCommit(commits: readonly ServiceCommit[]): ServiceCommit | undefined {
  const successful = commits.find(commit => commit.isConfirmed || (commit.isStored && commit.mayHaveSucceeded))
  const refused = commits.filter(({ error, index }) => error !== undefined && index < (successful?.index ?? Infinity))
  const firstRefused = refused[0] && { ...refused[0], refusals: refused.length }
  if (successful !== undefined)
    return firstRefused === undefined ? successful : { ...successful, refusedBefore: firstRefused }
  return firstRefused ?? commits.find(commit => commit.mayHaveSucceeded) ?? commits[0]
}

/** Returns the structured meaning of the commit's step. `isUndone` says that the record's side effect is missing. */
export function commitFact(commit: ServiceCommit, { partition }: PartitionOffset, isUndone = false): StoryFact {
  const { data, event, offset, isConfirmed, isStored, error } = commit
  const hasSucceeded = isConfirmed || (error === undefined && data.transactionalId === null && isStored)
  if (!hasSucceeded) return { code: 'commit-requested' }
  return { code: 'committed', client: event.host, partition, offset, ...(isUndone && { leavesUndone: true }) }
}

/** Returns the words that follow the host's name. `offsetText` is a phrase such as `offset 5 of orders-0`. */
export function commitText(
  { data, isConfirmed, isStored, error, isAborted, refusals = 1 }: ServiceCommit,
  offsetText: string,
  record: string,
): string {
  if (isConfirmed) return `commits ${offsetText}: ${record} counts as done`
  if (error !== undefined)
    return `asks to commit ${offsetText}, but gets the error ${error}${refusals > 1 ? ` (${refusals} refusals)` : ''}`
  if (data.transactionalId === null && isStored)
    return `commits ${offsetText}, and gets no response: ${record} counts as done`
  if (data.transactionalId === null) return `asks to commit ${offsetText}, and gets no response`
  return (
    `asks to commit ${offsetText} in a transaction, ` +
    `${isAborted ? 'but it is aborted' : 'and never learns how it ends'}`
  )
}

/** Returns -1 if the commit does not include this partition. */
const offsetOf = (
  { offsets }: Pick<ObservationOf<'service-commits'>, 'offsets'>,
  { partition }: PartitionOffset,
): number => offsets.find(entry => partitionName(entry.topic, entry.partition) === partition)?.offset ?? -1
