/** The lines of `--reporter jsonl` and of campaign files. */
import * as z from 'zod/mini'
import { count, nullOr, text } from '../base/schema.ts'
import { foundSchema, recordSchema } from './fleet/result-schemas.ts'
import { SEARCHES } from './subjects/simulation/search/blocks.ts'

export const CAMPAIGN_FORMAT = 2

const names = z.readonly(z.array(z.string()))

/** The first line of a campaign file. */
export const requestSchema = z.object({
  campaignFormat: z.literal(CAMPAIGN_FORMAT),
  build: text,
  /** Workloads that the command line named. */
  names,
  /** Merged flags, with the base seed. */
  flags: z.record(z.string(), z.unknown()),
  /** True if `--seeds` was not given. With `--time` or `--until-failure`, trials then have no limit. */
  hasDefaultSeeds: z.boolean(),
  /** As in `CampaignRequest`. */
  hasDefaultLength: z.optional(z.boolean()),
})
export type StoredRequest = z.infer<typeof requestSchema>

const campaignNameSchema = z.object({
  baseSeed: z.string(),
  /** A hash of everything except the base seed that decides the trials; equal for all shards. */
  settings: z.string(),
  /** Trials of all shards together; null: until stopped, or until the schedules end. */
  trials: nullOr(count),
  /** The number of simulated workloads, if each ends after the `scheduleLength` that its trials name. */
  schedules: z.optional(count),
  /** Null: the whole campaign. */
  shard: nullOr(z.string('a shard such as 1/4').check(z.regex(/^[1-9]\d*\/[1-9]\d*$/))),
  build: z.string(),
  /** Absent: `random`. */
  search: z.optional(z.enum(SEARCHES)),
  /** The services with a `command`. Each shard has one record for its part of each sweep. Absent: none. */
  sweeps: z.optional(names),
  /** True: `trials` counts these sweeps, and no simulated trials. */
  hasOnlySweeps: z.optional(z.boolean()),
  /** The user's workloads, each of which needs a trial. Absent if the campaign has only one workload. */
  ownWorkloads: z.optional(names),
  /** The ids that `--defect` names. Absent: none. */
  defects: z.optional(names),
})
/** The campaign to which a trial belongs. */
export type CampaignName = z.infer<typeof campaignNameSchema>

/** The last line of a campaign that ended before all of its trials had run. */
export const endSchema = z.object({
  /**
   * `time`: its time was over. `failures`: it reached its limit of failing trials. `mistake`: an error in the user's
   * own workload, which all further trials would have. `unknown`: its first trials were all unknown for one reason.
   */
  ended: z.enum(['complete', 'interrupted', 'time', 'failures', 'mistake', 'unknown']),
  /** Trials that have run, and trials that should have run; null: no limit. */
  trials: count,
  planned: nullOr(count),
  campaign: campaignNameSchema,
})
export type EndRecord = z.infer<typeof endSchema>

const objects = z.array(z.object({}))

const sweepSchema = z.object({
  moments: names,
  planned: count,
  tried: z.array(z.object({ round: z.string(), isInjected: z.boolean(), verdict: z.string() })),
  untried: z.optional(names),
  programsWithoutFaults: z.optional(names),
  requiredOfShards: z.optional(names),
  network: z.object({ kind: text, refused: z.optional(objects), unusedDatabases: z.optional(names) }),
})

const coverageSchema = z.object({ sink: z.string(), compared: names, uncompared: objects })
const UNDER_CONDITIONS = { conditions: z.object({}) }

/** Unlike a record from Redis, it may be of real processes, or name conditions and reason codes of another version. */
export const trialLineSchema = z.extend(recordSchema, {
  kind: z.optional(z.enum(['sweep', 'replayed'])),
  campaign: campaignNameSchema,
  origin: z.optional(z.object({ seed: z.string(), workload: z.string(), options: z.object({}) })),
  experiment: z.optional(z.object({ faults: objects, isInjected: z.boolean(), points: names, sweep: names })),
  command: z.optional(z.string()),
  property: z.optional(z.string()),
  pass: z.optional(sweepSchema),
  furtherFailures: z.optional(z.array(foundSchema)),
  sideEffects: z.optional(
    z.object({
      records: count,
      places: z.array(z.object({ place: z.string(), reached: count })),
      state: z.optional(z.array(coverageSchema)),
    }),
  ),
  conditions: z.optional(
    z.object({
      runs: z.array(z.object(UNDER_CONDITIONS)),
      risks: z.array(z.object({ ...UNDER_CONDITIONS, anomaly: text, title: z.string(), command: z.string() })),
    }),
  ),
  choice: z.optional(z.object({})),
})
