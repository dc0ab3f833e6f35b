/** All that decides the plan of a trial besides its seed. */
import * as z from 'zod/mini'
import { count, type Schema, text } from '../../base/schema.ts'
import { conditionsSchema } from '../../plan/conditions/named-conditions.ts'
import { ALL_FAMILIES, FAULT_RATES, type GenerateOptions, PROFILE_NAMES } from '../../plan/generate-options.ts'
import { scenarioSchema } from '../../plan/sweep/scenario.ts'
import { type Descent, variationSchema } from '../../plan/vary-plan.ts'

export const ORIGIN_FORMAT = 2

/** Settings of `trial run` by their names in `runTrials`, with the values that their flags take. */
export type SeedSettings = Readonly<Record<string, string | boolean>>

/** All that a campaign needs to come to one of its runs again. */
export interface CampaignPlace {
  readonly baseSeed: string
  readonly index: number
  /** The number of workloads that took turns. */
  readonly workloads: number
  /** Tells which run of the trial it is (`runBitsOf`). */
  readonly runBits: number
  /** What the user has set, if anything. A short seed has only a hash of it, so a replay must be given it again. */
  readonly settings?: SeedSettings
}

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
  /** Set if the base seed and the index of a campaign decide the run, which then has a short seed. */
  readonly place?: CampaignPlace
  /** Absent in a seed of format 1, which is printed again as it was. */
  readonly format?: typeof ORIGIN_FORMAT
}

const optionsSchema = z.object({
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
})

export const placeSchema = z.object({
  baseSeed: text,
  index: count,
  workloads: count.check(z.minimum(1)),
  runBits: count,
  settings: z.optional(z.record(text, z.union([text, z.boolean()]))),
}) as Schema as Schema<CampaignPlace>

export const seedOriginSchema = z.object({
  seed: text,
  workload: text,
  options: optionsSchema,
  checkers: z.optional(z.array(text)),
  descent: z.optional(z.object({ seed: text, variations: z.array(variationSchema) })),
  isFollowed: z.optional(z.boolean()),
  anomaly: z.optional(text),
  place: z.optional(placeSchema),
}) as Schema as Schema<SeedOrigin>
