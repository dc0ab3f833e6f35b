/** What each controller has done and heard since it last became active. */
import type { Micros } from '../../../src/base/time.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { isEarly } from './faults.ts'
import { type Asked, entry, type Watch } from './watch.ts'

export type Registered = ObservationOf<'partition-registered'>

interface BrokerView {
  /** Of a registration by this controller; -1: none. */
  epoch: number
  registeredAt: Micros
  /** The arrival of the latest heartbeat that found the broker unfenced and left it so; -1: none. */
  heardAt: Micros
  fencedAt: Micros
  /** The latest heartbeat that it has accepted. Each one repeats the log directories that have failed before. */
  accepted?: Asked<'BrokerHeartbeat'>['request']
}

interface Reign {
  /** Infinity while the controller is not active. */
  since: Micros
  readonly brokers: Map<number, BrokerView>
  /** By topic id and partition. */
  readonly partitions: Map<
    string,
    { readonly now: Registered; readonly before: Registered | undefined; readonly at: Micros }
  >
}

export interface ControllerView {
  readonly of: (host: string) => Reign
  broker(host: string, brokerId: number): BrokerView
  /** Whether the controller has certainly no reason to fence this broker, or to take it out of an ISR. */
  isInGoodStanding(host: string, brokerId: number): boolean
}

export function controllerView(watch: Watch): ControllerView {
  const of = watch.perProcess<Reign>(() => ({ since: Infinity, brokers: new Map(), partitions: new Map() }))
  const broker = (host: string, id: number): BrokerView =>
    entry(of(host).brokers, id, () => ({ epoch: -1, registeredAt: 0, heardAt: -1, fencedAt: -1 }))
  for (const kind of ['controller-active', 'controller-inactive'] as const)
    watch.on(kind, (_event, node) =>
      Object.assign(of(node), {
        since: kind === 'controller-active' ? watch.now : Infinity,
        brokers: new Map(),
        partitions: new Map(),
      }),
    )
  watch.on('partition-registered', (now, node) => {
    const { partitions } = of(node)
    const id = `${now.topicId} ${now.partition}`
    partitions.set(id, { now, before: partitions.get(id)?.now, at: watch.now })
  })
  watch.on('broker-registered', ({ brokerId, brokerEpoch }, node) =>
    Object.assign(broker(node, brokerId), { epoch: brokerEpoch, registeredAt: watch.now }),
  )
  watch.on('broker-fenced', ({ brokerId }, node) => (broker(node, brokerId).fencedAt = watch.now))
  const leaving = new Map<number, number>()
  watch.arrived('BrokerHeartbeat', ({ request: { brokerId, brokerEpoch, wantShutDown } }) => {
    if (wantShutDown) leaving.set(brokerId, Math.max(brokerEpoch, leaving.get(brokerId) ?? -1))
  })
  watch.responded('BrokerHeartbeat', ({ server, arrivedAt, request, response }) => {
    if (response.errorCode !== ErrorCode.NONE || arrivedAt <= of(server).since) return
    const known = broker(server, request.brokerId)
    known.accepted = request
    const isStaying = !response.isFenced && request.brokerEpoch > (leaving.get(request.brokerId) ?? -1)
    known.heardAt = isStaying && arrivedAt > known.fencedAt ? Math.max(known.heardAt, arrivedAt) : -1
  })
  const heartbeats = watch.pending('BrokerHeartbeat')
  const envelopes = watch.pending('Envelope')
  return {
    of,
    broker,
    isInGoodStanding(host, brokerId) {
      const { heardAt, fencedAt, accepted } = broker(host, brokerId)
      if (heardAt < 0 || (heardAt <= fencedAt && fencedAt < watch.now)) return false
      if (!isEarly(watch, host, heardAt, watch.setting.server.brokerSessionTimeoutMs)) return false
      const asks = heartbeats(host).some(
        ({ request }) =>
          request.brokerId === brokerId &&
          (request.wantFence ||
            request.wantShutDown ||
            request.offlineLogDirs.some(
              id => accepted?.brokerEpoch !== request.brokerEpoch || !accepted.offlineLogDirs.includes(id),
            )),
      )
      // A forwarded request of an administrator may do anything.
      return !asks && envelopes(host).length === 0
    },
  }
}
