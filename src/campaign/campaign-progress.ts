/** The progress line of a campaign: its phase, its trials, and the remaining time once that can be estimated. */
import type { CampaignTotals } from './subjects/totals.ts'
import { count, timeSpan } from '../base/text/words.ts'

/** Trials differ in length, so an estimate needs the duration of this many. */
const MIN_MEASURED_TRIALS = 10
/** The first trials run on code that is not optimised yet, so older durations are dropped. */
const MAX_MEASURED_TRIALS = 500

export interface ProgressLimits {
  /** All trials of the campaign, or of its shard; null: until stopped. */
  readonly planned: number | null
  /** The time that this process may take; 0: no limit. */
  readonly timeMs: number
  readonly jobs: number
  /** 0: failures do not end the campaign. */
  readonly maxFailures: number
}

type Counts = Pick<CampaignTotals, 'trials' | 'invalid' | 'unknown'>

export class CampaignProgress {
  /** With `--redis`: the workers, in words. */
  workers: string | undefined
  /** Earlier failures that have recurred. The line shows only new trials. */
  replayed = 0
  /** As in the limits. A campaign that ends with its schedules learns it from its first trials. */
  planned: number | null
  /** Probes take much longer than trials, and the estimate knows nothing of them before the first has run. */
  awaitsProbes = false
  private readonly limits: ProgressLimits
  private readonly now: () => number
  private readonly deadline: number
  /** Executions so far of each failure that is being shrunk, by the index of its trial. */
  private readonly shrinking = new Map<number, number>()
  /** The trials whose failure is printed. Their further runs only add to the report's page. */
  private readonly printed = new Set<number>()
  /** The milliseconds between the ends of consecutive trials. */
  private readonly intervals: number[] = []
  private finished = 0
  /** Undefined if the time since the last trial includes other work. */
  private lastEnd: number | undefined

  constructor(limits: ProgressLimits, now = Date.now) {
    this.limits = limits
    this.planned = limits.planned
    this.now = now
    this.deadline = now() + (limits.timeMs || Infinity)
  }

  /** @returns whether the line has changed */
  onShrinking(index: number, executions: number): boolean {
    if (this.printed.has(index)) return false
    this.shrinking.set(index, executions)
    this.lastEnd = undefined
    return true
  }

  onPrinted(index: number): void {
    this.shrinking.delete(index)
    this.printed.add(index)
    this.lastEnd = undefined
  }

  onTrialEnd(index: number): void {
    const { intervals, shrinking, lastEnd } = this
    // The first trial of each worker includes the loading of code, and the baseline of a service.
    if (++this.finished > this.limits.jobs && lastEnd !== undefined) intervals.push(this.now() - lastEnd)
    if (intervals.length > MAX_MEASURED_TRIALS) intervals.shift()
    shrinking.delete(index)
    this.printed.delete(index)
    this.lastEnd = shrinking.size + this.printed.size === 0 ? this.now() : undefined
  }

  get phase(): 'starting' | 'running' | 'shrinking' {
    return this.shrinking.size > 0 ? 'shrinking' : this.finished === 0 ? 'starting' : 'running'
  }

  /** The time for the remaining trials, or until the time limit if that is sooner; undefined if it is not known. */
  remainingMs(trials: number): number | undefined {
    const { planned } = this
    const untilDeadline = Math.max(0, this.deadline - this.now())
    if (this.phase !== 'running') return undefined
    if (planned === null) return Number.isFinite(untilDeadline) ? untilDeadline : undefined
    if (this.intervals.length < MIN_MEASURED_TRIALS) return undefined
    const recent = this.intervals.slice(-Math.max(MIN_MEASURED_TRIALS, this.intervals.length >> 1))
    return Math.min(untilDeadline, (recent.reduce((sum, ms) => sum + ms) / recent.length) * (planned - trials))
  }

  line(counts: Counts): string {
    const trials = counts.trials - this.replayed
    const invalid = counts.invalid - this.replayed
    const unknown = counts.unknown
    const { planned } = this
    const { maxFailures } = this.limits
    const probes = this.awaitsProbes ? ' plus the search for risks' : ''
    // After enough failures a campaign only goes on for a while to look for worse ones.
    const left = maxFailures > 0 && counts.invalid >= maxFailures ? undefined : this.remainingMs(trials)
    const runs = [...this.shrinking.values()].reduce((sum, executions) => sum + executions, 0)
    const parts = [
      this.workers,
      planned === null ? count(trials, 'trial') : `${trials}/${count(planned, 'trial')}`,
      invalid > 0 && `${invalid} failing`,
      unknown > 0 && `${unknown} unknown`,
      left && `about ${timeSpan(roundedUp(left))} left${probes}${maxFailures > 0 ? ' if none fails' : ''}`,
    ]
    const detail =
      this.phase === 'shrinking' ? ` and reporting ${count(this.shrinking.size, 'failure')}, run ${runs}` : ''
    // A failing trial counts only once it is shrunk.
    if (trials === 0 && detail !== '') return this.phase + detail
    return `${this.phase}${detail}: ${parts.filter(Boolean).join(', ')}`
  }
}

/** An estimate is shown in whole seconds, and from a minute on in whole minutes. */
function roundedUp(ms: number): number {
  const unit = ms > 60_000 ? 60_000 : 1_000
  return Math.ceil(ms / unit) * unit
}
