/** All that decides the plan of a trial besides its seed, and how to generate that plan again. */
import * as z from 'zod/mini'
import { count, type Schema, text } from '../base/schema.ts'
import { conditionsSchema } from '../plan/conditions/named-conditions.ts'
import type { Workload } from '../../workloads/contract.ts'
import { CLUSTER_FAMILIES } from '../nemesis/fault.ts'
import {
  ALL_FAMILIES,
  DEFAULT_GENERATE_OPTIONS,
  FAULT_RATES,
  type GenerateOptions,
  PROFILE_NAMES,
  type TrialChoice,
} from '../plan/generate-options.ts'
import type { Experiment } from '../plan/sweep/experiment.ts'
import { scenarioSchema } from '../plan/sweep/scenario.ts'
import { getsSafeCluster, planOfSeed } from '../trial/users/scenario-trial.ts'
import type { Plan } from '../plan/plan.ts'
import { type Descent, variationSchema, variedPlan } from '../plan/vary-plan.ts'
import { boundsOf } from '../trial/follow/follow-violation.ts'
import { checkPlan } from '../trial/check-plan.ts'
import { buildId } from '../trial/build-id.ts'
import { buildBitsOf } from '../stored/migrations/releases.ts'
import { mixString } from '../base/random.ts'

export const ORIGIN_FORMAT = 2

export interface SeedOrigin {
  readonly seed: string
  readonly workload: string
  readonly isService?: true
  /** The options that differ from the defaults of `trial run` for this workload. */
  readonly options: Partial<GenerateOptions>
  readonly checkers?: readonly string[]
  /** Set if the search has derived the plan from another. `seed` is then only its name. */
  readonly descent?: Descent
  /** The reported failure is in a follow-up of the plan (src/trial/follow). */
  readonly isFollowed?: true
  /** The reported anomaly, if it is not the first violation of the trial. */
  readonly anomaly?: string
  /** The user has named the conditions, so the trial is unknown if they are not met. */
  readonly requiresConditions?: true
  /** Names the build that generated the trial, as in a token. Absent in the files of older versions. */
  readonly buildBits?: number
  /** A hash of the generated plan. Absent or 0 if it is not known. */
  readonly planBits?: number
  /** The faults that the user had chosen fitted no injection point, so the plan has none of them. */
  readonly lacksFaults?: true
  /** Absent in a seed of format 1, which is printed again as it was. */
  readonly format?: typeof ORIGIN_FORMAT
}

export const seedOriginSchema = z.object({
  seed: text,
  workload: text,
  options: z.object({
    profile: z.optional(z.literal(PROFILE_NAMES)),
    families: z.optional(z.array(z.literal(ALL_FAMILIES))),
    faultRate: z.optional(z.literal(FAULT_RATES)),
    operations: z.optional(count),
    brokers: z.optional(count),
    defects: z.optional(z.array(text)),
    fixes: z.optional(z.array(text)),
    scenario: z.optional(scenarioSchema),
    conditions: z.optional(conditionsSchema),
    inputSeed: z.optional(text),
    variant: z.optional(text),
  }),
  checkers: z.optional(z.array(text)),
  descent: z.optional(z.object({ seed: text, variations: z.array(variationSchema) })),
  isFollowed: z.optional(z.boolean()),
  anomaly: z.optional(text),
}) as Schema as Schema<SeedOrigin>

const defaultsOf = ({ name, isService }: Workload): GenerateOptions => ({
  ...DEFAULT_GENERATE_OPTIONS,
  workload: name,
  families: isService === true ? ALL_FAMILIES : CLUSTER_FAMILIES,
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
  const isRequired = givesRequired && workload.needsCleanElections && !(scenario && getsSafeCluster(generate, workload))
  const differing = Object.entries({
    ...deciding,
    ...(exotic && { exotic }),
    ...(isRequired && { givesRequired }),
  }).filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(Reflect.get(defaults, name)))
  // The default of such a workload is `required`, so its command must also name `any`.
  if (workload.needsCleanElections && !givesRequired && others.profile === 'any') differing.push(['profile', 'any'])
  return {
    seed,
    workload: workload.name,
    ...(workload.isService === true && { isService: true }),
    options: Object.fromEntries(differing),
    ...(checkers && { checkers }),
    ...(descent && { descent }),
    buildBits: buildBitsOf(buildId()),
    format: ORIGIN_FORMAT,
  }
}

/** Leaves out the fields that have no effect on the run. */
export const planBitsOf = ({ seed: _seed, swarm: _swarm, ...plan }: Plan): number =>
  mixString(1, JSON.stringify(plan)) & 0xffff || 1

/**
 * The plan as the campaign ran it, before shrinking.
 * @param onOtherPlan is called if the seed now generates a different plan
 */
export async function planOfOrigin(origin: SeedOrigin, workload: Workload, onOtherPlan?: () => void): Promise<Plan> {
  const { seed, descent, checkers, isFollowed } = origin
  const options = { ...defaultsOf(workload), ...origin.options }
  const plan = descent ? variedPlan(seed, descent, options, workload) : await planOfSeed(seed, options, workload)
  if (origin.planBits && origin.planBits !== planBitsOf(plan)) onOtherPlan?.()
  if (isFollowed !== true) return plan
  const checkOptions = { shrinkBudget: 0, followWithin: boundsOf(options), failOnClusterBug: true }
  return (await checkPlan(plan, workload, { ...checkOptions, ...(checkers && { checkers }) })).failure?.plan ?? plan
}
