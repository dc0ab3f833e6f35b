/**
 * Removes an environment variable whose value `trial init` has made up, if the service quotes that value in its output
 * and reads no records. The service should not be blamed for a bad guess.
 */
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import { isReading, wordsOf } from '../progress.ts'
import { guessedValue } from './variable-values.ts'

/** This learner is asked after the learners that look for a better value. */
export function ownGuessesLearner(): Learner {
  const removed = new Set<string>()
  return {
    propose(draft: Draft, observed: Observed): Proposal | undefined {
      if (isReading(observed)) return undefined
      const words = wordsOf(observed)
      const isQuoted = (value: string): boolean => ["'", '"', '`'].some(mark => words.includes(mark + value + mark))
      const names = Object.entries(draft.env).flatMap(([name, value]) =>
        value === guessedValue(name) && isQuoted(value) && !removed.has(name) ? name : [],
      )
      if (names.length === 0) return undefined
      for (const name of names) removed.add(name)
      const env = Object.fromEntries(Object.entries(draft.env).filter(([name]) => !names.includes(name)))
      return { draft: { ...draft, env }, because: `without the made-up ${names.join(', ')}` }
    },
  }
}
