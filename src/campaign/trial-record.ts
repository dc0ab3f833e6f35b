/**
 * The record of a finished trial, as a line of JSON. `--reporter jsonl` writes these lines; `trial merge` and
 * `--resume` read them. Each line names its campaign, so that a part of a file is enough to know what is missing.
 */
import type { ReportedFailure } from '../replay/run-store/report-failure.ts'
import type { SeedOrigin } from '../stored/seeds/seed-origin.ts'
import { trialCommand } from '../replay/shell-command.ts'
import type { TrialSummary } from './subjects/trial-summary.ts'
import type { ExitCode } from '../base/exit-code.ts'
import { migratedLine } from '../stored/migrations/trial-line.ts'
import { isFields } from '../base/kinds.ts'
import { checkStored } from '../stored/check-stored.ts'
import { type CampaignName, type EndRecord, endSchema, trialLineSchema } from './record-schemas.ts'
import { storedIndex } from '../stored/stored-index.ts'
import { storedKnown } from '../stored/stored-known.ts'

export type { CampaignName, EndRecord }

/** Why a campaign ended. */
export type Ending = EndRecord['ended']

export interface TrialRecord extends Omit<TrialSummary, 'failure' | 'clusterBug' | 'isRepeated'> {
  /** Absent for real processes and real brokers. */
  readonly origin?: SeedOrigin
  /** Replays the seed on any machine. */
  readonly command?: string
  /** What its workload checks, for `trial merge`. Absent for services. */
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

export interface ParsedTrialRecord {
  readonly trial: TrialRecord
  readonly campaign: CampaignName
}

/** The JSON value of a line. Its `failure` omits the fields that the trial itself has. */
export function valueOf({ failure, kind, ...record }: TrialRecord, campaign: CampaignName): object {
  const index = storedIndex(kind, record.index, campaign.sweeps?.length)
  const trial = { ...record, index, known: record.known.map(storedKnown) }
  if (failure === undefined) return { ...trial, campaign }
  const { workload: _workload, seed: _seed, ...rest } = failure
  return { ...trial, failure: rest, campaign }
}

/** The trial as `--fail-on-cluster-bug` would have recorded it. */
export function failingOnClusterBug(trial: TrialRecord): TrialRecord {
  const { clusterBug, reason: _whyUnknown, reasonCode: _code, ...rest } = trial
  return clusterBug === undefined ? trial : { ...rest, verdict: 'invalid', failure: clusterBug }
}

export const isEnd = (value: unknown): boolean => isFields(value) && 'ended' in value

/** @throws TrialError('input') if it is damaged */
export function readEnd(value: unknown, where: string): EndRecord {
  checkStored(endSchema, value, `${where} is not the end of a campaign`, HINT)
  return value
}

/** @throws TrialError('input') if it is no trial */
export function readRecord(value: unknown, where: string, hint = HINT): ParsedTrialRecord {
  const line = migratedLine(value, token => trialCommand('replay', token))
  checkStored(trialLineSchema, line, `${where} is not the result of a trial`, hint)
  const { campaign, ...trial } = line
  return { campaign, trial: trial as unknown as TrialRecord }
}

export const HINT = 'give files that `trial run --reporter jsonl=FILE` has written'
