/**
 * Late responses across "away and back": one response is held up while its sender or its receiver loses a role and
 * regains it, and arrives before the request has timed out. Only an epoch then tells that the response is outdated.
 * Some chains hold up the request instead. The roles are those of a leader, a coordinator and the active controller.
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

/** Percentage of the chains that hold up a request. */
const REQUESTS = 25
const HELD: TriggerEvent = { kind: 'message-held' }
const CONTROLLER_ACTIVE: TriggerEvent = { kind: 'controller-active' }

/** A leader of `focus` is away and back. */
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
  // A request outlasts even the process that has sent it.
  const restarts = exchange.asks && !isResponse && chain.isDrawn(50)
  // The follower that is told to truncate leads meanwhile, so that its records are committed after all.
  const successor = diverges ? replica(isResponse ? 'other-end' : 'subject', focus) : undefined
  if (restarts) restartAndLead(chain, chain.next(HELD), focus)
  else moveAwayAndBack(chain, focus, leads, patienceMs(chain.bounds, exchange) / (diverges ? 10 : 1), successor)
  release(chain, held, leads, [{ kind: 'log-append', asLeader: true, ...focus }])
  // What a leader believes of its ISR matters only when a follower falls behind.
  const lagMs =
    exchange.occasion === 'isr-change' && chain.isDrawn(60) ? 2 * chain.bounds.server.replicaLagTimeMaxMs : 0
  const from = replica('third-replica', focus)
  if (lagMs > 0) chain.add(chain.next(leads), { kind: 'clog', from, to: leader, durationUs: lagMs * US_PER_MS })
  chain.electExposed(focus)
  const takesMs = timeFor(chain.bounds, exchange) + (restarts ? restartMs(chain.bounds) : 0) + lagMs / 2
  return { word: 'a late response of a leader', takesMs, busy: { focus, fromUs: 0, forUs: takesMs * US_PER_MS } }
}

/** The coordinator with the state in `state` is away and back. */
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

/** The active controller is away and back. `focus`: the partition whose ISR changes, if the exchange needs that. */
export function lateAtController(chain: FaultChain, focus: Focus): RoleChange {
  const { server } = chain.bounds
  const exchange = drawExchange(chain, OF_CONTROLLERS)
  const when = occasionOf(chain, exchange, focus, chain.duration(20, 150))
  // A controller that restarts hands over at once, but only what it has sent can still arrive. One that waits for a
  // response must keep its process.
  const isResponse = !exchange.asks || !chain.isDrawn(REQUESTS)
  const held = hold(chain, when, exchange.asks ? SUBJECT : ACTIVE_CONTROLLER, exchange, isResponse)
  if (exchange.asks) chain.end(chain.cutVoter(chain.next(CONTROLLER_ACTIVE), SUBJECT), QUORUM_LED)
  else chain.bounce(chain.next(HELD), ACTIVE_CONTROLLER)
  // The third controller gets no records of the successor, so the previous controller has the best log to follow it.
  const behind = chain.clog(chain.next(QUORUM_LED), SUBJECT, { role: 'third-controller', pick: 0 })
  const within = server.quorumElectionTimeoutMs * US_PER_MS
  chain.bounce(chain.next(CONTROLLER_ACTIVE, { after: chain.duration(0, 20), within }), { role: 'struck', pick: 0 })
  chain.end(behind, QUORUM_LED)
  chain.end(held, chain.oneOf([QUORUM_LED, CONTROLLER_ACTIVE]), { after: chain.duration(0, 10) })
  const takesMs = timeFor(chain.bounds, exchange) + (exchange.asks ? 2 * server.quorumFetchTimeoutMs : 0)
  const change = { word: 'a late response of a controller', takesMs }
  if (!exchange.asks && !exchange.apiKeys.includes(ApiKey.Fetch)) return change
  // With Kafka's proportions, a request of the quorum often times out before two elections have ended.
  const quorumRequestTimeoutMs = 5 * server.quorumRequestTimeoutMs
  return { ...change, server: { quorumRequestTimeoutMs }, settleMs: 2 * quorumRequestTimeoutMs }
}

/** The heartbeat with which a leader asks to shut down arrives when its next process leads again. */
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

/** Adds the faults that bring the exchange about, from `at` on. Returns the moment just before the exchange. */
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

/** `holder`: of the role. */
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

/** How long the side that asks waits for its response. */
function patienceMs({ server, requestTimeoutMs }: PlanContext, { peers }: ExchangeKind): number {
  return peers === 'clients' ? requestTimeoutMs : server.replicaSocketTimeoutMs
}

/** About how long it takes to bring the exchange about, and to be away and back. */
function timeFor(bounds: PlanContext, exchange: ExchangeKind): number {
  const { occasion } = exchange
  const lagMs = occasion === 'isr-change' ? 1.5 * bounds.server.replicaLagTimeMaxMs : 0
  return 250 + patienceMs(bounds, exchange) / 2 + (occasion === 'registration' ? restartMs(bounds) : lagMs)
}

/** A broker that restarts can register only when its old session has expired. */
function restartMs({ server }: PlanContext): number {
  return 200 + server.brokerSessionTimeoutMs + 3 * server.brokerHeartbeatIntervalMs
}

/** `serves`: the event at which a broker has taken the role over. `successor`: absent for any in-sync follower. */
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

/** Lets the message go soon after the return, or when the next piece of work has begun that it could be taken for. */
function release(chain: FaultChain, held: number, returned: TriggerEvent, work: readonly TriggerEvent[]): void {
  const on = chain.oneOf([returned, ...work])
  const within = chain.bounds.requestTimeoutMs * US_PER_MS
  chain.end(held, on, { after: chain.duration(0, on === returned ? 60 : 5), within })
}
