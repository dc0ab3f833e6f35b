/**
 * What rules watch a trial through: the observations of nodes, and the requests and responses on the wire.
 *
 * A rule compares what a node says with what that same node knew, so that it holds whatever faults, lost logs and known
 * issues have done to the rest of the cluster. A server reads a request at some time between its arrival and the
 * response: a rule may rely only on state that has not changed in between, or that changes in one direction.
 */
import type { Micros, Millis } from '../../../src/base/time.ts'
import { CONTROLLER_PORT, type ServerConfig } from '../../../src/config/cluster.ts'
import type { TopicSpec } from '../../../src/config/workload.ts'
import type { Exchange, Stage, Wiretap } from '../../../src/simulator/api/exchange.ts'
import type { Observation, ObservationKind, ObservationOf } from '../../../src/simulator/api/observation.ts'
import {
  ApiKey,
  type ApiName,
  type KeyOf,
  type RequestOf,
  type ResponseOf,
} from '../../../src/kafka/protocol/api-keys.ts'
import type { ClusterShadow } from '../cluster-shadow.ts'

/** What rules need to know of the plan and the simulator. */
export interface Setting {
  readonly server: ServerConfig
  /** The number of voters with which the metadata quorum begins. */
  readonly voters: number
  /** The longest latency of a message plus that of an fsync, without faults. */
  readonly maxStepUs: Micros
  readonly buggify: readonly string[]
  readonly topics: readonly TopicSpec[]
  readonly rackOf: (brokerId: number) => string | null
  /**
   * The shortest retry.backoff.ms on the host of a client; 0 if the plan does not set it. Also 0 for an admin client
   * without retries: each of its requests is a new call of the application.
   */
  readonly retryBackoffMs: (host: string) => Millis
  /** The host of the client that sends bad requests on purpose. The monitor `refusals` checks those. */
  readonly stray: string
  /** True if the clocks of this machine have kept true time until now. */
  readonly hasSteadyClock: (host: string) => boolean
  /** When the last slowed fsync of this machine ends, which may be after its fault; -1: there was none. */
  readonly slowSyncsEndAt: (host: string) => Micros
  /** True once the cluster has started and clients may begin. */
  readonly isUnderWay: () => boolean
  /** The random events until now: delayed and lost messages, preemptions. */
  readonly choices: () => readonly { readonly key: string; readonly value: number }[]
}

/** `QuorumFetch`: a Fetch of the metadata log. `Fetch` stands for the others. */
export type Api = ApiName | 'QuorumFetch'
type Key<A extends Api> = KeyOf<A extends ApiName ? A : 'Fetch'>
export type Asked<A extends Api> = Exchange<RequestOf<Key<A>>, ResponseOf<Key<A>>>
export type Answered<A extends Api> = Asked<A> & { readonly response: ResponseOf<Key<A>> }

type Listener = (exchange: never, api: Api) => void
type Handler = (event: never, node: string) => void

interface OfApi {
  readonly api: Api
  readonly byStage: Map<Stage, Listener[]>
}

/** No API has this key. */
const QUORUM_FETCH = 127
const APIS = [...Object.keys(ApiKey), 'QuorumFetch'] as readonly Api[]

/** Rules that need nothing but the wire also run for clients that are not ours. */
export class WireWatch implements Wiretap {
  now: Micros = 0
  /** False while an observation is handled. */
  isOnWire = false
  private readonly handlers = new Map<ObservationKind, Handler[]>()
  /** By API key. */
  private readonly listeners = Array.from({ length: QUORUM_FETCH + 1 }, (): OfApi | undefined => undefined)
  private readonly atEnd: (() => void)[] = []
  private readonly followed = new Uint8Array(QUORUM_FETCH + 1)
  private readonly views = new Map<unknown, unknown>()
  private readonly ofProcesses: Map<string, unknown>[] = []
  private readonly stray: string | undefined

  constructor(stray?: string) {
    this.stray = stray
  }

  on<K extends ObservationKind>(kind: K, handler: (event: ObservationOf<K>, node: string) => void): void {
    entry(this.handlers, kind, () => []).push(handler)
  }

  sent<A extends Api>(api: A, listener: (exchange: Asked<A>) => void): void {
    this.listen('sent', api, listener)
  }

