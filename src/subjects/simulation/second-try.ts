/**
 * Repeats an experiment whose fault has not fired within the same trial. The second try has options of its own, so the
 * command of its seed generates its plan, and not the first try's plan.
 */
import { without } from '../../base/without.ts'
import { hasConditions } from '../../config/conditions.ts'
import type { GenerateOptions, TrialChoice } from '../../plan/generate-options.ts'
import type { Plan } from '../../plan/plan.ts'
import { atFirstOccurrence } from '../../plan/sweep/scenario-plan.ts'
import type { TrialSummary } from '../trial-summary.ts'
import type { SweepTurn } from './sweep-trials.ts'

interface Try {
  readonly turn: SweepTurn | undefined
  readonly choice: TrialChoice
}

/**
 * Aims the fault at the first occurrence of its point. An experiment of the sweep also loses its random conditions,
 * because its point comes from a baseline without them, and it gets a larger input of its own.
 * @returns undefined if the plan would be the same, or if the trial has random faults
 */
export function secondTryOf({ turn, choice }: Try, generate: GenerateOptions, plan: Plan): Try | undefined {
  if (turn?.experiment === undefined) {
    const scenario = atFirstOccurrence(choice.scenario ?? generate.scenario ?? [], plan)
    return scenario && { turn, choice: { ...choice, scenario } }
  }
  const faults = atFirstOccurrence(turn.experiment.faults, plan)
  if (faults === undefined && !hasConditions(choice.conditions) && choice.inputSeed === undefined) return undefined
  const experiment = { ...turn.experiment, ...(faults && { faults }) }
  return { turn: { ...turn, experiment }, choice: without(choice, ['conditions', 'inputSeed']) }
}

/** The second try gives the verdict. The first was valid, and may still have shown allowed damage. */
export function withFirstTry(first: Pick<TrialSummary, 'damage'>, second: TrialSummary): TrialSummary {
  const damage = [...(first.damage ?? []), ...(second.damage ?? [])]
  return { ...second, ...(damage.length > 0 && { damage }) }
}
