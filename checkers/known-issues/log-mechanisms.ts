/**
 * Mechanisms of logs on disk: how replicas copy, truncate and replace them, and what the log cleaner does to them.
 * `issue`: the switch (`--fix`) that corrects the behaviour. `text`: a part of a sentence, see `Detection`.
 */
import type { KnownIssueId } from '../../src/config/known-issues/known-issues.ts'
import { RETURN_OF_MEMBERS, WRONG_PRODUCER_STATE } from './harms.ts'
import { type Detection, type Detectors, END_OF_RUN, keyOf } from './detector.ts'
import type { LogTimes } from './log-times.ts'
import { ALL_OFFSETS } from './offset-range.ts'
import type { PartitionRegistrations } from './partition-registrations.ts'
import type { RecordLosses } from './record-losses.ts'

export function logMechanisms(registrations: PartitionRegistrations, times: LogTimes): Detectors {
  /** By server: when it last loaded its metadata log. */
  const loadedAt = new Map<string, number>()
  return {
    ...movedLogs(registrations),
    'raft-recovered': (_event, node, time) => void loadedAt.set(node, time),
    'kept-below-leader-start': event => ({
      issue: 'diverged-below-log-start',
      offsets: [0, event.offset],
      keys: [keyOf(event)],
      // The leader forgot the epochs below its log start when that moved.
      since: times.removedAt(keyOf(event), 0),
      text:
        `keeps its log up to offset ${event.offset}, where the log of its leader starts, with the state of ` +
        'producers that wrote below,',
    }),
    'epoch-behind-gap': event => ({
      issue: 'epoch-start-behind-gap',
      offsets: [event.earliest, event.offset],
      until: END_OF_RUN,
      keys: [keyOf(event)],
      text:
        `records offset ${event.offset} as the start of epoch ${event.leaderEpoch}, which may have started at any ` +
        `offset from ${event.earliest} on,`,
    }),
    'abort-entry-hides': event => ({
      issue: 'abort-index-hides-next',
      offsets: [event.firstOffset, Infinity],
      keys: [keyOf(event)],
      text:
        `writes an entry of the abort index that hides the transaction of producer ${event.producerId} ` +
        `from offset ${event.firstOffset} on`,
    }),
    'transactions-not-replayed': event => ({
      issue: 'empty-state-skips-replay',
      offsets: [event.offset, Infinity],
      keys: [keyOf(event)],
      text: `truncates a log whose producers have expired, and forgets the transactions from offset ${event.offset}`,
    }),
    'damaged-beyond-crc': event => ({
      issue: 'served-beyond-crc',
      until: END_OF_RUN,
      keys: [keyOf(event)],
      affectsCoordinator: true,
      node: event.host,
      text: 'serves a log with damage that no CRC covers',
    }),
    'raft-epochs-lost': (event, node) => ({
      issue: 'metadata-log-start-forgotten',
      until: END_OF_RUN,
      since: loadedAt.get(node),
      // The server does not come back. If other servers are missing too, no partition makes progress.
      keys: [...registrations.keys()],
      text: `has metadata records from ${event.startOffset} to ${event.endOffset}, but not their epochs`,
    }),
  }
}

function movedLogs(registrations: PartitionRegistrations): Detectors {
  return {
    'shorter-copy-kept': (event, broker) => ({
      issue: 'shorter-copy-replaces-log',
      // The copy has replaced the log by the time that the replica gets its role.
      until: {
        'became-leader': (next, node, key) => node === broker && keyOf(next) === key,
        'became-follower': (next, node, key) => node === broker && keyOf(next) === key,
      },
      keys: [keyOf(event)],
      text:
        `replaces its log, which ended at offset ${event.previousEnd}, by a copy that ends at offset ` +
        `${event.endOffset},`,
    }),
    'epochs-left-behind': event => ({
      issue: 'KAFKA-15608',
      offsets: ALL_OFFSETS,
      // The epoch stays forgotten, but matters only until all replicas have caught up after the move.
      until: {
        'high-watermark': (next, _node, key) =>
          next.asLeader &&
          keyOf(next) === key &&
          registrations.replicasOf(next).every(id => next.maximalIsr.includes(id)),
      },
      keys: [keyOf(event)],
      text: `moves its log to another directory and forgets epoch ${event.epoch}`,
    }),
  }
}

