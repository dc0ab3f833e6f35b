/** Records what decides the plan of a trial besides its seed, and generates that plan again. */
import type { Workload } from '../../workloads/contract.ts'
import { withZoneAndLocale } from '../../workloads/user/globals/trial-zone.ts'
import { CLUSTER_FAMILIES } from '../nemesis/fault.ts'
import {
  ALL_FAMILIES,
  DEFAULT_GENERATE_OPTIONS,
  type GenerateOptions,
  type TrialChoice,
} from '../plan/generate-options.ts'
import type { Experiment } from '../plan/sweep/experiment.ts'
import { getsSafeCluster, planOfSeed } from '../trial/users/scenario-trial.ts'
import type { Plan } from '../plan/plan.ts'
import { variedPlan } from '../plan/vary-plan.ts'
import { boundsOf } from '../trial/follow/follow-violation.ts'
import { checkPlan } from '../trial/check-plan.ts'
import { buildId } from '../stored/build-id.ts'
import { buildBitsOf } from '../stored/migrations/releases.ts'
import { mixString } from '../base/random.ts'
import { ORIGIN_FORMAT, type SeedOrigin } from '../stored/seeds/seed-origin.ts'
import { isService } from '../config/workload-kind.ts'
import { withStoredSends } from '../stored/plans/stored-sends.ts'

const defaultsOf = (workload: Workload): GenerateOptions => ({
  ...DEFAULT_GENERATE_OPTIONS,
  workload: workload.name,
  families: isService(workload) ? ALL_FAMILIES : CLUSTER_FAMILIES,
})

interface OfSweep {
  readonly choice?: TrialChoice
  readonly experiment?: { readonly faults: Experiment } | undefined
}

export function originOf(
  { seed, descent, experiment, choice }: Pick<SeedOrigin, 'seed' | 'descent'> & OfSweep,
  { generate, checkers }: { readonly generate: GenerateOptions; readonly checkers?: readonly string[] | undefined },
  workload: Workload,
): SeedOrigin {
  const defaults = defaultsOf(workload)
  const { experiments: _, exotic, givesRequired, scenario = experiment?.faults, ...others } = { ...generate, ...choice }
  // The families do not change the plan of a scenario.
  const deciding = { ...others, workload: workload.name, ...(scenario && { scenario, families: defaults.families }) }
  const needsCleanElections = workload.kind === 'script' && workload.needsCleanElections
  const isRequired = givesRequired && needsCleanElections && !(scenario && getsSafeCluster(generate, workload))
  const differing = Object.entries({
    ...deciding,
    ...(exotic && { exotic }),
    ...(isRequired && { givesRequired }),
  }).filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(Reflect.get(defaults, name)))
  // The default of such a workload is `required`, so its command must also name `any`.
  if (needsCleanElections && !givesRequired && others.profile === 'any') differing.push(['profile', 'any'])
  return {
    seed,
    workload: workload.name,
    ...(isService(workload) && { isService: true }),
    options: Object.fromEntries(differing),
    ...(checkers && { checkers }),
    ...(descent && { descent }),
    buildBits: buildBitsOf(buildId()),
    format: ORIGIN_FORMAT,
  }
}

/** Leaves out the fields that have no effect on the run. */
export const planBitsOf = ({ seed: _seed, swarm: _swarm, ...plan }: Plan): number =>
  mixString(1, JSON.stringify(withStoredSends(plan))) & 0xffff || 1

/**
 * The plan as the campaign ran it, before shrinking.
 * @param onOtherPlan is called if the seed now generates a different plan
 */
export async function planOfOrigin(origin: SeedOrigin, workload: Workload, onOtherPlan?: () => void): Promise<Plan> {
  const { seed, descent, checkers, isFollowed } = origin
  const options = { ...defaultsOf(workload), ...origin.options }
  const plan = await withZoneAndLocale(workload, async () =>
    descent ? variedPlan(seed, descent, options, workload) : planOfSeed(seed, options, workload),
  )
  if (origin.planBits && origin.planBits !== planBitsOf(plan)) onOtherPlan?.()
  if (isFollowed !== true) return plan
  const checkOptions = { shrinkBudget: 0, followWithin: boundsOf(options), failOnClusterBug: true }
  return (await checkPlan(plan, workload, { ...checkOptions, ...(checkers && { checkers }) })).failure?.plan ?? plan
}
