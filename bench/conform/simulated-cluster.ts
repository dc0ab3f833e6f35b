/**
 * The simulated cluster as the other end of conversations. It gets the same bytes as Kafka, and its time is virtual.
 */
import { msToUs } from '../../src/base/time.ts'
import { BROKER_PORT, type ServerSpec } from '../../src/config/cluster.ts'
import type { Env } from '../../src/env/env.ts'
import { World } from '../../src/trial/world.ts'
import { GatewayConnection } from '../../src/wire/gateway-connection.ts'
import type { ConnectionTap } from '../../src/wire/tap/tap.ts'
import { BROKERS, type Cluster, CONTROLLER, COORDINATOR, type Expected, PLAN, type Socket } from './cluster.ts'
import type { SocketEvents } from './cluster.ts'
import { awaitCoordinators, createInternalTopics } from './internal-topics.ts'

const CLIENT = 'client-conform'
const NO_TAP: ConnectionTap = { request() {}, response() {}, closed() {} }
const SPREAD_MS = 20
const SHUTDOWN_MS = 60_000

const hostOf = (broker: number): string => `broker-${broker}`

export class SimulatedCluster implements Cluster {
  readonly isReal = false
  private readonly world: World
  private client!: Env

  private constructor() {
    const servers = BROKERS.map((nodeId): ServerSpec => ({
      nodeId,
      host: hostOf(nodeId),
      roles: nodeId === CONTROLLER ? ['broker', 'controller'] : ['broker'],
      rack: null,
    }))
    this.world = new World({ ...PLAN, cluster: { ...PLAN.cluster, servers } }, { observers: [] })
    this.world.startServers()
    this.world.addOutsideClient(CLIENT)
    this.world.machine(CLIENT).start(env => (this.client = env))
    this.world.simulation.run(this.world.now)
  }

  static async start(): Promise<SimulatedCluster> {
    const cluster = new SimulatedCluster()
    await createInternalTopics(cluster)
    return cluster
  }

  /** The errors with which servers have died. No request may cause one. */
  get crashes(): readonly unknown[] {
    return this.world.simulation.crashes.map(({ error }) => error)
  }

  connect(broker: number, events: SocketEvents): Socket {
    const gateway = new GatewayConnection({
      connect: () => ({ connection: this.client.network.connect(hostOf(broker), BROKER_PORT), tap: NO_TAP }),
      addressOf: () => undefined,
      socket: { write: bytes => events.received(bytes), end: () => events.closed() },
    })
    return { write: bytes => gateway.push(bytes), close: () => gateway.close() }
  }

  async wait(ms: number, expected?: Pick<Expected, 'isDone'>): Promise<void> {
    this.world.simulation.run(this.world.now + msToUs(ms), () => expected?.isDone === true)
  }

  spreadMetadata(): Promise<void> {
    return this.wait(SPREAD_MS)
  }

  async restart(): Promise<void> {
    const stop = { isDone: false }
    this.world.shutdownServer(hostOf(COORDINATOR), () => (stop.isDone = true))
    await this.wait(SHUTDOWN_MS, stop)
    await this.wait(SPREAD_MS)
    this.world.startServer(hostOf(COORDINATOR))
    await awaitCoordinators(this)
  }
}
