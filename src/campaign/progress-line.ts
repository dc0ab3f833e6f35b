/** The progress line of a campaign: trials, remaining time, failures, and how far shrinking has come. */
import type { CampaignTotals } from '../subjects/totals.ts'
import { count, timeSpan } from '../base/words.ts'

export interface Progress {
  readonly totals: CampaignTotals
  /** Trials that an earlier process of this campaign has finished. */
  readonly earlier: number
  /** All trials of the campaign, or of its shard, including the earlier ones; Infinity: until stopped. */
  readonly planned: number
  /** Since this process started. */
  readonly elapsedMs: number
  /** The time that this process may take; 0: no limit. */
  readonly timeMs: number
  /** Executions so far of each failure that is being shrunk. */
  readonly shrinking: readonly number[]
  readonly shrinkBudget: number
  /** With `--redis`: the workers, in words. */
  readonly workers?: string | undefined
}

export function progressLine(progress: Progress): string {
  const { totals, planned, earlier, elapsedMs, shrinking, shrinkBudget } = progress
  const { trials, invalid, unknown } = totals
  const seconds = Math.max(0.001, elapsedMs / 1000)
  const left = remainingMs(progress)
  return [
    ...(progress.workers === undefined ? [] : [progress.workers]),
    Number.isFinite(planned) ? `${trials}/${count(planned, 'trial')}` : count(trials, 'trial'),
    ...(left === undefined ? [] : [`about ${timeSpan(roundedUp(left))} left`]),
    ...(shrinking.length === 0
      ? []
      : [`shrinking ${shrinking.map(done => `${Math.min(done, shrinkBudget)}/${shrinkBudget}`).join(' and ')}`]),
    `${invalid} failing`,
    `${unknown} unknown`,
    `${((trials - earlier) / seconds).toFixed(1)}/s`,
  ].join(', ')
}

/** An estimate is shown in whole seconds, and from a minute on in whole minutes. */
function roundedUp(ms: number): number {
  const unit = ms > 60_000 ? 60_000 : 1_000
  return Math.ceil(ms / unit) * unit
}

/**
 * The time for the remaining trials at the speed so far, or until the time limit if that is sooner. @returns undefined
 * when neither is known
 */
function remainingMs({ totals, earlier, planned, elapsedMs, timeMs }: Progress): number | undefined {
  const done = totals.trials - earlier
  const byTrials =
    done > 0 && Number.isFinite(planned) ? (elapsedMs / done) * (planned - totals.trials) : Number.POSITIVE_INFINITY
  const byTime = timeMs > 0 ? Math.max(0, timeMs - elapsedMs) : Number.POSITIVE_INFINITY
  const left = Math.min(byTrials, byTime)
  return Number.isFinite(left) ? left : undefined
}
