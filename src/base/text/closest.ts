/** Suggests the known name that a misspelled name probably means. */
import { distance } from 'fastest-levenshtein'

/**
 * The known name with the fewest differences. Undefined: every name has more than two differences and differs in more
 * than a third of the letters.
 */
export function closest(name: string, known: readonly string[]): string | undefined {
  let best: string | undefined
  let bestDistance = Math.max(2, Math.floor(name.length / 3)) + 1
  for (const candidate of known) {
    const d = distance(name.toLowerCase(), candidate.toLowerCase())
    if (d < bestDistance) {
      best = candidate
      bestDistance = d
    }
  }
  return best
}
