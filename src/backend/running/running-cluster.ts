/** Discovers the brokers of a user's running cluster, and manages the connections to them. */
import { ApiKey, type RequestOf, type ResponseOf } from '../../kafka/protocol/api-keys.ts'
import type { Draft } from '../../kafka/protocol/codec.ts'
import { BrokerConnection, BrokerError } from './broker-connection.ts'
import type { BrokerAddress, ClusterAccess } from './client-settings.ts'
import { ProducerIdAliases } from './producer-ids.ts'
import { RequestGuard } from './request-guard.ts'

type Metadata = ResponseOf<typeof ApiKey.Metadata>

export class RunningCluster {
  /** Every broker that a Metadata response has listed, by node id, including those that have stopped since. */
  readonly brokers = new Map<number, Metadata['brokers'][number]>()
  readonly producerIds = new ProducerIdAliases()
  private readonly access: ClusterAccess
  private readonly guard: RequestGuard
  private readonly connections = new Set<BrokerConnection>()
  /** The shared connections by node id. The key `undefined` holds the one to whichever broker responded first. */
  private readonly kept = new Map<number | undefined, Promise<BrokerConnection>>()

  /**
   * Call `close` afterwards.
   * @param prefix requests may change only resources with this prefix. Without it, they may only read.
   */
  constructor(access: ClusterAccess, prefix?: string) {
    this.access = access
    this.guard = new RequestGuard(prefix)
  }

  /** A new connection, which nobody else uses. */
  connect(address: BrokerAddress): BrokerConnection {
    const options = { ...this.access, guard: this.guard, primitives: this.producerIds }
    const connection = new BrokerConnection({ host: address.host, port: address.port }, options)
    this.connections.add(connection)
    void connection.closed.then(() => this.connections.delete(connection))
    return connection
  }

  /** The shared connection to this broker, or to any. @throws BrokerError */
  connection(nodeId?: number): Promise<BrokerConnection> {
    const known = this.kept.get(nodeId)
    if (known !== undefined) return known
    const opened = this.openAny(nodeId)
    const forget = (): boolean => this.kept.delete(nodeId)
    this.kept.set(nodeId, opened)
    void opened.then(({ closed }) => closed).then(forget, forget)
    return opened
  }

  /** @throws BrokerError */
  async ask<Key extends ApiKey>(apiKey: Key, body: Draft<RequestOf<Key>>, nodeId?: number): Promise<ResponseOf<Key>> {
    return (await this.connection(nodeId)).ask(apiKey, body)
  }

  /**
   * @param topics null for all topics that the user may describe
   * @throws BrokerError
   */
  async metadata(topics: readonly string[] | null): Promise<Metadata> {
    const body = { topics: topics && topics.map(name => ({ name })), allowAutoTopicCreation: false }
    const metadata = await this.ask(ApiKey.Metadata, body)
    for (const broker of metadata.brokers) this.brokers.set(broker.nodeId, broker)
    return metadata
  }

  close(): void {
    for (const connection of this.connections) connection.destroy()
  }

  /** Tries all addresses in parallel, so that unresponsive ones cost only one timeout in total. */
  private async openAny(nodeId: number | undefined): Promise<BrokerConnection> {
    const known = [...this.brokers.values()].filter(one => nodeId === undefined || one.nodeId === nodeId)
    const tried = [...(nodeId === undefined ? this.access.bootstrap : []), ...known].map(one => this.connect(one))
    const first = await Promise.any(tried.map(({ ready }) => ready)).catch(({ errors }: AggregateError) => {
      const problems = errors as BrokerError[]
      const none = new BrokerError('unreachable', `the cluster has no broker ${nodeId}`, 'check that it runs')
      throw problems.find(({ problem }) => problem === 'login' || problem === 'tls') ?? problems[0] ?? none
    })
    for (const other of tried) if (other !== first) other.destroy()
    return first
  }
}
