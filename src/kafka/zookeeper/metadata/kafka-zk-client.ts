/**
 * The operations on Kafka's znodes that every broker may do (kafka.zk.KafkaZkClient). Those that are fenced by the
 * controller epoch belong to the controller. All throw KeeperError for a code that they do not expect.
 */
import type { Task } from '../../../base/task.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { Stat } from '../ensemble/session.ts'
import { BrokerRegistrar } from './broker-registrar.ts'
import { observeConfigs } from './observe-configs.ts'
import {
  BROKER_IDS_PATH,
  brokerPath,
  CLUSTER_ID_PATH,
  configPath,
  type ConfigEntityType,
  LOG_DIR_EVENT_NOTIFICATION_PATH,
  LOG_DIR_EVENT_PREFIX,
  TOP_LEVEL_PATHS,
  topicPath,
} from './paths.ts'
import {
  BrokerIdZNode,
  type BrokerInfo,
  ClusterIdZNode,
  ConfigEntityZNode,
  LogDirEventZNode,
  type TopicAssignment,
  TopicZNode,
} from './zk-data.ts'
import { KeeperError, orThrow, type ZkResponse, type ZooKeeperClient } from './zookeeper-client.ts'

export interface ZNode {
  readonly data: string | null
  readonly stat: Stat
}

export interface RegisteredBroker extends BrokerInfo {
  /** The czxid of the broker's znode. */
  readonly epoch: number
}

export class KafkaZkClient {
  readonly env: Env
  readonly client: ZooKeeperClient
  private readonly registrar: BrokerRegistrar

  constructor(client: ZooKeeperClient) {
    this.env = client.env
    this.client = client
    this.registrar = new BrokerRegistrar(client)
  }

  /** Sets a watch if the path has a handler, as all reads here do. */
  *pathExists(path: string): Task<boolean> {
    return ifPresent(yield* this.client.request(this.client.read('exists', path)), path) !== undefined
  }

  /** undefined if there is no such znode. */
  *getData(path: string): Task<ZNode | undefined> {
    return ifPresent(yield* this.client.request(this.client.read('getData', path)), path) as ZNode | undefined
  }

  /** Pipelines the reads. */
  *getAllData(paths: readonly string[]): Task<(ZNode | undefined)[]> {
    const responses = yield* this.client.requests(paths.map(path => this.client.read('getData', path)))
    return responses.map((response, index) => ifPresent(response, paths[index]!) as ZNode | undefined)
  }

  /** None if there is no such znode. */
  *getChildren(path: string): Task<readonly string[]> {
    return ifPresent(yield* this.client.request(this.client.read('getChildren', path)), path)?.children ?? []
  }

  /** Creates a persistent znode and its missing ancestors. Returns the response, which is OK or NODEEXISTS. */
  *createRecursive(path: string, data: string | null = null): Task<ZkResponse> {
    const create = { op: 'create', path, data, mode: 'persistent' } as const
    let response = yield* this.client.request(create)
    if (response.code === 'NONODE') {
      yield* this.createRecursive(path.slice(0, path.lastIndexOf('/')))
      response = yield* this.client.request(create)
    }
    return response.code === 'NODEEXISTS' ? response : orThrow(response, path)
  }

  /** A repeat after a lost connection may create a second znode. */
  *createSequential(path: string, data: string): Task<void> {
    orThrow(yield* this.client.request({ op: 'create', path, data, mode: 'persistent-sequential' }), path)
  }

  *createTopLevelPaths(): Task<void> {
    for (const path of TOP_LEVEL_PATHS) yield* this.createRecursive(path)
  }

  /** The first broker's proposal becomes the id of the cluster (KafkaServer#getOrGenerateClusterId). */
  *getOrCreateClusterId(proposed: string): Task<string> {
    for (;;) {
      const znode = yield* this.getData(CLUSTER_ID_PATH)
      if (znode !== undefined) return ClusterIdZNode.decode(znode.data)
      if ((yield* this.createRecursive(CLUSTER_ID_PATH, ClusterIdZNode.encode(proposed))).code === 'OK') return proposed
    }
  }

  /**
   * Returns the broker epoch.
   * @throws KeeperError NODEEXISTS if a session that this process does not know as its own holds the id
   */
  registerBroker(broker: BrokerInfo): Task<number> {
    return this.registrar.register(broker)
  }

  *getSortedBrokerList(): Task<number[]> {
    return (yield* this.getChildren(BROKER_IDS_PATH)).map(Number).sort((a, b) => a - b)
  }

  /** In ascending order of their ids. */
  *getAllBrokers(): Task<RegisteredBroker[]> {
    const ids = yield* this.getSortedBrokerList()
    return (yield* this.getAllData(ids.map(brokerPath))).flatMap((znode, index) =>
      znode === undefined ? [] : [{ ...BrokerIdZNode.decode(ids[index]!, znode.data), epoch: znode.stat.czxid }],
    )
  }

  /** Tells the controller that a log directory of this broker has failed. */
  propagateLogDirEvent(brokerId: number): Task<void> {
    const path = `${LOG_DIR_EVENT_NOTIFICATION_PATH}/${LOG_DIR_EVENT_PREFIX}`
    return this.createSequential(path, LogDirEventZNode.encode(brokerId))
  }

  /** Topics that do not exist are left out. `version` is that of the topic's znode. */
  *getTopicAssignments(topics: readonly string[]): Task<Map<string, TopicAssignment & { readonly version: number }>> {
    const assignments = new Map<string, TopicAssignment & { readonly version: number }>()
    for (const [index, znode] of (yield* this.getAllData(topics.map(topicPath))).entries())
      if (znode !== undefined)
        assignments.set(topics[index]!, { ...TopicZNode.decode(znode.data), version: znode.stat.version })
    return assignments
  }

  /** All overrides of an entity; none if it has no znode. */
  *getEntityConfigs(type: ConfigEntityType, entity: string): Task<Map<string, string>> {
    return this.configsOf(type, entity, yield* this.getData(configPath(type, entity)))
  }

  /** As `getEntityConfigs`, but undefined without a znode. */
  *findEntityConfigs(type: ConfigEntityType, entity: string): Task<Map<string, string> | undefined> {
    const znode = yield* this.getData(configPath(type, entity))
    return znode === undefined ? undefined : this.configsOf(type, entity, znode)
  }

  /** As `getEntityConfigs`, in the order of `entities`. */
  *getEntitiesConfigs(type: ConfigEntityType, entities: readonly string[]): Task<Map<string, string>[]> {
    const znodes = yield* this.getAllData(entities.map(entity => configPath(type, entity)))
    return znodes.map((znode, index) => this.configsOf(type, entities[index]!, znode))
  }

  private configsOf(type: ConfigEntityType, name: string, znode: ZNode | undefined): Map<string, string> {
    const configs = ConfigEntityZNode.decode(znode?.data)
    if (znode !== undefined) observeConfigs(this.env, { type, name }, configs, znode.stat)
    return configs
  }
}

function ifPresent(response: ZkResponse, path: string): ZkResponse | undefined {
  if (response.code === 'OK') return response
  if (response.code === 'NONODE') return undefined
  throw new KeeperError(response.code, path)
}
