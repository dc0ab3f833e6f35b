/**
 * Searches for the optional steps that have taken effect, if the first guess was wrong for several of them.
 *
 * For example, 16 requests got no response, and only requests 2 and 3 had written their rows, which have no id. The
 * first reference run gets none of them, and lacks two rows. A run with requests 1 to 8 has these rows, so that half is
 * divided again, until single requests are tried. Requests 2 and 3 each remove a difference, so they stay in.
 */
import type { RunObservation } from '../observation/observation.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import {
  isFailedRun,
  MAX_FLIPPED_STEPS,
  type TrialReferences,
  uncertainSteps,
  withOppositeGuess,
} from '../trial-references.ts'

/**
 * @param first the reference run with the first guess
 * @param differencesFrom names each difference between a run and the trial
 * @returns a reference run without any difference, if the search finds one
 */
export async function combineGuesses(
  { selection, trial }: TrialReferences,
  first: RunObservation,
  runWith: (steps: readonly CheckedStep[]) => Promise<RunObservation>,
  differencesFrom: (run: RunObservation) => readonly string[],
): Promise<RunObservation | undefined> {
  let best = { steps: selection.effective, run: first, differences: differencesFrom(first) }
  const flip = async (flipped: readonly CheckedStep[]) => {
    const steps = withOppositeGuess(selection, best.steps, flipped)
    const run = await runWith(steps)
    return { steps, run, differences: isFailedRun(run) ? best.differences : differencesFrom(run) }
  }
  const search = async (group: readonly CheckedStep[]): Promise<void> => {
    if (group.length === 0 || best.differences.length === 0) return
    if (group.length === 1 || group.length > MAX_FLIPPED_STEPS) {
      const tried = await flip(group)
      const isBetter = tried.differences.length < best.differences.length
      if (isBetter && (group.length === 1 || tried.differences.length === 0)) best = tried
      if (group.length === 1 || best.differences.every(one => tried.differences.includes(one))) return
    }
    await search(group.slice(0, group.length >> 1))
    await search(group.slice(group.length >> 1))
  }
  await search(uncertainSteps(selection, trial))
  return best.run !== first && best.differences.length === 0 ? best.run : undefined
}
