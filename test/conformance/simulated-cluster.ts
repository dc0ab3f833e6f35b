/**
 * The simulated cluster as the other end of conversations. It gets the same bytes as Kafka, and its time is virtual.
 */
import { msToUs } from '../../src/base/time.ts'
import { BROKER_PORT, CONTROLLER_PORT } from '../../src/config/cluster.ts'
import type { Env } from '../../src/simulator/api/env.ts'
import { SERVED } from '../../src/backend/served/served-backend.ts'
import { World } from '../../src/backend/simulated/world.ts'
import type { Address } from '../../src/kafka/wire/addresses.ts'
import { GatewayConnection } from '../../src/kafka/wire/gateway-connection.ts'
import { ConnectionTap } from '../../src/kafka/wire/tap/tap.ts'
import { type Cluster, type Expected, PLAN, type Setup, type Socket } from './cluster.ts'
import type { SocketEvents } from './cluster.ts'

const CLIENT = 'client-conform'
const SPREAD_MS = 20
const START_MS = 2_000
const SHUTDOWN_MS = 60_000

export class SimulatedCluster implements Cluster {
  readonly isReal = false
  readonly setup: Setup
  private readonly world: World
  private client!: Env

  constructor(setup: Setup) {
    const { metadata, servers, server, startFirst = [] } = (this.setup = setup)
    const plan = { ...PLAN, cluster: { ...PLAN.cluster, metadata, servers, server } }
    this.world = new World(plan, { backend: SERVED, observers: [], epochMs: PLAN.served!.epochMs })
    for (const first of startFirst) {
      this.world.startServer(this.addressOf(first).host)
      this.world.simulation.run(this.world.now + msToUs(START_MS))
    }
    this.world.startServers()
    this.world.addOutsideClient(CLIENT)
    this.world.machine(CLIENT).start(env => (this.client = env))
    this.world.simulation.run(this.world.now)
  }

  /** The errors with which servers have died. No request may cause one. */
  get crashes(): readonly unknown[] {
    return this.world.simulation.crashes.map(({ error }) => error)
  }

  addressOf(server: number): Address {
    const { host, roles } = this.setup.servers.find(({ nodeId }) => nodeId === server)!
    return { host, port: roles.includes('broker') ? BROKER_PORT : CONTROLLER_PORT }
  }

  connect(broker: number, events: SocketEvents): Socket {
    const { host, port } = this.addressOf(broker)
    const gateway = new GatewayConnection({
      connect: () => ({ connection: this.client.network.connect(host, port), tap: new ConnectionTap() }),
      addressOf: () => undefined,
      readsOldVersions: this.setup.metadata === 'zookeeper',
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
    const { host } = this.addressOf(this.setup.restarted)
    const stop = { isDone: false }
    this.world.shutdownServer(host, () => (stop.isDone = true))
    await this.wait(SHUTDOWN_MS, stop)
    await this.wait(SPREAD_MS)
    this.world.startServer(host)
  }
}
