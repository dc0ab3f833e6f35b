/**
 * The client of the fault `bad-requests`. It runs on a machine of its own, and reports each bad
 * request that gets a response without an error.
 */
import { BROKER_PORT, brokersOf, type ClusterConfig } from '../../../config/cluster.ts'
import { behaviourOf } from '../../../config/revision.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { Frame } from '../../../simulator/api/network.ts'
import type { StrayPort } from '../../../nemesis/ports.ts'
import { apiDescription, ApiKey, type ApiName } from '../../../kafka/protocol/api-keys.ts'
import { projectMessage } from '../../../kafka/protocol/codec.ts'
import { RpcClient } from '../../../kafka/rpc/rpc-client.ts'
import type { Simulation } from '../../../simulator/kernel/simulation.ts'
import { STRAY_HOST } from '../../reserved-hosts.ts'
import { type BadRequests, type Flaw, hasError, keyOf, type Known, withFlaw } from './bad-request.ts'
import { CONTROLLER_REQUESTS } from './controller-requests.ts'
import { COORDINATOR_REQUESTS } from './coordinator-requests.ts'
import { LOG_REQUESTS } from './log-requests.ts'

export const BAD_REQUESTS = [...LOG_REQUESTS, ...COORDINATOR_REQUESTS, ...CONTROLLER_REQUESTS]

/** A few requests of each API are copied, some time apart, so that the receiver is tested in different states. */
const MAX_COPIES = 3
const GAP_US = 300_000

const RPC_CONFIG = {
  clientId: 'stray',
  requestTimeoutMs: 1_000,
  connectionSetupTimeoutMs: 500,
  maxInFlight: 5,
  reconnectBackoffMs: 0,
  reconnectBackoffMaxMs: 0,
}

interface Address {
  readonly host: string
  readonly port: number
}

export class StrayClient implements StrayPort {
  private readonly simulation: Simulation
  private readonly cluster: ClusterConfig
  private process: { readonly env: Env; readonly rpc: RpcClient } | undefined = undefined

  constructor(simulation: Simulation, cluster: ClusterConfig) {
    this.simulation = simulation
    this.cluster = cluster
  }

  sendBadRequests(apiKeys: readonly number[], broker: string, topic: string): () => void {
    const isExact = behaviourOf(this.cluster).hasExactResponses
    const chosen = BAD_REQUESTS.filter(one => apiKeys.includes(keyOf(one)) && (isExact || one.needsExact !== true))
    const { env, rpc } = (this.process ??= this.start())
    const brokers = brokersOf(this.cluster)
    let stop: (() => void) | undefined
    let isOver = false
    env.timer(0, () => {
      const asked = rpc.send(broker, BROKER_PORT, ApiKey.Metadata, {
        topics: [{ name: topic }],
        allowAutoTopicCreation: false,
      })
      asked.onSettled(() => {
        const result = asked.result()
        if (isOver || !result.ok || hasError(result.body)) return
        const known = { topic, topicId: result.body.topics[0]!.topicId }
        for (const requests of chosen.filter(({ copies }) => copies === undefined))
          for (const { host } of brokers) this.sendAll(requests, { host, port: BROKER_PORT }, known)
        stop = this.copy(chosen, known)
      })
    })
    return () => {
      isOver = true
      stop?.()
    }
  }

  private start(): NonNullable<StrayClient['process']> {
    this.simulation.addMachine(STRAY_HOST)
    this.simulation.machine(STRAY_HOST).start(env => (this.process = { env, rpc: new RpcClient(env, RPC_CONFIG) }))
    return this.process!
  }

  private copy(chosen: readonly BadRequests[], known: Known): () => void {
    const { env } = this.process!
    const copiers = chosen.flatMap(requests =>
      requests.copies === undefined ? [] : [{ requests, left: MAX_COPIES, dueUs: 0 }],
    )
    return this.simulation.network.tap((frame, from, to) => {
      if (from === STRAY_HOST) return
      for (const copier of copiers) {
        const { requests } = copier
        if (frame.apiKey !== keyOf(requests) || (requests.port ?? to.port) !== to.port) continue
        if (copier.left === 0 || this.simulation.now < copier.dueUs) continue
        copier.left--
        copier.dueUs = this.simulation.now + GAP_US
        env.timer(0, () => this.sendAll(requests, to, known, frame))
      }
    })
  }

  private sendAll(requests: BadRequests, { host, port }: Address, known: Known, copy?: Frame): void {
    const { env, rpc } = this.process!
    const { api, before, flaws } = requests
    const send = (name: ApiName, body: object, version?: number) =>
      rpc.send(host, port, ApiKey[name], body, version === undefined ? {} : { version })
    for (const [index, flaw] of flaws.entries()) {
      const bad = badRequest(requests, flaw, known, copy)
      if (bad === undefined) continue
      if (before !== undefined) send(...before(copy?.body as never))
      const sentAt = this.simulation.now
      const sent = send(api, bad.body, bad.version)
      sent.onSettled(() => {
        const result = sent.result()
        // A fetch beyond its quota gets an empty response, whatever it has asked for.
        if (!result.ok || ('throttleTimeMs' in result.body && result.body.throttleTimeMs > 0)) return
        if (hasError(result.body)) env.observe({ kind: 'mark', name: 'bad-request-refused' })
        else env.observe({ kind: 'bad-request-accepted', api, flaw: flawName(flaw, index), by: host, sentAt })
      })
    }
  }
}

/** Undefined if the flaw changes nothing, because the version or an empty list lacks its fields. */
export function badRequest({ api, template }: BadRequests, flaw: Flaw, known: Known, copy?: Frame) {
  const { request, max } = apiDescription(ApiKey[api])
  const { version = template === undefined ? copy!.apiVersion : max, ...fields } = flaw
  const good = projectMessage<object>(request, version, template?.(known, copy?.body as never) ?? copy!.body)
  const body = projectMessage<object>(request, version, withFlaw(good, fields))
  const isUnchanged = Object.keys(fields).length > 0 && JSON.stringify(body) === JSON.stringify(good)
  return isUnchanged ? undefined : { body, version }
}

const flawName = (flaw: Flaw, index: number): string =>
  `flaw ${index + 1} (${Object.keys(flaw).join(', ') || 'its ids'})`
