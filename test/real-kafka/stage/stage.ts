/** What a scene works with. Scene and control get a stage each, and whatever they did is undone after them. */
import type { ApiName } from '../../../src/kafka/protocol/api-keys.ts'
import type { Draft } from '../../../src/kafka/protocol/codec.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { Cluster } from './cluster.ts'
import { Consumer, type JavaClient, outcomeOf, Producer } from './java-clients.ts'
import { mustSucceed } from './must.ts'
import type { Network } from './network.ts'
import { RawClient, type Request, type Response } from './requests.ts'
import type { Settings } from './shapes.ts'
import { Topic } from './topic.ts'
import type { Until } from './until.ts'

const RESOURCE_TYPES = { topic: 2, broker: 4, group: 32 }
type ResourceType = keyof typeof RESOURCE_TYPES
const COORDINATOR_IS_BUSY: readonly number[] = [
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
]

export class Stage {
  /** Unique in the cluster. It is the group id of consumers, and serves as a transactional id. */
  readonly name: string
  readonly cluster: Cluster
  readonly network: Network
  readonly until: Until
  /** The broker that gets admin requests, is asked for metadata, and bootstraps clients. At first the last one. */
  informant: number
  private readonly clients: JavaClient[] = []
  private readonly undoings: (() => unknown)[] = []
  private topics = 0

  constructor(cluster: Cluster, name: string) {
    this.name = name
    this.cluster = cluster
    this.network = cluster.network
    this.until = cluster.until
    this.informant = cluster.shape.brokers.at(-1)!
  }

  /** One request to a broker, by default in the newest version. No fault of the network touches it. */
  ask<Api extends ApiName>(at: number, api: Api, body: Draft<Request<Api>>, version?: number): Promise<Response<Api>> {
    return this.cluster.ask(this.cluster.portOf(at, 'broker'), api, body, version)
  }

  askController<Api extends ApiName>(at: number, api: Api, body: Draft<Request<Api>>): Promise<Response<Api>> {
    return this.cluster.ask(this.cluster.portOf(at, 'controller'), api, body)
  }

  /** For requests that need one connection, such as those of a share session. */
  connect(at: number): RawClient {
    const client = new RawClient(this.cluster.portOf(at, 'broker'))
    this.afterwards(() => client.close())
    return client
  }

  /** A new topic of one partition. Its first replica leads. */
  topic(settings: Settings = {}, replicas = this.cluster.shape.brokers): Promise<Topic> {
    const topic = new Topic(this, `${this.name}-topic-${++this.topics}`, replicas)
    this.afterwards(() => topic.delete())
    return topic.create(settings)
  }

  /** Creates or moves an internal topic, so that its first replica is the coordinator. */
  internalTopic(
    name: '__consumer_offsets' | '__transaction_state' | '__share_group_state',
    replicas = this.cluster.shape.brokers,
    settings: Settings = {},
  ): Promise<Topic> {
    const policy = name === '__share_group_state' ? { 'retention.ms': -1 } : { 'cleanup.policy': 'compact' }
    return new Topic(this, name, replicas).create({ ...policy, ...settings })
  }

  /** Null removes a setting. Brokers apply the change a moment later. The name of all brokers is empty. */
  async configure(
    type: ResourceType,
    resourceName: string,
    settings: Readonly<Record<string, Settings[string] | null>>,
  ): Promise<void> {
    const configs = Object.entries(settings).map(([name, value]) =>
      value === null ? { name, configOperation: 1, value } : { name, configOperation: 0, value: `${value}` },
    )
    const resources = [{ resourceType: RESOURCE_TYPES[type], resourceName, configs }]
    const [response] = (await this.ask(this.informant, 'IncrementalAlterConfigs', { resources })).responses
    mustSucceed(`configuring ${Object.keys(settings).join()} (${response?.errorMessage})`, response)
  }

  /** Waits until broker `at` describes the settings with these values. */
  async awaitSettings(at: number, type: ResourceType, resourceName: string, settings: Settings): Promise<void> {
    const resources = [{ resourceType: RESOURCE_TYPES[type], resourceName, configurationKeys: Object.keys(settings) }]
    await this.until(`${JSON.stringify(settings)} at broker ${at}`, async () => {
      const { configs } = (await this.ask(at, 'DescribeConfigs', { resources })).results[0]!
      return configs.length > 0 && configs.every(({ name, value }) => value === `${settings[name]}`)
    })
  }

