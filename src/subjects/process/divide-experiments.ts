/** Divides the waiting experiments of a sweep among concurrent runs, so that these end at about the same time. */
import type { Millis } from '../../base/time.ts'

/** A longer recording would make a slow check. */
const MAX_SHARE = 40

export interface WaitingExperiment {
  /** Its expected duration. */
  readonly ms: Millis
  readonly isLasting: boolean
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

/** Gives the longest experiments out first. @param ofStart how many of the threads aim at the start of a process */
function deal<T extends WaitingExperiment>(waiting: readonly T[], threads: number, ofStart: number) {
  const kept = keptBySweep(waiting, durationOf(waiting) / (threads + 1))
  const shares = Array.from({ length: threads }, (): T[] => [])
  for (const one of waiting.filter(other => !kept.includes(other)).sort((a, b) => b.ms - a.ms)) {
    const alike = one.isOfStart ? shares.slice(0, ofStart) : shares.slice(ofStart)
    // The sweep would need a further run for experiments of the other kind.
    const own = alike.length === 0 || one.isOfStart === waiting[0]!.isOfStart ? [kept] : []
    const open = [...own, ...alike.filter(({ length }) => length < MAX_SHARE)]
    const [shortest = kept] = open.sort((a, b) => durationOf(a) - durationOf(b))
    shortest.push(one)
  }
  return { shares, ms: Math.max(...[kept, ...shares].map(durationOf)) }
}

/**
 * An experiment that fails in another thread must run again, which delays its report. So the sweep keeps the beginning
 * of the first tier, but only one lasting fault, since each of them holds up all experiments after it.
 */
function keptBySweep<T extends WaitingExperiment>(waiting: readonly T[], ms: Millis): T[] {
  const firstLasting = waiting.find(({ isLasting }) => isLasting)
  const kept: T[] = []
  for (const one of waiting)
    if (one.isFirstTier && (!one.isLasting || one === firstLasting) && durationOf(kept) < ms) kept.push(one)
  return kept
}
