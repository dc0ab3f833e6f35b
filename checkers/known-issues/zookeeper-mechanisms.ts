/** Detects the known issues of ZooKeeper mode's controller and brokers. `text`: a part of a sentence, see `Detection`. */
import type { ObservationOf } from '../../src/sim-api/observation.ts'
import { brokerPath } from '../invariants/zookeeper/kafka-znodes.ts'
import { LOSS_OF_COORDINATOR_STATE, RETURN_OF_REPLICAS } from './harms.ts'
import { type Detection, type Detectors, keyOf, type Until } from './detector.ts'
import type { PartitionRegistrations } from './partition-registrations.ts'
import { znodeKey } from './subjects.ts'

/** The leader epoch of a StopReplica request for a topic that is being deleted. */
const EPOCH_DURING_DELETE = -2

/** A leader gives up a pending ISR change only when it gets a new leader epoch. */
const UNTIL_NEXT_EPOCH: Until = { 'became-leader': (event, _node, key) => keyOf(event) === key }

const INCOMPLETE_ISR_MEMBERS: Detectors = {
  'stale-replica-joined-isr': event => ({
    issue: 'isr-ignores-broker-epoch',
    // The controller has yet to write the change, and the leader to learn of it.
    until: {
      ...UNTIL_NEXT_EPOCH,
      'isr-committed': (next, _node, key) => keyOf(next) === key && next.isr.includes(event.brokerId),
    },
    keys: [keyOf(event)],
    text: `accepts broker ${event.brokerId} into the ISR for a fetch of its previous incarnation,`,
  }),
  'removed-isr-member-passed': event => ({
    issue: 'removed-replica-stays-in-isr',
    keys: [keyOf(event)],
    text: `commits records without broker ${event.brokerId}, which is no replica any more but still in the ISR,`,
  }),
}

export function zookeeperMechanisms(registrations: PartitionRegistrations): Detectors {
  let controllerEpoch = 0
  return {
    ...INCOMPLETE_ISR_MEMBERS,
    'controller-active': ({ epoch }) => void (controllerEpoch = Math.max(controllerEpoch, epoch)),
    // The current controller is right to refuse: the topic has been deleted.
    'isr-change-of-unknown-partition': ({ id, index, epoch }) => {
      const key = epoch < controllerEpoch ? registrations.keyById(id, index) : undefined
      if (key === undefined) return undefined
      return {
        issue: 'deposed-controller-refuses-isr',
        until: UNTIL_NEXT_EPOCH,
        keys: [key],
        text: `refuses an ISR change of ${key}: it has been deposed, and does not know this newer partition`,
      }
    },
    'isr-change-met-own-write': event => ({
      issue: 'alter-partition-meets-own-write',
      until: UNTIL_NEXT_EPOCH,
      keys: [keyOf(event)],
      text:
        `repeats its write of the ISR of ${keyOf(event)} after a lost connection to ZooKeeper: the first attempt has ` +
        'raised the version, so it refuses the change that it has made',
    }),
    'partition-creation-met-own-write': event => ({
      issue: 'new-partition-meets-own-write',
      until: UNTIL_NEXT_EPOCH,
      keys: [keyOf(event)],
      text:
        `repeats its creation of the state znode of ${keyOf(event)} after a lost connection to ZooKeeper: it takes ` +
        'NODEEXISTS for a failure, and tells no broker to lead',
    }),
    'deletion-mark-inherited': ({ topic }) => ({
      issue: 'deletion-stays-ineligible',
      until: { 'topic-deleted': next => next.topic === topic },
      keys: registrations.keysOfTopic(topic),
      text: `does not begin to delete ${topic}: an earlier topic of that name was marked as ineligible for deletion`,
    }),
    'zk-create-topic-met-own-write': ({ topic }) => ({
      issue: 'create-topic-meets-own-write',
      keys: [znodeKey(`/brokers/topics/${topic}`)],
      text: `responds that ${topic} exists already, although its own first attempt has created it`,
    }),
    'zk-registration-refused': ({ brokerId, owner }) =>
      owner !== 'unknown-session'
        ? undefined
        : {
            issue: 'KAFKA-14845',
            until: { 'broker-started': next => next.brokerId === brokerId },
            keys: [znodeKey(brokerPath(brokerId)), ...registrations.keysOn(brokerId)],
            text: `gives up its registration: ${brokerPath(brokerId)} belongs to a session of its own that has expired`,
          },
    'zk-update-overwritten': ({ path, topic, ageUs }, _node, time) => ({
      issue: 'unconditional-znode-write',
      // Only the response gives it away. The age is by the clock of the writer, which may run slowly.
      since: Math.max(0, time - 2 * ageUs),
      isSeenLate: true,
      keys: [znodeKey(path), ...(path === `/brokers/topics/${topic}` ? registrations.keysOfTopic(topic!) : [])],
      text: `loses the change of another writer: it overwrites a version of ${path} that it has not read`,
    }),
  }
}

/**
 * Detects stale-topic-config. Default configs mostly do no harm in a trial, so they count only when retention deletes
 * records of an internal topic, which is to be compacted.
 */
