/**
 * Delays a response while its sender or receiver loses a role and regains it (the ABA problem). The response arrives
 * before the request times out, so only an epoch shows that it is stale. Sometimes the request is delayed instead. The
 * role is that of a partition leader, a coordinator or the active controller.
 */
import { US_PER_MS } from '../../../base/time.ts'
import type { Focus } from '../../../nemesis/draw-fields.ts'
import type { Target, Trigger, TriggerEvent } from '../../../nemesis/fault.ts'
import { ApiKey } from '../../../kafka/protocol/api-keys.ts'
import type { PlanContext } from '../scenario.ts'
import {
  type ExchangeKind,
  type ExchangeRequirement,
  OF_CONTROLLERS,
  OF_COORDINATORS,
  OF_LEADERS,
} from './exchanges.ts'
import { ACTIVE_CONTROLLER, type FaultChain, QUORUM_LED, replica, SUBJECT } from '../fault-chain.ts'
import type { RoleChange } from './role-change.ts'

/** The percentage of cases in which the request is delayed instead of the response. */
const REQUESTS = 25
const HELD: TriggerEvent = { kind: 'message-held' }
const CONTROLLER_ACTIVE: TriggerEvent = { kind: 'controller-active' }

/** Delays a message while the leader of the partition `focus` loses and regains its leadership. */
export function lateAtLeader(chain: FaultChain, focus: Focus): RoleChange {
  const exchange = drawExchange(chain, OF_LEADERS)
  const isResponse = !chain.isDrawn(REQUESTS)
  const at = chain.duration(60, 200)
  const leader = replica('leader', focus)
  const diverges = exchange.occasion === 'divergence'
  if (exchange.needs === 'partitions' && !diverges)
    chain.add({ at: 0 }, { kind: 'move-leader', target: leader, scope: 'all' })
  const held = hold(chain, occasionOf(chain, exchange, focus, at), leader, exchange, isResponse)
  const leads: TriggerEvent = { kind: 'became-leader', ...focus }
  // A delayed request can still arrive after its sender has restarted.
  const restarts = exchange.asks && !isResponse && chain.isDrawn(50)
  // The follower that is told to truncate leads meanwhile, so that its records are committed after all.
  const successor = diverges ? replica(isResponse ? 'other-end' : 'subject', focus) : undefined
  if (restarts) restartAndLead(chain, chain.next(HELD), focus)
  else moveAwayAndBack(chain, focus, leads, patienceMs(chain.bounds, exchange) / (diverges ? 10 : 1), successor)
  release(chain, held, leads, [{ kind: 'log-append', asLeader: true, ...focus }])
  // A leader's stale view of the ISR matters only if a follower falls behind.
  const lagMs =
    exchange.occasion === 'isr-change' && chain.isDrawn(60) ? 2 * chain.bounds.server.replicaLagTimeMaxMs : 0
  const from = replica('third-replica', focus)
  if (lagMs > 0) chain.add(chain.next(leads), { kind: 'clog', from, to: leader, durationUs: lagMs * US_PER_MS })
  chain.electExposed(focus)
  const takesMs = timeFor(chain.bounds, exchange) + (restarts ? restartMs(chain.bounds) : 0) + lagMs / 2
  return { word: 'a late response of a leader', takesMs, busy: { focus, fromUs: 0, forUs: takesMs * US_PER_MS } }
}

/** Delays a message while the coordinator for the internal partition `state` loses and regains its role. */
export function lateAtCoordinator(chain: FaultChain, state: Focus): RoleChange {
  const exchange = drawExchange(chain, OF_COORDINATORS[state.topic]!)
  const loaded: TriggerEvent = { kind: 'coordinator-loaded', ...state }
  const when = { on: loaded, nth: 1, after: exchange.occasion === 'loading' ? 0 : chain.duration(0, 400) }
  const held = hold(chain, when, replica('leader', state), exchange, !chain.isDrawn(REQUESTS))
  moveAwayAndBack(chain, state, loaded, patienceMs(chain.bounds, exchange))
  const decided: TriggerEvent = { kind: 'transaction-state', state: 'PrepareCommit' }
  const written: TriggerEvent = { kind: 'log-append', asLeader: true, ...state }
  release(chain, held, loaded, state.topic === '__transaction_state' ? [decided] : [written])
  return { word: 'a late response of a coordinator', takesMs: 2 * timeFor(chain.bounds, exchange) }
}

