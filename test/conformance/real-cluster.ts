/** Apache Kafka on loopback ports of this machine, as the other end of conversations. */
import { once } from 'node:events'
import { connect } from 'node:net'
import type { Address } from '../../src/kafka/wire/addresses.ts'
import { BROKERS, type Cluster, CONTROLLER, type Expected, type Socket } from './cluster.ts'
import type { Setup, SocketEvents } from './cluster.ts'
import { Connection, PATIENCE_MS, type Request } from './connection.ts'
import { awaitController } from './internal-topics.ts'
import { LOOPBACK } from './kafka-releases.ts'
import type { KafkaServers } from './kafka-servers.ts'
import { MARKERS } from './markers.ts'

const POLL_MS = 4
const START_MS = 180_000
const START_POLL_MS = 200

export class RealCluster implements Cluster {
  readonly isReal = true
  readonly setup: Setup
  private readonly servers: KafkaServers
  private readonly connections = new Map<number, Connection>()
  private markers = 0
  private latestMarker: Promise<void> = Promise.resolve()
  /** A marker that is not written yet. All calls until then wait for the same one. */
  private nextMarker: Promise<void> | undefined = undefined

  constructor(servers: KafkaServers) {
    this.servers = servers
    this.setup = servers.setup
  }

  async start(): Promise<void> {
    for (const first of this.setup.startFirst ?? []) {
      this.servers.launch(first)
      await this.awaitPort(first)
      if (first === CONTROLLER) await awaitController(this)
    }
    for (const { nodeId } of this.setup.servers.toReversed()) this.servers.launch(nodeId)
  }

  addressOf(server: number): Address {
    return { host: LOOPBACK, port: this.servers.portOf(server) }
  }

  connect(broker: number, events: SocketEvents): Socket {
    const socket = connect({ ...this.addressOf(broker), noDelay: true })
    socket.on('data', bytes => events.received(bytes))
    socket.on('error', () => {})
    socket.on('close', () => events.closed())
    return { write: bytes => void socket.write(bytes), close: () => void socket.destroy() }
  }

  wait(ms: number, expected?: Expected): Promise<void> {
    return new Promise(resolve => {
      const timer = setTimeout(resolve, ms)
      void expected?.done.then(() => {
        clearTimeout(timer)
        resolve()
      })
    })
  }

  /**
   * A broker shows new metadata before it has acted on it. When it shows a second marker, it has acted on the first.
   */
  async spreadMetadata(): Promise<void> {
    await this.passMarker()
    await this.passMarker()
  }

  restart(): Promise<void> {
    return this.servers.restart()
  }

  close(): void {
    for (const connection of this.connections.values()) connection.close()
  }

  private async awaitPort(server: number): Promise<void> {
    for (const deadline = Date.now() + START_MS; Date.now() < deadline; await this.wait(START_POLL_MS)) {
      const socket = connect(this.addressOf(server))
      const isOpen = await once(socket, 'connect').then(Boolean, () => false)
      socket.destroy()
      if (isOpen) return
    }
    throw new Error(`server ${server} of Kafka has not opened its port`)
  }

  private passMarker(): Promise<void> {
    return (this.nextMarker ??= this.latestMarker =
      this.latestMarker.then(() => {
        this.nextMarker = undefined
        return this.writeMarker()
      }))
  }

  /** Raises the marker, and waits until every broker shows it. */
  private async writeMarker(): Promise<void> {
    const marker = MARKERS[this.setup.metadata]
    const value = ++this.markers
    await this.ask(CONTROLLER, marker.raise(value))
    const deadline = Date.now() + PATIENCE_MS
    await Promise.all(
      BROKERS.map(async broker => {
        while (marker.valueIn(await this.ask(broker, marker.read)) < value) {
          if (Date.now() > deadline) throw new Error(`broker ${broker} of Kafka does not follow the metadata`)
          await this.wait(POLL_MS)
        }
      }),
    )
  }

  private async ask(broker: number, request: Request): Promise<unknown> {
    if (this.connections.get(broker)?.isFree !== true)
      this.connections.set(broker, new Connection(this, broker, 'conform'))
    return (await this.connections.get(broker)!.send(request)).answer
  }
}
