/** An ensemble by itself in a small simulation, with sessions that tests drive step by step. */
import type { Future } from '../../../../src/base/task.ts'
import { msToUs } from '../../../../src/base/time.ts'
import { type ClusterConfig, DEFAULT_SERVER_CONFIG } from '../../../../src/config/cluster.ts'
import { NEWEST_REVISION } from '../../../../src/config/revision.ts'
import type { ZooKeeperSettings } from '../../../../src/config/zookeeper.ts'
import type { Observation } from '../../../../src/simulator/api/observation.ts'
import { objectFrameCodec } from '../../../../src/kafka/protocol/frame-codec.ts'
import type { SimulationOptions } from '../../../../src/simulator/kernel/options.ts'
import type { Simulation } from '../../../../src/simulator/kernel/simulation.ts'
import { openSession } from '../../../../src/kafka/zookeeper/ensemble/client/open-session.ts'
import { startZooKeeperServer } from '../../../../src/kafka/zookeeper/ensemble/server/start-zookeeper-server.ts'
import type {
  CreateMode,
  Request,
  Response,
  Session,
  SessionState,
  WatchEvent,
} from '../../../../src/kafka/zookeeper/ensemble/session.ts'
import { world } from '../../../simulator/kernel/world.ts'

export const SETTINGS = {
  tickTimeMs: 120,
  electionFinalizeWaitMs: 20,
  minNotificationIntervalMs: 20,
  maxNotificationIntervalMs: 400,
  commitLogCount: 10,
  snapCount: 40,
  sessionTimeoutMs: 1_100,
  maxReconnectDelayMs: 60,
} as const satisfies Partial<ZooKeeperSettings>

export type Event<Kind extends Observation['kind']> = Extract<Observation, { kind: Kind }> & { readonly node: string }

export const create = (path: string, mode: CreateMode = 'persistent', data: string | null = null) =>
  ({ op: 'create', path, data, mode }) as const

export const setData = (path: string, data: string, version = -1) => ({ op: 'setData', path, data, version }) as const

export const read = (op: 'getData' | 'exists' | 'getChildren', path: string, watch = false) => ({ op, path, watch })

const wants = (kind: string): boolean => kind !== 'request-sent'

export interface TestClient {
  readonly host: string
  readonly session: Session
  readonly states: SessionState[]
  readonly events: WatchEvent[]
  /** Runs the simulation until the response is there. */
  call(request: Request): Response
}

export class Ensemble {
  readonly simulation: Simulation
  readonly hosts: readonly string[]
  /** The server that began to lead last. */
  leader = ''
  onEvent: ((event: Observation, node: string) => void) | undefined = undefined
  private readonly seen = new Map<string, [Observation, string][]>()
  private readonly cluster: ClusterConfig
  private clients = 0

  constructor(size: number, options: Partial<SimulationOptions> = {}, settings: Partial<ZooKeeperSettings> = {}) {
    const servers = Array.from({ length: size }, (_, at) => ({
      nodeId: 201 + at,
      host: `zookeeper-${201 + at}`,
      roles: ['zookeeper' as const],
      rack: null,
    }))
    const server = { ...DEFAULT_SERVER_CONFIG, zookeeper: { ...SETTINGS, ...settings } }
    this.cluster = { clusterId: 'test', revision: NEWEST_REVISION, metadata: 'zookeeper', servers, server }
    this.hosts = servers.map(({ host }) => host)
    const observe = (event: Observation, node: string): void => {
      const { kind } = event
      if (!this.seen.has(kind)) this.seen.set(kind, [])
      this.seen.get(kind)!.push([event, node])
      if (kind === 'zk-role' && event.role === 'leading') this.leader = node
      this.onEvent?.(event, node)
    }
    this.simulation = world(this.hosts, { codec: objectFrameCodec, observers: [{ observe, wants }], ...options })
    this.start(...this.hosts)
  }

  start(...hosts: readonly string[]): void {
    for (const spec of this.cluster.servers.filter(({ host }) => hosts.includes(host)))
      this.simulation.machine(spec.host).start(env => startZooKeeperServer(env, this.cluster, spec))
  }

  crash(...hosts: readonly string[]): void {
    for (const host of hosts) this.simulation.machine(host).crashProcess()
  }

  /** Blocks both directions between the host and the others. Returns the function that heals. */
  cut(host: string, others: readonly string[] = this.hosts): () => void {
    const { network } = this.simulation
    const pairs = others.flatMap(other => (other === host ? [] : [[host, other] as const, [other, host] as const]))
    for (const [from, to] of pairs) network.block(from, to)
    return () => pairs.forEach(([from, to]) => network.unblock(from, to))
  }

  run(ms: number): void {
    this.simulation.run(this.simulation.now + msToUs(ms))
  }

  until(isDone: () => boolean): void {
    this.simulation.run(this.simulation.now + msToUs(10_000), isDone)
    const [crash] = this.simulation.crashes
    if (crash !== undefined) throw crash.error
    if (!isDone()) throw new Error(`waited in vain for ${isDone}`)
  }

  resultOf<T>(future: Future<T>): T {
    this.until(() => future.isSettled)
    return future.result()
  }

  all<Kind extends Observation['kind']>(kind: Kind, from = 0): Event<Kind>[] {
    return (this.seen.get(kind) ?? []).slice(from).map(([event, node]) => ({ node, ...event }) as Event<Kind>)
  }

  /** Runs until the next such event. */
  next<Kind extends Observation['kind']>(kind: Kind, fits: (event: Event<Kind>) => boolean = () => true): Event<Kind> {
    const from = this.seen.get(kind)?.length ?? 0
    this.until(() => this.all(kind, from).some(fits))
    return this.all(kind, from).find(fits)!
  }

  /** A session on a machine of its own, once it is connected. */
  connect(servers = this.hosts): TestClient {
    const host = `client-${++this.clients}`
    const states: SessionState[] = []
    const events: WatchEvent[] = []
    let session!: Session
    this.simulation.addMachine(host).start(env => {
      session = openSession(env, {
        ...SETTINGS,
        servers,
        onState: state => states.push(state),
        onWatch: event => events.push(event),
      })
    })
    this.until(() => session.state === 'connected')
    const call = (request: Request): Response => {
      this.until(() => session.state !== 'connecting')
      return this.resultOf(session.submit(request))
    }
    return { host, session, states, events, call }
  }
}

/** From the inside: the servers whose tree was not made by the writes that led to its zxid. */
export function divergedServers(ensemble: Ensemble): string[] {
  const histories = new Map(ensemble.all('zk-proposed').map(({ zxid, history }) => [zxid, history]))
  return ensemble
    .all('zk-tree')
    .flatMap(({ node, zxid, history }) => ((histories.get(zxid) ?? 0) === history ? [] : [node]))
}
