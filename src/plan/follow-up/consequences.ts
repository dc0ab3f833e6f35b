/** Short fault sequences that try to make an invariant violation inside the cluster visible to clients. */
import { type Micros, US_PER_MS } from '../../base/time.ts'
import { brokersOf, controllersOf, ensembleOf } from '../../config/cluster.ts'
import type { Fault, FaultAction, Occurrence, Target } from '../../nemesis/fault.ts'
import type { PartitionShape } from '../../nemesis/partition-shapes.ts'
import type { Plan } from '../plan.ts'

/** Where and when an invariant monitor has detected a violation. */
export interface Lead {
  /** The time since the start of the fault phase. */
  readonly atUs: Micros
  /** The server with the bad state. */
  readonly host: string
  readonly partition?: { readonly topic: string; readonly partition: number }
}

export interface FollowUpStep extends Omit<Fault, 'id' | 'when'> {
  /** A time after the violation, or an event after the previous step. */
  readonly when: Micros | Omit<Occurrence, 'since'>
}

interface Course {
  readonly steps: readonly FollowUpStep[]
  /** Time from the violation until the steps have had their effect. */
  readonly forUs: Micros
}

/** `plan` has only the faults that fired before the violation. Returns undefined if the sequence does not apply. */
type Follow = (lead: Lead, plan: Plan) => Course | undefined

const DOWN_US = 20 * US_PER_MS

const sessionUs = ({ cluster }: Plan): Micros => cluster.server.brokerSessionTimeoutMs * US_PER_MS
const isBroker = (host: string, { cluster }: Plan): boolean => brokersOf(cluster).some(one => one.host === host)
const isCombined = ({ cluster }: Plan): boolean => brokersOf(cluster).some(({ roles }) => roles.includes('controller'))

const otherBrokers = (host: string, { cluster }: Plan): string[] =>
  brokersOf(cluster).flatMap(other => (other.host === host ? [] : [other.host]))

const cutOff = (shape: PartitionShape, target: Target, durationUs: Micros): FaultAction => ({
  kind: 'partition',
  shape,
  direction: 'both',
  target,
  durationUs,
})
const kill = (host: string, durationUs: Micros): FaultAction => ({
  kind: 'crash',
  machine: false,
  target: { host },
  durationUs,
})
const KILL_ALL: FaultAction = { kind: 'outage', scope: 'all', pick: 0, machine: false, durationUs: DOWN_US }

/** Delays a fault sequence by `byUs`. */
function later(byUs: Micros, { steps, forUs }: Course): Course {
  return {
    steps: steps.map(step => (typeof step.when === 'number' ? { ...step, when: step.when + byUs } : step)),
    forUs: forUs + byUs,
  }
}

/** No further fault disturbs the violated state, and clients go on writing. */
const carryOn: Follow = (_lead, plan) => ({ steps: [], forUs: sessionUs(plan) })

/** Makes this broker the only one that can be elected: the others lose their sessions, and it cannot catch up. */
const leaveAlone: Follow = ({ host }, plan) => {
  if (!isBroker(host, plan) || isCombined(plan)) return undefined
  const forUs = 2 * sessionUs(plan)
  return { steps: [{ when: 0, action: cutOff('survivor', { host }, forUs) }], forUs }
}

/** The other brokers shut down and hand their partitions over, faster than the broker could fetch from them. */
const handOver: Follow = ({ host }, plan) => {
  if (!isBroker(host, plan) || isCombined(plan)) return undefined
  const durationUs = sessionUs(plan)
  const shutdowns = otherBrokers(host, plan).map((other): FollowUpStep => ({
    when: 0,
    action: { kind: 'restart', target: { host: other }, durationUs },
  }))
  return {
    steps: [{ when: 0, action: cutOff('brokers-only', { host }, durationUs) }, ...shutdowns],
    forUs: 2 * durationUs,
  }
}

/**
 * Kills the other brokers. They restart at once, because the controller quorum may need them, but they cannot lead
 * until they have registered again.
 */
const killOthers: Follow = ({ host }, plan) => {
  if (!isBroker(host, plan)) return undefined
  const steps = otherBrokers(host, plan).map((other): FollowUpStep => ({ when: 0, action: kill(other, DOWN_US) }))
  return { steps, forUs: 2 * sessionUs(plan) }
}

