/**
 * Controllers on a real ensemble. Their brokers only register and record the control requests, so that a test plays
 * the leaders and sees exactly what a controller sends.
 */
import type { Future, Task } from '../../../../src/base/task.ts'
import { BROKER_PORT, DEFAULT_SERVER_CONFIG, type ServerConfig } from '../../../../src/config/cluster.ts'
import type { DefectId } from '../../../../src/catalogue/defects.ts'
import type { FixSwitch } from '../../../../src/catalogue/known-issues/known-issues.ts'
import { zookeeperSettings } from '../../../../src/config/zookeeper.ts'
import type { Env } from '../../../../src/simulator/api/env.ts'
import { MetadataImage } from '../../../../src/kafka/metadata/metadata-image.ts'
import { ApiKey } from '../../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode, errorName } from '../../../../src/kafka/protocol/errors.ts'
import { uuidFromDraws } from '../../../../src/kafka/protocol/uuid.ts'
import { ZkKey } from '../../../../src/kafka/protocol/zookeeper/keys.ts'
import { type AnyRequest, RpcServer } from '../../../../src/kafka/rpc/rpc-server.ts'
import { KafkaController } from '../../../../src/kafka/zookeeper/controller/kafka-controller.ts'
import { KafkaZkClient } from '../../../../src/kafka/zookeeper/metadata/kafka-zk-client.ts'
import { partitionStatePath, topicPath } from '../../../../src/kafka/zookeeper/metadata/paths.ts'
import { PartitionStateZNode, replicaAssignment, TopicZNode } from '../../../../src/kafka/zookeeper/metadata/zk-data.ts'
import { ZooKeeperClient } from '../../../../src/kafka/zookeeper/metadata/zookeeper-client.ts'
import { openSession } from '../../../../src/kafka/zookeeper/ensemble/client/open-session.ts'
import { create, Ensemble, read, SETTINGS, type TestClient } from '../ensemble/ensemble.ts'

export const TOPIC = 'orders'
const TOPIC_ID = uuidFromDraws(1, 2, 3, 4)
export const hostOf = (id: number): string => `broker-${id}`

export interface Options {
  readonly defects?: readonly DefectId[]
  readonly fixes?: readonly FixSwitch[]
  readonly server?: Partial<ServerConfig>
}

export function topicData(...partitions: readonly (readonly number[])[]): string {
  return TopicZNode.encode({ topicId: TOPIC_ID, partitions: new Map(partitions.map(replicaAssignment).entries()) })
}

/** Brokers 1 to 4, of which 4 is the first controller. */
export class Controllers extends Ensemble {
  readonly fixes: Set<FixSwitch>
  readonly admin: TestClient
  readonly controllers = new Map<number, KafkaController>()
  /** Brokers that respond with KAFKA_STORAGE_ERROR. */
  readonly failedDisks = new Set<number>()
  private readonly requests = new Map<number, string[]>()
  private readonly generations = new Map<number, number>()
  private readonly config: ServerConfig

  constructor({ defects, fixes, server }: Options = {}) {
    const switches = new Set(fixes)
    super(3, { defects: new Set(defects), fixes: switches })
    this.fixes = switches
    const zookeeper = { ...SETTINGS, controllerSocketTimeoutMs: 1_200, firstLeaderImbalanceCheckMs: 300 }
    this.config = { ...DEFAULT_SERVER_CONFIG, minInsyncReplicas: 2, zookeeper, ...server }
    this.admin = this.connect()
    for (const id of [4, 3, 2, 1]) {
      this.simulation.addMachine(hostOf(id))
      this.startBroker(id)
    }
  }

  /** The controller that became active last. */
  get activeId(): number {
    return Number(this.all('controller-active').at(-1)!.node.slice('broker-'.length))
  }

  get active(): KafkaController {
    return this.controllers.get(this.activeId)!
  }

  epochOf(id: number): number {
    return this.controllers.get(id)!.brokerEpoch
  }

  settle(): void {
    this.run(100)
    this.until(() => true)
  }

  /** Returns once the broker has registered, and a running controller has had the time to react. */
  startBroker(id: number, how: 'clean' | 'unclean' = 'clean'): void {
    const logGeneration = (this.generations.get(id) ?? 0) + (how === 'clean' ? 0 : 1)
    this.generations.set(id, logGeneration)
    this.controllers.delete(id)
    this.simulation.machine(hostOf(id)).start(env => env.spawn('broker', this.runBroker(env, id, logGeneration)))
    this.until(() => this.controllers.has(id))
    this.settle()
  }

  /** Returns once their sessions have expired. */
  kill(...ids: readonly number[]): void {
    this.crash(...ids.map(hostOf))
    this.run(1_500)
    this.settle()
  }

  /** Holds the event thread of the broker's controller; the function lets it go on. */
  stall(id: number, point = 'controller-event'): () => void {
    const release = this.simulation.machine(hostOf(id)).stall(point, undefined)
    return () => {
      release()
      this.settle()
    }
  }

  /** Lets `act` begin, and breaks the controller's connection when its `nth` write from now has been executed. */
  loseResponse<T>(nth: number, act: () => T): T {
    const { network } = this.simulation
    const host = hostOf(this.activeId)
    const hold = () => network.holdNext({ from: this.hosts, to: [host], apiKeys: [ZkKey.ZkWrite], isResponse: true })
    let release = hold()
    const result = act()
    for (let count = 1; ; count++) {
      this.next('message-held')
      if (count === nth) break
      release()
      release = hold()
    }
    for (const server of this.hosts) network.breakConnections(host, server)
    this.run(300)
    return result
  }

