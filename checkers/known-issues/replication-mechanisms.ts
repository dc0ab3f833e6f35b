/**
 * Detects known issues of Kafka in elections, in the ISR, in the eligible leader replicas (ELR, KIP-966) and in the
 * high watermark. `issue`: the switch (`--fix`) that corrects the behaviour. `text`: a part of a sentence, see
 * `Detection`.
 */
import type { ObservationOf } from '../../src/sim-api/observation.ts'
import { type Detection, type Detectors, type InPartition, keyOf, type Until } from './detector.ts'
import type { PartitionRegistrations } from './partition-registrations.ts'

export function replicationMechanisms(registrations: PartitionRegistrations): Detectors {
  /** By partition: its last registration before the change that left a last known leader who is no replica. */
  const consistentAt = new Map<string, number>()
  return {
    ...unsafeCommits(registrations),
    'partition-registered': (event, _node, time) => {
      if (event.lastKnownElr.every(broker => event.replicas.includes(broker))) consistentAt.set(keyOf(event), time)
    },
    'elr-cleared-without-leader': event => ({
      issue: 'elr-cleared-without-leader',
      until: untilIsrHasGrown(event, registrations),
      keys: [keyOf(event)],
      text: 'clears the ELR of a partition whose ISR is too small, because min.insync.replicas has changed,',
    }),
    'watermark-left-behind': event => ({
      issue: 'watermark-waits-for-write',
      until: {
        'high-watermark': (next, _node, key) => next.asLeader && keyOf(next) === key && next.offset > event.offset,
      },
      keys: [keyOf(event)],
      text: `keeps its high watermark at ${event.offset} although the ISR has more records and is now large enough`,
    }),
    'truncated-append-acknowledged': event => ({
      issue: 'truncated-append-acknowledged',
      offsets: [event.offset, event.offset],
      keys: [keyOf(event)],
      text: `acknowledges offset ${event.offset} for a record that it has truncated since,`,
    }),
    'unfenced-after-shutdown': event => ({
      issue: 'late-heartbeat-unfences',
      until: { 'broker-unfenced': next => next.brokerId === event.brokerId && next.brokerEpoch > event.brokerEpoch },
      // The controller may elect the stopping broker as the leader of any partition.
      keys: registrations.keys(),
      text: `unfences broker ${event.brokerId} because of a heartbeat from before its shutdown, and may elect it,`,
    }),
    'joins-with-deleted-records': event => ({
      issue: 'deleted-records-return',
      offsets: [0, event.leaderStart],
      keys: [keyOf(event)],
      text:
        `adds broker ${event.brokerId} to the ISR before the broker knows that everything below offset ` +
        `${event.leaderStart} is deleted,`,
    }),
    'elr-kept-removed-replica': event => ({
      issue: 'elr-outlives-replica',
      until: {
        'partition-registered': (next, _node, key) =>
          keyOf(next) === key && next.leader >= 0 && !event.brokers.some(id => next.elr.includes(id)),
      },
      keys: [keyOf(event)],
      text: `keeps [${event.brokers.join(' ')}] in the ELR, although they are no longer replicas,`,
    }),
    'unassigned-replica-considered': event => ({
      issue: 'last-leader-outlives-replica',
      until: {
        'became-leader': next => keyOf(next) === keyOf(event) && next.leaderEpoch >= registrations.leaderEpochOf(next),
      },
      since: consistentAt.get(keyOf(event)),
      // Without an active controller no partition makes progress.
      keys: [...registrations.keys()],
      text:
        `resigns as active controller, because its election for ${keyOf(event)} fails at broker ${event.broker}, ` +
        'which is no longer a replica,',
    }),
  }
}

/** A leader commits records without a replica that the controller may elect. */
function unsafeCommits(registrations: PartitionRegistrations): Detectors {
  /** By host and partition: the latest partition epoch that a leader knows. */
  const knownEpochs = new Map<string, number>()
  const learn = (event: ObservationOf<'isr-committed' | 'became-leader'>, node: string): void =>
    void knownEpochs.set(`${node} ${keyOf(event)}`, event.partitionEpoch)
  return {
    'isr-committed': learn,
    'became-leader': learn,
    'isr-proposal-forgotten': (event, node) => ({
      issue: 'pending-isr-overwritten',
      until: untilIsrIsKnown(event.proposed, node, knownEpochs.get(`${node} ${keyOf(event)}`) ?? 0),
      keys: [keyOf(event)],
      text: `drops its pending ISR [${event.proposed.join(' ')}] when it applies metadata that it already knew,`,
    }),
    'follower-offsets-kept': (event, node) => ({
      issue: 'follower-offsets-outlive-epoch',
      until: untilOldRecordsAreCommitted(node),
      keys: [keyOf(event)],
      text: `has missed a leader epoch, and keeps the old end offsets of the followers [${event.followers.join(' ')}]`,
    }),
    'high-watermark': event => minIsrAppliedLate(event, registrations),
  }
}

/** Until the leader counts the proposed members again, or learns a newer state of the partition. */
function untilIsrIsKnown(proposed: readonly number[], leader: string, partitionEpoch: number): Until {
  const isOwn = (event: InPartition, node: string, key: string): boolean => node === leader && keyOf(event) === key
  return {
    'high-watermark': (event, node, key) =>
      isOwn(event, node, key) && proposed.every(id => event.maximalIsr.includes(id)),
    'isr-committed': (event, node, key) => isOwn(event, node, key) && event.partitionEpoch > partitionEpoch,
    'became-leader': isOwn,
    'became-follower': isOwn,
  }
}

/** The old end offsets of followers can commit only the records that the leader had when the epoch began. */
function untilOldRecordsAreCommitted(leader: string): Until {
  let epochStart = Infinity
  return {
    'log-append': (event, node, key) => {
      if (node === leader && keyOf(event) === key) epochStart = Math.min(epochStart, event.batch.baseOffset)
      return false
    },
    'high-watermark': (event, node, key) => node === leader && keyOf(event) === key && event.previous >= epochStart,
    'became-follower': (event, node, key) => node === leader && keyOf(event) === key,
  }
}

/** Until the ISR is full, or has grown and commits records. The ELR would then be empty anyway. */
function untilIsrHasGrown(partition: InPartition, registrations: PartitionRegistrations): Until {
  const size = Math.max(1, registrations.isrOf(partition).length)
  return {
    'partition-registered': (event, _node, key) => keyOf(event) === key && event.isr.length >= event.replicas.length,
    'high-watermark': (event, _node, key) =>
      event.asLeader && keyOf(event) === key && registrations.isrOf(event).length > size,
  }
}

/**
 * The controller keeps an ELR only while the ISR is smaller than min.insync.replicas. The leader must not advance its
 * high watermark then, unless its maximal ISR includes the whole ELR and is therefore large enough. A leader that
 * applies its new role before the new min.insync.replicas advances it nevertheless.
 */
function minIsrAppliedLate(
  event: ObservationOf<'high-watermark'>,
  { withElr }: PartitionRegistrations,
): Detection | undefined {
  if (withElr.size === 0 || !event.asLeader) return undefined
  const registered = withElr.get(keyOf(event))
  if (
    registered === undefined ||
    registered.leaderEpoch !== event.leaderEpoch ||
    registered.elr.every(id => event.maximalIsr.includes(id))
  )
    return undefined
  return {
    issue: 'min-isr-applied-late',
    keys: [keyOf(event)],
    text:
      `moves the high watermark to ${event.offset} with the ISR [${event.maximalIsr.join(' ')}], which is smaller ` +
      "than the controller's min.insync.replicas,",
  }
}
