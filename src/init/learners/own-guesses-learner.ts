/** Takes back a made-up value on which the service has failed, so that the service is not blamed for it. */
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import { isReading, wordsOf } from '../progress.ts'
import { guessedValue } from './variable-values.ts'

/** It comes after the learners that look for a better value. */
export function ownGuessesLearner(): Learner {
  const taken = new Set<string>()
  return {
    propose(draft: Draft, observed: Observed): Proposal | undefined {
      if (isReading(observed)) return undefined
      const words = wordsOf(observed)
      const isQuoted = (value: string): boolean => ["'", '"', '`'].some(mark => words.includes(mark + value + mark))
      const names = Object.entries(draft.env).flatMap(([name, value]) =>
        value === guessedValue(name) && isQuoted(value) && !taken.has(name) ? name : [],
      )
      if (names.length === 0) return undefined
      for (const name of names) taken.add(name)
      const env = Object.fromEntries(Object.entries(draft.env).filter(([name]) => !names.includes(name)))
      return { draft: { ...draft, env }, because: `without the made-up ${names.join(', ')}` }
    },
  }
}
