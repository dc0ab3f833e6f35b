/**
 * Divides the waiting experiments of a sweep between the main thread and worker threads, so that all threads finish at
 * about the same time. The experiments of one worker thread are its share. Experiments that inject their fault while a
 * process starts need a run with a single instance, so a share never mixes them with the others.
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
 * Tries each number of threads for the startup experiments, and takes the division that finishes first.
 * @param minShareMs a shorter share is not worth the start of further processes
 * @returns the shares of at most `threads` worker threads, each in the order of `waiting`. The main thread keeps the
 *   rest.
 */
export function divideExperiments<T extends WaitingExperiment>(
  waiting: readonly T[],
  threads: number,
  minShareMs: Millis,
): readonly (readonly T[])[] {
  if (threads <= 0) return []
  const [best] = Array.from({ length: threads + 1 }, (_, startupThreads) =>
    assignExperiments(waiting, threads, startupThreads),
  )
    .filter(({ shares }) => shares.every(share => share.length > 0 && durationOf(share) >= minShareMs))
    .sort((a, b) => a.ms - b.ms)
  if (best === undefined) return divideExperiments(waiting, threads - 1, minShareMs)
  return best.shares.map(share => waiting.filter(one => share.includes(one)))
}

/**
 * Assigns the experiments, longest first, each to the thread with the least work so far.
 * @param startupThreads how many of the threads get the experiments that aim at the start of a process
 */
function assignExperiments<T extends WaitingExperiment>(
  waiting: readonly T[],
  threads: number,
  startupThreads: number,
) {
  const kept = keptInMainThread(waiting, durationOf(waiting) / (threads + 1))
  const shares = Array.from({ length: threads }, (): T[] => [])
  for (const batch of waiting.filter(other => !kept.includes(other)).sort((a, b) => b.ms - a.ms)) {
    const sharesOfSameKind = batch.isOfStart ? shares.slice(0, startupThreads) : shares.slice(startupThreads)
    // The main thread takes only experiments of the kind that it runs next, since the other kind needs another run.
    const mainThread = sharesOfSameKind.length === 0 || batch.isOfStart === waiting[0]!.isOfStart ? [kept] : []
    const eligible = [...mainThread, ...sharesOfSameKind.filter(({ length }) => length < MAX_SHARE)]
    const [shortest = kept] = eligible.sort((a, b) => durationOf(a) - durationOf(b))
    shortest.push(batch)
  }
  return { shares, ms: Math.max(...[kept, ...shares].map(durationOf)) }
}

/**
 * Chooses the experiments that stay in the main thread, up to a duration of about `ms`. An experiment that fails in a
 * worker thread must run again, which delays its report. So the main thread keeps the beginning of the first tier, but
 * only one lasting fault, since each of those holds up all experiments after it.
 */
function keptInMainThread<T extends WaitingExperiment>(waiting: readonly T[], ms: Millis): T[] {
  const firstLasting = waiting.find(({ isLasting }) => isLasting)
  const kept: T[] = []
  for (const batch of waiting)
    if (batch.isFirstTier && (!batch.isLasting || batch === firstLasting) && durationOf(kept) < ms) kept.push(batch)
  return kept
}