/**
 * Delays a message while the active controller loses and regains its role.
 * @param focus the partition whose ISR changes, if the exchange needs that
 */
export function lateAtController(chain: FaultChain, focus: Focus): RoleChange {
  const { server } = chain.bounds
  const exchange = drawExchange(chain, OF_CONTROLLERS)
  const when = occasionOf(chain, exchange, focus, chain.duration(20, 150))
  // A restart is the quickest way to fail over, but the new process cannot receive a response to the old one. A
  // controller that waits for a response is therefore isolated instead.
  const isResponse = !exchange.asks || !chain.isDrawn(REQUESTS)
  const held = hold(chain, when, exchange.asks ? SUBJECT : ACTIVE_CONTROLLER, exchange, isResponse)
  if (exchange.asks) chain.end(chain.cutVoter(chain.next(CONTROLLER_ACTIVE), SUBJECT), QUORUM_LED)
  else chain.bounce(chain.next(HELD), ACTIVE_CONTROLLER)
  // The third voter gets no records from the new leader, so the former leader is best placed to be re-elected.
  const behind = chain.clog(chain.next(QUORUM_LED), SUBJECT, { role: 'third-controller', pick: 0 })
  const within = server.quorumElectionTimeoutMs * US_PER_MS
  chain.bounce(chain.next(CONTROLLER_ACTIVE, { after: chain.duration(0, 20), within }), { role: 'struck', pick: 0 })
  chain.end(behind, QUORUM_LED)
  chain.end(held, chain.oneOf([QUORUM_LED, CONTROLLER_ACTIVE]), { after: chain.duration(0, 10) })
  const takesMs = timeFor(chain.bounds, exchange) + (exchange.asks ? 2 * server.quorumFetchTimeoutMs : 0)
  const change = { word: 'a late response of a controller', takesMs }
  if (!exchange.asks && !exchange.apiKeys.includes(ApiKey.Fetch)) return change
  // With Kafka's usual ratio of timeouts, a quorum request would often time out before the two elections end.
  const quorumRequestTimeoutMs = 5 * server.quorumRequestTimeoutMs
  return { ...change, server: { quorumRequestTimeoutMs }, settleMs: 2 * quorumRequestTimeoutMs }
}

/** Delays a broker's request for a controlled shutdown until it has restarted and is the leader again. */
export function lateShutdownRequest(chain: FaultChain, focus: Focus): RoleChange {
  const apiKey = chain.bounds.cluster.metadata === 'zookeeper' ? ApiKey.ControlledShutdown : ApiKey.BrokerHeartbeat
  const heartbeat: ExchangeKind = { apiKeys: [apiKey], asks: true, peers: 'controllers' }
  const held = hold(chain, { at: chain.duration(20, 150) }, replica('leader', focus), heartbeat, false)
  restartAndLead(chain, chain.atOnce(), focus)
  release(chain, held, { kind: 'became-leader', ...focus }, [])
  return { word: 'a late request to shut down', takesMs: restartMs(chain.bounds) }
}

function drawExchange(chain: FaultChain, exchanges: readonly ExchangeKind[]): ExchangeKind {
  const { clients, coordinators, partitions } = chain.bounds
  const has: Readonly<Record<ExchangeRequirement, boolean>> = {
    partitions: partitions.length > 1,
    readers: clients.some(({ kind }) => kind === 'consumer' || kind === 'app'),
    transactions: coordinators.transactions.length > 0,
    groups: coordinators.groups.length > 0,
    shares: clients.some(({ kind }) => kind === 'share'),
  }
  return chain.oneOf(exchanges.filter(({ needs }) => needs === undefined || has[needs]))
}

