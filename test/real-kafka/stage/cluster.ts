/** The JVMs of one shape, behind their proxies. It gives a stage to one scene or control at a time. */
import { type JvmGroup, LOOPBACK } from '../../../src/backend/kafka/jvm/jvm-group.ts'
import { KafkaServer, type Settings } from '../../../src/backend/kafka/jvm/kafka-server.ts'
import { reservePorts } from '../../../src/backend/kafka/jvm/reserve-ports.ts'
import type { ApiName } from '../../../src/kafka/protocol/api-keys.ts'
import type { Draft } from '../../../src/kafka/protocol/codec.ts'
import type { Venue } from '../run-scenes.ts'
import type { Scene } from '../scene.ts'
import { ClientJvm } from './java-clients.ts'
import { must } from './must.ts'
import { Network } from './network.ts'
import { RawClient, type Request, type Response } from './requests.ts'
import type { Shape } from './shapes.ts'
import { Stage } from './stage.ts'
import { untilAborted } from './until.ts'

const LISTENERS = { broker: 'PLAINTEXT', controller: 'CONTROLLER' }
type Role = keyof typeof LISTENERS
const START_MS = 300_000
/** Ends a scene that waits for a Java client for ever. */
const PLAY_MS = 600_000

export class Cluster implements Venue {
  readonly shape: Shape
  readonly ids: readonly number[]
  private readonly closing = new AbortController()
  readonly until = untilAborted(this.closing.signal)
  readonly network = new Network(this.until)
  private readonly group: JvmGroup
  private readonly servers = new Map<number, KafkaServer>()
  private readonly ports = new Map<string, { readonly own: number; readonly advertised: number }>()
  private clients: ClientJvm | undefined = undefined
  private stage: Stage | undefined = undefined
  private plays = 0

  static async open(group: JvmGroup, shape: Shape): Promise<Cluster> {
    const cluster = new Cluster(group, shape)
    try {
      await cluster.format()
      await cluster.recover()
      return cluster
    } catch (error) {
      await cluster.close()
      throw error
    }
  }

  private constructor(group: JvmGroup, shape: Shape) {
    this.group = group
    this.shape = shape
    this.ids = [...new Set([...shape.controllers, ...shape.brokers])]
  }

  /** For signals, settings, files and the log. */
  server(id: number): KafkaServer {
    return this.servers.get(id)!
  }

  /** The port behind the proxy. */
  portOf(id: number, role: Role): number {
    return this.ports.get(`${role} ${id}`)!.own
  }

  /** What the server advertises: its proxy. */
  addressOf(id: number, role: Role = 'broker'): string {
    return `${LOOPBACK}:${this.ports.get(`${role} ${id}`)!.advertised}`
  }

  clientJvm(): ClientJvm {
    this.closing.signal.throwIfAborted()
    return (this.clients ??= new ClientJvm(this.group))
  }

  /** One request on a connection of its own. */
  ask<Api extends ApiName>(
    port: number,
    api: Api,
    body: Draft<Request<Api>>,
    version?: number,
  ): Promise<Response<Api>> {
    const client = new RawClient(port)
    return client.ask(api, body, version).finally(() => client.close())
  }

  /** The unfenced brokers in the metadata of broker `at`. */
  async brokersKnownTo(at: number): Promise<number[]> {
    const { brokers } = await this.ask(this.portOf(at, 'broker'), 'Metadata', { topics: [] })
    return brokers.map(({ nodeId }) => nodeId)
  }

  /** Starts a broker that has stopped, and waits until it is unfenced. */
  async start(id: number): Promise<void> {
    this.closing.signal.throwIfAborted()
    this.server(id).start()
    await this.awaitBrokers(id, [id])
  }

  /** With a controlled shutdown. */
  async restart(id: number): Promise<void> {
    await this.server(id).stop('SIGTERM')
    await this.start(id)
  }

  /** Lets all servers run, and waits until each broker knows all. */
  async recover(): Promise<void> {
    this.closing.signal.throwIfAborted()
    for (const server of this.servers.values())
      if (server.isRunning) server.signal('SIGCONT')
      else server.start()
    for (const at of this.shape.brokers) await this.awaitBrokers(at, this.shape.brokers)
  }

  async play(scene: Scene, isControl: boolean): Promise<unknown> {
    await this.stage?.clear()
    this.stage = new Stage(this, `scene${++this.plays}`)
    let timer: NodeJS.Timeout | undefined
    const timeout = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error(`it did not end within ${PLAY_MS / 1_000} s`)), PLAY_MS)
    })
    return Promise.race([scene.play(this.stage, isControl), timeout]).finally(() => clearTimeout(timer))
  }

  async close(): Promise<void> {
    this.closing.abort(new Error('the cluster is closed'))
    this.network.close()
    await Promise.all([this.clients?.close(), ...[...this.servers.values()].map(server => server.remove())])
  }

  private async awaitBrokers(at: number, wanted: readonly number[]): Promise<void> {
    const server = this.server(at)
    const knowsThem = async () => {
      const complaint = server.log.findLast(line => /ERROR|Exception/.test(line))
      must(server.isRunning, `broker ${at} runs, but it has ended: ${complaint ?? server.log.at(-1)}`)
      const known = await this.brokersKnownTo(at)
      return wanted.every(id => known.includes(id))
    }
    await this.until(`broker ${at} to know the brokers ${wanted.join()}`, knowsThem, START_MS)
  }

  private rolesOf(id: number): Role[] {
    return (['broker', 'controller'] as const).filter(role => this.shape[`${role}s`].includes(id))
  }

  private async format(): Promise<void> {
    for (const id of this.ids)
      for (const role of this.rolesOf(id)) {
        const own = (await reservePorts(1))[0]!
        this.ports.set(`${role} ${id}`, { own, advertised: await this.network.listen(id, own) })
      }
    for (const id of this.ids) {
      this.servers.set(id, new KafkaServer(this.group, { settings: this.settingsOf(id) }))
      await this.server(id).format()
    }
  }

  private settingsOf(id: number): Settings {
    const roles = this.rolesOf(id)
    const voters = this.shape.controllers.map(voter => `${voter}@${this.addressOf(voter, 'controller')}`)
    return {
      'node.id': id,
      'process.roles': roles.join(),
      listeners: roles.map(role => `${LISTENERS[role]}://${LOOPBACK}:${this.portOf(id, role)}`).join(),
      // A controller must advertise its proxy, too: brokers take its address from its responses.
      'advertised.listeners': roles.map(role => `${LISTENERS[role]}://${this.addressOf(id, role)}`).join(),
      'controller.quorum.voters': voters.join(),
      ...this.shape.settings,
    }
  }
}
