/** One experiment of `trial client`. Records flow all the time; it injects its faults, and waits for the recovery. */
import { drawFaults, partUs } from '../../../../backend/served/drawn-faults.ts'
import { type Millis, US_PER_MS } from '../../../../base/time.ts'
import { brokersOf } from '../../../../config/cluster.ts'
import type { Conditions } from '../../../../config/conditions.ts'
import { isOfStart } from '../../../../config/injection-point.ts'
import { UNTIL_HEALED } from '../../../../nemesis/faults/define-fault.ts'
import { faultFor } from '../../../../nemesis/in-zookeeper-mode.ts'
import { describeConditions } from '../../../../plan/conditions/describe-conditions.ts'
import { outageOf } from '../../../../plan/conditions/gaps.ts'
import { type AimedFault, type Experiment, experimentText } from '../../../../plan/sweep/experiment.ts'
import { killOf } from '../../../../plan/sweep/experiment-faults.ts'
import {
  FAULT_PROCEDURES,
  injectActions,
  type Reactions,
} from '../../../../trial/process/experiments/fault-procedures.ts'
import type { InterceptedMessage } from '../../../../trial/process/live-cluster.ts'
import { scaledTimeout } from '../../../../trial/process/wait-limits.ts'
import type { Hold } from '../../../../service/hosting/process/contract.ts'
import { hasAllLeaders } from '../../../../trial/cluster-health.ts'
import { needsUpstream } from '../upstream.ts'
import type { LibraryCluster } from './library-cluster.ts'
import { awaitRecovery, type LibraryStall, watchProgress } from './progress.ts'

/** A single move rarely hits a race between a new leader and a request in flight, so this experiment makes many. */
export const LEADER_MOVES = 'leader moves'

/** Conditions hold for a whole run, and this experiment is the beginning of such a run. */
interface UnderConditions {
  readonly conditions: Conditions
}

/** Faults at injection points, conditions, a series of leader moves, or the number of a series of random faults. */
export type LibraryExperiment = Experiment | UnderConditions | typeof LEADER_MOVES | number

export const isAimed = (experiment: LibraryExperiment): experiment is Experiment => Array.isArray(experiment)

export const isOfConditions = (experiment: LibraryExperiment | undefined): experiment is UnderConditions =>
  typeof experiment === 'object' && 'conditions' in experiment

