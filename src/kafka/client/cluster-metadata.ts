/**
 * A client's view of the cluster: brokers, topics, leaders (Metadata, MetadataSnapshot, NetworkClient's updater).
 *
 * One task requests the topics of interest when the metadata is old, when a part of the client found it stale, and at
 * once for new topics. After failures and responses without changes, it backs off exponentially. If no known broker can
 * be reached, the requests go to the bootstrap servers (KIP-899).
 *
 * Unlike Kafka, requests never allow auto-creation of topics. They name all topics of interest, or request all topics
 * of the cluster (`addAll`).
 */
import { below } from '../../base/random.ts'
import { msToUs } from '../../base/time.ts'
import { Future } from '../../base/task.ts'
import type { Task } from '../../base/task.ts'
import type { Micros, Millis } from '../../base/time.ts'
import { BROKER_PORT } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import { ApiKey } from '../protocol/api-keys.ts'
import type { MetadataRequest, MetadataResponse } from '../protocol/generated/types.ts'
import type { Draft } from '../protocol/codec.ts'
import { ZERO_UUID } from '../protocol/uuid.ts'
import { Backoff } from './backoff.ts'
import type { BrokerRpc } from './broker-rpc.ts'
import { KnownTopics } from './known-topics.ts'
import type { KnownPartition, KnownTopic } from './known-topics.ts'
import { Turns } from './turns.ts'
import { Wakeup } from './wakeup.ts'

export interface BrokerNode {
  readonly id: number
  readonly host: string
  readonly port: number
  readonly rack: string | null
}

export interface PartitionLeaderAndEpoch {
  /** undefined: the partition has no leader, or the leader's address is not known. */
  readonly node: BrokerNode | undefined
  /** -1: not known. */
  readonly epoch: number
}

export interface MetadataConfig {
  readonly bootstrapServers: readonly string[]
  readonly metadataMaxAgeMs: Millis
  readonly retryBackoffMs: Millis
  readonly retryBackoffMaxMs: Millis
  readonly reconnectBackoffMs: Millis
}

export class ClusterMetadata {
  /** Rises with every response that contains brokers. */
  updateVersion = 0
  controllerId = -1

  private readonly env: Env
  private readonly rpc: BrokerRpc
  private readonly config: MetadataConfig
  private readonly backoff: Backoff
  private readonly bootstrap: readonly BrokerNode[]
  private readonly wakeup: Wakeup
  private readonly listeners: (() => void)[] = []
  private waiting: Future<void>[] = []
  private readonly interest = new Set<string>()
  private wantsAllTopics = false
  private interestVersion = 0

  private nodesById = new Map<number, BrokerNode>()
  private readonly topics = new KnownTopics()

  private needsUpdate = true
  /** Time of the last response or failure, from which the backoff counts; -Infinity: request without a backoff. */
  private lastRefresh: Micros = -Infinity
  private lastSuccess: Micros = -Infinity
  private failures = 0
  /** Number of successive responses that changed nothing; it determines the backoff. */
  private equivalentAnswers = 0
  private picks = 0
  private pendingCalls = 0
  private isClosed = false

  constructor(env: Env, rpc: BrokerRpc, config: MetadataConfig) {
    this.env = env
    this.rpc = rpc
    this.config = config
    this.backoff = new Backoff(env, 'metadata-backoff', config.retryBackoffMs, config.retryBackoffMaxMs)
    // Negative ids, as in Kafka: the client does not know yet which broker has this address.
    this.bootstrap = config.bootstrapServers.map((host, index) => ({
      id: -1 - index,
      host,
      port: BROKER_PORT,
      rack: null,
    }))
    this.wakeup = new Wakeup(env)
  }

  start(): void {
    this.env.spawn('client-metadata', this.run())
  }

  close(): void {
    this.isClosed = true
    this.wakeup.wake()
  }

  /**
   * The listener runs after every response, and also after a failed request, because its connection may be free
   * again.
   */
  onUpdate(listener: () => void): void {
    this.listeners.push(listener)
  }

  /** Completes after the next response or failed request, or after `delay`. */
  nextUpdate(delay: Micros): Future<void> {
    const future = new Future<void>()
    const timer = this.env.timer(delay, () => future.complete())
    this.waiting.push(future)
    future.onSettled(() => timer.cancel())
    return future
  }

  /** Includes the topic in all requests from now on; a new topic is requested at once. */
  add(topic: string): void {
    if (this.interest.has(topic)) return
    this.interest.add(topic)
    this.interestVersion++
    this.needsUpdate = true
    this.equivalentAnswers = 0
    this.lastRefresh = -Infinity
    this.wakeup.wake()
  }

