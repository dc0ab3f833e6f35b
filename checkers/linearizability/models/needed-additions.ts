/**
 * Finds the additions of unknown outcome that are worth placing next, for a counter. Additions commute, so in any order
 * such an addition can be postponed until directly before the next read. It is therefore only needed if, with others of
 * unknown outcome, it can give the sum that an open read has returned. Without this rule the search would try all
 * subsets of them, which is too slow for the twenty timeouts that one partition can cause.
 */

/** Each addition shifts one bit for each possible sum. If that is more work than this, only the bounds are used. */
const MAX_SHIFTED_BITS = 1 << 19

interface Addition {
  readonly kind: number
  readonly amount: number
  readonly times: number
}

/** All are needed if a number is too large to compute with it exactly. */
export function neededAdditions(
  sum: number,
  readSums: readonly number[],
  additions: readonly Addition[],
): readonly Addition[] {
  if (readSums.length === 0) return []
  let lowest = 0
  let highest = 0
  let count = 0
  for (const { amount, times } of additions) {
    if (amount < 0) lowest += amount * times
    else highest += amount * times
    count += times
  }
  if (![sum, lowest, highest, ...readSums].every(number => Number.isSafeInteger(4 * number))) return additions
  const sums = (highest - lowest) * count > MAX_SHIFTED_BITS ? undefined : possibleSums(additions)
  const isPossible = (total: number): boolean =>
    total >= lowest && total <= highest && (sums === undefined || ((sums >> BigInt(total - lowest)) & 1n) === 1n)
  const differences = readSums.map(read => read - sum).filter(isPossible)
  return additions.filter(({ amount }) => differences.some(difference => isPossible(difference - amount)))
}

/** Bit n is set if some of the additions sum up to n more than the lowest sum. */
function possibleSums(additions: readonly Addition[]): bigint {
  // The lowest sum has all negative amounts, and leaving one of them out adds its absolute value.
  let sums = 1n
  for (const { amount, times } of additions)
    for (let left = times; left > 0; left--) sums |= sums << BigInt(Math.abs(amount))
  return sums
}
