/**
 * How often a search follows the monitors that guide it. A defect may trip a monitor in most trials and harm no client;
 * following each of these violations would make the search several times slower. So a search runs in stages, and the
 * earlier stages decide in how many trials of the next stage each anomaly is followed. Workers have no say in that.
 */
import { mixString } from '../../base/random.ts'
import { MAX_FOLLOW_UPS } from './follow-violation.ts'

/** By anomaly: it is followed in one of this many trials. Other anomalies are always followed. */
export type Pace = { readonly [anomaly: string]: number }

/** Follow-ups of one anomaly for each drawn trial, at most, once the first stage is over. */
const MAX_SHARE = 1 / 4
const FIRST_STAGE = 16
const GROWTH = 4

/** The number of trials after which the next stage ends. `end`: that of the previous stage, or 0. */
export const nextStageEnd = (end: number): number => Math.max(FIRST_STAGE, GROWTH * end)

/** `seen`: for each earlier trial, the anomalies that its guides have found. */
export function paceAfter(seen: readonly (readonly string[])[]): Pace {
  const counts = new Map<string, number>()
  for (const anomaly of seen.flat()) counts.set(anomaly, (counts.get(anomaly) ?? 0) + 1)
  return Object.fromEntries(
    [...counts].map(([anomaly, count]) => [anomaly, Math.ceil((count * MAX_FOLLOW_UPS) / seen.length / MAX_SHARE)]),
  )
}

/** Is this anomaly followed in the trial of this seed? */
export function isDue(pace: Pace, anomaly: string, seed: string): boolean {
  return (mixString(0, seed) >>> 0) % (pace[anomaly] ?? 1) === 0
}
