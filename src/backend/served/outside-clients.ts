/**
 * Connects the real clients of `trial serve` to the simulation. All external input passes through here, both live and
 * in a replay, so that both give the same events. Clients with the same client id share one simulated machine.
 */
import { BROKER_PORT, type MetadataMode } from '../../config/cluster.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { Nemesis } from '../../nemesis/nemesis.ts'
import type { SessionInput } from '../../plan/served-session.ts'
import { type AddressOf } from '../../kafka/wire/addresses.ts'
import { type ClientSocket, GatewayConnection } from '../../kafka/wire/gateway-connection.ts'
import type { Tap } from '../../kafka/wire/tap/tap.ts'
import { RESERVED_HOSTS } from '../reserved-hosts.ts'
import type { World } from '../simulated/world.ts'
import type { UnsupportedVersion } from '../../kafka/wire/unsupported-version.ts'

/** The client id of clients that send none. */
const NAMELESS = 'unnamed'

const NO_ADDRESSES: AddressOf = () => undefined

export class OutsideClients {
  private readonly world: World
  private readonly tap: Tap
  private readonly metadata: MetadataMode | undefined
  private readonly nemesis: () => Nemesis | undefined
  private readonly connections = new Map<number, GatewayConnection>()
  private readonly machines = new Map<string, Env>()
  /** Returns the real address of a broker. There is none in a replay. */
  addressOf: AddressOf = NO_ADDRESSES
  onUnsupported: ((request: UnsupportedVersion) => void) | undefined = undefined

  constructor(world: World, tap: Tap, nemesis: () => Nemesis | undefined, metadata?: MetadataMode) {
    this.metadata = metadata
    this.world = world
    this.tap = tap
    this.nemesis = nemesis
  }

  /** True once a client has sent a request. */
  get hasClients(): boolean {
    return this.machines.size > 0
  }

  /** @param socket the client's end of a new connection. It is absent in a replay. */
  apply(input: SessionInput, socket?: ClientSocket): void {
    const [, what] = input
    switch (what) {
      case 'open':
        return this.open(input[2], input[3], socket)
      case 'data':
        return this.connections.get(input[2])?.push(Buffer.from(input[3], 'base64'))
      case 'close':
        this.connections.get(input[2])?.close()
        return void this.connections.delete(input[2])
      case 'fault':
        return this.nemesis()?.injectNow(input[2])
      case 'faults':
        return this.nemesis()?.add(input[2])
      case 'heal':
        return this.nemesis()?.healLasting(input[2])
      case 'clock':
        return this.world.simulation.stepClocks(input[2])
      case 'service':
      case 'end':
    }
  }

  private open(connection: number, broker: string, socket: ClientSocket | undefined): void {
    this.connections.set(
      connection,
      new GatewayConnection({
        connect: clientId => {
          const env = this.machineOf(clientId ?? NAMELESS)
          return { connection: env.network.connect(broker, BROKER_PORT), tap: this.tap(env.node, broker) }
        },
        addressOf: nodeId => this.addressOf(nodeId),
        readsOldVersions: this.metadata === 'zookeeper',
        onUnsupported: request => this.onUnsupported?.(request),
        socket,
      }),
    )
  }

  private machineOf(clientId: string): Env {
    const known = this.machines.get(clientId)
    if (known !== undefined) return known
    const host = hostOf(clientId)
    this.world.addOutsideClient(host)
    this.world.machine(host).start(env => this.machines.set(clientId, env))
    return this.machines.get(clientId)!
  }
}

/** The prefixes keep the name apart from those of servers and of the trial's own machines. */
function hostOf(clientId: string): string {
  const host = `client-${clientId}`
  return RESERVED_HOSTS.includes(host) ? `outside-${host}` : host
}
