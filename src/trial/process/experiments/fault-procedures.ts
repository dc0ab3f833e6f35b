/**
 * Defines how each kind of fault is injected into a run of real processes. A procedure starts while the request or
 * response at its injection point is held back.
 */
import { type Millis, msToUs, US_PER_MS } from '../../../base/time.ts'
import { brokersOf } from '../../../config/cluster.ts'
import type { FaultAction } from '../../../nemesis/fault.ts'
import { UNTIL_HEALED } from '../../../nemesis/faults/define-fault.ts'
import { killOf, moveAwayFrom } from '../../../plan/sweep/experiment-faults.ts'
import type { ExperimentFault } from '../../../plan/sweep/fault-catalogue.ts'
import type { InterceptedMessage } from '../live-cluster.ts'
import type { LiveSimulation } from '../live-simulation.ts'
import { refusalOf } from '../../../plan/sweep/refusals.ts'
import { scaledTimeout } from '../wait-limits.ts'
import type { InjectedResponse } from '../../../base/failure-response.ts'
import type { ServiceState } from '../../../service/hosting/service-state.ts'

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
  /** Holds the message a little longer, so that other threads of the process can run, for example to commit. */
  beforeKill(): Promise<void>
  /** Waits until these instances have taken over the work of the paused instance. */
  awaitTakeOver(others: readonly string[]): Promise<void>
}

/** What a procedure gets: the message that is held back, and the means to inject its fault. */
export interface FaultContext extends InterceptedMessage {
  readonly cluster: LiveSimulation<ServiceState>
  readonly reactions: Reactions
  /** The longest duration of a fault that goes on until the process reacts, such as a refusal or a delay. */
  readonly outageMs: Millis
  /** The response with which a call is refused, unless it is the default one. */
  readonly response?: InjectedResponse | undefined
  /**
   * Injects the actions, and counts the fault unless the nemesis refuses the first of them. A procedure that needs no
   * nemesis calls this without actions.
   */
  inject(...actions: readonly FaultAction[]): void
  /** Reports that the fault was injected but had no effect. */
  missed(): void
  /** Lets the message pass before the procedure has ended. */
  release(): void
}

const otherBrokers = ({ trial }: LiveSimulation<ServiceState>, peer: string | undefined): readonly string[] =>
  brokersOf(trial.plan.cluster).flatMap(({ host }) => (host === peer ? [] : host))

/** The procedure of each fault. Only the simulation can inject the faults that are missing here. */
export const FAULT_PROCEDURES: Partial<Record<ExperimentFault, (context: FaultContext) => Promise<void>>> = {
  /** Kills the process with SIGKILL. It is restarted at once. */
  async kill({ cluster, message, host, reactions, inject, release }) {
    // The fetch response is delivered first, so that the process has the records when it is killed.
    if (message.kind === 'fetch') await letPass(release)
    await reactions.beforeKill()
    inject(killOf({ host }))
    await cluster.sleep(RESTART_US / US_PER_MS)
  },

  /** Resets the connection, so that the held message is lost. */
  async cut({ cluster, host, peer = 'a host outside', point, cut, inject }) {
    const loss = point.startsWith('before') ? 'its request does not arrive' : 'the response does not arrive'
    cluster.recordEvent({ cut: host, text: `the connection of ${host} to ${peer} is reset ${point}, so ${loss}` })
    cut()
    inject()
  },

  /** Pauses the process until its group session has expired and another instance has taken over. */
  async pause({ cluster, host, message, reactions, inject }) {
    const others = cluster.hostsOf(message.program).filter(one => one !== host)
    inject({ kind: 'pause', target: { host }, durationUs: UNTIL_HEALED })
    cluster.applyInput(['expire', host])
    await reactions.awaitTakeOver(others)
    cluster.applyInput(['heal', host])
  },

  /** Stops the process with SIGTERM and starts a new one, as a rolling deployment does. */
  async deploy({ cluster, host, inject }) {
    const process = cluster.instances.get(host)
    inject({ kind: 'deploy', target: { host }, gapUs: RESTART_US })
    await cluster.until(() => cluster.instances.get(host) !== process, scaledTimeout(SIGNAL_MS))
  },

  /** Crashes the server at the other end of the connection. */
  async crash({ peer, cut, inject, message, point }) {
    inject(killOf({ host: peer! }, BROKER_DOWN_US))
    // With acks=1 the response still arrives, so that the producer trusts a write that the crash has lost.
    if (message.acks !== 1 || point.startsWith('before')) cut()
  },

  /** Lets the requests fail with errors until the process has given up, or for `outageMs`. */
  async refuse({ cluster, message, peer, host, outageMs, response, reactions, inject, missed, release }) {
    const errorCount = (): number => cluster.trial.runState.dependencies.failures.length
    const errorsBefore = errorCount()
    // Errors of brokers and external hosts are injected at the client, and any instance may get the record.
    const isInjectedAtClient = message.protocol === 'kafka' || message.protocol === 'http'
    const hosts = isInjectedAtClient ? [...new Set([host, ...cluster.hostsOf(message.program)])] : [peer!]
    const hasGivenUp = reactions.watchForEnd()
    inject(...hosts.map(one => refusalOf(message, { host: one }, UNTIL_HEALED, { response })))
    release()
    await cluster.until(hasGivenUp, outageMs)
    for (const healedHost of hosts) cluster.applyInput(['heal', healedHost])
    // Some kinds of statement cannot be made to fail, and then the fault has had no effect.
    if (errorCount() === errorsBefore) missed()
  },

  /** Holds the response back until the process has timed out and retried, or for `outageMs`. */
  async delay({ cluster, host, peer = 'a host outside', message, outageMs, reactions, inject }) {
    cluster.recordEvent({
      cut: host,
      fault: 'hold-message',
      text: `the response of ${peer} to ${message.name} of ${host} is late`,
    })
    inject()
    await cluster.until(reactions.watchForRetry(), outageMs)
  },

  /** Stops the replication from the leader until the producer has retried or given up. */
  async 'stall-replication'({ cluster, peer, message, reactions, inject, release }) {
    const hasRetried = reactions.watchForRetry()
    const hasGivenUp = reactions.watchForEnd()
    inject({ kind: 'stall-replication', target: { host: peer! }, durationUs: UNTIL_HEALED })
    release()
    // Followers that lag for so long leave the ISR, and the request gets its response then.
    const limitMs = Math.min(message.timeoutMs ?? Infinity, cluster.trial.plan.cluster.server.replicaLagTimeMaxMs)
    await cluster.until(() => hasRetried() || hasGivenUp(), limitMs + BEYOND_TIMEOUT_MS)
    cluster.applyInput(['heal', peer!])
  },

  /** Moves the leadership to another broker before the message arrives. */
  async 'move-leader'({ cluster, peer, inject, message, point }) {
    const [successor] = otherBrokers(cluster, peer)
    if (message.acks === 1 && point.startsWith('after')) inject(moveAwayFrom({ host: peer! }, point))
    else inject({ kind: 'move-leader', target: { host: successor! }, scope: 'all' })
    await cluster.sleep(ELECTION_MS)
  },
}

/**
 * Passes the actions to the nemesis.
 * @returns false if it refuses the first one, as it does for a process that has ended meanwhile
 */
export function injectActions(
  cluster: LiveSimulation<ServiceState>,
  [first, ...others]: readonly FaultAction[],
): boolean {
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
