/**
 * Detects known issues of the KRaft controller, in elections and in the eligible leader replicas (ELR, KIP-966).
 * `issue`: the switch (`--fix`) that corrects the behaviour. `text`: a part of a sentence, see `Detection`.
 */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { type Detection, type Detectors, type InPartition, keyOf, type Until } from '../detector.ts'
import type { MinIsrChanges } from '../min-isr-changes.ts'
import type { PartitionRegistrations } from '../partition-registrations.ts'

type Registered = ObservationOf<'partition-registered'>

export function controllerMechanisms(registrations: PartitionRegistrations, minIsr: MinIsrChanges): Detectors {
  /** By controller and partition, because a deposed controller may still register changes. */
  const registered = new Map<string, Registered>()
  /** By partition: its last registration before the change that left a last known leader who is no replica. */
  const consistentAt = new Map<string, number>()
  return {
    ...lateHeartbeats(registrations),
    'partition-registered': (event, node, time) => {
      const key = keyOf(event)
      const before = registered.get(`${node} ${key}`)
      registered.set(`${node} ${key}`, event)
      if (event.lastKnownElr.every(broker => event.replicas.includes(broker))) consistentAt.set(key, time)
      if (before === undefined) return undefined
      const change = minIsr.latest(event.topic)
      const isCleared = change?.node === node && change.time === time && losesNeededElr(before, event, change.value)
      return isCleared ? clearedElr(event, registrations) : removedReplicaInElr(before, event)
    },
    'unassigned-replica-considered': (event, node) => {
      const partition = registered.get(`${node} ${keyOf(event)}`)
      if (!partition?.lastKnownElr.includes(event.broker) || partition.replicas.includes(event.broker)) return undefined
      return {
        issue: 'last-leader-outlives-replica',
        until: {
          'became-leader': next =>
            keyOf(next) === keyOf(event) && next.leaderEpoch >= registrations.leaderEpochOf(next),
        },
        since: consistentAt.get(keyOf(event)),
        // Without an active controller no partition makes progress.
        keys: [...registrations.keys()],
        text:
          `resigns as active controller, because its election for ${keyOf(event)} fails at broker ${event.broker}, ` +
          'which is no longer a replica,',
      }
    },
  }
}

/** A partition needs its ELR if it has no leader, or if its ISR is too small to commit records. */
function losesNeededElr(before: Registered, after: Registered, minIsr: number): boolean {
  if (after.elr.length + after.lastKnownElr.length > 0 || after.isr.join() !== before.isr.join()) return false
  if (after.leader < 0) return before.elr.length + before.lastKnownElr.length > 0
  return before.elr.length > 0 && after.isr.length < Math.min(minIsr, after.replicas.length)
}

function clearedElr(partition: InPartition, registrations: PartitionRegistrations): Detection {
  return {
    issue: 'elr-cleared-without-leader',
    until: untilIsrHasGrown(partition, registrations),
    keys: [keyOf(partition)],
    text: 'clears the ELR of a partition whose ISR is too small, because min.insync.replicas has changed,',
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

/** The controller changes the ELR, and keeps a former member of the ISR or ELR in it that is no replica. */
function removedReplicaInElr(before: Registered, after: Registered): Detection | undefined {
  const brokers = after.elr.filter(
    id => !after.replicas.includes(id) && (before.isr.includes(id) || before.elr.includes(id)),
  )
  if (brokers.length === 0 || after.elr.join() === before.elr.join()) return undefined
  return {
    issue: 'elr-outlives-replica',
    until: {
      'partition-registered': (next, _node, key) =>
        keyOf(next) === key && next.leader >= 0 && !brokers.some(id => next.elr.includes(id)),
    },
    keys: [keyOf(after)],
    text: `keeps [${brokers.join(' ')}] in the ELR, although they are no longer replicas,`,
  }
}

/** The issue needs a broker that has begun a controlled shutdown in the broker epoch that is unfenced again. */
function lateHeartbeats(registrations: PartitionRegistrations): Detectors {
  /** By broker: the latest epoch in which it was unfenced. */
  const epochs = new Map<number, number>()
  /** `brokerId brokerEpoch` */
  const shutDown = new Set<string>()
  return {
    'broker-unfenced': ({ brokerId, brokerEpoch }) =>
      void epochs.set(brokerId, Math.max(brokerEpoch, epochs.get(brokerId) ?? -1)),
    'controlled-shutdown': ({ brokerId }) => void shutDown.add(`${brokerId} ${epochs.get(brokerId)}`),
    'unfenced-after-shutdown': ({ brokerId, brokerEpoch }) => {
      if (!shutDown.has(`${brokerId} ${brokerEpoch}`)) return undefined
      return {
        issue: 'late-heartbeat-unfences',
        until: { 'broker-unfenced': next => next.brokerId === brokerId && next.brokerEpoch > brokerEpoch },
        // The controller may elect the stopping broker as the leader of any partition.
        keys: registrations.keys(),
        text: `unfences broker ${brokerId} because of a heartbeat from before its shutdown, and may elect it,`,
      }
    },
  }
}

/**
 * The issue needs a broker that has restarted, and a registration of another incarnation after its own, before it was
 * ever unfenced. The controller reports only new incarnations, and the running process is the latest, so that request
 * was late.
 */
export function lateRegistrations(registrations: PartitionRegistrations): Detectors {
  /** By host. */
  const starts = new Map<string, number>()
  /** By broker: the epochs of its registrations. */
  const epochs = new Map<number, number[]>()
  /** `brokerId brokerEpoch` */
  const unfenced = new Set<string>()
  return {
    'broker-unfenced': ({ brokerId, brokerEpoch }) => void unfenced.add(`${brokerId} ${brokerEpoch}`),
    'process-started': (_event, node) => void starts.set(node, (starts.get(node) ?? 0) + 1),
    'broker-registered': ({ brokerId, brokerEpoch }) =>
      void epochs.set(brokerId, [...(epochs.get(brokerId) ?? []), brokerEpoch]),
    'broker-epoch-refused': ({ brokerId, brokerEpoch }, node) => {
      const known = epochs.get(brokerId) ?? []
      const isReplaced = known.includes(brokerEpoch) && known.at(-1)! > brokerEpoch
      if (!isReplaced || unfenced.has(`${brokerId} ${brokerEpoch}`) || (starts.get(node) ?? 0) < 2) return undefined
      return {
        issue: 'late-registration-replaces',
        until: { 'broker-unfenced': next => next.brokerId === brokerId && next.brokerEpoch > brokerEpoch },
        // Any partition may need the broker, if only for its coordinator.
        keys: registrations.keys(),
        text: 'stays fenced, because a late registration of its previous process has replaced its own,',
      }
    },
  }
}
