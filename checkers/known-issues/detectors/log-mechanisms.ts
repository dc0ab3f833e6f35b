/**
 * Mechanisms of logs on disk: how replicas copy, truncate and replace them, and what the log cleaner does to them.
 * `issue`: the switch (`--fix`) that corrects the behaviour. `text`: a part of a sentence, see `Detection`.
 */
import type { KnownIssueId } from '../../../src/catalogue/known-issues/known-issues.ts'
import type { RemovedRecord } from '../../../src/simulator/api/observation.ts'
import { RETURN_OF_MEMBERS, WRONG_PRODUCER_STATE } from '../harms.ts'
import { type Detection, type Detectors, END_OF_RUN, keyOf } from '../detector.ts'
import type { LogTimes } from '../log-times.ts'
import type { Mechanisms } from '../mechanisms.ts'
import type { ClusterObservations } from '../observed-cluster.ts'
import { ALL_OFFSETS } from '../offset-range.ts'

export function logMechanisms(cluster: ClusterObservations, { logTimes: times, facts }: Mechanisms): Detectors {
  const { registrations, replicas, logs } = cluster
  /** `host topic-partition producerId` */
  const expired = new Set<string>()
  return {
    ...movedLogs(cluster),
    ...metadataLogs(registrations),
    'producer-expired': (event, node) => void expired.add(`${node} ${keyOf(event)} ${event.producerId}`),
    'kept-below-leader-start': (event, node) => {
      const { logStart, end } = logs.logOf(event, node)
      const isDeleted = times.removedAt(keyOf(event), event.offset - 1) !== undefined
      if (!isDeleted || logStart >= event.offset || end < event.offset) return undefined
      return {
        issue: 'diverged-below-log-start',
        offsets: [0, event.offset],
        keys: [keyOf(event)],
        // The leader forgot the epochs below its log start when that moved.
        since: times.removedAt(keyOf(event), 0),
        text:
          `keeps its log up to offset ${event.offset}, where the log of its leader starts, with the state of ` +
          'producers that wrote below,',
      }
    },
    // A follower must append an abort together with the start of the producer's next transaction.
    'abort-entry-hides': (event, node) => {
      const own = facts.transactions.of(keyOf(event)).filter(({ producerId }) => producerId === event.producerId)
      const { end } = logs.logOf(event, node)
      const abortsEarlier = own.some(
        ({ offsets, endedAt, isCommitted }) =>
          endedAt < Infinity && !isCommitted && offsets[0] < event.firstOffset && offsets[1] >= end,
      )
      const opensNext = event.firstOffset > end && own.some(({ offsets }) => offsets[0] === event.firstOffset)
      if (replicas.of(event, node).role === 'leader' || !abortsEarlier || !opensNext) return undefined
      return {
        issue: 'abort-index-hides-next',
        offsets: [event.firstOffset, Infinity],
        keys: [keyOf(event)],
        text:
          `writes an entry of the abort index that hides the transaction of producer ${event.producerId} ` +
          `from offset ${event.firstOffset} on`,
      }
    },
    'transactions-not-replayed': (event, node) => {
      const { batches } = logs.logOf(event, node)
      const skipped = batches.producerId.subarray(batches.find(event.offset), batches.count)
      if (!skipped.some(producerId => expired.has(`${node} ${keyOf(event)} ${producerId}`))) return undefined
      return {
        issue: 'empty-state-skips-replay',
        offsets: [event.offset, Infinity],
        keys: [keyOf(event)],
        text: `truncates a log whose producers have expired, and forgets the transactions from offset ${event.offset}`,
      }
    },
    'damaged-beyond-crc': event => ({
      issue: 'served-beyond-crc',
      until: END_OF_RUN,
      keys: [keyOf(event)],
      affectsCoordinator: true,
      node: event.host,
      text: 'serves a log with damage that no CRC covers',
    }),
  }
}

function metadataLogs(registrations: ClusterObservations['registrations']): Detectors {
  /** By server: the highest start of its metadata log. */
  const starts = new Map<string, number>()
  /** By server: when it last loaded its metadata log, and where that had started before. */
  const loads = new Map<string, { readonly time: number; readonly formerStart: number }>()
  const moveStart = (node: string, offset: number): void =>
    void starts.set(node, Math.max(offset, starts.get(node) ?? 0))
  return {
    'raft-log-start': ({ offset }, node) => moveStart(node, offset),
    'raft-snapshot-loaded': ({ endOffset }, node) => moveStart(node, endOffset),
    'raft-recovered': (_event, node, time) => void loads.set(node, { time, formerStart: starts.get(node) ?? 0 }),
    'raft-epochs-lost': (event, node) => {
      const load = loads.get(node)
      // Only the epochs below the former log start are deleted.
      if (load === undefined || event.endOffset > load.formerStart) return undefined
      return {
        issue: 'metadata-log-start-forgotten',
        until: END_OF_RUN,
        since: load.time,
        // The server does not come back. If other servers are missing too, no partition makes progress.
        keys: [...registrations.keys()],
        text: `has metadata records from ${event.startOffset} to ${event.endOffset}, but not their epochs`,
      }
    },
  }
}

