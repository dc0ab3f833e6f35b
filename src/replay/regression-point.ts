/**
 * Finds the request of a service at which one fault of the sweep shows a failure again. The report then offers a test
 * that names this request, and that outlasts more changes of the service than a stored plan does.
 */
import type { RegressionPoint } from '../../reports/report-model.ts'
import type { Workload } from '../../workloads/contract.ts'
import { inVariant } from '../../workloads/in-variant.ts'
import { backendOf, canVaryPlans } from '../backend/backend.ts'
import { inTurns } from '../base/in-turns.ts'
import { hasConditions } from '../config/conditions.ts'
import { fitsPoint, type InjectionPoint } from '../config/injection-point.ts'
import { conditionsText } from '../plan/conditions/named-conditions.ts'
import { withConditions } from '../plan/conditions/with-conditions.ts'
import type { TrialChoice } from '../plan/generate-options.ts'
import type { Plan } from '../plan/plan.ts'
import { trialSeed } from '../plan/seed-random.ts'
import { experimentsAt, requestOf } from '../plan/sweep/at-request.ts'
import { SIMULATED_FAULTS } from '../plan/sweep/fault-catalogue.ts'
import type { Observer } from '../simulator/api/observation.ts'
import { runAttributed } from '../trial/attribution/attribute-findings.ts'
import { runTrial } from '../trial/run-plan.ts'
import { sameReason } from '../trial/same-failure.ts'
import { surveyPoints } from '../trial/users/scenario-trial.ts'
import type { TracedRun } from './failure-report.ts'
import { planOfOrigin } from './plan-of-origin.ts'
import { isSimulatedService } from '../config/workload-kind.ts'

/** The first run usually shows the failure. */
const MAX_RUNS = 4

/**
 * Runs trials of the test that would be offered, because a test that passes with the bug is worse than none.
 * @returns undefined if no injection point describes the failure
 */
export async function findRegressionPoint(
  run: TracedRun,
  workload: Workload,
  isInterrupted = () => false,
): Promise<RegressionPoint | undefined> {
  const { plan, result, finding, model } = run
  const isSwept = isSimulatedService(workload) && canVaryPlans(backendOf(plan))
  if (!isSwept || finding === undefined || model.reproduce.expect !== 'valid' || result.faults.length === 0)
    return undefined
  if (isInterrupted()) return undefined
  try {
    for (const { at, trial } of (await trialsNearFaults(plan, workload)).slice(0, MAX_RUNS)) {
      if (isInterrupted()) break
      const { findings } = await runAttributed(trial, workload, { coverage: false })
      if (findings.some(other => sameReason(workload.name, finding, other, true)))
        return {
          workload: workload.name,
          at,
          ...(hasConditions(plan.conditions) && { conditions: conditionsText(plan.conditions!) }),
          ...(plan.variant !== undefined && { variant: plan.variant }),
        }
    }
  } catch {
    // A service may fail in a way that ends a run. Its report is still wanted, and offers the token.
  }
  return undefined
}

/** The plans that `runTrials` generates for `at`. Plans with the failure's kind of fault come first. */
async function trialsNearFaults(plan: Plan, workload: Workload): Promise<{ at: string; trial: Plan }[]> {
  const { points } = await surveyPoints(inVariant(workload, plan.variant))
  const trialsAt = (at: string) =>
    Promise.all(
      experimentsAt(at, points, SIMULATED_FAULTS).map(async (scenario, index) => {
        const options = withConditions<TrialChoice>({ scenario }, plan)
        const origin = { seed: trialSeed(workload.name, index), workload: workload.name, options }
        return { at, trial: await planOfOrigin(origin, workload) }
      }),
    )
  const isAlike = ({ faults }: Plan): boolean =>
    plan.faults.some(({ action }) => action.kind === faults.at(-1)?.action.kind)
  const trials = inTurns(await Promise.all((await requestsNearFaults(plan, workload, points)).map(trialsAt)))
  return trials.toSorted((a, b) => Number(isAlike(b.trial)) - Number(isAlike(a.trial)))
}

async function requestsNearFaults(plan: Plan, workload: Workload, points: readonly InjectionPoint[]) {
  const aimed = plan.faults.flatMap(({ when }) =>
    'on' in when && when.on.kind === 'injection-point' ? (when.on.name ?? []) : [],
  )
  if (aimed.length > 0) return [...new Set(aimed.map(requestOf))]
  const [earlier, later] = await pointsAroundFault(plan, workload)
  const writes = points.filter(({ kind, name }) => kind === 'write' && name.startsWith('before'))
  const writeAt = (name: string): string[] =>
    writes.filter(write => fitsPoint(requestOf(name), requestOf(write.name))).map(write => requestOf(write.name))
  const nearest = [earlier.flatMap(writeAt).slice(-1), later.flatMap(writeAt).slice(0, 1)]
  return [...new Set(nearest.flat())]
}

/** A random fault waits for no injection point, so the plan runs again to show the points around its first fault. */
async function pointsAroundFault(plan: Plan, workload: Workload): Promise<readonly [string[], string[]]> {
  const passed: [string[], string[]] = [[], []]
  let hasFired = false
  const observer: Observer = {
    wants: kind => kind === 'injection-point' || kind === 'fault',
    observe(event) {
      if (event.kind === 'fault') hasFired ||= plan.faults.some(({ id }) => id === event.id)
      if (event.kind === 'injection-point' && event.names[0]!.startsWith('before'))
        passed[hasFired ? 1 : 0].push(event.names[0]!)
    },
  }
  await runTrial(plan, workload, { observers: [observer], namesPoints: true, checkers: [], coverage: false })
  return passed
}
