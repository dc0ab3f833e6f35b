/**
 * Divides the waiting experiments of a sweep between the main thread ("the sweep") and worker threads, so that all end
 * at about the same time. The experiments of one worker thread are its share.
 */
import type { Millis } from '../../../base/time.ts'

/** A share has at most this many experiments, because a longer recording would be slow to check. */
const MAX_SHARE = 40

export interface WaitingExperiment {
  /** The expected duration of the experiment. */
  readonly ms: Millis
  /** Whether the experiment has a fault that goes on for a while, such as the outage of a database. */
  readonly isLasting: boolean
  /** Whether the experiment is among those that the sweep tries first, such as faults at writes and commits. */
  readonly isFirstTier: boolean
  /** The experiment aims at the start of a process, so its run has a single instance. */
  readonly isOfStart: boolean
}

const durationOf = (share: readonly WaitingExperiment[]): Millis => share.reduce((sum, { ms }) => sum + ms, 0)

/**
 * @param leastMs a shorter share is not worth the start of further processes
 * @returns the shares of at most `threads` other threads, each in the order of `waiting`. The sweep keeps the rest.
 */
export function divideExperiments<T extends WaitingExperiment>(
  waiting: readonly T[],
  threads: number,
  leastMs: Millis,
): readonly (readonly T[])[] {
  if (threads <= 0) return []
  const [best] = Array.from({ length: threads + 1 }, (_, ofStart) => deal(waiting, threads, ofStart))
    .filter(({ shares }) => shares.every(share => share.length > 0 && durationOf(share) >= leastMs))
    .sort((a, b) => a.ms - b.ms)
  if (best === undefined) return divideExperiments(waiting, threads - 1, leastMs)
  return best.shares.map(share => waiting.filter(one => share.includes(one)))
}

/**
 * Assigns the experiments, longest first, each to the thread with the least work so far.
 * @param ofStart how many of the threads get the experiments that aim at the start of a process
 */
function deal<T extends WaitingExperiment>(waiting: readonly T[], threads: number, ofStart: number) {
  const kept = keptBySweep(waiting, durationOf(waiting) / (threads + 1))
  const shares = Array.from({ length: threads }, (): T[] => [])
  for (const one of waiting.filter(other => !kept.includes(other)).sort((a, b) => b.ms - a.ms)) {
    const alike = one.isOfStart ? shares.slice(0, ofStart) : shares.slice(ofStart)
    // The main thread takes only experiments of the kind that it runs next, since the other kind needs another run.
    const own = alike.length === 0 || one.isOfStart === waiting[0]!.isOfStart ? [kept] : []
    const open = [...own, ...alike.filter(({ length }) => length < MAX_SHARE)]
    const [shortest = kept] = open.sort((a, b) => durationOf(a) - durationOf(b))
    shortest.push(one)
  }
  return { shares, ms: Math.max(...[kept, ...shares].map(durationOf)) }
}

/**
 * Chooses the experiments that stay in the main thread. An experiment that fails in another thread must run again,
 * which delays its report. So the main thread keeps the beginning of the first tier, but only one lasting fault, since
 * each of those holds up all experiments after it.
 */
function keptBySweep<T extends WaitingExperiment>(waiting: readonly T[], ms: Millis): T[] {
  const firstLasting = waiting.find(({ isLasting }) => isLasting)
  const kept: T[] = []
  for (const one of waiting)
    if (one.isFirstTier && (!one.isLasting || one === firstLasting) && durationOf(kept) < ms) kept.push(one)
  return kept
}