function movedLogs({ registrations, replicas, logs }: ClusterObservations): Detectors {
  return {
    // Kafka replaces a log by an incomplete copy only while the broker starts.
    'shorter-copy-kept': (event, broker) => {
      const { role, isLoaded } = replicas.of(event, broker)
      if (role !== undefined || !isLoaded || logs.logOf(event, broker).end <= event.endOffset) return undefined
      return {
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
      }
    },
    // Kafka's copy lacks only the epochs without records.
    'epochs-left-behind': (event, node, time) => {
      const { batches } = logs.logOf(event, node)
      const hasRecords = batches.epoch.subarray(0, batches.count).includes(event.epoch)
      if (replicas.of(event, node).replacedAt !== time || hasRecords) return undefined
      return {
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
      }
    },
  }
}

export function indexMechanisms({ registrations, replicas, logs }: ClusterObservations): Detectors {
  const seen = new Set<KnownIssueId>()
  /** The ids of the faults that may now fail a write to an index. */
  const faults = new Set<number>()
  return {
    fault: ({ fault, phase, id }) => {
      if (phase === 'stop') faults.delete(id)
      else if (fault === 'index-write-error') faults.add(id)
    },
    'index-write-failed': (event, node) => {
      const isAbort = event.index === 'transaction'
      // Without a fault, a write fails only if the batches of one fetch fill the offset index or the time index.
      if (faults.size === 0 && (isAbort || replicas.of(event, node).role !== 'follower')) return undefined
      const issue = isAbort ? 'failed-index-loses-abort' : 'failed-index-repeats-offsets'
      seen.add(issue)
      const isInternal = event.topic.startsWith('__')
      const failure: Detection = {
        issue,
        keys: [keyOf(event)],
        // A follower appends several batches at once.
        offsets: [Math.min(event.offset, logs.logOf(event, node).end), Infinity],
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

interface Removal {
  readonly what: RemovedRecord['what']
  /** The delete horizon of its batch had passed. */
  readonly isExpired: boolean
}

export function cleanerMechanisms({ logs }: ClusterObservations, times: LogTimes): Detectors {
  /** The records that cleaners have removed, by partition and offset. */
  const removed = new Map<string, Map<number, Removal>>()
  let isDiskDamaged = false
  return {
    fault: ({ fault }) => void (isDiskDamaged ||= fault === 'bit-flip' || fault === 'misdirected-write'),
    'log-cleaned': event => {
      const ofPartition = removed.get(keyOf(event)) ?? new Map<number, Removal>()
      removed.set(keyOf(event), ofPartition)
      for (const { offset, what, horizon } of event.removed) {
        const isExpired = horizon >= 0 && horizon <= event.wallClock
        if (ofPartition.get(offset)?.isExpired !== true) ofPartition.set(offset, { what, isExpired })
      }
    },
    'copied-past-gap': (event, node) => {
      const missed = removedIn(removed.get(keyOf(event)), event.from, event.to).filter(
        ({ what }) => what === 'tombstone' || what === 'marker',
      )
      // The fix keeps tombstones and markers for ever, so it would also hide a cleaner that removes them too early.
      if (!missed.some(({ isExpired }) => isExpired) || logs.logOf(event, node).end > event.from) return undefined
      const ofGroup = event.topic === '__consumer_offsets' ? missed.find(({ what }) => what === 'tombstone') : undefined
      const { offset, what } = ofGroup ?? missed[0]!
      return {
        issue: 'cleaned-before-copied',
        offsets: [event.from, event.to - 1],
        // A cleaner decides when to remove the record in its first pass over it.
        since: times.appendedAt(keyOf(event), missed[0]!.offset),
        keys: [keyOf(event)],
        affectsCoordinator: true,
        ...(ofGroup === undefined ? {} : { alsoCauses: RETURN_OF_MEMBERS }),
        text: `never gets the ${what} at offset ${offset}, because a cleaner has already removed it,`,
      }
    },
    // Compaction must have made the whole gap.
    'epoch-behind-gap': event => {
      const cleaned = removedIn(removed.get(keyOf(event)), event.earliest, event.offset)
      if (cleaned.length < event.offset - event.earliest) return undefined
      return {
        issue: 'epoch-start-behind-gap',
        offsets: [event.earliest, event.offset],
        until: END_OF_RUN,
        keys: [keyOf(event)],
        text:
          `records offset ${event.offset} as the start of epoch ${event.leaderEpoch}, which may have started at any ` +
          `offset from ${event.earliest} on,`,
      }
    },
    'cleaner-trusted-crc': event => {
      if (!isDiskDamaged) return undefined
      return {
        issue: 'cleaner-trusts-crc',
        // The damage may include the offsets of the records.
        offsets: [event.baseOffset, Infinity],
        keys: [keyOf(event)],
        text: `cleans the batch at offset ${event.baseOffset}, which fails its CRC, as if it were valid,`,
      }
    },
  }
}

/** The removals from `from` to before `to`, in the order of their offsets. */
function removedIn(removed: ReadonlyMap<number, Removal> | undefined, from: number, to: number) {
  const found: (Removal & { readonly offset: number })[] = []
  // Damage to the offset of a batch can make a gap of any size.
  for (const [offset, removal] of removed ?? []) if (from <= offset && offset < to) found.push({ ...removal, offset })
  return found.sort((a, b) => a.offset - b.offset)
}
