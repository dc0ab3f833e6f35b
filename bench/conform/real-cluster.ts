/** Apache Kafka on loopback ports of this machine, as the other end of conversations. */
import { connect } from 'node:net'
import { ApiKey } from '../../src/protocol/api-keys.ts'
import type { DescribeClientQuotasResponse } from '../../src/protocol/generated/types.ts'
import type { Address } from '../../src/wire/addresses.ts'
import { BROKERS, type Cluster, CONTROLLER, type Expected, type Socket } from './cluster.ts'
import type { SocketEvents } from './cluster.ts'
import { Connection, PATIENCE_MS, type Request } from './connection.ts'
import { type KafkaServers, LOOPBACK } from './kafka-servers.ts'

/** A client id whose quota counts the markers of `spreadMetadata`. */
const MARKER = 'marker'
const POLL_MS = 4

export class RealCluster implements Cluster {
  readonly isReal = true
  private readonly servers: KafkaServers
  private readonly connections = new Map<number, Connection>()
  private latestMarker: Promise<void> = Promise.resolve()
  /** A marker that is not written yet. All calls until then wait for the same one. */
  private nextMarker: Promise<void> | undefined = undefined

  constructor(servers: KafkaServers) {
    this.servers = servers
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

  private passMarker(): Promise<void> {
    return (this.nextMarker ??= this.latestMarker =
      this.latestMarker.then(() => {
        this.nextMarker = undefined
        return this.writeMarker()
      }))
  }

  /** Changes a quota, and waits until every broker shows it. */
  private async writeMarker(): Promise<void> {
    const value = Number(process.hrtime.bigint() / 1_000n)
    const entity = [{ entityType: 'client-id', entityName: MARKER }]
    const entries = [{ entity, ops: [{ key: 'producer_byte_rate', value }] }]
    await this.ask(CONTROLLER, { apiKey: ApiKey.AlterClientQuotas, apiVersion: 1, body: { entries } })
    const deadline = Date.now() + PATIENCE_MS
    await Promise.all(
      BROKERS.map(async broker => {
        while ((await this.markerAt(broker)) < value) {
          if (Date.now() > deadline) throw new Error(`broker ${broker} of Kafka does not follow the metadata`)
          await this.wait(POLL_MS)
        }
      }),
    )
  }

  private async markerAt(broker: number): Promise<number> {
    const body = { components: [{ entityType: 'client-id', matchType: 0, match: MARKER }] }
    const answer = await this.ask(broker, { apiKey: ApiKey.DescribeClientQuotas, apiVersion: 1, body })
    return (answer as Partial<DescribeClientQuotasResponse>).entries?.[0]?.values[0]?.value ?? 0
  }

  private async ask(broker: number, request: Request): Promise<unknown> {
    if (this.connections.get(broker)?.isFree !== true)
      this.connections.set(broker, new Connection(this, broker, 'conform'))
    return (await this.connections.get(broker)!.send(request)).answer
  }
}
