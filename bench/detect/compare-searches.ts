/**
 * Compares searches that lack a technique with the usual searches for the same defects and base seeds. The trials until
 * a detection vary by orders of magnitude, so only a mean over many pairs shows what a technique is worth. Times are
 * not compared: the two searches of a pair run at different moments, and the speed of the machine varies.
 */
import { sumOf } from './processor-time.ts'
import type { Pair, SearchResult } from './searches.ts'

/** Empty if there are too few pairs for a standard error. */
export function comparisonLines(pairs: readonly Pair[]): string[] {
  if (pairs.length < 2) return []
  const limit = Math.min(...pairs.map(limitOf))
  const found = (side: keyof Pair): number => pairs.filter(pair => (pair[side].trials ?? Infinity) <= limit).length
  return [
    `Relative to the learning search with all techniques, over ${pairs.length} pairs of searches`,
    `  trials: ${geometricMeanOf(pairs.map(ratioOf))}`,
    ...(limit === Infinity ? [] : [`  found within ${limit} trials: ${found('changed')} against ${found('usual')}`]),
  ]
}

/**
 * If a search has missed, both count only up to its number of trials. Otherwise the search with the lower limit would
 * seem faster.
 */
function limitOf({ usual, changed }: Pair): number {
  return Math.min(...[usual, changed].map(({ trials, tried }) => (trials === null ? tried : Infinity)))
}

function ratioOf(pair: Pair): number {
  const limited = ({ trials }: SearchResult): number => Math.min(trials ?? Infinity, limitOf(pair))
  return limited(pair.changed) / limited(pair.usual)
}

/** With the range of two standard errors to each side. */
function geometricMeanOf(ratios: readonly number[]): string {
  const logs = ratios.map(Math.log)
  const mean = sumOf(logs) / logs.length
  const variance = sumOf(logs.map(log => (log - mean) ** 2)) / (logs.length - 1)
  const margin = 2 * Math.sqrt(variance / logs.length)
  const [middle, low, high] = [mean, mean - margin, mean + margin].map(log => Math.exp(log).toFixed(2))
  return `${middle} times as many (${low} to ${high})`
}
