/**
 * Searches for the optional steps that have written a sink, if the first guess was wrong for several of them.
 *
 * For example, records 2, 5 and 8 were dead-lettered, and only record 5 had written its row, which has no id. The first
 * reference run gets all three, and has two rows more than the trial. Leaving out record 2 removes one difference, so
 * it stays out. Leaving out record 5 adds one, so it stays in. Leaving out record 8 too gives the state of the trial.
 */
import type { RunObservation } from '../../observation/observation.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import { isFailedRun, type TrialReferences, uncertainSteps, withOppositeGuess } from '../trial-references.ts'

/**
 * @param first the reference run with the first guess
 * @returns a reference run in which the sink has no difference from the trial, if the search finds one
 */
export async function combineGuesses(
  { selection, trial }: TrialReferences,
  first: RunObservation,
  runWith: (steps: readonly CheckedStep[]) => Promise<RunObservation>,
  countDifferences: (run: RunObservation) => number,
): Promise<RunObservation | undefined> {
  let best = { steps: selection.effective, differences: countDifferences(first) }
  for (const step of uncertainSteps(selection, trial)) {
    const steps = withOppositeGuess(selection, best.steps, step)
    const run = await runWith(steps)
    if (isFailedRun(run)) continue
    const differences = countDifferences(run)
    if (differences === 0) return run
    if (differences < best.differences) best = { steps, differences }
  }
  return undefined
}
