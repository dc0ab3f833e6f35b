/** The loop of `trial init`: tries a draft, and takes the proposal of the first learner that has one. */
import type { Draft, Learner, Observed, Proposal, Run } from './draft.ts'
import { missingNames } from './learners/tables-learner.ts'
import { failureOf, isReading, progressOf } from './progress.ts'

const MAX_TRIES = 40

export interface Learned {
  readonly draft: Draft
  /** In the try of this draft. */
  readonly observed: Observed
}

/** @param tries is told why each try is made */
export async function learn(
  first: Draft,
  learners: readonly Learner[],
  run: Run,
  tries: (because: string) => void = () => {},
): Promise<Learned> {
  let next: Proposal | undefined = { draft: first, because: 'starting it' }
  let latest: Learned | undefined
  for (let count = 0; next !== undefined && count < MAX_TRIES; count++) {
    tries(next.because)
    const draft = learners.reduce((prepared, learner) => learner.prepare?.(prepared) ?? prepared, next.draft)
    const observed = await run(draft)
    if (latest === undefined || next.isGuess !== true || isFurther(observed, latest.observed))
      latest = { draft, observed }
    next = undefined
    for (const learner of learners) next ??= await learner.propose(latest.draft, latest.observed, run)
  }
  return latest!
}

/** Another error at the same stage may be a later one. */
function isFurther(now: Observed, before: Observed): boolean {
  // Records may only seem to get less far, once they no longer go round in retries.
  if (missingNames(before).length > 0 && isReading(now) && now.failedStatements.length === 0) return true
  const gain = progressOf(now) - progressOf(before)
  return gain > 0 || (gain === 0 && failureOf(now) !== failureOf(before))
}
