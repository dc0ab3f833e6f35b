/**
 * Repeats an experiment whose fault has not fired within the same trial. The second try has options of its own, so the
 * command of its seed generates its plan, and not the first try's plan.
 */
import { without } from '../../../base/without.ts'
import { hasConditions } from '../../../config/conditions.ts'
import type { GenerateOptions } from '../../../plan/generate-options.ts'
import type { Plan } from '../../../plan/plan.ts'
import { atFirstOccurrence } from '../../../plan/sweep/scenario-plan.ts'
import { wasInjected } from '../../../trial/users/scenario-trial.ts'
import type { CheckedRun, TrialRun, Runner } from './trial-context.ts'

/** The second try gives the verdict. The first was valid, and may still have shown allowed damage. */
export async function runUntilInjected(run: TrialRun, generate: GenerateOptions, runOnce: Runner): Promise<CheckedRun> {
  const first = await runOnce(run)
  const { plan, result, failed, summary } = first
  const isMissed = result.verdict === 'valid' && !(failed ?? summary.nondeterminism) && !wasInjected(plan, result)
  const next = isMissed ? secondTryOf(run, generate, plan) : undefined
  if (next === undefined) return first
  const second = await runUntilInjected(next, generate, runOnce)
  const damage = [...(summary.damage ?? []), ...(second.summary.damage ?? [])]
  return { ...second, summary: { ...second.summary, ...(damage.length > 0 && { damage }) } }
}

/**
 * Aims the fault at the first occurrence of its point. An experiment of the sweep also loses its random conditions,
 * because its point comes from a baseline without them, and it gets a larger input of its own.
 * @returns undefined if the plan would be the same, or if the trial has random faults
 */
export function secondTryOf(
  { seed, choice, experiment }: TrialRun,
  generate: GenerateOptions,
  plan: Plan,
): TrialRun | undefined {
  if (experiment === undefined) {
    const scenario = atFirstOccurrence(choice.scenario ?? generate.scenario ?? [], plan)
    return scenario && { seed, choice: { ...choice, scenario } }
  }
  const faults = atFirstOccurrence(experiment.faults, plan)
  if (faults === undefined && !hasConditions(choice.conditions) && choice.inputSeed === undefined) return undefined
  const earliest = { ...experiment, ...(faults && { faults }) }
  return { seed, experiment: earliest, choice: without(choice, ['conditions', 'inputSeed', 'operations']) }
}
