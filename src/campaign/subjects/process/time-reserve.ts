/**
 * Estimates how long real processes need for one more experiment (a test of one or two faults) and the check of its
 * run. A run lasts from the start of the processes to their end, and has several experiments. The check repeats the
 * input without faults in reference runs, which must also fit into `--time`.
 */
import type { Millis } from '../../../base/time.ts'
import { timeSpan } from '../../../base/text/words.ts'
import type { RunCosts } from './run-costs.ts'
import type { FinishedExperiment } from '../../../trial/process/experiments/running-experiment.ts'
import type { SweepOptions } from './sweep-options.ts'
import type { RunPhase } from '../../../trial/process/run-processes.ts'

/** Before any check was measured, a reference run is assumed to need this time for the records of an experiment. */
const FIRST_CHECK_MS = 1_000
/** What a sweep gets if nothing is left of `--time`. */
const SHORTEST_TIME_MS = 1

export class TimeReserve {
  private readonly now: () => Millis
  private phaseStartedAt: Millis = 0
  /** How long the latest start of the processes has taken. */
  startupMs: Millis = 0
  /** The shortest check per experiment so far. The first check is slower, as it makes runs that later ones reuse. */
  private checkMs: Millis | undefined = undefined
  private readonly durations: Millis[] = []
  private isRunning = false
  /** The experiments of the current run, which are not checked yet. */
  unchecked: FinishedExperiment[] = []
  /** The time that the service needs for each record, which a reference run cannot undercut. */
  recordMs: Millis = 0

  constructor(now: () => Millis = Date.now) {
    this.now = now
  }

  enter(phase: RunPhase): void {
    this.isRunning = true
    if (phase === 'baseline') this.startupMs = this.now() - this.phaseStartedAt
    this.phaseStartedAt = this.now()
  }

  addExperiment(finished: FinishedExperiment): void {
    this.durations.push(1_000 * finished.seconds)
    this.unchecked.push(finished)
  }

  endRun(): void {
    const ms = Math.max(0, this.now() - this.phaseStartedAt - this.startupMs)
    if (this.unchecked.length > 0) this.checkMs = Math.min(this.checkMs ?? Infinity, ms / this.unchecked.length)
    this.unchecked = []
    this.isRunning = false
  }

  /** The time to reserve. */
  get reservedMs(): Millis {
    const { startupMs, durations, unchecked, isRunning, checkMs = FIRST_CHECK_MS } = this
    // A run that has started gets at least one experiment, because it must be checked anyway.
    if (durations.length === 0 || (isRunning && unchecked.length === 0)) return 0
    const experimentMs = durations.reduce((sum, ms) => sum + ms, 0) / durations.length
    // The reference run needs a start of the processes. Between two runs, the next run needs another one.
    const starts = isRunning ? 1 : 2
    const workMs = this.recordMs * unchecked.flatMap(({ ids }) => ids).length
    return starts * startupMs + experimentMs + Math.max(workMs, checkMs * (1 + unchecked.length))
  }
}

/**
 * Whether the replays of earlier failures have used up all of `--time`. Some failure of this service is then left
 * unreplayed, and the sweep gets the shortest possible time. It then makes no run. Any other sweep makes its first run,
 * however short its time is.
 */
export const isUsedUpByReplays = ({ unreplayed = [] }: SweepOptions, name: string, deadline: number): boolean =>
  unreplayed.includes(name) && deadline - Date.now() <= SHORTEST_TIME_MS

/** Warns if the time that the baseline has left is too short for a kill, the restart and their check. */
export function warnIfTooShort(costs: RunCosts, leftMs: Millis, warn?: (sentence: string) => void): void {
  const neededMs = Math.round(costs.runMs(1))
  if (leftMs >= neededMs) return
  const left = leftMs > 0 ? `only ${timeSpan(Math.round(leftMs))}` : 'nothing'
  warn?.(
    `--time is too short: ${left} is left after the start and the baseline, and a single experiment with its check ` +
      `takes about ${timeSpan(neededMs)}. Raise --time, or leave it out`,
  )
}