/** Adds the faults that provoke the exchange, starting at `at`. Returns a trigger that fires just before it. */
function occasionOf(chain: FaultChain, { occasion }: ExchangeKind, focus: Focus, at: number): Trigger {
  const follower = replica('isr-follower', focus, chain.oneOf([0, 1]))
  if (occasion === undefined) return { at }
  switch (occasion) {
    case 'start':
    case 'loading':
      return { at: 0 }
    case 'new-leader':
      chain.moveLeader({ at }, follower)
      return chain.next({ kind: 'leader-elected', ...focus })
    case 'divergence': {
      const lacks = chain.clog({ at }, replica('leader', focus), follower)
      const copied = chain.next({ kind: 'log-append', asLeader: false, ...focus })
      chain.add(copied, { kind: 'move-leader', target: follower, scope: 'all' })
      chain.end(lacks, { kind: 'became-leader', ...focus })
      return chain.next({ kind: 'became-leader', ...focus })
    }
    case 'isr-change': {
      const { maxOutageUs: durationUs } = chain.bounds
      const lag = chain.add({ at }, { kind: 'clog', from: follower, to: replica('leader', focus), durationUs })
      chain.end(lag, { kind: 'isr-proposed', change: 'shrink', ...focus })
      return chain.next({ kind: 'isr-proposed', change: chain.oneOf(['shrink', 'shrink', 'expand']), ...focus })
    }
    case 'registration':
      chain.bounce({ at }, follower)
      return chain.next({ kind: 'broker-registered' })
    case 'election':
      chain.bounce({ at }, ACTIVE_CONTROLLER)
      return chain.next({ kind: 'raft-role', role: 'candidate' })
  }
}

/** Delays the message of the exchange. `holder` is the leader, coordinator or controller. */
function hold(chain: FaultChain, when: Trigger, holder: Target, exchange: ExchangeKind, isResponse: boolean): number {
  const { apiKeys, peers, asks } = exchange
  return chain.add(when, {
    kind: 'hold-message',
    target: holder,
    isSender: asks !== isResponse,
    peers,
    apiKeys: [...apiKeys],
    isResponse,
    durationUs: 2 * chain.bounds.maxOutageUs,
  })
}

/** Returns how long the sender of the request waits for its response. */
function patienceMs({ server, requestTimeoutMs }: PlanContext, { peers }: ExchangeKind): number {
  return peers === 'clients' ? requestTimeoutMs : server.replicaSocketTimeoutMs
}

/** Estimates the time needed to provoke the exchange, and to move the role away and back. */
function timeFor(bounds: PlanContext, exchange: ExchangeKind): number {
  const { occasion } = exchange
  const lagMs = occasion === 'isr-change' ? 1.5 * bounds.server.replicaLagTimeMaxMs : 0
  return 250 + patienceMs(bounds, exchange) / 2 + (occasion === 'registration' ? restartMs(bounds) : lagMs)
}

/** A broker that restarts can register only when its old session has expired. */
function restartMs({ server }: PlanContext): number {
  return 200 + server.brokerSessionTimeoutMs + 3 * server.brokerHeartbeatIntervalMs
}

/**
 * Moves the leadership to another replica and back.
 * @param serves the event that shows that a broker has taken over the role
 * @param successor the temporary leader, by default any in-sync follower
 */
function moveAwayAndBack(
  chain: FaultChain,
  focus: Focus,
  serves: TriggerEvent,
  patience: number,
  successor?: Target,
): void {
  chain.moveLeader(chain.next(HELD), successor ?? replica('isr-follower', focus, chain.oneOf([0, 1])))
  const stay = chain.duration(0, chain.oneOf([0.1, 0.4]) * patience)
  chain.moveLeader(chain.next(serves, { after: stay }), replica('former-leader', focus))
}

/** The leader restarts, and leads again as soon as it is in sync. */
function restartAndLead(chain: FaultChain, when: Trigger, focus: Focus): void {
  chain.bounce(when, replica('leader', focus))
  const rejoined = chain.next({ kind: 'isr-proposed', change: 'expand', ...focus }, { after: chain.duration(10, 50) })
  chain.moveLeader(rejoined, replica('former-leader', focus))
}

/** Delivers the message soon after the role is regained, or during later work to which it could be misapplied. */
function release(chain: FaultChain, held: number, returned: TriggerEvent, work: readonly TriggerEvent[]): void {
  const on = chain.oneOf([returned, ...work])
  const within = chain.bounds.requestTimeoutMs * US_PER_MS
  chain.end(held, on, { after: chain.duration(0, on === returned ? 60 : 5), within })
}
