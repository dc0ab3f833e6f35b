/** Makes and judges the trials of a simulated service whose faults aim at the injection points of its baseline. */
import type { Workload } from '../../../workloads/contract.ts'
import { isOfStart, type SurveyedPoints } from '../../config/injection-point.ts'
import { definitionOf } from '../../nemesis/fault.ts'
import type { GenerateOptions } from '../../plan/generate-options.ts'
import { generatePlan } from '../../plan/generate-plan.ts'
import type { Plan } from '../../plan/plan.ts'
import { withScenario } from '../../plan/sweep/scenario-plan.ts'
import { GOT_INJECTED_ERROR } from '../coverage/service-coverage.ts'
import { unfiredFaults } from '../pins/unfired-faults.ts'
import { ExceededLimit, limitedControlRuns, type RunOptions } from '../run-plan.ts'
import type { TrialResult } from '../trial-result.ts'
import { baselinePlan } from './control-runs.ts'
import { withMaskedErrors } from './masked-run.ts'

type Progress = Pick<RunOptions, 'progress'>

const NO_POINTS: SurveyedPoints = { points: [], commitsByTimer: false }
const surveys = new WeakMap<Workload, SurveyedPoints>()

/** None if the baseline exceeds a limit of the harness. The trials then say so. */
export async function surveyPoints(workload: Workload, options: Progress = {}): Promise<SurveyedPoints> {
  if (surveys.has(workload)) return surveys.get(workload)!
  const plan = baselinePlan(workload, 1)
  const survey = await withMaskedErrors(plan, workload, async () => {
    try {
      return (await workload.injectionPoints?.(limitedControlRuns(plan, workload, options))) ?? NO_POINTS
    } catch (error) {
      if (error instanceof ExceededLimit) return NO_POINTS
      throw error
    }
  })
  surveys.set(workload, survey)
  return survey
}

/** The plan of a seed, with the faults of `options.scenario` if there is one. */
export async function planOfSeed(
  seed: string,
  options: GenerateOptions,
  workload: Workload,
  progress: Progress = {},
): Promise<Plan> {
  const { scenario } = options
  if (scenario === undefined) return generatePlan(seed, options, workload)
  const calm = generatePlan(seed, { ...options, families: [] }, workload)
  return withScenario(calm, scenario, { ...(await surveyPoints(workload, progress)), outageMs: workload.outageMs })
}

/** Some kinds of statement get no injected error, although their fault fires. */
export function wasInjected(plan: Plan, result: TrialResult): boolean {
  const hasErrors = plan.faults.some(({ action }) => definitionOf(action.kind).family === 'dependency')
  return unfiredFaults(plan, result).length === 0 && (!hasErrors || (result.marks[GOT_INJECTED_ERROR] ?? 0) > 0)
}

export const recordPointNames = ({ points }: SurveyedPoints): readonly string[] =>
  points.flatMap(point => (isOfStart(point) ? [] : point.name))