export function staleConfigMechanisms(): Detectors {
  /** By host, then by topic: when the running process first found no configs. */
  const missed = new Map<string, Map<string, number>>()
  return {
    'process-started': (_event, node) => void missed.delete(node),
    'zk-topic-config-missed': ({ topic }, node, time) => {
      const topics = missed.get(node) ?? new Map<string, number>()
      if (LOSS_OF_COORDINATOR_STATE.has(topic) && !topics.has(topic)) missed.set(node, topics.set(topic, time))
    },
    'log-start': (event, node): Detection | undefined => {
      const since = missed.get(node)?.get(event.topic)
      if (since === undefined || !event.reason.startsWith('retention-')) return undefined
      return {
        issue: 'stale-topic-config',
        keys: [keyOf(event)],
        since,
        affectsCoordinator: true,
        coordinatorTopic: event.topic,
        text:
          `deletes the records of ${keyOf(event)} below offset ${event.offset} by retention: its ZooKeeper server ` +
          'did not have the configs of the topic yet when it created the log',
      }
    },
  }
}

/**
 * Detects late-control-request. Most late copies change nothing, and brokers must ignore an old StopReplica by its
 * leader epoch, so a copy counts only for what it sets back and no epoch protects.
 */
export function lateRequestMechanisms(registrations: PartitionRegistrations): Detectors {
  /** By `host api topic-partition`, and by host for the live brokers: what the last request has said. */
  const told = new Map<string, string>()
  const isChange = (subject: string, content: string): boolean => {
    const before = told.get(subject)
    told.set(subject, content)
    return before !== content
  }
  const setBack = (event: ObservationOf<'control-request'>, node: string): readonly string[] => {
    const { api, partitions, brokers } = event
    const changed = partitions.filter(one =>
      api === 'UpdateMetadata'
        ? isChange(`${node} cache ${keyOf(one)}`, `${one.leader} ${one.leaderEpoch}`)
        : isChange(`${node} log ${keyOf(one)}`, one.deletes === true ? 'deleted' : 'kept') &&
          (api === 'LeaderAndIsr' || one.leaderEpoch === EPOCH_DURING_DELETE),
    )
    // A broker follows no leader, and takes no follower into an ISR, that is not among the live brokers of its cache.
    const hasOtherBrokers = brokers !== undefined && isChange(node, brokers.toSorted((a, b) => a - b).join())
    return event.isLate && hasOtherBrokers ? [...registrations.keys()] : changed.map(keyOf)
  }
  return {
    'control-request': (event, node) => {
      const keys = setBack(event, node)
      if (!event.isLate) return undefined
      const text = `handles an old copy of a ${event.api} request after later requests of the controller,`
      const harms = event.api === 'UpdateMetadata' ? {} : { alsoCauses: RETURN_OF_REPLICAS }
      return { issue: 'late-control-request', keys, text, until: untilToldAgain(event, node), ...harms }
    },
  }
}

/**
 * Until the controller tells the broker about the partition again, in a request that repairs the same state. A role
 * that arrives while the metadata cache is wrong may be applied wrongly, too, and then only the next role repairs it.
 */
function untilToldAgain(late: ObservationOf<'control-request'>, broker: string): Until {
  const repairedCaches = new Set<string>()
  const wrongRoles = new Set<string>()
  return {
    'control-request': ({ api, isLate, partitions }, node, key) => {
      if (node !== broker || isLate || !partitions.some(one => keyOf(one) === key)) return false
      if (late.api !== 'UpdateMetadata') return api !== 'UpdateMetadata'
      if (api === 'UpdateMetadata') repairedCaches.add(key)
      else if (repairedCaches.has(key)) wrongRoles.delete(key)
      else wrongRoles.add(key)
      return repairedCaches.has(key) && !wrongRoles.has(key)
    },
  }
}

/**
 * Detects last-replica-standing. The controller trusts a replica after most crashes of a last ISR member, so that
 * counts only if the replica has come back with a shorter log than it had.
 */
export function lastReplicaMechanisms(): Detectors {
  const hosts = new Map<number, string>()
  /** By host, then by partition: where the log ended at its last change, and what the running process has found. */
  const logs = new Map<string, Map<string, { had: number; has: number }>>()
  const changed = (node: string, key: string, end: number): void =>
    void logs.get(node)?.set(key, { had: end, has: end })
  return {
    'broker-started': (event, node) => void hosts.set(event.brokerId, node),
    // Only ZooKeeper mode pays for following the logs.
    'zk-session-state': (_event, node) => void (logs.has(node) || logs.set(node, new Map())),
    'process-started': (_event, node) => logs.get(node)?.forEach(log => void (log.has = 0)),
    'log-append': (event, node) => void (logs.size > 0 && changed(node, keyOf(event), event.batch.lastOffset + 1)),
    'log-truncate': (event, node) => changed(node, keyOf(event), event.endOffset),
    'log-deleted': (event, node) => changed(node, keyOf(event), 0),
    'log-loaded': (event, node) => {
      const log = logs.get(node)?.get(keyOf(event))
      if (log !== undefined) log.has = event.endOffset
    },
    'unclean-replica-trusted': (event): Detection | undefined => {
      const host = hosts.get(event.brokerId) ?? ''
      const log = logs.get(host)?.get(keyOf(event))
      if (log === undefined || log.has >= log.had) return undefined
      return {
        issue: 'last-replica-standing',
        offsets: [log.has, log.had],
        keys: [keyOf(event)],
        text:
          `keeps ${host} in the ISR of ${keyOf(event)}: as controller it cannot know that this log now ends at ` +
          `offset ${log.has} instead of ${log.had}`,
      }
    },
  }
}
