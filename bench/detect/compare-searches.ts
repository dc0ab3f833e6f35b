/**
 * Compares searches that lack a technique with the default searches for the same defects and base seeds. The trials
 * until a detection vary by orders of magnitude, so only a mean over many pairs shows what a technique is worth.
 */
import { sumOf } from './processor-time.ts'
import type { Pair, SearchResult } from './searches.ts'

/** Empty if there are too few pairs for a standard error. */
export function comparisonLines(pairs: readonly Pair[]): string[] {
  if (pairs.length < 2) return []
  const ratio = (costOf: (result: SearchResult) => number): string =>
    geometricMeanOf(pairs.map(pair => ratioOf(pair, costOf)))
  const missed = (side: keyof Pair): number => pairs.filter(pair => pair[side].trials === null).length
  return [
    `Relative to the learning search with all techniques, over ${pairs.length} pairs of searches`,
    `  trials: ${ratio(trialsOf)}`,
    `  processor seconds: ${ratio(({ processorSeconds }) => processorSeconds)}`,
    `  missed: ${missed('changed')} against ${missed('usual')}`,
  ]
}

const trialsOf = ({ trials, tried }: SearchResult): number => trials ?? tried

/**
 * If a search has missed, both count only up to its number of trials. Otherwise the search with the lower limit would
 * seem faster.
 */
function ratioOf({ usual, changed }: Pair, costOf: (result: SearchResult) => number): number {
  const limit = Math.min(...[usual, changed].map(({ trials, tried }) => (trials === null ? tried : Infinity)))
  const limited = (result: SearchResult): number => costOf(result) * Math.min(1, limit / trialsOf(result))
  return limited(changed) / limited(usual)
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
