/**
 * The backend whose brokers are those of a user's running cluster. As with `--backend kafka`, the clients, network and
 * nemesis are simulated in real time. Each simulated server is a proxy for one broker, and adds the trial's prefix to
 * all topic names, group ids and transactional ids.
 */
import { US_PER_MS } from '../../base/time.ts'
import type { ClusterConfig, ServerSpec } from '../../config/cluster.ts'
import type { ServerHandle } from '../../kafka/broker/start-server.ts'
import { ApiKey, type ResponseOf } from '../../kafka/protocol/api-keys.ts'
import { isRequest } from '../../kafka/protocol/frame-bytes.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { Connection, Frame } from '../../simulator/api/network.ts'
import type { Backend, DrivenTrial, Driver } from '../backend.ts'
import { RealClock } from '../kafka/real-clock.ts'
import { SIMULATED } from '../simulated/simulated-backend.ts'
import { World } from '../simulated/world.ts'
import { type BrokerConnection, BrokerError } from './broker-connection.ts'
import { brokerHost } from './fit-to-cluster.ts'
import { withProducerIds } from './producer-ids.ts'
import { mapNames } from './request-guard.ts'
import type { RunningCluster } from './running-cluster.ts'
import { TRIAL } from '../../../checkers/recorded/trial-header.ts'

const CLIENT_PORT = 9092
const LOOK_EVERY_US = 500 * US_PER_MS
/** Placeholders for the partition state that is not read from Metadata. Detecting recovery needs none of it. */
const NOT_IN_METADATA = {
  leaderEpoch: 0,
  partitionEpoch: 0,
  metadataOffset: 0,
  elr: [],
  lastKnownElr: [],
  inactive: [],
  recovering: false,
}
const SETUP_LIMIT_US = 30_000 * US_PER_MS

/** Copies a message, applying `change` to its values from the innermost outwards. */
function mapValues(value: unknown, change: (value: unknown) => unknown): unknown {
  if (Array.isArray(value)) return value.map(one => mapValues(one, change))
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return change(value)
  return change(Object.fromEntries(Object.entries(value).map(([name, one]) => [name, mapValues(one, change)])))
}

export class RunningBackend implements Backend {
  readonly capabilities = ['network', 'process'] as const
  readonly isDeterministic = false
  readonly hasRealClients = false
  readonly clock = new RealClock()
  /** The first response that our clients could not read. */
  unreadable: BrokerError | undefined
  private readonly plan: Plan
  private readonly cluster: RunningCluster
  private readonly prefix: string

  /** @param plan comes from `planForCluster`. Its topics must already exist on the cluster, with this prefix. */
  constructor(plan: Plan, cluster: RunningCluster, prefix: string) {
    this.plan = plan
    this.cluster = cluster
    this.prefix = prefix
    this.clock.start()
  }

  startServer(env: Env, _cluster: ClusterConfig, { nodeId }: ServerSpec): ServerHandle {
    env.network.listen(CLIENT_PORT, client => this.relay(env, client, nodeId))
    return { shutdown() {} }
  }

  driverFor(trial: DrivenTrial): Driver {
    const { clock, plan } = this
    let look: { readonly at: number; isDone: boolean } = { at: -Infinity, isDone: true }
    trial.view.observe({ kind: 'controller-active', epoch: 0 }, '')
    return {
      ...SIMULATED.driverFor(trial),
      setup: {
        limitUs: SETUP_LIMIT_US,
        hasTopics: true,
        // Reserves the first entry of the history for its header, which is known only at the end.
        *awaitBrokers() {
          trial.recorder.note(TRIAL, null)
        },
        *warmUp() {},
      },
      createWorld: options => new World(plan, { ...options, epochMs: clock.epochMs }),
      advance: until => {
        const { simulation } = trial.world
        if (look.isDone && simulation.now >= look.at + LOOK_EVERY_US) {
          look = { at: simulation.now, isDone: false }
          this.observeLeaders(trial)
            .catch(error => error instanceof BrokerError || clock.fail(error))
            .finally(() => (look.isDone = true))
        }
        return clock.advance(simulation, until)
      },
    }
  }

  /** Reads leaders and ISRs from Metadata, so that the trial can tell when the cluster has recovered. */
  private async observeLeaders({ view }: DrivenTrial): Promise<void> {
    const { topics } = await this.cluster.metadata(this.plan.topics.map(({ name }) => this.prefix + name))
    for (const { name, topicId, partitions } of topics)
      for (const { partitionIndex: partition, leaderId: leader, replicaNodes: replicas, isrNodes: isr } of partitions) {
        const state = { topic: name!.slice(this.prefix.length), topicId, partition, leader, replicas, isr }
        view.observe({ kind: 'partition-registered', ...NOT_IN_METADATA, ...state }, '')
      }
  }

  private relay(env: Env, client: Connection, nodeId: number): void {
    const { clock, cluster } = this
    const address = cluster.brokers.get(nodeId)
    if (address === undefined) return client.close()
    const broker = cluster.connect(address)
    // A failed login needs no handler here, because it closes this connection and then the client's.
    const whenReady = (action: () => unknown): void =>
      void broker.ready.then(action, () => {}).catch(error => clock.fail(error))
    void broker.closed.then(error => {
      if (error.problem === 'unreadable') this.unreadable ??= error
      clock.enter(env, () => client.close())
    })
    client.onClose = () => whenReady(() => broker.end())
    let last: Promise<unknown> = Promise.resolve()
    client.onFrame = request =>
      whenReady(() => {
        const own = request.apiKey === ApiKey.ApiVersions ? broker.versions : undefined
        const { apiKey, apiVersion, correlationId } = request
        // The cached ApiVersions response must not overtake the responses to earlier requests.
        const answered = (own === undefined ? this.forward(request, broker) : last.then(() => own)).then(body =>
          clock.enter(env, () =>
            client.send({ apiKey, apiVersion, correlationId, isResponse: true, clientId: null, body }),
          ),
        )
        if (!isRequest(request, ApiKey.Produce) || request.body.acks !== 0) last = answered
        return answered
      })
  }

  private async forward(request: Frame, broker: BrokerConnection): Promise<object> {
    const { body } = await broker.send({ ...request, body: this.outward(request) })
    if (request.apiKey !== ApiKey.Metadata) return this.inward(body)
    const { topics } = body as ResponseOf<typeof ApiKey.Metadata>
    return this.inward({ ...body, topics: topics.filter(({ name }) => name?.startsWith(this.prefix) ?? true) })
  }

  private outward(request: Frame): object {
    const { originalOf } = this.cluster.producerIds
    const named = mapNames(request, (text, isId) => (isId ? text : this.prefix + text))
    if (request.apiKey === ApiKey.Metadata) return { ...named, allowAutoTopicCreation: false }
    return mapValues(named, one => (one instanceof Uint8Array ? withProducerIds(one, originalOf) : one)) as object
  }

  private inward(body: object): object {
    return mapValues(body, one => {
      if (one instanceof Uint8Array) return withProducerIds(one, this.cluster.producerIds.aliasOf)
      if (typeof one === 'string') return one.replaceAll(this.prefix, '')
      const { port = 0, nodeId = -1 } = (one ?? {}) as { port?: number; nodeId?: number }
      return port > 0 ? { ...one!, host: brokerHost(nodeId), port: CLIENT_PORT } : one
    }) as object
  }
}
