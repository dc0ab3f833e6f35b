/**
 * Compares how often each known issue occurs in two campaigns. The fix of a known issue can also cure a new bug next to
 * it. Trials with that bug are then valid, and only their number gives it away.
 */
export interface IssueCounts {
  readonly trials: number
  /** By id: the number of trials with this issue. Issues that never occurred are absent. */
  readonly issues: Readonly<Record<string, number>>
}

const LEAST_FACTOR = 2
/** Any change to the generator gives other plans, so the counts of dozens of issues vary by chance. */
const SIGNIFICANCE = 0.001

/** @param trials the ids of the known issues of each trial */
export function countIssues(trials: readonly (readonly string[])[]): IssueCounts {
  const issues: Record<string, number> = {}
  for (const id of trials.flatMap(ids => [...new Set(ids)]).sort()) issues[id] = (issues[id] ?? 0) + 1
  return { trials: trials.length, issues }
}

/** Returns the ids of the issues whose rate has at least doubled, by more than chance explains. */
export function multipliedIssues(recorded: IssueCounts, measured: IssueCounts): string[] {
  // At equal rates, each occurrence falls into the measured campaign with this probability.
  const share = measured.trials / (measured.trials + recorded.trials)
  return Object.keys(measured.issues).filter(id => {
    const before = recorded.issues[id] ?? 0
    const now = measured.issues[id]!
    const hasDoubled = now / measured.trials >= (LEAST_FACTOR * before) / recorded.trials
    return hasDoubled && binomialTail(before + now, now, share) < SIGNIFICANCE
  })
}

/** The probability of at least `least` successes in `n` tries. The terms are logarithms, so that none underflows. */
function binomialTail(n: number, least: number, p: number): number {
  let sum = 0
  for (let k = n, term = n * Math.log(p); k >= least; k--) {
    sum += Math.exp(term)
    term += Math.log((k * (1 - p)) / ((n - k + 1) * p))
  }
  return sum
}