export function libraryExperimentText(experiment: LibraryExperiment): string {
  if (isAimed(experiment)) return experimentText(experiment)
  if (isOfConditions(experiment)) return describeConditions(experiment.conditions)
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
/** The clients work for this long under their conditions before anything is stopped. */
const STEADY_MS = 2_000
const HELD_FETCH_MS = 1_500
const PAUSE_MS = 1_500
const TAKE_OVER_MS = 15_000
const VOTERS = 3
const MOVES = 15
const BETWEEN_MOVES_MS = 700

export class RunningExperiment {
  private readonly cluster: LibraryCluster
  private readonly limits: ExperimentLimits
  private readonly looksWrong: () => boolean
  private running = 0
  private injected = 0
  private hasHit = true

  constructor(cluster: LibraryCluster, limits: ExperimentLimits, looksWrong: () => boolean) {
    this.cluster = cluster
    this.limits = limits
    this.looksWrong = looksWrong
  }

  async run(experiment: LibraryExperiment): Promise<ExperimentOutcome> {
    if (isOfConditions(experiment)) return this.meet(experiment.conditions)
    let isInjected = true
    if (typeof experiment === 'number') await this.injectRandom(experiment)
    else if (experiment === LEADER_MOVES) isInjected = await this.moveLeaders()
    else for (const fault of experiment) isInjected &&= await this.injectAt(fault)
    return { isInjected, stall: await this.recover() }
  }

  private async recover(recoveryMs = this.limits.recoveryMs): Promise<LibraryStall | undefined> {
    const { cluster } = this
    await cluster.until(() => hasAllLeaders(cluster.trial), recoveryMs)
    const stall = await awaitRecovery(cluster, recoveryMs)
    // No client can work on a partition without a leader.
    return stall && { ...stall, isProven: stall.isProven && hasAllLeaders(cluster.trial) }
  }

  private async meet({ kafkaOutage, ...ofLog }: Conditions): Promise<ExperimentOutcome> {
    const { cluster, limits } = this
    if (!(await cluster.until(() => cluster.mayStart(), limits.recoveryMs)))
      return { isInjected: false, stall: undefined }
    let stall = await awaitRecovery(cluster, limits.recoveryMs, 'the start')
    if (Object.keys(ofLog).length > 0) stall ??= await this.readLog()
    const isInjected = !needsUpstream(ofLog) || cluster.trial.runState.upstream.written > 0
    if (stall !== undefined || kafkaOutage === undefined) return { isInjected, stall }
    const [, second] = cluster.hostsOf('consumer')
    const alone = second === undefined ? undefined : await this.stopBrokersWithout(second, kafkaOutage)
    if (alone !== undefined && (alone.stall !== undefined || !alone.isInjected)) return alone
    await cluster.sleep(STEADY_MS)
    const atWork = await this.stopBrokers(kafkaOutage)
    return { ...atWork, isInjected: isInjected && atWork.isInjected }
  }

  /**
   * A library learns of all losses at once only if it waits for every broker, as an idle consumer of many partitions
   * does. So one consumer gets all partitions, and its fetches are held until the brokers stop.
   */
  private async stopBrokersWithout(host: string, ms: Millis): Promise<ExperimentOutcome> {
    const { cluster } = this
    cluster.applyInput(['fault', killOf({ host }, UNTIL_HEALED)])
    await this.awaitTakeOver(true)
    const awaited = new Set<string | undefined>()
    const releases: (() => void)[] = []
    cluster.beforeFetch = broker => {
      awaited.add(broker)
      return new Promise(release => releases.push(release))
    }
    await cluster.until(() => awaited.size === brokersOf(cluster.trial.plan.cluster).length, HELD_FETCH_MS)
    cluster.beforeFetch = () => undefined
    const outcome = this.stopBrokers(ms)
    for (const release of releases) release()
    cluster.applyInput(['heal', host])
    return outcome
  }

  private async stopBrokers(ms: Millis): Promise<ExperimentOutcome> {
    const { cluster, limits } = this
    const isInjected = injectActions(cluster, [outageOf(ms)])
    await cluster.sleep(ms)
    // A backoff that doubles has become about as long as the outage.
    return { isInjected, stall: await this.recover(limits.recoveryMs + ms) }
  }

  /** The consumers catch up. Then one is killed, so that reading begins again at a committed offset in such a log. */
  private async readLog(): Promise<LibraryStall | undefined> {
    const { cluster, limits } = this
    await cluster.sleep(STEADY_MS)
    const ends = [...cluster.trial.runState.upstream.last]
    const isRead = ([key, end]: [string, number]): boolean =>
      [...cluster.reported.delivered.get(key)!.keys()].some(offset => offset >= end)
    do {
      const stall = await awaitRecovery(cluster, limits.recoveryMs, 'the first records')
      if (stall !== undefined) return stall
    } while (!ends.every(isRead))
    // The story of a failure should have no needless fault.
    if (this.looksWrong()) return undefined
    await this.kill('consumer')
    return this.recover()
  }

  private async kill(role: string): Promise<void> {
    const { cluster } = this
    cluster.applyInput(['fault', killOf({ host: cluster.hostsOf(role).at(-1)! })])
    await cluster.sleep(LINES_MS)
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
    cluster.applyInput(['faults', faults.map(fault => faultFor(plan.cluster, fault))])
    await cluster.sleep(partUs(server) / US_PER_MS)
    cluster.applyInput(['heal'])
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
    cluster.aim = intercepted => {
      if (intercepted.point !== aimed.point || hit.has(intercepted.host) || (!isAtStart && hit.size > 0))
        return undefined
      hit.add(intercepted.host)
      return this.hold(aimed, intercepted)
    }
    if (isAtStart) await this.kill(point.role)
    const idle = watchProgress(cluster)
    await cluster.until(() => (isAtStart ? idle() === undefined : hit.size > 0), limits.recoveryMs)
    await cluster.until(() => hit.size > 0, scaledTimeout(LATE_POINT_MS))
    cluster.aim = () => undefined
    await cluster.until(() => this.running === 0)
    return this.injected > injected && this.hasHit
  }

  private hold({ fault }: AimedFault, intercepted: InterceptedMessage): Hold {
    const { cluster } = this
    const { outageMs } = this.limits
    const step = { ...intercepted.message, timeoutMs: Math.min(intercepted.message.timeoutMs ?? Infinity, outageMs) }
    this.running++
    return new Promise(release => {
      // A procedure enters the simulation, so it must not run within the event that has sent this message.
      setImmediate(() => {
        FAULT_PROCEDURES[fault]!({
          ...intercepted,
          message: step,
          cluster,
          outageMs,
          release,
          reactions: this.reactionsTo(intercepted),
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

  private reactionsTo({ host, peer }: InterceptedMessage): Reactions {
    const { cluster } = this
    return {
      // A client that gives up on a request closes its connection, and opens another.
      watchForRetry() {
        const before = cluster.connectionsOf(host, peer)
        return () => cluster.connectionsOf(host, peer) > before
      },
      watchForEnd: () => () => false,
      beforeKill: () => cluster.sleep(LINES_MS),
      awaitTakeOver: others => this.awaitTakeOver(others.length > 0),
    }
  }

  private async awaitTakeOver(hasOthers: boolean): Promise<void> {
    const { cluster } = this
    const sizes = (): number[] => [...cluster.reported.delivered.values()].map(({ size }) => size)
    await cluster.sleep(PAUSE_MS)
    const before = sizes()
    const areAllRead = (): boolean => sizes().every((size, at) => size > before[at]!)
    if (hasOthers) await cluster.until(areAllRead, scaledTimeout(TAKE_OVER_MS))
  }
}