  /** For clients that are created after it. */
  async useTransactionVersion(level: 1 | 2): Promise<void> {
    if (level === 1) this.afterwards(() => this.useTransactionVersion(2))
    const feature = 'transaction.version'
    const featureUpdates = [{ feature, maxVersionLevel: level, upgradeType: level === 2 ? 1 : 2 }]
    mustSucceed(feature, await this.ask(this.informant, 'UpdateFeatures', { featureUpdates }))
    for (const at of this.cluster.shape.brokers)
      await this.until(`${feature}=${level} at broker ${at}`, async () => {
        const versions = await this.ask(at, 'ApiVersions', { clientSoftwareName: 'scene', clientSoftwareVersion: '1' })
        return versions.finalizedFeatures.some(each => each.name === feature && each.maxVersionLevel === level)
      })
  }

  /** Repeats a request until a coordinator has loaded its state and responds with anything else. */
  untilCoordinated<T extends { errorCode: number }>(request: () => Promise<T>): Promise<T> {
    return this.until('a coordinator', async () => {
      const response = await request()
      return !COORDINATOR_IS_BUSY.includes(response.errorCode) && response
    })
  }

  /** Without a transactional id in `request`, for an idempotent producer. */
  initProducerId(request: Draft<Request<'InitProducerId'>> = {}, at = 1): Promise<Response<'InitProducerId'>> {
    const body = { transactionalId: null, transactionTimeoutMs: 600_000, ...request }
    return this.untilCoordinated(() => this.ask(at, 'InitProducerId', body))
  }

  /** The offset of the stage's group at coordinator `at`, or -1. */
  async committed(topic: Topic, at = 1): Promise<number> {
    const request = { groupId: this.name, requireStable: true, topics: [{ name: topic.name, partitionIndexes: [0] }] }
    const response = await this.untilCoordinated(() => this.ask(at, 'OffsetFetch', request, 7))
    mustSucceed('OffsetFetch', response)
    return response.topics[0]!.partitions[0]!.committedOffset
  }

  producer(settings: Settings = {}): Promise<Producer> {
    return this.open(Producer, 'producer', settings)
  }

  /** It reads from the earliest offset, one record at a time, and commits only when told. */
  consumer(settings: Settings = {}): Promise<Consumer> {
    const defaults = { 'enable.auto.commit': false, 'auto.offset.reset': 'earliest', 'max.poll.records': 1 }
    return this.open(Consumer, 'consumer', { ...defaults, ...settings })
  }

  /** A consumer in the stage's group that has subscribed, and joins at its first poll. */
  async member(topic: Topic, protocol: 'classic' | 'consumer', settings: Settings = {}): Promise<Consumer> {
    return (await this.consumer({ 'group.id': this.name, 'group.protocol': protocol, ...settings })).subscribe(topic)
  }

  async shareMember(topic: Topic, settings: Settings = {}): Promise<Consumer> {
    return (await this.open(Consumer, 'shareConsumer', { 'group.id': this.name, ...settings })).subscribe(topic)
  }

  /** Runs before the cluster is used again, when the network is whole and all servers run. The last runs first. */
  afterwards(undo: () => unknown): void {
    this.undoings.unshift(undo)
  }

  async clear(): Promise<void> {
    this.network.reset()
    // A client that a scene has broken may throw here.
    await Promise.all(this.clients.map(client => outcomeOf(client.close(0))))
    await this.cluster.recover()
    for (const undo of this.undoings) await undo()
  }

  private open<Client extends JavaClient>(
    Kind: new (...args: ConstructorParameters<typeof JavaClient>) => Client,
    kind: Parameters<JavaClient['open']>[0],
    settings: Settings,
  ): Promise<Client> {
    const client = new Kind(this.cluster.clientJvm(), `${this.name}-${kind}-${this.clients.length + 1}`, this.until)
    this.clients.push(client)
    return client.open(kind, { 'bootstrap.servers': this.cluster.addressOf(this.informant), ...settings })
  }
}
