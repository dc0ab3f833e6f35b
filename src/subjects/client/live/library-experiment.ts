/** One experiment of `trial client`. Records flow all the time; it injects its faults, and waits for the recovery. */
import { drawFaults, partUs } from '../../../backend/served/drawn-faults.ts'
import { type Millis, US_PER_MS } from '../../../base/time.ts'
import { brokersOf } from '../../../config/cluster.ts'
import { isOfStart } from '../../../config/injection-point.ts'
import { faultFor } from '../../../nemesis/in-zookeeper-mode.ts'
import { type AimedFault, type Experiment, experimentText } from '../../../plan/sweep/experiment.ts'
import { killOf } from '../../../plan/sweep/experiment-faults.ts'
import { FAULT_PROCEDURES, injectActions, type Reactions } from '../../process/fault-procedures.ts'
import type { PassingMessage } from '../../process/live-cluster.ts'
import { scaledTimeout } from '../../process/wait-limits.ts'
import type { Hold } from '../../../service/runtime/process/contract.ts'
import { hasAllLeaders } from '../../../trial/cluster-health.ts'
import type { LibraryCluster } from './library-cluster.ts'
import { awaitRecovery, type LibraryStall, watchProgress } from './progress.ts'

/** A single move rarely hits a race between a new leader and a request in flight, so this experiment makes many. */
export const LEADER_MOVES = 'leader moves'

/** Faults at injection points, a series of leader moves, or the number of a series of random faults. */
export type LibraryExperiment = Experiment | typeof LEADER_MOVES | number

export const isAimed = (experiment: LibraryExperiment): experiment is Experiment => typeof experiment === 'object'

export function libraryExperimentText(experiment: LibraryExperiment): string {
  if (isAimed(experiment)) return experimentText(experiment)
  return experiment === LEADER_MOVES ? experiment : `random faults ${experiment + 1}`
}

export interface ExperimentLimits {
  /** How long a lasting fault goes on at most. */
  readonly outageMs: Millis
  /** How long the clients may take to work again when the faults have ended. */
  readonly recoveryMs: Millis
}

export interface ExperimentOutcome {
  readonly isInjected: boolean
  readonly stall: LibraryStall | undefined
}

/** After the clients work again, a heartbeat or a commit may still take this long. */
const LATE_POINT_MS = 5_000
/** The lines that a process has written before its last request are read within this time. */
const LINES_MS = 50
const PAUSE_MS = 1_500
const TAKE_OVER_MS = 15_000
const VOTERS = 3
const MOVES = 15
const BETWEEN_MOVES_MS = 700

export class RunningExperiment {
  private readonly cluster: LibraryCluster
  private readonly limits: ExperimentLimits
  private running = 0
  private injected = 0
  private hasHit = true

  constructor(cluster: LibraryCluster, limits: ExperimentLimits) {
    this.cluster = cluster
    this.limits = limits
  }

  async run(experiment: LibraryExperiment): Promise<ExperimentOutcome> {
    const { cluster, limits } = this
    let isInjected = true
    if (typeof experiment === 'number') await this.injectRandom(experiment)
    else if (experiment === LEADER_MOVES) isInjected = await this.moveLeaders()
    else for (const fault of experiment) isInjected &&= await this.injectAt(fault)
    await cluster.until(() => hasAllLeaders(cluster.trial), limits.recoveryMs)
    const stall = await awaitRecovery(cluster, limits.recoveryMs)
    // No client can work on a partition without a leader.
    return { isInjected, stall: stall && { ...stall, isProven: stall.isProven && hasAllLeaders(cluster.trial) } }
  }

  private async moveLeaders(): Promise<boolean> {
    const { cluster } = this
    const brokers = brokersOf(cluster.trial.plan.cluster)
    let hasMoved = false
    for (let move = 0; move < MOVES; move++) {
      const target = { host: brokers[move % brokers.length]!.host }
      if (injectActions(cluster, [{ kind: 'move-leader', target, scope: 'all' }])) hasMoved = true
      await cluster.sleep(BETWEEN_MOVES_MS)
    }
    return hasMoved
  }

  private async injectRandom(part: number): Promise<void> {
    const { cluster } = this
    const { plan } = cluster.trial
    const { server } = plan.cluster
    const wanted = { families: ['partition', 'network', 'crash'], rate: 'high', seed: plan.seed } as const
    const faults = drawFaults(wanted, part, { server, voters: VOTERS, topics: plan.topics })
    cluster.enter(['faults', faults.map(fault => faultFor(plan.cluster, fault))])
    await cluster.sleep(partUs(server) / US_PER_MS)
    cluster.enter(['heal'])
  }

  /**
   * A request that belongs to no record comes when a process starts, so one is killed. Its group then rebalances, and
   * the fault hits the other member too.
   */
  private async injectAt(aimed: AimedFault): Promise<boolean> {
    const { cluster, limits, injected } = this
    const point = cluster.points.get(aimed.point)
    const isAtStart = point !== undefined && isOfStart(point)
    const hit = new Set<string>()
    cluster.aim = message => {
      if (message.name !== aimed.point || hit.has(message.host) || (!isAtStart && hit.size > 0)) return undefined
      hit.add(message.host)
      return this.hold(aimed, message)
    }
    if (isAtStart) {
      cluster.enter(['fault', killOf({ host: cluster.hostsOf(point.role).at(-1)! })])
      await cluster.sleep(LINES_MS)
    }
    const idle = watchProgress(cluster)
    await cluster.until(() => (isAtStart ? idle() === undefined : hit.size > 0), limits.recoveryMs)
    await cluster.until(() => hit.size > 0, scaledTimeout(LATE_POINT_MS))
    cluster.aim = () => undefined
    await cluster.until(() => this.running === 0)
    return this.injected > injected && this.hasHit
  }

  private hold({ fault }: AimedFault, message: PassingMessage): Hold {
    const { cluster } = this
    const { outageMs } = this.limits
    const step = { ...message.step, timeoutMs: Math.min(message.step.timeoutMs ?? Infinity, outageMs) }
    this.running++
    return new Promise(release => {
      // A procedure enters the simulation, so it must not run within the event that has sent this message.
      setImmediate(() => {
        FAULT_PROCEDURES[fault]({
          ...message,
          step,
          cluster,
          outageMs,
          release,
          reactions: this.reactionsTo(message),
          inject: (...actions) => void (injectActions(cluster, actions) && this.injected++),
          missed: () => void (this.hasHit = false),
        })
          .catch((error: unknown) => cluster.fail(error))
          .finally(() => {
            this.running--
            release()
          })
      })
    })
  }

  private reactionsTo({ host, peer }: PassingMessage): Reactions {
    const { cluster } = this
    return {
      // A client that gives up on a request closes its connection, and opens another.
      watchForRetry() {
        const before = cluster.connectionsOf(host, peer)
        return () => cluster.connectionsOf(host, peer) > before
      },
      watchForEnd: () => () => false,
      beforeKill: () => cluster.sleep(LINES_MS),
      async awaitTakeOver(others) {
        const sizes = (): number[] => [...cluster.reported.delivered.values()].map(({ size }) => size)
        await cluster.sleep(PAUSE_MS)
        const before = sizes()
        const areAllRead = (): boolean => sizes().every((size, at) => size > before[at]!)
        if (others.length > 0) await cluster.until(areAllRead, scaledTimeout(TAKE_OVER_MS))
      },
    }
  }
}
