/** Fault sequences for topic changes in ZooKeeper mode: the controller fails during a change, or two changes race. */
import type { Micros } from '../../../base/time.ts'
import { brokersOf } from '../../../config/cluster.ts'
import type { TopicSpec } from '../../../config/workload.ts'
import type { Trigger } from '../../../nemesis/fault.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import { OTHER_END, type ZooKeeperChain } from './zookeeper-chain.ts'

/** The time between admin requests, which is enough for a topic change in a healthy cluster. */
const STEP_US: Micros = 350_000

/** Creates an empty topic that no workload uses. It has at most two replicas, so that it can be reassigned. */
export function createSideTopic(chain: ZooKeeperChain): TopicSpec {
  const replicationFactor = Math.min(chain.oneOf([1, 2, 2]), brokersOf(chain.bounds.cluster).length)
  const spec = { name: 'side', partitions: chain.oneOf([1, 2]), replicationFactor, configs: {} }
  chain.request(0, { f: 'create-topic', spec })
  return spec
}

const brokerIds = (chain: ZooKeeperChain): number[] => brokersOf(chain.bounds.cluster).map(({ nodeId }) => nodeId)

/** Starts a topic change, and returns a trigger that fires when the controller has done part of it. */
function amidChange(chain: ZooKeeperChain): Trigger {
  const topic = createSideTopic(chain).name
  const change = chain.oneOf(['creation', 'deletion', 'deletion', 'reassignment', 'reassignment'])
  if (change === 'deletion') chain.request(STEP_US, { f: 'delete-topic', topic })
  if (change === 'reassignment') {
    const replicas = brokerIds(chain).slice(chain.oneOf([0, 1]) - 3)
    chain.request(STEP_US, { f: 'reassign', topic, partition: 0, replicas })
  }
  chain.mark({ at: chain.start.at + (change === 'creation' ? 0 : STEP_US) })
  return {
    ...chain.next(
      chain.oneOf([
        { kind: 'zk-proposed', path: `/${topic}` },
        { kind: 'zk-committed', path: `/${topic}` },
      ]),
    ),
    nth: chain.oneOf([1, 1, 2, 2, 3, 4, 6]),
  }
}

export function failoverAmidChange(chain: ZooKeeperChain): void {
  chain.failOver(amidChange(chain))
}

/** New replicas cannot catch up for a while, and the reassignment is cancelled, or replaced by another. */
export function stalledReassignment(chain: ZooKeeperChain): void {
  const { topics, cluster } = chain.bounds
  const ids = brokerIds(chain)
  const { replicationFactor } = topics.find(({ name }) => name === chain.focus.topic)!
  const where = replicationFactor < ids.length ? chain.focus : { topic: createSideTopic(chain).name, partition: 0 }
  const count = where === chain.focus ? replicationFactor : Math.min(3, ids.length)
  const from = (first: number): number[] => [...ids, ...ids].slice(first, first + count)
  chain.request(STEP_US, { f: 'reassign', ...where, replicas: from(ids.indexOf(chain.oneOf(ids))) })
  const durationUs = chain.sessions(0.8)
  // Each new replica is added by an AlterPartition request, which the leader sends again only after its timeout.
  const target = { role: 'leader', pick: 0, ...where } as const
  const held = { isSender: true, peers: 'controllers', apiKeys: [ApiKey.AlterPartition], isResponse: false } as const
  chain.add({ at: chain.start.at + STEP_US }, { kind: 'hold-message', target, ...held, durationUs })
  const replicas = chain.isDrawn(70) ? null : from(brokersOf(cluster).length - 1)
  chain.request(STEP_US + chain.sessions(0.2, 0.6), { f: 'reassign', ...where, replicas })
}

/** Delays a StopReplica request that the second admin request causes, so that it arrives again after the third. */
function delayStopReplica(chain: ZooKeeperChain): void {
  chain.mark({ at: chain.start.at + STEP_US })
  const sent = { ...chain.next({ kind: 'request-sent', apiKey: ApiKey.StopReplica }), nth: chain.oneOf([1, 2]) }
  // The admin client keeps its connection, or its third request would wait for a timeout.
  chain.add(sent, { kind: 'break', target: OTHER_END, peers: 'brokers', lateUs: 2 * STEP_US })
}

/** A broker gets the request to delete its replica twice, the second time when the topic has been created again. */
export function lateDeletion(chain: ZooKeeperChain): void {
  const spec = createSideTopic(chain)
  chain.request(STEP_US, { f: 'delete-topic', topic: spec.name })
  chain.request(2 * STEP_US, { f: 'create-topic', spec })
  delayStopReplica(chain)
}

/** A broker gets the request to stop its replica twice, the second time when the replica has moved away and back. */
export function lateStopReplica(chain: ZooKeeperChain): void {
  const ids = brokerIds(chain)
  const { replicationFactor } = chain.bounds.topics.find(({ name }) => name === chain.focus.topic)!
  const home = ids.slice(0, replicationFactor)
  // Without a broker to take the place of the last, at least two replicas must remain.
  const away = [...home.slice(0, -1), ...ids.slice(replicationFactor, replicationFactor + 1)]
  if (away.length < Math.min(2, replicationFactor)) return lateDeletion(chain)
  for (const [step, replicas] of [home, away, home].entries())
    chain.request(step * STEP_US, { f: 'reassign', ...chain.focus, replicas })
  delayStopReplica(chain)
}

/** Two admin clients change one topic concurrently. Each change is a read-modify-write of the whole znode. */
export function concurrentChanges(chain: ZooKeeperChain): void {
  const { name: topic, partitions } = createSideTopic(chain)
  // This warms up the second client, whose change would otherwise wait for connections and metadata.
  chain.request(0, { f: 'list-offsets', ...chain.focus, which: 'earliest' }, 1)
  const isOfConfigs = chain.isDrawn(70)
  if (isOfConfigs) {
    chain.request(STEP_US, { f: 'alter-config', topic, name: 'segment.ms', value: '700' })
    chain.request(STEP_US, { f: 'alter-config', topic, name: 'segment.bytes', value: '900' }, 1)
  } else {
    chain.request(STEP_US, { f: 'reassign', topic, partition: 0, replicas: brokerIds(chain).slice(-3) })
    chain.request(STEP_US, { f: 'create-partitions', topic, count: partitions + 1 }, 1)
  }
  // Writes take longer, so that both requests read before either has written.
  const slow = { extraUs: chain.duration(10, 30), durationUs: STEP_US }
  chain.add({ at: chain.start.at + STEP_US }, { kind: 'slow', target: { role: 'ensemble-leader', pick: 0 }, ...slow })
}
