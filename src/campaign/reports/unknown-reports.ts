/**
 * Writes an HTML report for the first unknown trial of each workload and reason. This happens after the last trial,
 * because a report runs the user's code again in this thread.
 */
import { coded } from '../../../checkers/verdict.ts'
import { replayUnknown } from '../../replay/replay-pin.ts'
import { homeOf } from '../../replay/reproduce-lines.ts'
import { reproductionOfSeed } from '../../replay/run-store/find-seed.ts'
import { prepareReport } from '../../replay/run-store/write-artifacts.ts'
import { reasonOf } from '../../base/files/write-file.ts'
import type { CampaignOutput } from '../subjects/core/output.ts'
import { buildId } from '../../stored/build-id.ts'
import type { CampaignOutcome, UnknownTrial } from '../campaign-outcome.ts'
import type { CampaignRequest } from '../campaign-request.ts'

/** The run for a report comes after the campaign's time limit. This many events take about 15 processor seconds. */
const MAX_EVENTS = 300_000

/** A trial that has hung or has ended its worker would do the same to this thread. */
const canBeRepeated = ({ origin, digest, events = 0, reasonCode }: UnknownTrial): boolean =>
  origin !== undefined && digest !== '' && reasonCode !== 'trial-error' && events <= MAX_EVENTS

/** @returns the trials, of which those with a report have its path */
export async function withUnknownReports(
  { unknownTrials: trials, failures, clusterBugs }: Pick<CampaignOutcome, 'unknownTrials' | 'failures' | 'clusterBugs'>,
  request: CampaignRequest,
  output: CampaignOutput,
): Promise<readonly UnknownTrial[]> {
  if (!request.writesReports || request.unknown === 'ignore') return trials
  const reasons = new Set<string>()
  const reports = new Map<UnknownTrial, string>()
  const keepsLatest = failures.length + clusterBugs.length > 0 || request.unknown !== 'fail'
  for (const trial of trials.filter(canBeRepeated)) {
    const reason = `${trial.workload} (${trial.reasonCode ?? 'unknown'})`
    if (reasons.has(reason)) continue
    reasons.add(reason)
    try {
      reports.set(trial, await writeReport(trial, request, keepsLatest))
      output.note(`report of an unknown trial of ${reason}: ${reports.get(trial)}`)
    } catch (error) {
      output.warn(`warning: the unknown trial of ${reason} has no report: ${reasonOf(error)}`)
    }
  }
  return trials.map(trial => ({ ...trial, report: reports.get(trial) }))
}

async function writeReport(trial: UnknownTrial, request: CampaignRequest, keepsLatest: boolean): Promise<string> {
  const { seed, workload, origin, token, reason, reasonCode = 'trial-error' } = trial
  const found = { seed, workload, origin, token, build: buildId(), hasPassed: false }
  const reproduction = await reproductionOfSeed(found, request.workloads, () => {})
  const home = homeOf(reproduction.workload, request.configFile, request.test)
  const run = await replayUnknown(reproduction, { home }, coded(reasonCode, reason))
  if (run.result.digests.events !== trial.digest) throw new Error('a second run of its plan went differently')
  const prepared = prepareReport(run, request.out, { trace: request.keepsTraces, keepsLatest })
  prepared.write()
  return prepared.report
}
