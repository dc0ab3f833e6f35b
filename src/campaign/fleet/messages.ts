/** The data of the jobs in a campaign's queues. It holds no code and no path: workers load their own config file. */
import { isConditions } from '../../plan/conditions/named-conditions.ts'
import { DEFECTS } from '../../config/defects.ts'
import { KNOWN_ISSUES } from '../../config/known-issues/known-issues.ts'
import {
  isCount,
  isFlag,
  isListOf,
  isNumberWithin,
  isOneOf,
  isOptional,
  isShaped,
  isShapedBy,
  isString,
  isText,
  isWholeWithin,
} from '../../base/value-checks.ts'
import { ALL_FAMILIES, FAULT_RATES, PROFILE_NAMES } from '../../plan/generate-options.ts'
import { SIMULATED_FAULTS } from '../../plan/sweep/fault-catalogue.ts'
import { isScenario } from '../../plan/sweep/scenario.ts'
import { isVariation } from '../../plan/vary-plan.ts'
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
export type FleetMessage =
  /** `summaries`: one for each trial, packed, in base64. `wallMs`: their sum. */
  | { readonly kind: 'results'; readonly job: string; readonly summaries: string; readonly wallMs: number }
  | { readonly kind: 'shrinking'; readonly job: string; readonly executions: number }
  /** `threads` is 0 when the worker leaves, or refuses the campaign. */
  | { readonly kind: 'heartbeat'; readonly worker: string; readonly threads: number; readonly refusal?: string }

const MESSAGES = {
  results: { job: isText, summaries: isText, wallMs: isNumberWithin(0, Number.MAX_SAFE_INTEGER) },
  shrinking: { job: isText, executions: isCount },
  heartbeat: { worker: isText, threads: isWholeWithin(0, MAX_THREADS), refusal: isOptional(isString) },
}

export const isMessage = isShapedBy<FleetMessage>(({ kind }) =>
  isShaped({ kind: isOneOf(...Object.keys(MESSAGES)), ...MESSAGES[kind as FleetMessage['kind']] }),
)

export const DESCENT = { seed: isText, variations: isListOf(isVariation) }
export const JOB = { index: isCount, seed: isText, workload: isText, descent: isOptional(isShaped(DESCENT)) }

/** The limits are those of the flags. */
const OPTIONS = {
  generate: isShaped({
    workload: isText,
    profile: isOneOf(...PROFILE_NAMES),
    operations: isWholeWithin(0, 60_000),
    chaosMs: isNumberWithin(0, 3_600_000),
    families: isListOf(isOneOf(...ALL_FAMILIES)),
    faultRate: isOneOf(...FAULT_RATES),
    defects: isListOf(isOneOf(...DEFECTS.map(({ id }) => id))),
    fixes: isListOf(isOneOf(...KNOWN_ISSUES.map(({ id }) => id))),
    wire: isOneOf('objects', 'bytes'),
    beyondBudget: isFlag,
    brokers: isWholeWithin(0, 9),
    exotic: isOptional(isFlag),
    givesRequired: isOptional(isFlag),
    metadata: isOneOf(undefined, 'kraft', 'zookeeper'),
    experiments: isOptional(isListOf(isOneOf(...SIMULATED_FAULTS))),
    scenario: isOptional(isScenario),
    conditions: isOptional(isConditions),
    variant: isOptional(isText),
  }),
  search: isOptional(isOneOf(...SEARCHES)),
  checkers: isOptional(isListOf(isText)),
  shrinkBudget: isWholeWithin(0, 1_000_000),
  verifyEvery: isWholeWithin(0, 1_000_000),
  baseSeed: isOptional(isText),
  sweepsEvery: isOptional(isWholeWithin(1)),
  endsWithSchedule: isOptional(isFlag),
  hasOneFailure: isOptional(isFlag),
  skipsRisks: isOptional(isFlag),
  follows: isOptional(isFlag),
  failOnClusterBug: isOptional(isFlag),
}

const isBatch = isShaped({ options: isShaped(OPTIONS), trials: isListOf(isShaped(JOB)), shrinks: isFlag })

/** Only the fields that `shape` names. */
const fieldsOf = <T extends object>(value: T, shape: object): T =>
  Object.fromEntries(Object.entries(value).filter(([name]) => Object.hasOwn(shape, name))) as T

/** The options without those that name files. */
export const sharedOptions = (options: WorkerOptions): WorkerOptions => fieldsOf(options, OPTIONS)

/** @throws Error with the first problem */
export function readBatch(data: unknown): TrialBatch {
  const { options, trials, shrinks } = checked<TrialBatch>(data, isBatch)
  return { options: sharedOptions(options), trials: trials.map(trial => fieldsOf(trial, JOB)), shrinks }
}
