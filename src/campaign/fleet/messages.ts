/** The data of the jobs in a campaign's queues. It holds no code and no path: workers load their own config file. */
import * as z from 'zod/mini'
import { count, numberWithin, text, wholeWithin } from '../../base/schema.ts'
import { conditionsSchema } from '../../plan/conditions/named-conditions.ts'
import { DEFECTS } from '../../catalogue/defects.ts'
import { KNOWN_ISSUES } from '../../catalogue/known-issues/known-issues.ts'
import { ALL_FAMILIES, FAULT_RATES, PROFILE_NAMES } from '../../plan/generate-options.ts'
import { SIMULATED_FAULTS } from '../../plan/sweep/fault-catalogue.ts'
import { scenarioSchema } from '../../plan/sweep/scenario.ts'
import { variationSchema } from '../../plan/vary-plan.ts'
import type { WorkerOptions } from '../subjects/simulation/options.ts'
import type { CampaignJob } from '../subjects/trial-summary.ts'
import { SEARCHES } from '../subjects/simulation/search/blocks.ts'
import { checked } from './packing.ts'

export const MAX_BATCH_TRIALS = 200
const MAX_THREADS = 1_024

/** The data of a job for a worker. */
export interface TrialBatch {
  readonly options: WorkerOptions
  readonly trials: readonly CampaignJob[]
  /** True: a failure is followed and shrunk. The starter asks for this once it knows that the failure is new. */
  readonly shrinks: boolean
}

/** The data of a job for the starter. `job`: the id of a batch. */
export const messageSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('results'),
    job: text,
    /** One for each trial, packed, in base64. */
    summaries: text,
    /** Their sum. */
    wallMs: numberWithin(0, Number.MAX_SAFE_INTEGER),
  }),
  z.object({ kind: z.literal('shrinking'), job: text, executions: count }),
  z.object({
    kind: z.literal('heartbeat'),
    worker: text,
    /** It is 0 when the worker leaves, or refuses the campaign. */
    threads: wholeWithin(0, MAX_THREADS),
    refusal: z.optional(z.string()),
  }),
])
export type FleetMessage = z.infer<typeof messageSchema>

export const DESCENT = { seed: text, variations: z.array(variationSchema) }
export const JOB = { index: count, seed: text, workload: text, descent: z.optional(z.object(DESCENT)) }

/** The limits are those of the flags. */
const OPTIONS = {
  generate: z.object({
    workload: text,
    profile: z.literal(PROFILE_NAMES),
    operations: wholeWithin(0, 60_000),
    chaosMs: numberWithin(0, 3_600_000),
    families: z.array(z.literal(ALL_FAMILIES)),
    faultRate: z.literal(FAULT_RATES),
    defects: z.array(z.literal(DEFECTS.map(({ id }) => id))),
    fixes: z.array(z.literal(KNOWN_ISSUES.map(({ id }) => id))),
    wire: z.enum(['objects', 'bytes']),
    beyondBudget: z.boolean(),
    brokers: wholeWithin(0, 9),
    exotic: z.optional(z.boolean()),
    givesRequired: z.optional(z.boolean()),
    metadata: z.optional(z.enum(['kraft', 'zookeeper'])),
    experiments: z.optional(z.array(z.literal(SIMULATED_FAULTS))),
    scenario: z.optional(scenarioSchema),
    conditions: z.optional(conditionsSchema),
    variant: z.optional(text),
  }),
  search: z.optional(z.literal(SEARCHES)),
  checkers: z.optional(z.array(text)),
  shrinkBudget: wholeWithin(0, 1_000_000),
  verifyEvery: wholeWithin(0, 1_000_000),
  baseSeed: z.optional(text),
  sweepsEvery: z.optional(wholeWithin(1)),
  endsWithSchedule: z.optional(z.boolean()),
  hasOneFailure: z.optional(z.boolean()),
  skipsRisks: z.optional(z.boolean()),
  follows: z.optional(z.boolean()),
  failOnClusterBug: z.optional(z.boolean()),
}

const batchSchema = z.object({ options: z.object(OPTIONS), trials: z.array(z.object(JOB)), shrinks: z.boolean() })

/** Only the fields that `shape` names. */
const fieldsOf = <T extends object>(value: T, shape: object): T =>
  Object.fromEntries(Object.entries(value).filter(([name]) => Object.hasOwn(shape, name))) as T

/** The options without those that name files. */
export const sharedOptions = (options: WorkerOptions): WorkerOptions => fieldsOf(options, OPTIONS)

/** @throws Error with the first problem */
export function readBatch(data: unknown): TrialBatch {
  const { options, trials, shrinks } = checked<TrialBatch>(data, batchSchema)
  return { options: sharedOptions(options), trials: trials.map(trial => fieldsOf(trial, JOB)), shrinks }
}