  arrived<A extends Api>(api: A, listener: (exchange: Asked<A>) => void): void {
    this.listen('arrived', api, listener)
  }

  responded<A extends Api>(api: A, listener: (exchange: Answered<A>) => void): void {
    this.listen('responded', api, listener)
  }

  delivered<A extends Api>(api: A, listener: (exchange: Answered<A>) => void): void {
    this.listen('delivered', api, listener)
  }

  at<A extends Api>(stage: Stage, api: A, listener: (exchange: Asked<A>) => void): void {
    this.listen(stage, api, listener)
  }

  /** For rules that hold for every API. */
  each(stage: Stage, listener: (exchange: Exchange, api: Api) => void, except: readonly Api[] = []): void {
    for (const api of APIS) if (!except.includes(api)) this.listen(stage, api, listener)
  }

  /** Runs when the faults have ended and the cluster has recovered. */
  settled(handler: () => void): void {
    this.atEnd.push(handler)
  }

  settle(time: Micros): void {
    this.now = time
    this.isOnWire = true
    for (const handler of this.atEnd) handler()
  }

  /** State that several rules share. It is built once, and sees each event before the rules that ask for it. */
  view<T>(build: (watch: this) => T): T {
    return entry(this.views, build, () => build(this)) as T
  }

  /** State for each host that ends with its process. */
  perProcess<T>(create: () => T): (host: string) => T {
    const states = new Map<string, T>()
    this.ofProcesses.push(states)
    return host => states.get(host) ?? entry(states, host, create)
  }

  /** The requests that a server may be working on. One whose connection has closed stays among them. */
  pending<A extends Api>(api: A): (server: string) => Asked<A>[] {
    return entry(this.views, api, () => {
      const open = this.perProcess(() => new Set<Asked<A>>())
      this.arrived(api, exchange => open(exchange.server).add(exchange))
      this.responded(api, exchange => open(exchange.server).delete(exchange))
      return (server: string) => [...open(server)]
    }) as (server: string) => Asked<A>[]
  }

  observe(event: Observation, node: string, time: Micros): void {
    if (event.kind === 'process-started' || event.kind === 'process-stopped')
      for (const states of this.ofProcesses) states.delete(node)
    const handlers = this.handlers.get(event.kind)
    if (handlers === undefined) return
    this.now = time
    this.isOnWire = false
    for (const handler of handlers) handler(event as never, node)
  }

  follows(apiKey: number): boolean {
    return this.followed[apiKey] === 1
  }

  hear(stage: Stage, exchange: Exchange, time: Micros): void {
    const { apiKey, port } = exchange
    const ofApi = this.listeners[apiKey === ApiKey.Fetch && port === CONTROLLER_PORT ? QUORUM_FETCH : apiKey]
    const listeners = ofApi?.byStage.get(stage)
    if (ofApi === undefined || listeners === undefined) return
    // A bad request may be refused, but not forgotten.
    if (exchange.client === this.stray && stage !== 'read' && stage !== 'completed') return
    this.now = time
    this.isOnWire = true
    for (const listener of listeners) listener(exchange as never, ofApi.api)
  }

  private listen(stage: Stage, api: Api, listener: Listener): void {
    const apiKey = ApiKey[api === 'QuorumFetch' ? 'Fetch' : api]
    this.followed[apiKey] = 1
    const ofApi = (this.listeners[api === 'QuorumFetch' ? QUORUM_FETCH : apiKey] ??= { api, byStage: new Map() })
    entry(ofApi.byStage, stage, () => []).push(listener)
  }
}

export class Watch extends WireWatch {
  readonly setting: Setting
  readonly cluster: ClusterShadow

  constructor(setting: Setting, cluster: ClusterShadow) {
    super(setting.stray)
    this.setting = setting
    this.cluster = cluster
  }

  /** Like `settled`, once for each server. A stopped server has empty `perProcess` state. */
  serverSettled(handler: (host: string) => void): void {
    this.settled(() => this.cluster.serverHosts.forEach(host => handler(host)))
  }
}

/** The value of a key, which is created if the map has none. */
export function entry<K, V>(map: Map<K, V>, key: K, create: () => NoInfer<V>): V {
  let value = map.get(key)
  if (value === undefined) map.set(key, (value = create()))
  return value
}