  /** Requests all topics from now on, for subscriptions by pattern. */
  addAll(): void {
    if (this.wantsAllTopics) return
    this.wantsAllTopics = true
    this.interestVersion++
    this.needsUpdate = true
    this.equivalentAnswers = 0
    this.lastRefresh = -Infinity
    this.wakeup.wake()
  }

  /** True when no update is needed: the last response was complete, and no part of the client has requested another. */
  get isFresh(): boolean {
    return !this.needsUpdate
  }

  /** The topics that the last response described. */
  get knownTopics(): Iterable<string> {
    return this.topics.all
  }

  requestUpdate(): void {
    if (this.needsUpdate) return
    this.needsUpdate = true
    this.wakeup.wake()
  }

  get brokers(): Iterable<BrokerNode> {
    return this.nodesById.values()
  }

  node(id: number): BrokerNode | undefined {
    return this.nodesById.get(id)
  }

  topic(name: string): KnownTopic | undefined {
    return this.topics.topic(name)
  }

  topicId(name: string): string {
    return this.topics.topic(name)?.id ?? ZERO_UUID
  }

  topicName(id: string): string | undefined {
    return this.topics.nameOf(id)
  }

  /** Error of the last response about this topic; NONE when it had none. */
  topicError(name: string): number {
    return this.topics.errorOf(name)
  }

  partition(topic: string, partition: number): KnownPartition | undefined {
    return this.topics.topic(topic)?.partitions[partition]
  }

  /** The leader in the last metadata, even if a newer leader epoch is known; see `currentLeader`. */
  leader(topic: string, partition: number): PartitionLeaderAndEpoch {
    const known = this.partition(topic, partition)
    if (known === undefined) return { node: undefined, epoch: this.topics.lastSeenEpoch(topic, partition) ?? -1 }
    return { node: known.leaderId < 0 ? undefined : this.nodesById.get(known.leaderId), epoch: known.leaderEpoch }
  }

  /**
   * The leader to read from: no node while an epoch newer than that of the metadata is known
   * (Metadata#currentLeader).
   */
  currentLeader(topic: string, partition: number): PartitionLeaderAndEpoch {
    const known = this.leader(topic, partition)
    const lastSeen = this.topics.lastSeenEpoch(topic, partition) ?? -1
    return lastSeen > known.epoch ? { node: undefined, epoch: lastSeen } : known
  }

  /** Partitions with a known leader, ascending. */
  partitionsWithLeader(topic: string): number[] {
    const partitions: number[] = []
    for (const each of this.topics.topic(topic)?.partitions ?? []) {
      if (each !== undefined && this.nodesById.has(each.leaderId)) partitions.push(each.partitionIndex)
    }
    return partitions
  }

  /**
   * Notes a leader epoch from another source than metadata. If it is newer, readers have no leader until an update,
   * requested here, has caught up (Metadata#updateLastSeenEpochIfNewer).
   */
  observeLeaderEpoch(topic: string, partition: number, epoch: number): void {
    if (this.topics.observeEpoch(topic, partition, epoch)) this.requestUpdate()
  }

  /**
   * Takes the new leader from an error response (KIP-951), if the partition is known, the epoch is newer and the
   * leader's address is known. Returns true when it changed the metadata.
   */
  updateLeader(
    topic: string,
    partition: number,
    leaderId: number,
    leaderEpoch: number,
    endpoints: readonly BrokerEndpoint[],
  ): boolean {
    const entry = this.topics.topic(topic)
    const known = entry?.partitions[partition]
    if (entry === undefined || known === undefined || leaderId < 0 || leaderEpoch <= known.leaderEpoch) return false
    const endpoint = endpoints.find(each => each.nodeId === leaderId)
    if (endpoint !== undefined)
      this.nodesById.set(leaderId, { id: leaderId, host: endpoint.host, port: endpoint.port, rack: endpoint.rack })
    if (!this.nodesById.has(leaderId)) return false
    this.topics.setLeader(entry, known, leaderId, leaderEpoch)
    return true
  }

  /**
   * The broker with the fewest requests in flight among those that can take another, preferring live connections; the
   * search begins at a random broker (NetworkClient#leastLoadedNode). Bootstrap servers when no known broker can be
   * reached; undefined when they cannot either.
   */
  leastLoadedNode(): BrokerNode | undefined {
    return this.leastLoadedOf([...this.nodesById.values()]) ?? this.leastLoadedOf(this.bootstrap)
  }

