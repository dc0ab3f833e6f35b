/** The loop of `trial init`: tries a draft, and takes the proposal of the first learner that has one. */
import type { Draft, Learner, Observed, Run } from './draft.ts'
import { type ConfigPlace, tryDraft } from './try-draft.ts'

const MAX_TRIES = 40

export interface Learned {
  readonly draft: Draft
  /** In the try of this draft. */
  readonly observed: Observed
  readonly tries: number
}

/** @param progress gets the number of each try, and why it is made */
export async function learn(
  first: Draft,
  learners: readonly Learner[],
  place: ConfigPlace,
  progress: (tries: number, because: string) => void = () => {},
): Promise<Learned> {
  const run: Run = (draft, options) => tryDraft(draft, place, options)
  let next = { draft: first, because: 'starting it' }
  for (let tries = 1; ; tries++) {
    progress(tries, next.because)
    const draft = learners.reduce((prepared, learner) => learner.prepare?.(prepared) ?? prepared, next.draft)
    const observed = await run(draft)
    let proposal
    for (const learner of tries < MAX_TRIES ? learners : []) proposal ??= await learner.propose(draft, observed, run)
    if (proposal === undefined) return { draft, observed, tries }
    next = proposal
  }
}