export function indexMechanisms(registrations: PartitionRegistrations, logs: RecordLosses): Detectors {
  const seen = new Set<KnownIssueId>()
  return {
    'index-write-failed': (event, node) => {
      const isAbort = event.index === 'transaction'
      const issue = isAbort ? 'failed-index-loses-abort' : 'failed-index-repeats-offsets'
      seen.add(issue)
      const isInternal = event.topic.startsWith('__')
      const failure: Detection = {
        issue,
        keys: [keyOf(event)],
        // A follower appends several batches at once.
        offsets: [Math.min(event.offset, logs.logEndOf(event, node)), Infinity],
        until: END_OF_RUN,
        affectsCoordinator: true,
        text:
          `fails to write the ${event.index} index of ${keyOf(event)} at offset ${event.offset}: it goes on with ` +
          (isAbort ? 'an abort that the index lacks' : 'a batch beyond its log end'),
      }
      if (isAbort) {
        // The append ends before the end offset of the producer state advances. Snapshots and truncations rely on it.
        const text = 'leaves the end offset of its producer state behind the log end'
        return [failure, { issue, keys: [keyOf(event)], alsoCauses: WRONG_PRODUCER_STATE, text }]
      }
      if (!isInternal) return failure
      const text = `keeps a batch in ${keyOf(event)} whose write has failed: the next coordinator may load it`
      return [failure, { ...failure, coordinatorTopic: event.topic, text }]
    },
    // The error for one marker also holds up the other transactions of its request, on any partition.
    mark: ({ name }) =>
      name === 'markers-abandoned'
        ? [...seen].map(issue => ({
            issue,
            keys: [...registrations.keys()],
            offsets: ALL_OFFSETS,
            text: 'stops sending markers: a leader has returned UNKNOWN_SERVER_ERROR after a failed index write',
          }))
        : undefined,
  }
}

export function cleanerMechanisms(times: LogTimes): Detectors {
  /** Tombstones and markers that cleaners have removed, by partition and offset. */
  const removed = new Map<string, Map<number, string>>()
  return {
    'log-cleaned': event => {
      for (const { offset, what } of event.removed) {
        if (what !== 'tombstone' && what !== 'marker') continue
        const key = keyOf(event)
        const ofPartition = removed.get(key)
        if (ofPartition === undefined) removed.set(key, new Map([[offset, what]]))
        else ofPartition.set(offset, what)
      }
    },
    'copied-past-gap': event => {
      const missed = [...(removed.get(keyOf(event)) ?? [])].filter(
        ([offset]) => event.from <= offset && offset < event.to,
      )
      if (missed.length === 0) return undefined
      const ofGroup = event.topic === '__consumer_offsets' ? missed.find(([, kind]) => kind === 'tombstone') : undefined
      const [offset, what] = ofGroup ?? missed[0]!
      return {
        issue: 'cleaned-before-copied',
        offsets: [event.from, event.to - 1],
        // A cleaner decides when to remove the record in its first pass over it.
        since: times.appendedAt(keyOf(event), Math.min(...missed.map(([at]) => at))),
        keys: [keyOf(event)],
        affectsCoordinator: true,
        ...(ofGroup === undefined ? {} : { alsoCauses: RETURN_OF_MEMBERS }),
        text: `never gets the ${what} at offset ${offset}, because a cleaner has already removed it,`,
      }
    },
    'cleaner-trusted-crc': event => ({
      issue: 'cleaner-trusts-crc',
      // The damage may include the offsets of the records.
      offsets: [event.baseOffset, Infinity],
      keys: [keyOf(event)],
      text: `cleans the batch at offset ${event.baseOffset}, which fails its CRC, as if it were valid,`,
    }),
  }
}
