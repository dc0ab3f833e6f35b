/** What a user has asked of a campaign, checked, and what follows from it. */
import { createHash } from 'node:crypto'
import type { TestCase } from '../../reports/report-model.ts'
import type { Workload } from '../../workloads/contract.ts'
import { findWorkload } from '../../workloads/index.ts'
import type { GenerateOptions } from '../plan/generate-options.ts'
import { supports } from '../config/service-runtimes.ts'
import type { ChosenFaults } from '../plan/sweep/chosen-faults.ts'
import { buildId } from '../stored/build-id.ts'
import type { MarkCounts } from '../trial/coverage/coverage.ts'
import type { WorkerOptions } from './subjects/simulation/options.ts'
import type { StoredCampaign } from './campaign-state.ts'
import type { StoredRequest } from './record-schemas.ts'
import { type Search, trialsOfShard } from './subjects/simulation/search/blocks.ts'
import { type CampaignShard, WHOLE } from './subjects/core/shards.ts'
import type { CampaignLength } from './subjects/simulation/campaign-length.ts'
import { hasServiceSchedule } from './subjects/simulation/scheduled-run.ts'
import type { Recipe } from './subjects/simulation/search/knowledge.ts'
import type { CampaignName } from './trial-record.ts'
import type { CommandRun } from './subjects/process/campaign/run-command.ts'
import type { Switches } from '../config/switches.ts'

export interface CampaignRequest {
  /** Folder of reports. */
  readonly out: string
  readonly configFile: string | undefined
  /** The test that defines the workloads. */
  readonly test?: TestCase | undefined
  readonly workloads: readonly Workload[]
  readonly generate: GenerateOptions
  /** Infinity: until the campaign is stopped. */
  readonly trials: number
  /** True: the user has not chosen a length, so `trials` does not limit a service that has a schedule of its own. */
  readonly hasDefaultLength?: boolean
  /** 0: no limit. */
  readonly timeMs: number
  /** 0: no limit. */
  readonly maxFailures: number
  readonly baseSeed: string
  readonly shard: CampaignShard | undefined
  readonly search: Search
  /** The plans of `--corpus` that belong to the workloads of this campaign. */
  readonly corpus: readonly Recipe[]
  readonly jobs: number
  /** True: the user has not chosen `jobs`, so a sweep of real processes measures how many runs fit. */
  readonly hasDefaultJobs?: boolean
  /** Undefined: all. */
  readonly checkers: readonly string[] | undefined
  /** Required counts of marks (`--require-marks`). */
  readonly thresholds: MarkCounts
  /** The meaning of a trial without a verdict. */
  readonly unknown: 'fail' | 'warn' | 'ignore'
  readonly writesReports: boolean
  readonly keepsTraces: boolean
  /** As in `ArtifactOptions`. Absent if the campaign gets no page. */
  readonly campaignPage?: string
  /** Leaves out the runs of services that can only give risks. */
  readonly skipsRisks?: boolean
  readonly shrinkBudget: number
  /** Every k-th trial runs twice, and its digests are compared; 0: no trial. */
  readonly verifyEvery: number
  readonly switches: Switches
  /** The file for the corpus of the search that learns. */
  readonly saveCorpus: string | undefined
  /** For the services with a `command`. */
  readonly commands: ChosenFaults & Pick<CommandRun, 'rounds' | 'scenario' | 'shrinks' | 'words'>
  /** Absent: the cluster is simulated. */
  readonly kafka?: NonNullable<WorkerOptions['kafka']>
  /** Stored in the file of the campaign, so that `--resume` can continue it; absent: no such file is kept. */
  readonly toResume?: Omit<StoredRequest, 'campaignFormat' | 'build'>
  /** The interrupted campaign that `--resume` continues; undefined: a new campaign. */
  readonly stored: StoredCampaign | undefined
}

/** Whether the campaign has a service whose trials end when its sweep, its bounds and its probes have run. */
export function endsWithSchedule(request: CampaignRequest): boolean {
  const { hasDefaultLength, trials, kafka, workloads } = request
  if (hasDefaultLength !== true || !Number.isFinite(trials) || kafka !== undefined) return false
  const options = { ...request, sweepsEvery: workloads.length }
  return workloads.some(one => supports(one, 'deterministic') && hasServiceSchedule(options, one))
}

/**
 * Trials of the whole campaign or of its shard, including those that ran before `--resume`.
 * @returns null for a campaign that runs until it is stopped, or whose schedules are not known yet
 */
export function plannedTrials(request: CampaignRequest, length?: CampaignLength): number | null {
  const { trials, search, shard = WHOLE } = request
  const { sweeps, hasOnlySweeps } = sweepsOf(request)
  if (!Number.isFinite(trials)) return null
  const simulated = endsWithSchedule(request)
    ? length?.trialsOf(shard)
    : trialsOfShard(hasOnlySweeps ? 0 : trials, search, shard)
  return simulated === undefined || simulated === null ? null : sweeps.length + simulated
}

function sweepsOf({ workloads }: CampaignRequest) {
  const sweeps = workloads.flatMap(one => (supports(one, 'deterministic') ? [] : one.name))
  return { sweeps, hasOnlySweeps: sweeps.length === workloads.length }
}

/** Number of trials that ran before `--resume`. */
export function earlierTrials({ stored }: CampaignRequest): number {
  const folded = Object.values(stored?.folded?.totals ?? {})
  return folded.reduce((sum, { trials }) => sum + trials, stored?.trials.length ?? 0)
}

/** The search that learns has fewer blocks than there are shards, and this shard gets none. That is no error. */
export function isShardWithoutBlock(request: CampaignRequest): boolean {
  return request.search === 'learning' && request.trials > 0 && plannedTrials(request) === 0
}

export function campaignNameOf(request: CampaignRequest): CampaignName {
  const { baseSeed, trials, shard, workloads, generate, checkers = null, search, corpus } = request
  const isLearning = search === 'learning'
  const names = workloads.map(({ name }) => name)
  const swept = sweepsOf(request)
  const ownWorkloads = names.filter(name => findWorkload(name) === undefined)
  const settings = JSON.stringify([
    names,
    generate,
    checkers,
    ...(isLearning ? [search, corpus] : []),
    ...(request.kafka === undefined ? [] : ['kafka']),
    ...(swept.sweeps.length === 0 ? [] : [request.commands.faults, request.commands.rounds]),
    ...(request.skipsRisks ? ['no-risks'] : []),
  ])
  return {
    baseSeed,
    settings: createHash('sha256').update(settings).digest('hex').slice(0, 12),
    trials: Number.isFinite(trials) && !endsWithSchedule(request) ? trials : null,
    ...(endsWithSchedule(request) && { schedules: names.length - swept.sweeps.length }),
    shard: shard === undefined ? null : `${shard.index + 1}/${shard.of}`,
    build: buildId(),
    ...(isLearning ? { search } : {}),
    ...(swept.sweeps.length > 0 && swept),
    ...(names.length > 1 && ownWorkloads.length > 0 && { ownWorkloads }),
    ...(generate.defects.length > 0 && { defects: generate.defects }),
  }
}
