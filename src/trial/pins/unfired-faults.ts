/** The faults that a run did not inject. Tokens and plan files list them, so that a pin does not ask for them. */
import type { Plan } from '../../plan/plan.ts'
import type { TrialResult } from '../trial-result.ts'

/** @returns their ids. A fault with `isMoment` is not meant to fire. */
export function unfiredFaults({ faults }: Plan, result: Pick<TrialResult, 'faults'>): number[] {
  const fired = new Set(result.faults.map(({ id }) => id))
  return faults.filter(({ id, isMoment }) => isMoment !== true && !fired.has(id)).map(({ id }) => id)
}

/** Whether a fault or random event of the plan has not fired that did in the run `before`. */
export function isSpared(plan: Plan, result: TrialResult, before: TrialResult): boolean {
  const fired = new Set(result.choicesFired.map(({ key }) => key))
  const choices = plan.choices.mode === 'explicit' ? plan.choices.fired : []
  return (
    unfiredFaults(plan, result).some(id => before.faults.some(fault => fault.id === id)) ||
    choices.some(({ key }) => !fired.has(key) && before.choicesFired.some(choice => choice.key === key))
  )
}
