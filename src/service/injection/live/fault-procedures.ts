/** How each fault is injected into a run of real processes, while the message of its injection point is held. */
import { type Millis, msToUs, US_PER_MS } from '../../../base/time.ts'
import { brokersOf } from '../../../config/cluster.ts'
import type { FaultAction } from '../../../nemesis/fault.ts'
import { UNTIL_HEALED } from '../../../nemesis/faults/define-fault.ts'
import { HELD_WRITE } from '../../../env/observations/service.ts'
import { DEPENDENCIES } from '../../dependencies/dependencies.ts'
import { killOf } from '../../../plan/sweep/experiment-faults.ts'
import type { ExperimentFault } from '../../../plan/sweep/fault-catalogue.ts'
import type { LiveCluster, PassingMessage } from './live-cluster.ts'
import { PERIODIC_MS } from '../../../config/injection-point.ts'
import type { ProcessBaseline } from './process-baseline.ts'
import { refusalOf } from '../../../plan/sweep/refusals.ts'
import { scaledTimeout } from './wait-limits.ts'

/** Other threads of the process go on for this time while a write is held. */
const HOLD_MS = 1_000
/** A longer time between two commits is not waited for. */
const MAX_COMMIT_HOLD_MS = 7_000
/** Until a successor starts. */
const RESTART_US = msToUs(50)
const BROKER_DOWN_US = msToUs(1_000)
/** A process has noticed SIGTERM by then. */
const SIGNAL_MS = 1_000
/** Another instance learns of a rebalance by its next heartbeat, and may have to restore a state. */
const TAKE_OVER_MS = 15_000
/** It may then wait for a lock that the paused one holds. */
const LOCKED_MS = 1_500
/** The controller has elected the new leaders by then, and the brokers know them. */
const ELECTION_MS = 300
/** After its own limit a client needs a moment to notice that a request has timed out. */
const BEYOND_TIMEOUT_MS = 1_000

export interface AimedMessage extends PassingMessage {
  readonly cluster: LiveCluster
  /** The id of the record at which the fault is aimed. */
  readonly target: number
  readonly baseline: ProcessBaseline
  /** How long a lasting fault goes on at most. */
  readonly outageMs: Millis
  /** Injects the actions, and counts the fault unless the nemesis refuses the first of them. */
  inject(...actions: readonly FaultAction[]): void
  /** The fault was injected, but has hit nothing. */
  missed(): void
  /** Lets the message pass before the procedure has ended. */
  release(): void
}

const otherBrokers = ({ trial }: LiveCluster, peer: string | undefined): readonly string[] =>
  brokersOf(trial.plan.cluster).flatMap(({ host }) => (host === peer ? [] : host))

/** A commit by a timer, or by a thread that does not wait, passes a record whose write is still on its way. */
function holdMsOf({ commitMs = 0, commitsEarly }: ProcessBaseline): Millis {
  const waitMs = commitsEarly ? Infinity : commitMs > PERIODIC_MS ? commitMs : 0
  return Math.min(waitMs + scaledTimeout(HOLD_MS), MAX_COMMIT_HOLD_MS)
}

/** @returns whether the process has since sent the request of this message again */
function watchForRetry({ cluster, target, step }: AimedMessage): () => boolean {
  const sent = (): number => cluster.tracker.passed(target).filter(one => one.point === `before ${step.name}`).length
  const before = sent()
  return () => sent() > before
}

/** @returns whether the service has since given up on the record, or has finished it */
function watchForEnd({ cluster: { tracker }, target, step: { program } }: AimedMessage): () => boolean {
  const isFinal = (): boolean =>
    tracker.isFinal(target) && (program === undefined || tracker.acknowledgedAt(target, program) !== undefined)
  const wasFinal = isFinal()
  return () => !wasFinal && isFinal()
}

