/**
 * The preconditions of the known issues of ZooKeeper mode. A mark of a broker or controller says only where to look:
 * a bug of the simulated cluster could publish it too, so each method checks it against znodes, sessions and roles.
 */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { brokerPath } from '../../invariants/zookeeper/kafka-znodes.ts'
import { type Detectors, type InPartition, keyOf } from '../detector.ts'
import { type ZnodeWrite, ZnodeWrites } from '../znode-writes.ts'

interface TopicJson {
  readonly topic_id?: string
  readonly partitions?: Readonly<Record<number, readonly number[]>>
  readonly removing_replicas?: Readonly<Record<number, readonly number[]>>
}

interface StateJson {
  readonly leader_epoch?: number
  readonly controller_epoch?: number
}

/** What a host has done since it last became the controller. */
interface Term {
  readonly epoch: number
  /** By name: the id of the topic whose deletion it has begun. */
  readonly deletions: Map<string, string>
  /** By name: the id of the topic during whose deletion a broker or a log directory failed. */
  readonly disturbed: Map<string, string>
}

export const topicPath = (topic: string): string => `/brokers/topics/${topic}`
const statePath = ({ topic, partition }: InPartition): string => `${topicPath(topic)}/partitions/${partition}/state`
const parse = <T>(write: ZnodeWrite | undefined): Partial<T> => JSON.parse(write?.data ?? 'null') ?? {}

export class ZooKeeperPreconditions {
  private readonly writes = new ZnodeWrites()
  /** By host. */
  private readonly terms = new Map<string, Term>()
  /** By host and partition: the epoch in which it last became the leader. */
  private readonly leaderEpochs = new Map<string, number>()
  /** By host: when an event of its controller thread last failed. */
  private readonly failedAt = new Map<string, number>()
  /** Each partition and broker that a leader has proposed for the ISR. */
  private readonly proposed = new Set<string>()

  readonly detectors: Detectors = {
    ...this.writes.detectors,
    'controller-active': ({ epoch }, node) =>
      void this.terms.set(node, { epoch, deletions: new Map(), disturbed: new Map() }),
    'controller-event-failed': (_event, node, time) => void this.failedAt.set(node, time),
    'topic-deleted': ({ topic, topicId }, node) => void this.terms.get(node)?.deletions.set(topic, topicId),
    'broker-fenced': () => this.disturbDeletions(),
    'replica-offline': () => this.disturbDeletions(),
    'became-leader': (event, node) => void this.leaderEpochs.set(`${node} ${keyOf(event)}`, event.leaderEpoch),
    'isr-proposed': event => {
      for (const id of event.isr) if (!event.committed.includes(id)) this.proposed.add(`${keyOf(event)} ${id}`)
    },
  }

  /** A leader has proposed the broker, and the process that registered in `brokerEpoch` has stopped since. */
  joinsAfterRestart(event: ObservationOf<'stale-replica-joined-isr'>): boolean {
    const registration = this.writes.of(brokerPath(event.brokerId)).find(({ zxid }) => zxid === event.brokerEpoch)
    return registration?.session?.isRunning === false && this.proposed.has(`${keyOf(event)} ${event.brokerId}`)
  }

  /** The broker is no target replica in an assignment that was in force during or after the epoch of this leader. */
  isReassignedAway(event: ObservationOf<'removed-isr-member-passed'>, leader: string): boolean {
    const epoch = this.leaderEpochs.get(`${leader} ${keyOf(event)}`)
    const began = this.statesOf(event).find(write => parse<StateJson>(write).leader_epoch === epoch)
    if (began === undefined) return false
    const assignments = this.writes.of(topicPath(event.topic))
    const inForce = assignments.findLastIndex(({ zxid }) => zxid < began.zxid)
    return assignments.slice(inForce).some(write => {
      const { partitions, removing_replicas: removing } = parse<TopicJson>(write)
      const isReplica = partitions?.[event.partition]?.includes(event.brokerId)
      return isReplica === false || removing?.[event.partition]?.includes(event.brokerId) === true
    })
  }

  /** A later controller than `host` has taken over, and `host` has never had a response that shows the partition. */
  isNewerThanController(partition: InPartition, host: string): boolean {
    const epoch = this.terms.get(host)?.epoch ?? Infinity
    const isDeposed = [...this.terms.values()].some(term => term.epoch > epoch)
    const createdIn = parse<StateJson>(this.statesOf(partition)[0]).controller_epoch ?? -1
    return isDeposed && (createdIn > epoch || this.repeatsState(partition, host, 'create'))
  }

  repeatsState(partition: InPartition, host: string, op: ZnodeWrite['op']): boolean {
    return this.writes.repeatedBy(host, statePath(partition))?.op === op
  }

  repeatsCreation(topic: string, host: string): boolean {
    return this.writes.repeatedBy(host, topicPath(topic))?.op === 'create'
  }

  /**
   * A session of this process has registered and expired, and the response was lost: the process has repeated the
   * write, or the event of its controller thread has failed while it waited for a connection.
   */
  hasLostRegistration(brokerId: number, host: string): boolean {
    const write = this.writes.lastBy(host, brokerPath(brokerId))
    if (write?.session?.hasExpired !== true) return false
    return this.writes.repeatedBy(host, brokerPath(brokerId)) === write || (this.failedAt.get(host) ?? -1) >= write.time
  }

  /** This controller has deleted an earlier topic of the name, and a replica may have failed meanwhile. */
  followsDisturbedDeletion(topic: string, host: string): boolean {
    const earlier = this.terms.get(host)?.disturbed.get(topic)
    return earlier !== undefined && earlier !== this.topicIdOf(topic)
  }

  /** Since `began`, the host has replaced other data in the znode, which its read need not have shown. */
  overwrites(path: string, host: string, began: number): boolean {
    const own = this.writes.lastBy(host, path)
    if (own === undefined || own.time < began) return false
    const replaced = this.writes.of(path).findLast(({ zxid, data }) => zxid < own.zxid && data !== own.data)
    if (replaced === undefined) return false
    // An assignment may be read long before its update begins: the controller keeps it in memory.
    return !path.startsWith('/config/') || !this.writes.isVisible(replaced, host, began)
  }

  private disturbDeletions(): void {
    for (const { deletions, disturbed } of this.terms.values())
      for (const [topic, topicId] of deletions) if (this.topicIdOf(topic) === topicId) disturbed.set(topic, topicId)
  }

  private topicIdOf(topic: string): string | undefined {
    return parse<TopicJson>(this.writes.of(topicPath(topic)).at(-1)).topic_id
  }

  /** The writes of the partition's state since its znode was last created. */
  private statesOf(partition: InPartition): readonly ZnodeWrite[] {
    const writes = this.writes.of(statePath(partition))
    return writes.slice(writes.findLastIndex(({ op }) => op === 'create'))
  }
}
