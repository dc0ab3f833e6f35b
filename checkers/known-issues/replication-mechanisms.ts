/**
 * Detects known issues of Kafka in elections, in the ISR, in the eligible leader replicas (ELR, KIP-966) and in the
 * high watermark. `issue`: the switch (`--fix`) that corrects the behaviour. `text`: a part of a sentence, see
 * `Detection`.
 */
import type { ObservationOf } from '../../src/env/observation.ts'
import { type Detection, type Detectors, keyOf } from './detector.ts'
import type { PartitionRegistrations } from './partition-registrations.ts'

export function replicationMechanisms(registrations: PartitionRegistrations): Detectors {
  /** By partition: its last registration before the change that left a last known leader who is no replica. */
  const consistentAt = new Map<string, number>()
  return {
    'partition-registered': (event, _node, time) => {
      if (event.lastKnownElr.every(broker => event.replicas.includes(broker))) consistentAt.set(keyOf(event), time)
    },
    'isr-proposal-forgotten': event => ({
      issue: 'pending-isr-overwritten',
      keys: [keyOf(event)],
      text: `drops its pending ISR [${event.proposed.join(' ')}] when it applies metadata that it already knew,`,
    }),
    'follower-offsets-kept': event => ({
      issue: 'follower-offsets-outlive-epoch',
      keys: [keyOf(event)],
      text: `has missed a leader epoch, and keeps the old end offsets of the followers [${event.followers.join(' ')}]`,
    }),
    'high-watermark': event => minIsrAppliedLate(event, registrations),
    'elr-cleared-without-leader': event => ({
      issue: 'elr-cleared-without-leader',
      keys: [keyOf(event)],
      text: 'clears the ELR of a partition whose ISR is too small, because min.insync.replicas has changed,',
    }),
    'watermark-left-behind': event => ({
      issue: 'watermark-waits-for-write',
      keys: [keyOf(event)],
      text: `keeps its high watermark at ${event.offset} although the ISR has more records and is now large enough`,
    }),
    'truncated-append-acknowledged': event => ({
      issue: 'truncated-append-acknowledged',
      keys: [keyOf(event)],
      text: `acknowledges offset ${event.offset} for a record that it has truncated since,`,
    }),
    'unfenced-after-shutdown': event => ({
      issue: 'late-heartbeat-unfences',
      // The controller may elect the stopping broker as the leader of any partition.
      keys: registrations.keys(),
      text: `unfences broker ${event.brokerId} because of a heartbeat from before its shutdown, and may elect it,`,
    }),
    'joins-with-deleted-records': event => ({
      issue: 'deleted-records-return',
      keys: [keyOf(event)],
      text:
        `adds broker ${event.brokerId} to the ISR before the broker knows that everything below offset ` +
        `${event.leaderStart} is deleted,`,
    }),
    'elr-kept-removed-replica': event => ({
      issue: 'elr-outlives-replica',
      keys: [keyOf(event)],
      text: `keeps [${event.brokers.join(' ')}] in the ELR, although they are no longer replicas,`,
    }),
    'unassigned-replica-considered': event => ({
      issue: 'last-leader-outlives-replica',
      since: consistentAt.get(keyOf(event)),
      // Without an active controller no partition makes progress.
      keys: [...registrations.keys()],
      text:
        `resigns as active controller, because its election for ${keyOf(event)} fails at broker ${event.broker}, ` +
        'which is no longer a replica,',
    }),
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
