/** The faults that a run did not inject. Tokens and plan files list them, so that a pin does not ask for them. */
import type { Plan } from '../../plan/plan.ts'
import type { TrialResult } from '../trial-result.ts'

/** @returns their ids. A fault with `isMoment` is not meant to fire. */
export function unfiredFaults({ faults }: Plan, result: Pick<TrialResult, 'faults'>): number[] {
  const fired = new Set(result.faults.map(({ id }) => id))
  return faults.filter(({ id, isMoment }) => isMoment !== true && !fired.has(id)).map(({ id }) => id)
}