  createTopic(...partitions: readonly (readonly number[])[]): this {
    this.admin.call(create(topicPath(TOPIC), 'persistent', topicData(...partitions)))
    this.settle()
    return this
  }

  /** As ZooKeeper has it. */
  state(partition = 0): ReturnType<typeof PartitionStateZNode.decode> {
    const { data, stat } = this.admin.call(read('getData', partitionStatePath(TOPIC, partition)))
    return PartitionStateZNode.decode(data, stat!.version)
  }

  assignment(): ReturnType<typeof TopicZNode.decode>['partitions'] {
    return TopicZNode.decode(this.admin.call(read('getData', topicPath(TOPIC))).data).partitions
  }

  exists(path: string): boolean {
    return this.admin.call(read('exists', path)).code === 'OK'
  }

  /** The requests that the broker has received since the last call. */
  received(id: number): string[] {
    return this.requests.get(id)?.splice(0) ?? []
  }

  /** AlterPartition for partition 0, by default as its leader would send it now. */
  propose(isr: readonly number[], from = this.state(), epochs: Readonly<Record<number, number>> = {}) {
    const { leader: brokerId, leaderEpoch, partitionEpoch } = from
    const newIsrWithEpochs = isr.map(id => ({ brokerId: id, brokerEpoch: epochs[id] ?? this.epochOf(id) }))
    const epoch = { leaderEpoch, partitionEpoch, leaderRecoveryState: 0 }
    const topics = [{ topicId: TOPIC_ID, partitions: [{ partitionIndex: 0, newIsr: [], newIsrWithEpochs, ...epoch }] }]
    return this.active.alterPartition({ brokerId, brokerEpoch: epochs[brokerId] ?? this.epochOf(brokerId), topics })
  }

  /** The name of the response's error. */
  errorOf(future: ReturnType<Controllers['propose']>): string {
    const { errorCode, topics } = this.settled(future)
    return errorName(errorCode ?? topics![0]!.partitions![0]!.errorCode ?? ErrorCode.NONE)
  }

  /** For partition 0; null cancels. */
  askToReassign(replicas: number[] | null): ReturnType<KafkaController['alterPartitionReassignments']> {
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, replicas }] }]
    return this.active.alterPartitionReassignments({ timeoutMs: 0, allowReplicationFactorChange: true, topics })
  }

  /** Returns the name of the error. */
  reassign(replicas: number[] | null): string {
    const { responses } = this.settled(this.askToReassign(replicas))
    return errorName(responses![0]!.partitions![0]!.errorCode!)
  }

  settled<T>(future: Future<T>): T {
    const result = this.resultOf(future)
    this.settle()
    return result
  }

  private *runBroker(env: Env, id: number, logGeneration: number): Task<void> {
    const { config } = this
    const zk = new KafkaZkClient(new ZooKeeperClient(env, this.hosts, zookeeperSettings(config), openSession))
    const info = { id, host: hostOf(id), port: BROKER_PORT, rack: null, logGeneration }
    const image = new MetadataImage()
    this.requests.set(id, [])
    new RpcServer(env, BROKER_PORT, request => this.requests.get(id)!.push(this.handle(id, request)))
    yield* zk.createTopLevelPaths()
    const controller = new KafkaController(env, {
      brokerId: id,
      config,
      zk: zk.client,
      brokerEpoch: yield* zk.registerBroker(info),
      registerBroker: () => zk.registerBroker(info),
      image: () => image,
    })
    controller.start()
    this.controllers.set(id, controller)
  }

  /** Responds, and returns what the request says about its first partition. */
  private handle(id: number, request: AnyRequest): string {
    const errorCode = this.failedDisks.has(id) ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NONE
    if (request.apiKey === ApiKey.LeaderAndIsr) {
      const { topicId, partitionStates } = request.body.topicStates[0]!
      const partitionErrors = partitionStates.map(({ partitionIndex }) => ({ partitionIndex, errorCode }))
      request.respond({ topics: [{ topicId, partitionErrors }] })
      const { leader, leaderEpoch, isr, isNew } = partitionStates[0]!
      return `LeaderAndIsr leader=${leader} epoch=${leaderEpoch} isr=${isr}${isNew ? ' new' : ''}`
    }
    if (request.apiKey === ApiKey.StopReplica) {
      const { topicName, partitionStates } = request.body.topicStates[0]!
      request.respond({ partitionErrors: partitionStates.map(({ partitionIndex }) => ({ topicName, partitionIndex })) })
      const { leaderEpoch, deletePartition } = partitionStates[0]!
      return `StopReplica epoch=${leaderEpoch}${deletePartition ? ' delete' : ''}`
    }
    if (request.apiKey !== ApiKey.UpdateMetadata) throw new Error(`no control request: ${request.apiKey}`)
    request.respond({})
    const state = request.body.topicStates[0]?.partitionStates[0]
    const brokers = request.body.liveBrokers.map(broker => broker.id).sort()
    return `UpdateMetadata ${state ? `leader=${state.leader} epoch=${state.leaderEpoch}` : `brokers=${brokers}`}`
  }
}
