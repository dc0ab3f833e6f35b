/**
 * Detects known issues of Kafka that affect what consumers and members of share groups read. `issue`: the switch
 * (`--fix`) that corrects the behaviour. `text`: a part of a sentence, see `Detection`.
 */
import { isUnawareOfSuccessor } from '../deposed-leaders.ts'
import { type Detectors, keyOf } from '../detector.ts'
import type { ClusterObservations } from '../observed-cluster.ts'
import { ReaderPreconditions } from './reader-preconditions.ts'

export function readerMechanisms(cluster: ClusterObservations): Detectors {
  const run = new ReaderPreconditions(cluster.fileTimes)
  return {
    ...run.detectors,
    ...shareGroupMechanisms(run, cluster),
    'client-epoch-ignored': event => {
      if (!run.hasDiverged(event)) return undefined
      return {
        issue: 'validation-ignores-epoch',
        offsets: [event.position, event.position],
        keys: [keyOf(event)],
        text:
          `has read up to offset ${event.position - 1} in leader epoch ${event.epoch}, gets from the new leader that ` +
          `epoch ${event.found} ends at ${event.endOffset}, and checks only the offset,`,
      }
    },
    'client-validation-skipped': event => {
      if (!run.hasReadOldLog(event)) return undefined
      return {
        issue: 'validation-ignores-epoch',
        offsets: [event.position, event.position],
        keys: [keyOf(event)],
        text:
          `knows the leader of epoch ${event.leaderEpoch}, reads up to offset ${event.position - 1} from an earlier ` +
          'fetch, and does not validate that position,',
      }
    },
    'timestamp-hidden': (event, node) => {
      const isDeleted = run.matchesBelowLogStart(event, node)
      if (!isDeleted && !run.matchesEmptiedSegment(event, node)) return undefined
      const where = isDeleted
        ? 'only below its log start in the first matching segment'
        : 'in a compacted segment that has no such record'
      return {
        issue: 'timestamp-below-log-start',
        keys: [keyOf(event)],
        text: `finds timestamp ${event.timestamp} ${where}, and does not search later segments,`,
      }
    },
    'read-beyond-end': (event, node) => {
      const leaderEpoch = cluster.registrations.leaderEpochOf(event)
      if (!isUnawareOfSuccessor(cluster, event, event.leaderEpoch, node)) return undefined
      // A position that no leader has ever reached is rightly refused.
      if (event.offset < 0 ? event.epoch > leaderEpoch : !run.wasAppended(event, event.offset - 1)) return undefined
      const what = event.offset < 0 ? `epoch ${event.epoch} is unknown` : `offset ${event.offset} is out of range`
      return {
        issue: 'deposed-leader-resets-readers',
        offsets: [event.offset, Infinity],
        keys: [keyOf(event)],
        text:
          `responds to a consumer that ${what}, as leader of epoch ${event.leaderEpoch}, although epoch ` +
          `${leaderEpoch} has another leader,`,
      }
    },
  }
}

function shareGroupMechanisms(run: ReaderPreconditions, cluster: ClusterObservations): Detectors {
  return {
    'share-records': (event, node) => {
      run.followShare(event)
      if (event.change !== 'acquired') return undefined
      const leaderEpoch = cluster.registrations.leaderEpochOf(event)
      if (!isUnawareOfSuccessor(cluster, event, event.leaderEpoch, node)) return undefined
      return {
        issue: 'deposed-leader-delivers',
        offsets: [event.firstOffset, event.lastOffset],
        keys: [keyOf(event)],
        text:
          `delivers offsets ${event.firstOffset}-${event.lastOffset} as leader of epoch ${event.leaderEpoch}, ` +
          `although epoch ${leaderEpoch} has another leader,`,
      }
    },
    'share-record-given-up': event => {
      if (!run.countsRealDeliveries(event)) return undefined
      return {
        issue: 'lost-deliveries-count',
        offsets: [event.offset, event.offset],
        keys: [keyOf(event)],
        text:
          `gives up offset ${event.offset} for share group ${event.groupId}, because it counts deliveries to which ` +
          'no client has responded,',
      }
    },
    'share-state-emptied': event => {
      if (!run.isLateRequest(event)) return undefined
      return {
        issue: 'late-initialization-resets',
        keys: [keyOf(event)],
        text: `initializes the state of share group ${event.groupId} a second time`,
      }
    },
    'share-partition-added': event => {
      if (!run.isAddedPartition(event)) return undefined
      return {
        issue: 'KAFKA-20742',
        keys: [keyOf(event)],
        text: `lets share group ${event.groupId} begin by share.auto.offset.reset in a topic that it reads already,`,
      }
    },
  }
}
