/**
 * The record of a finished trial, as a line of JSON. `--reporter jsonl` writes these lines; `trial merge` and
 * `--resume` read them. Each line names its campaign, so that a part of a file is enough to know what is missing.
 */
import type { ReportedFailure } from '../replay/run-store/report-failure.ts'
import type { SeedOrigin } from '../replay/seed-origin.ts'
import { trialCommand } from '../replay/shell-command.ts'
import { TrialError } from '../base/trial-error.ts'
import type { TrialSummary } from './subjects/trial-summary.ts'
import type { Search } from './subjects/simulation/search/blocks.ts'
import type { ExitCode } from '../base/exit-code.ts'
import { migratedLine } from '../stored/migrations/trial-line.ts'

export interface TrialRecord extends Omit<TrialSummary, 'failure' | 'clusterBug' | 'isRepeated'> {
  /** Absent for real processes and real brokers, and in files of older versions. */
  readonly origin?: SeedOrigin
  /** Replays the seed on any machine. */
  readonly command?: string
  /** What its workload checks, for `trial merge`. Absent for services, and in files of older versions. */
  readonly property?: string
  readonly failure?: FoundFailure
  /** As in `TrialSummary`. */
  readonly clusterBug?: FoundFailure
}

export interface FoundFailure extends ReportedFailure {
  /** By this a repeated failure is recognised: the workload with the anomaly, or with the user's own reason. */
  readonly reason: string
  /** An equal failure of the same campaign was shrunk and reported instead. */
  readonly isRepeated: boolean
  /** Set if the report could not be made, or the failure did not occur again in the run for the report. */
  readonly error?: ExitCode
}

/** The campaign to which a trial belongs. */
export interface CampaignName {
  readonly baseSeed: string
  /** A hash of everything except the base seed that decides the trials; equal for all shards. */
  readonly settings: string
  /** Trials of all shards together; null: until stopped, or until the schedules end. */
  readonly trials: number | null
  /** The number of simulated workloads, if each ends after the `scheduleLength` that its trials name. */
  readonly schedules?: number
  /** `1/4`; null: the whole campaign. */
  readonly shard: string | null
  readonly build: string
  /** Absent: `random`. */
  readonly search?: Search
  /** The services with a `command`. Each shard has one record for its part of each sweep. Absent: none. */
  readonly sweeps?: readonly string[]
  /** True: `trials` counts these sweeps, and no simulated trials. */
  readonly hasOnlySweeps?: boolean
  /** The user's workloads, each of which needs a trial. Absent if the campaign has only one workload. */
  readonly ownWorkloads?: readonly string[]
  /** The ids that `--defect` names. Absent: none. */
  readonly defects?: readonly string[]
}

/**
 * Why a campaign ended. `time`: its time was over. `failures`: it reached its limit of failing trials. `mistake`: an
 * error in the user's own workload, which all further trials would have. `unknown`: its first trials were all unknown
 * for one reason.
 */
export type Ending = 'complete' | 'interrupted' | 'time' | 'failures' | 'mistake' | 'unknown'

/** The last line of a campaign that ended before all of its trials had run. */
export interface EndRecord {
  readonly ended: Ending
  /** Trials that have run, and trials that should have run; null: no limit. */
  readonly trials: number
  readonly planned: number | null
  readonly campaign: CampaignName
}

export interface ParsedTrialRecord {
  readonly trial: TrialRecord
  /** Undefined in files of older versions. */
  readonly campaign: CampaignName | undefined
}

/** The JSON value of a line. Its `failure` omits the fields that the trial itself has. */
export function valueOf({ failure, ...trial }: TrialRecord, campaign: CampaignName): object {
  if (failure === undefined) return { ...trial, campaign }
  const { workload: _workload, seed: _seed, ...rest } = failure
  return { ...trial, failure: rest, campaign }
}

/** The trial as `--fail-on-cluster-bug` would have recorded it. */
export function failingOnClusterBug(trial: TrialRecord): TrialRecord {
  const { clusterBug, reason: _whyUnknown, reasonCode: _code, ...rest } = trial
  return clusterBug === undefined ? trial : { ...rest, verdict: 'invalid', failure: clusterBug }
}

export function isEnd(value: unknown): value is EndRecord {
  return typeof value === 'object' && value !== null && 'ended' in value && 'campaign' in value
}

/** @throws TrialError('input') if it is no trial */
export function readRecord(value: unknown, where: string): ParsedTrialRecord {
  const { campaign, ...line } = (value ?? {}) as Partial<TrialRecord> & { readonly campaign?: CampaignName }
  const { index, seed, workload, verdict } = line
  const isTrial =
    typeof index === 'number' &&
    typeof seed === 'string' &&
    typeof workload === 'string' &&
    ['valid', 'invalid', 'unknown'].includes(verdict as string)
  if (!isTrial) throw new TrialError('input', `${where} is not the result of a trial`, HINT)
  return { campaign, trial: migratedLine(line as TrialRecord, token => trialCommand('replay', token)) }
}

export const HINT = 'give files that `trial run --reporter jsonl=FILE` has written'
