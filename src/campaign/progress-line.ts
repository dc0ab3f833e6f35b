/** The progress line of a campaign: trials, remaining time, failures, and how far shrinking has come. */
import type { CampaignTotals } from './campaign.ts'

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
}

export function progressLine(progress: Progress): string {
  const { totals, planned, earlier, elapsedMs, shrinking, shrinkBudget } = progress
  const { trials, invalid, unknown } = totals
  const seconds = Math.max(0.001, elapsedMs / 1000)
  const left = remainingMs(progress)
  return [
    `${trials}${Number.isFinite(planned) ? `/${planned}` : ''} trials`,
    ...(left === undefined ? [] : [`about ${durationOf(left)} left`]),
    ...(shrinking.length === 0
      ? []
      : [`shrinking ${shrinking.map(count => `${Math.min(count, shrinkBudget)}/${shrinkBudget}`).join(' and ')}`]),
    `${invalid} failing`,
    `${unknown} unknown`,
    `${((trials - earlier) / seconds).toFixed(1)}/s`,
  ].join(', ')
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

/** `42 s`, `3 min`, `2 h 5 min`. */
export function durationOf(ms: number): string {
  const seconds = Math.ceil(ms / 1000)
  if (seconds < 60) return `${seconds} s`
  const minutes = Math.ceil(seconds / 60)
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}
