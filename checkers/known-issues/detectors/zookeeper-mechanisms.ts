/** Detects the known issues of ZooKeeper mode's controller and brokers. `text`: a part of a sentence, see `Detection`. */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { brokerPath } from '../../invariants/zookeeper/kafka-znodes.ts'
import { LOSS_OF_COORDINATOR_STATE, RETURN_OF_REPLICAS } from '../harms.ts'
import { type Detection, type Detectors, keyOf, type Until } from '../detector.ts'
import type { PartitionRegistrations } from '../partition-registrations.ts'
import { znodeKey } from '../subjects.ts'
import { ZnodeWrites } from '../znode-writes.ts'
import { topicPath, ZooKeeperPreconditions } from './zookeeper-preconditions.ts'

/** The leader epoch of a StopReplica request for a topic that is being deleted. */
const EPOCH_DURING_DELETE = -2

/** A leader gives up a pending ISR change only when it gets a new leader epoch. */
const UNTIL_NEXT_EPOCH: Until = { 'became-leader': (event, _node, key) => keyOf(event) === key }

export function zookeeperMechanisms(registrations: PartitionRegistrations): Detectors {
  const run = new ZooKeeperPreconditions()
  return { ...run.detectors, ...partitionStateMechanisms(run, registrations), ...znodeMechanisms(run, registrations) }
}

function partitionStateMechanisms(run: ZooKeeperPreconditions, registrations: PartitionRegistrations): Detectors {
  return {
    'stale-replica-joined-isr': event => {
      if (!run.joinsAfterRestart(event)) return undefined
      return {
        issue: 'isr-ignores-broker-epoch',
        // The controller has yet to write the change, and the leader to learn of it.
        until: {
          ...UNTIL_NEXT_EPOCH,
          'isr-committed': (next, _node, key) => keyOf(next) === key && next.isr.includes(event.brokerId),
        },
        keys: [keyOf(event)],
        text: `accepts broker ${event.brokerId} into the ISR for a fetch of its previous incarnation,`,
      }
    },
    'removed-isr-member-passed': (event, node) => {
      if (!run.isReassignedAway(event, node)) return undefined
      return {
        issue: 'removed-replica-stays-in-isr',
        keys: [keyOf(event)],
        text: `commits records without broker ${event.brokerId}, which is no replica any more but still in the ISR,`,
      }
    },
    // The current controller is right to refuse: the topic has been deleted.
    'isr-change-of-unknown-partition': ({ id, index }, node) => {
      const key = registrations.keyById(id, index)
      if (key === undefined) return undefined
      const topic = key.slice(0, key.lastIndexOf('-'))
      if (!run.isNewerThanController({ topic, partition: index }, node)) return undefined
      return {
        issue: 'deposed-controller-refuses-isr',
        until: UNTIL_NEXT_EPOCH,
        keys: [key],
        text: `refuses an ISR change of ${key}: it has been deposed, and does not know this newer partition`,
      }
    },
    'isr-change-met-own-write': (event, node) => {
      if (!run.repeatsState(event, node, 'setData')) return undefined
      return {
        issue: 'alter-partition-meets-own-write',
        until: UNTIL_NEXT_EPOCH,
        keys: [keyOf(event)],
        text:
          `repeats its write of the ISR of ${keyOf(event)} after a lost connection to ZooKeeper: the first attempt ` +
          'has raised the version, so it refuses the change that it has made',
      }
    },
    'partition-creation-met-own-write': (event, node) => {
      if (!run.repeatsState(event, node, 'create')) return undefined
      return {
        issue: 'new-partition-meets-own-write',
        until: UNTIL_NEXT_EPOCH,
        keys: [keyOf(event)],
        text:
          `repeats its creation of the state znode of ${keyOf(event)} after a lost connection to ZooKeeper: it takes ` +
          'NODEEXISTS for a failure, and tells no broker to lead',
      }
    },
  }
}

