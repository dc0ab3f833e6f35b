/**
 * Helps `trial init` when a service fails with an error that suggests no fix. It proposes other common ways to start
 * the service, such as another NODE_ENV or working directory, and tries each way once.
 */
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import { absentSystems, obstacleOf } from '../obstacles.ts'
import { isReading, wordsOf, workingTopics } from '../progress.ts'
import { codeOf, type FoundService } from '../project/survey.ts'
import { missingNames } from './tables-learner.ts'

/** Matches the variables that tell a service to create its tables. */
const CREATES = /SYNC|MIGRAT(?:E|IONS?)(?:_RUN|_ON\w+|_ENABLED)?$/
const SYSTEM = /REDIS|CACHE|SMTP|MONGO|RABBIT|AMQP/
const OPTIONAL_SYSTEM = new RegExp(`(?=.*(?:${SYSTEM.source}))(?=.*(?:ENABLE|^USE_))`)

export function guessesLearner(service: FoundService): Learner {
  const tried = new Set<string>()
  const sourceWords = new Set(codeOf(service).words)
  function* guesses(draft: Draft, observed: Observed): Iterable<Proposal | undefined> {
    const withEnv = (name: string, value: string): Proposal | undefined =>
      draft.env[name] === value
        ? undefined
        : { draft: { ...draft, env: { ...draft.env, [name]: value } }, because: `with ${name}=${value}` }
    const named = (pattern: RegExp) =>
      [...observed.variables.keys()].filter(name => pattern.test(name) && sourceWords.has(name))
    // A service may be able to do without its cache.
    if (absentSystems(observed).length > 0 && workingTopics(observed).length === 0) {
      for (const name of named(OPTIONAL_SYSTEM)) yield withEnv(name, 'false')
      const given = Object.keys(draft.env).filter(name => SYSTEM.test(name))
      const env = Object.fromEntries(Object.entries(draft.env).filter(([name]) => !given.includes(name)))
      if (given.length > 0) yield { draft: { ...draft, env }, because: `without ${given.join(', ')}` }
      return
    }
    const lacksTables = missingNames(observed).length > 0
    if (lacksTables) for (const name of named(CREATES)) yield withEnv(name, 'true')
    const hasEnded = !isReading(observed) && observed.ends.length > 0
    if (lacksTables || hasEnded)
      yield withEnv('NODE_ENV', (draft.env['NODE_ENV'] ?? 'production') === 'production' ? 'development' : 'production')
    if (!hasEnded) return
    const { built } = service.entry
    if (built !== undefined) yield { draft: { ...draft, entry: built }, because: `with ${built}` }
    const words = wordsOf(observed)
    if (draft.preload.length > 0 && /Cannot find/.test(words))
      yield { draft: { ...draft, preload: [] }, because: 'without preloaded modules' }
    for (const cwd of /ENOENT/.test(words) ? [service.home, ''] : [])
      if (cwd !== draft.cwd) yield { draft: { ...draft, cwd }, because: `in the folder ${cwd || '.'}` }
  }
  return {
    propose(draft, observed) {
      // Only two obstacles are worth a guess: other variables may avoid a missing module, or switch off a missing
      // cache.
      const obstacle = obstacleOf(service, observed)
      if (observed.refusal !== undefined || (obstacle !== undefined && !/^(?:system|not-built)$/.test(obstacle.kind)))
        return undefined
      for (const guess of guesses(draft, observed)) {
        if (guess === undefined || tried.has(guess.because)) continue
        tried.add(guess.because)
        return { ...guess, isGuess: true }
      }
      return undefined
    },
  }
}