export const FAULT_PROCEDURES: Readonly<Record<ExperimentFault, (aimed: AimedMessage) => Promise<void>>> = {
  async kill({ cluster, step, host, target, baseline, inject, release, name }) {
    // A process that is killed after its fetch has got the records.
    if (step.kind === 'fetch') await letPass(release)
    const isAcknowledged = (): boolean => cluster.tracker.acknowledgedAt(target, step.program) !== undefined
    const isHeld = step.kind === 'write' && name.startsWith('before') && !isAcknowledged()
    // The request never enters the simulation, so a report would not know of it otherwise.
    if (isHeld && (await cluster.until(isAcknowledged, holdMsOf(baseline))))
      cluster.tell({ cut: host, fault: HELD_WRITE, text: `the request ${step.name} of ${host} has not arrived yet` })
    inject(killOf({ host }))
    await cluster.sleep(RESTART_US / US_PER_MS)
  },

  async cut({ cluster, host, peer = 'a host outside', name, cut, inject }) {
    const message = name.startsWith('before') ? 'its request does not arrive' : 'the response does not arrive'
    cluster.tell({ cut: host, text: `the connection of ${host} to ${peer} is reset ${name}, so ${message}` })
    cut()
    inject()
  },

  async pause({ cluster, host, step, target, inject }) {
    const { tracker } = cluster
    const others = cluster.hostsOf(step.program).filter(one => one !== host)
    inject({ kind: 'pause', target: { host }, durationUs: UNTIL_HEALED })
    cluster.enter(['expire', host])
    const pausedAt = cluster.now
    const ofOthers = () => tracker.passed(target).filter(one => others.includes(one.host) && one.time >= pausedAt)
    const isPassed = (): boolean => tracker.isCommitted(target)
    // Nobody sends a request again.
    const comesAgain = [host, ...others].some(one => tracker.consumersOf(target).has(one))
    if (others.length > 0 && (comesAgain || !tracker.isRequest(target)))
      await cluster.until(() => isPassed() || ofOthers().length > 0, scaledTimeout(TAKE_OVER_MS))
    await cluster.until(() => isPassed() && ofOthers().length > 0, scaledTimeout(LOCKED_MS))
    cluster.enter(['heal', host])
  },

  async deploy({ cluster, host, inject }) {
    const process = cluster.instances.get(host)
    inject({ kind: 'deploy', target: { host }, gapUs: RESTART_US })
    await cluster.until(() => cluster.instances.get(host) !== process, scaledTimeout(SIGNAL_MS))
  },

  async crash({ peer, cut, inject, step, name }) {
    inject(killOf({ host: peer! }, BROKER_DOWN_US))
    // An acknowledgement of the leader alone is believed, although the records are gone.
    if (step.acks !== 1 || name.startsWith('before')) cut()
  },

  async refuse(aimed) {
    const { cluster, step, peer, host, outageMs, inject, missed, release } = aimed
    const errors = (): number => DEPENDENCIES.in(cluster.trial.outside).failures.length
    const errorsBefore = errors()
    // The errors of brokers and of hosts outside are injected at their clients, and any instance may get the record.
    const isOfClients = step.protocol === 'kafka' || step.protocol === 'http'
    const hosts = isOfClients ? [...new Set([host, ...cluster.hostsOf(step.program)])] : [peer!]
    const hasGivenUp = watchForEnd(aimed)
    inject(...hosts.map(one => refusalOf(step, { host: one }, UNTIL_HEALED)))
    release()
    await cluster.until(hasGivenUp, outageMs)
    for (const one of hosts) cluster.enter(['heal', one])
    // Some kinds of statement get no injected error.
    if (errors() === errorsBefore) missed()
  },

  async delay(aimed) {
    const { cluster, host, peer = 'a host outside', step, outageMs, inject } = aimed
    cluster.tell({
      cut: host,
      fault: 'hold-message',
      text: `the response of ${peer} to ${step.name} of ${host} is late`,
    })
    inject()
    await cluster.until(watchForRetry(aimed), outageMs)
  },

  async 'stall-replication'(aimed) {
    const { cluster, peer, step, inject, release } = aimed
    const [hasRetried, hasGivenUp] = [watchForRetry(aimed), watchForEnd(aimed)]
    inject({ kind: 'stall-replication', target: { host: peer! }, durationUs: UNTIL_HEALED })
    release()
    // Followers that lag for so long leave the ISR, and the request gets its response then.
    const limitMs = Math.min(step.timeoutMs ?? Infinity, cluster.trial.plan.cluster.server.replicaLagTimeMaxMs)
    await cluster.until(() => hasRetried() || hasGivenUp(), limitMs + BEYOND_TIMEOUT_MS)
    cluster.enter(['heal', peer!])
  },

  async 'move-leader'({ cluster, peer, inject }) {
    const [successor] = otherBrokers(cluster, peer)
    inject({ kind: 'move-leader', target: { host: successor! }, scope: 'all' })
    await cluster.sleep(ELECTION_MS)
  },
}

/** Resolves when the message has been written. */
function letPass(release: () => void): Promise<void> {
  release()
  return new Promise(resolve => setImmediate(resolve))
}
