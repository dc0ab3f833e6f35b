/**
 * Delegates experiments of a sweep to worker threads, which saves time because an experiment with real processes mostly
 * waits. The experiments of one thread are its share. Only a valid result of a thread counts. After any other outcome
 * the experiments return to the queue, so the main thread finds and confirms each failure.
 */
import { wholeProcessors } from '../../../base/runtime/machine-limits.ts'
import type { Millis } from '../../../base/time.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import type { NetworkChoice } from '../../../service/hosting/process/network/choose-network.ts'
import { ResourceMeter, type ResourceUsage, runsThatFit } from './resource-usage.ts'
import type { Share, ShareResult, ShareRunner } from './run-share.ts'
import { databasesStartEqual, requestReference } from '../../../trial/process/parallel-reference.ts'
import type { ReferenceRunner } from '../../../trial/process/process-references.ts'
import type { PlannedSweep } from './planned-sweep.ts'
import type { SweepOptions } from './sweep-options.ts'
import { passThroughOf, writableOf } from '../../../service/definition/isolation.ts'
import type { CommandService } from '../../../service/hosting/workload/command-workload.ts'

/** The most runs at a time. A sweep has too few experiments to use more. */
export const MAX_RUNS = 8
/**
 * The most runs at a time if their resource usage was not measured. This also caps `--jobs`, which is often chosen for
 * simulated trials, and those need far less than real processes.
 */
const MAX_UNMEASURED_RUNS = 4

/**
 * Returns how many runs may go on at a time.
 * @param jobs undefined if the user has not chosen a number
 */
export function concurrentRuns(
  jobs: number | undefined,
  { kind, reachesServers }: Pick<NetworkChoice, 'kind' | 'reachesServers'>,
  usage: ResourceUsage | undefined,
): number {
  const unmeasured = Math.min(jobs ?? wholeProcessors(), MAX_UNMEASURED_RUNS)
  if (jobs !== undefined) return unmeasured
  // All runs feed the same ids, so they would disturb each other in a server of the user.
  if (reachesServers === true) return 1
  return usage === undefined ? unmeasured : Math.min(runsThatFit(usage), kind === 'isolated' ? MAX_RUNS : unmeasured)
}

/** Two clusters can run side by side if two instances can, and if they share no port, server or file. */
export function canRunInParallel({ definition, programs }: CommandService, { kind }: NetworkChoice): boolean {
  const hasOwnPorts = kind === 'isolated' || (kind === 'open' && Object.keys(definition.ports ?? {}).length === 0)
  const sharesNothing = passThroughOf(definition).length === 0 && writableOf(definition).length === 0
  return hasOwnPorts && programs.every(({ hosts }) => hosts.length > 1) && sharesNothing
}

export class ParallelRuns {
  readonly results: ShareResult[] = []
  /** The worker threads that have no share at present. */
  private readonly idleRunners: ShareRunner[]
  /** The time at which each running share began. */
  private readonly running = new Map<Promise<unknown>, Millis>()
  /** The total duration of the finished shares. */
  private finishedMs: Millis = 0
  private readonly stopped = new AbortController()
  private readonly signal: AbortSignal
  private readonly options: SweepOptions
  private meter: ResourceMeter | undefined = undefined

  constructor(options: SweepOptions) {
    const { shareRunners = [], signal } = options
    this.signal = AbortSignal.any([this.stopped.signal, signal ?? []].flat())
    this.idleRunners = [...shareRunners]
    this.options = options
  }

  get isBusy(): boolean {
    return this.running.size > 0
  }

  beginMeasuring(): void {
    if (this.options.jobs === undefined && this.idleRunners.length > 0) this.meter = new ResourceMeter()
  }

  /**
   * Gives a share of the waiting experiments to each worker thread that fits on the machine.
   * @param minShareMs the shortest expected duration of a share
   */
  delegate(
    planned: PlannedSweep,
    network: NetworkChoice,
    minShareMs: Millis,
    shareOf: (experiments: readonly Experiment[], number: number) => Share,
  ): void {
    for (const experiments of planned.delegate(this.freeSlots(network), minShareMs)) {
      const share = shareOf(experiments, this.results.length + this.running.size)
      void this.start(share, result => {
        this.results.push(result)
        planned.acceptShareResult(experiments, result)
      })
    }
  }

  /**
   * Runs a share in addition to the planned experiments.
   * @returns whether it passes, or undefined if no further run fits on the machine
   */
  runExtraShare(planned: PlannedSweep, share: Share, network: NetworkChoice): Promise<boolean> | undefined {
    if (this.freeSlots(network) <= 0) return undefined
    return this.start(share, result => {
      const hasPassed = result.tried.length === share.experiments.length
      if (share.isRiskSearch === true) return hasPassed
      this.results.push(result)
      if (hasPassed) planned.addTriedInWorker(result.tried)
      return hasPassed
    })
  }

  /** Returns the thread for reference runs, if the service needs them and a further run fits on the machine. */
  referenceRunnerFor(service: CommandService, network: NetworkChoice): ReferenceRunner | undefined {
    const { referenceThread: thread, switches, isSurvey, signal } = this.options
    const { defaultCheck, api } = service.definition
    const isUseful = defaultCheck && api === undefined && isSurvey !== true && databasesStartEqual(service)
    if (thread === undefined || !isUseful || !canRunInParallel(service, network) || this.freeSlots(network) <= 0)
      return undefined
    signal?.addEventListener('abort', () => void thread.stop())
    return { run: (source, input) => requestReference(thread, switches, source, input), stop: thread.stop }
  }

  /** Returns how many further runs may start now. */
  private freeSlots(network: NetworkChoice): number {
    // If one thread has passed no experiment, further threads would only add load or fail in the same way.
    if (this.signal.aborted || this.results.some(({ tried }) => tried.length === 0)) return 0
    const workerMs = [...this.running.values()].reduce((sum, at) => sum + performance.now() - at, this.finishedMs)
    const fitting = concurrentRuns(this.options.jobs, network, this.meter?.measure(workerMs))
    return Math.min(fitting - 1 - this.running.size, this.idleRunners.length)
  }

  private start<T>(share: Share, onResult: (result: ShareResult) => T): Promise<T> {
    const runner = this.idleRunners.pop()!
    // An error is dropped: the main thread will meet it too, unless it only came from running side by side.
    const done: Promise<T> = runner(share, this.signal)
      .catch((): ShareResult => ({ tried: [] }))
      .then(result => {
        this.finishedMs += performance.now() - this.running.get(done)!
        this.running.delete(done)
        this.idleRunners.push(runner)
        return onResult(result)
      })
    this.running.set(done, performance.now())
    return done
  }

  /** Waits for the end of one of the running shares. */
  async nextResult(): Promise<void> {
    await Promise.race(this.running.keys())
  }

  /** Stops all threads' runs, for example so that a failure is confirmed without their load. */
  async stop(): Promise<void> {
    this.stopped.abort()
    await Promise.all(this.running.keys())
  }
}