  /** True when no known broker can take a request, and at least one of them throttles this client. */
  get isThrottled(): boolean {
    const { rpc } = this
    const nodes = [...this.nodesById.values()]
    return (
      nodes.some(({ host, port }) => rpc.isReady(host, port) && rpc.backoffLeft(host, port) > 0) &&
      !nodes.some(({ host, port }) => rpc.canSend(host, port))
    )
  }

  /**
   * Sleeps, and lets no update begin meanwhile: a pending call gets the next free broker before the update does
   * (KafkaAdminClient#maybeDrainPendingCalls). Otherwise each update would begin another throttle time.
   */
  *waitForBroker(delay: Micros): Task<void> {
    this.pendingCalls++
    try {
      yield* this.env.sleep(delay).wait()
    } finally {
      this.pendingCalls--
    }
  }

  private leastLoadedOf(nodes: readonly BrokerNode[]): BrokerNode | undefined {
    if (nodes.length === 0) return undefined
    const start = below(this.env.draw('least-loaded-node', this.picks++), nodes.length)
    let best: BrokerNode | undefined
    let bestLoad = Infinity
    for (let i = 0; i < nodes.length; i++) {
      const node = nodes[(start + i) % nodes.length]!
      if (!this.rpc.canSend(node.host, node.port)) continue
      // 1 000 is more than any number of requests in flight, so that a live connection always wins.
      const load = this.rpc.inFlight(node.host, node.port) + (this.rpc.isReady(node.host, node.port) ? 0 : 1_000)
      if (load < bestLoad) {
        best = node
        bestLoad = load
      }
    }
    return best
  }

  private *run(): Task<void> {
    const turns = new Turns(this.env)
    while (!this.isClosed) {
      const due = this.nextUpdateTime()
      if (due > this.env.now()) {
        yield* this.wakeup.waitUntil(due)
        continue
      }
      const node = this.pendingCalls > 0 ? undefined : this.leastLoadedNode()
      if (node === undefined) {
        // `turns`: with a backoff of 0 this loop would stop virtual time (turns.ts).
        yield* this.env.sleep(Math.max(msToUs(this.config.reconnectBackoffMs), turns.next())).wait()
        continue
      }
      const requestedVersion = this.interestVersion
      const request: Draft<MetadataRequest> = {
        topics: this.wantsAllTopics ? null : [...this.interest].map(name => ({ topicId: ZERO_UUID, name })),
        allowAutoTopicCreation: false,
      }
      const result = yield* this.rpc.send(node.host, node.port, ApiKey.Metadata, request).wait()
      const response = result.ok ? result.body : undefined
      this.lastRefresh = this.env.now()
      if (response === undefined || response.brokers.length === 0) {
        // A broker that is just starting returns an empty cluster.
        this.failures++
        this.notify()
        continue
      }
      // Topics that were added during the request are requested at once.
      this.needsUpdate = requestedVersion < this.interestVersion
      if (this.needsUpdate) this.lastRefresh = -Infinity
      this.lastSuccess = this.env.now()
      this.failures = 0
      this.update(response)
    }
  }

  private nextUpdateTime(): Micros {
    const expiry = this.lastSuccess + msToUs(this.config.metadataMaxAgeMs)
    // Unchanged responses do not delay the request for metadata that is too old.
    if (expiry <= this.env.now()) this.equivalentAnswers = 0
    const wanted = this.needsUpdate ? 0 : expiry
    if (this.lastRefresh === -Infinity) return wanted
    // Without failures, this is the minimum time between two requests.
    const afterFailure = this.lastRefresh + this.backoff.delay(Math.max(0, this.failures - 1), 'failure')
    const afterEquivalent =
      this.equivalentAnswers === 0 ? 0 : this.lastRefresh + this.backoff.delay(this.equivalentAnswers - 1, 'equivalent')
    return Math.max(wanted, afterFailure, afterEquivalent)
  }

  private update(response: MetadataResponse): void {
    this.updateVersion++
    this.equivalentAnswers++
    this.controllerId = response.controllerId
    this.nodesById = new Map()
    for (const { nodeId, host, port, rack } of response.brokers)
      this.nodesById.set(nodeId, { id: nodeId, host, port, rack })
    const { isNew, isUnsettled } = this.topics.replaceBy(response.topics)
    if (isNew) this.equivalentAnswers = 0
    if (isUnsettled) this.needsUpdate = true
    this.notify()
  }

  private notify(): void {
    for (const listener of this.listeners) listener()
    const waiting = this.waiting
    this.waiting = []
    for (const future of waiting) future.complete()
  }
}

interface BrokerEndpoint {
  readonly nodeId: number
  readonly host: string
  readonly port: number
  readonly rack: string | null
}