/** The mechanisms on the znodes of topics, brokers and configs. */
function znodeMechanisms(run: ZooKeeperPreconditions, registrations: PartitionRegistrations): Detectors {
  return {
    'deletion-mark-inherited': ({ topic }, node) => {
      if (!run.followsDisturbedDeletion(topic, node)) return undefined
      return {
        issue: 'deletion-stays-ineligible',
        until: { 'topic-deleted': next => next.topic === topic },
        keys: registrations.keysOfTopic(topic),
        text: `does not begin to delete ${topic}: an earlier topic of that name was marked as ineligible for deletion`,
      }
    },
    'zk-create-topic-met-own-write': ({ topic }, node) => {
      if (!run.repeatsCreation(topic, node)) return undefined
      return {
        issue: 'create-topic-meets-own-write',
        keys: [znodeKey(topicPath(topic))],
        text: `responds that ${topic} exists already, although its own first attempt has created it`,
      }
    },
    'zk-registration-refused': ({ brokerId, owner }, node) =>
      owner !== 'unknown-session' || !run.hasLostRegistration(brokerId, node)
        ? undefined
        : {
            issue: 'KAFKA-14845',
            until: { 'broker-started': next => next.brokerId === brokerId },
            keys: [znodeKey(brokerPath(brokerId)), ...registrations.keysOn(brokerId)],
            text: `gives up its registration: ${brokerPath(brokerId)} belongs to a session of its own that has expired`,
          },
    'zk-update-overwritten': ({ path, topic, ageUs }, node, time) => {
      // The age is by the clock of the writer, which may run slowly.
      const since = Math.max(0, time - 2 * ageUs)
      if (!run.overwrites(path, node, since)) return undefined
      return {
        issue: 'unconditional-znode-write',
        since,
        // Only the response gives it away.
        isSeenLate: true,
        keys: [znodeKey(path), ...(path === topicPath(topic ?? '') ? registrations.keysOfTopic(topic!) : [])],
        text: `loses the change of another writer: it overwrites a version of ${path} that it has not read`,
      }
    },
  }
}

/**
 * Detects stale-topic-config. Default configs mostly do no harm in a trial, so they count only when retention deletes
 * records of an internal topic, which is to be compacted.
 */
export function staleConfigMechanisms(): Detectors {
  /** By host, then by topic: when the running process first found no configs. */
  const missed = new Map<string, Map<string, number>>()
  const writes = new ZnodeWrites()
  /** By host: when it last got a LeaderAndIsr request, after which it reads the configs of new logs. */
  const toldAt = new Map<string, number>()
  /** The configs were written before the topic, and the server of this broker may still lack them. */
  const mayLag = (topic: string, node: string): boolean => {
    const [configs] = writes.of(`/config/topics/${topic}`)
    const [created] = writes.of(topicPath(topic))
    if (configs === undefined || created === undefined || configs.zxid > created.zxid) return false
    return !writes.isVisible(configs, node, toldAt.get(node) ?? Infinity)
  }
  return {
    ...writes.detectors,
    'control-request': ({ api }, node, time) => void (api === 'LeaderAndIsr' && toldAt.set(node, time)),
    'process-started': (_event, node) => void missed.delete(node),
    'zk-topic-config-missed': ({ topic }, node, time) => {
      if (!LOSS_OF_COORDINATOR_STATE.has(topic) || !mayLag(topic, node)) return
      const topics = missed.get(node) ?? new Map<string, number>()
      if (!topics.has(topic)) missed.set(node, topics.set(topic, time))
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
  /** By host: the requests that its running process has handled. */
  const handled = new Map<string, ObservationOf<'control-request'>[]>()
  return {
    'process-started': (_event, node) => void handled.delete(node),
    'control-request': (event, node) => {
      const keys = setBack(event, node)
      const earlier = handled.get(node) ?? []
      const isLate = event.isLate && earlier.some(one => supersedes(one, event))
      earlier.push(event)
      handled.set(node, earlier)
      if (!isLate) return undefined
      const text = `handles an old copy of a ${event.api} request after later requests of the controller,`
      const harms = event.api === 'UpdateMetadata' ? {} : { alsoCauses: RETURN_OF_REPLICAS }
      return { issue: 'late-control-request', keys, text, until: untilToldAgain(event, node), ...harms }
    },
  }
}

/**
 * A controller sends a broker one request at a time. It goes on to the next only when a copy of the request has got a
 * response, or when the broker has registered again. Any other reordering is not this issue.
 */
function supersedes(handled: ObservationOf<'control-request'>, late: ObservationOf<'control-request'>): boolean {
  if (handled.controllerEpoch !== late.controllerEpoch) return false
  if (handled.brokerEpoch !== late.brokerEpoch) return handled.brokerEpoch > late.brokerEpoch
  const content = ({ api, partitions, brokers }: typeof late): string => JSON.stringify([api, partitions, brokers])
  return content(handled) === content(late)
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
 * counts only if the replica has come back with a shorter log than it had. A controller that has seen the broker fail
 * must have taken it out of any larger ISR.
 */
export function lastReplicaMechanisms(): Detectors {
  /** By partition. */
  const isrs = new Map<string, readonly number[]>()
  /** The controllers whose failover is not complete. */
  const takingOver = new Set<string>()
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
    'partition-registered': event => void (logs.size > 0 && isrs.set(keyOf(event), event.isr)),
    'controller-active': (_event, node) => void takingOver.add(node),
    'controller-ready': (_event, node) => void takingOver.delete(node),
    'unclean-replica-trusted': (event, node): Detection | undefined => {
      const isr = isrs.get(keyOf(event)) ?? []
      if (!isr.includes(event.brokerId) || (isr.length > 1 && !takingOver.has(node))) return undefined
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