/** Isolates two successive leaders of the KRaft quorum or ZooKeeper ensemble, so each voter is likely to lead. */
const changeController: Follow = (_lead, plan) => {
  if (controllersOf(plan.cluster).length + ensembleOf(plan.cluster).length < 3) return undefined
  const stepUs = sessionUs(plan)
  const action = cutOff('voters-only', { role: 'active-controller', pick: 0 }, stepUs)
  return { steps: [0, stepUs].map(when => ({ when, action })), forUs: 2 * stepUs }
}

/** The server is killed and loads the bad state from its disk. When it is back, it is made the leader. */
const reload: Follow = (lead, plan) => {
  const election = leaveAlone(lead, plan) ?? killOthers(lead, plan) ?? changeController(lead, plan)
  const { steps, forUs } = later(2 * sessionUs(plan), election ?? { steps: [], forUs: 0 })
  return { steps: [{ when: 0, action: kill(lead.host, DOWN_US) }, ...steps], forUs }
}

/** All servers are killed, so that only the state on disks is left. */
const reloadAll: Follow = (_lead, plan) => ({ steps: [{ when: 0, action: KILL_ALL }], forUs: 2 * sessionUs(plan) })

/** The server is cut off from all other servers, but not from clients, and another server takes over. */
const depose: Follow = ({ host }, plan) => {
  const forUs = 2 * sessionUs(plan)
  return { steps: [{ when: 0, action: cutOff('one', { host }, forUs) }], forUs }
}

/** Stops the broker permanently, although the cluster may still rely on its replicas. */
const keepAway: Follow = ({ host }, plan) => {
  if (!isBroker(host, plan) || !mayLoseBroker(plan)) return undefined
  const permanently = { action: kill(host, 0), permanent: true }
  return {
    steps: [
      { when: 0, ...permanently },
      // If the broker is already down, this kills it when it restarts.
      { when: { on: { kind: 'process-started', host }, nth: 1, after: 0 }, ...permanently },
    ],
    forUs: 3 * sessionUs(plan),
  }
}

/** The broker never returns, and the others are killed once, which takes them out of the ISR. */
const keepAwayAndKillRest: Follow = (lead, plan) => {
  const away = keepAway(lead, plan)
  return away && { ...away, steps: [...away.steps, { when: DOWN_US, action: KILL_ALL }] }
}

/** Kills the broker. It restarts when the cluster has settled, registers, and is then stopped permanently. */
const keepAwayAfterRegistration: Follow = ({ host }, plan) => {
  if (!isBroker(host, plan) || !mayLoseBroker(plan)) return undefined
  const awayUs = 3 * sessionUs(plan)
  return {
    steps: [
      { when: 0, action: kill(host, awayUs) },
      { when: { on: { kind: 'process-started', host }, nth: 1, after: 0 }, action: kill(host, 0), isMoment: true },
      { when: { on: { kind: 'broker-registered' }, nth: 1, after: 0 }, action: kill(host, 0), permanent: true },
    ],
    forUs: awayUs + sessionUs(plan),
  }
}

/** Whether the cluster stays available if it loses a broker for good. departure.ts applies the same rules. */
function mayLoseBroker(plan: Plan): boolean {
  const { topics, faults, cluster } = plan
  const minIsr = ({ configs }: Plan['topics'][number]): number =>
    Number(configs['min.insync.replicas'] ?? cluster.server.minInsyncReplicas)
  return (
    !isCombined(plan) &&
    topics.every(topic => topic.replicationFactor > minIsr(topic)) &&
    !faults.some(
      ({ permanent, action }) =>
        permanent === true || action.kind === 'remove-voter' || action.kind === 'replace-voter',
    )
  )
}

export const CONSEQUENCES = {
  'carry-on': carryOn,
  'leave-alone': leaveAlone,
  'hand-over': handOver,
  'kill-others': killOthers,
  'change-controller': changeController,
  reload,
  'reload-all': reloadAll,
  depose,
  'keep-away': keepAway,
  'keep-away-after-registration': keepAwayAfterRegistration,
  'keep-away-and-kill-rest': keepAwayAndKillRest,
} as const satisfies Record<string, Follow>

export type Consequence = keyof typeof CONSEQUENCES
