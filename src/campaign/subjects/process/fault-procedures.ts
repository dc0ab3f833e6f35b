/**
 * Defines how each kind of fault is injected into a run of real processes. A procedure starts while the request or
 * response at its injection point is held back.
 */
import { type Millis, msToUs, US_PER_MS } from '../../../base/time.ts'
import { brokersOf } from '../../../config/cluster.ts'
import type { FaultAction } from '../../../nemesis/fault.ts'
import { UNTIL_HEALED } from '../../../nemesis/faults/define-fault.ts'
import { DEPENDENCIES } from '../../../service/dependencies/dependencies.ts'
import { killOf } from '../../../plan/sweep/experiment-faults.ts'
import type { ExperimentFault } from '../../../plan/sweep/fault-catalogue.ts'
import type { InterceptedMessage } from './live-cluster.ts'
import type { LiveSimulation } from './live-simulation.ts'
import { refusalOf } from '../../../plan/sweep/refusals.ts'
import { scaledTimeout } from './wait-limits.ts'
import type { InjectedResponse } from '../../../base/failure-response.ts'

/** The time between the end of a process and the start of its successor. */
const RESTART_US = msToUs(50)
const BROKER_DOWN_US = msToUs(1_000)
/** A process notices SIGTERM within this time. */
const SIGNAL_MS = 1_000
/** Within this time the controller elects the new leaders, and the brokers learn of them. */
const ELECTION_MS = 300
/** A client needs this much time beyond its timeout to notice that a request has timed out. */
const BEYOND_TIMEOUT_MS = 1_000

/** Lets a procedure wait for the reaction of the process, because a fault lasts until the process has reacted. */
export interface Reactions {
  /** @returns a function that tells whether the process has since sent the request of this message again */
  watchForRetry(): () => boolean
  /** @returns a function that tells whether the process has since finished its work, or given up on it */
  watchForEnd(): () => boolean
  /** Lets the other threads of the process go on while the message is held. */
  beforeKill(): Promise<void>
  /** Waits until these instances have taken over the work of the paused instance. */
  awaitTakeOver(others: readonly string[]): Promise<void>
}

export interface FaultContext extends InterceptedMessage {
  readonly cluster: LiveSimulation
  readonly reactions: Reactions
  /** The longest duration of a lasting fault. */
  readonly outageMs: Millis
  readonly response?: InjectedResponse | undefined
  /** Injects the actions, and counts the fault unless the nemesis refuses the first of them. */
  inject(...actions: readonly FaultAction[]): void
  /** Reports that the fault was injected but had no effect. */
  missed(): void
  /** Lets the message pass before the procedure has ended. */
  release(): void
}

const otherBrokers = ({ trial }: LiveSimulation, peer: string | undefined): readonly string[] =>
  brokersOf(trial.plan.cluster).flatMap(({ host }) => (host === peer ? [] : host))

/** A campaign refuses the faults that are missing here, which only the simulation can inject. */
export const FAULT_PROCEDURES: Partial<Record<ExperimentFault, (aimed: FaultContext) => Promise<void>>> = {
  async kill({ cluster, step, host, reactions, inject, release }) {
    // The fetch response is delivered first, so that the process has the records when it is killed.
    if (step.kind === 'fetch') await letPass(release)
    await reactions.beforeKill()
    inject(killOf({ host }))
    await cluster.sleep(RESTART_US / US_PER_MS)
  },

  async cut({ cluster, host, peer = 'a host outside', name, cut, inject }) {
    const message = name.startsWith('before') ? 'its request does not arrive' : 'the response does not arrive'
    cluster.recordEvent({ cut: host, text: `the connection of ${host} to ${peer} is reset ${name}, so ${message}` })
    cut()
    inject()
  },

  async pause({ cluster, host, step, reactions, inject }) {
    const others = cluster.hostsOf(step.program).filter(one => one !== host)
    inject({ kind: 'pause', target: { host }, durationUs: UNTIL_HEALED })
    cluster.applyInput(['expire', host])
    await reactions.awaitTakeOver(others)
    cluster.applyInput(['heal', host])
  },

  async deploy({ cluster, host, inject }) {
    const process = cluster.instances.get(host)
    inject({ kind: 'deploy', target: { host }, gapUs: RESTART_US })
    await cluster.until(() => cluster.instances.get(host) !== process, scaledTimeout(SIGNAL_MS))
  },

  async crash({ peer, cut, inject, step, name }) {
    inject(killOf({ host: peer! }, BROKER_DOWN_US))
    // With acks=1 the response still arrives, so that the producer trusts a write that the crash has lost.
    if (step.acks !== 1 || name.startsWith('before')) cut()
  },

  async refuse({ cluster, step, peer, host, outageMs, response, reactions, inject, missed, release }) {
    const errors = (): number => DEPENDENCIES.in(cluster.trial.outside).failures.length
    const errorsBefore = errors()
    // Errors of brokers and external hosts are injected at the client, and any instance may get the record.
    const isOfClients = step.protocol === 'kafka' || step.protocol === 'http'
    const hosts = isOfClients ? [...new Set([host, ...cluster.hostsOf(step.program)])] : [peer!]
    const hasGivenUp = reactions.watchForEnd()
    inject(...hosts.map(one => refusalOf(step, { host: one }, UNTIL_HEALED, response)))
    release()
    await cluster.until(hasGivenUp, outageMs)
    for (const one of hosts) cluster.applyInput(['heal', one])
    // Some kinds of statement get no injected error.
    if (errors() === errorsBefore) missed()
  },

  async delay({ cluster, host, peer = 'a host outside', step, outageMs, reactions, inject }) {
    cluster.recordEvent({
      cut: host,
      fault: 'hold-message',
      text: `the response of ${peer} to ${step.name} of ${host} is late`,
    })
    inject()
    await cluster.until(reactions.watchForRetry(), outageMs)
  },

  async 'stall-replication'({ cluster, peer, step, reactions, inject, release }) {
    const [hasRetried, hasGivenUp] = [reactions.watchForRetry(), reactions.watchForEnd()]
    inject({ kind: 'stall-replication', target: { host: peer! }, durationUs: UNTIL_HEALED })
    release()
    // Followers that lag for so long leave the ISR, and the request gets its response then.
    const limitMs = Math.min(step.timeoutMs ?? Infinity, cluster.trial.plan.cluster.server.replicaLagTimeMaxMs)
    await cluster.until(() => hasRetried() || hasGivenUp(), limitMs + BEYOND_TIMEOUT_MS)
    cluster.applyInput(['heal', peer!])
  },

  async 'move-leader'({ cluster, peer, inject }) {
    const [successor] = otherBrokers(cluster, peer)
    inject({ kind: 'move-leader', target: { host: successor! }, scope: 'all' })
    await cluster.sleep(ELECTION_MS)
  },
}

/** @returns false if the nemesis refuses the first action, as it does for a process that has ended meanwhile */
export function injectActions(cluster: LiveSimulation, [first, ...others]: readonly FaultAction[]): boolean {
  const { nemesis } = cluster.trial
  const id = nemesis!.nextId
  if (first !== undefined) cluster.applyInput(['fault', first])
  if (first !== undefined && !nemesis!.fired.some(fired => fired.id === id)) return false
  for (const action of others) cluster.applyInput(['fault', action])
  return true
}

/** Releases the held message, and resolves when it has been written to its socket. */
function letPass(release: () => void): Promise<void> {
  release()
  return new Promise(resolve => setImmediate(resolve))
}
