/**
 * Runs a share (a subset of the experiments) of a sweep in a worker thread, with a separate cluster and separate
 * processes. Only a valid result counts: the main thread repeats the experiments of any other run.
 */
import type { MetadataMode } from '../../../config/cluster.ts'
import { type Experiment, experimentText } from '../../../plan/sweep/experiment.ts'
import type { TrialResult } from '../../../trial/trial-result.ts'
import type { Connections } from '../../../service/hosting/process/contract.ts'
import { chooseNetwork } from '../../../service/hosting/process/network/choose-network.ts'
import { commandOf } from '../../../service/hosting/workload/command-workload.ts'
import { unconfirmedViolation } from './confirm.ts'
import { requestWithoutFaults } from './fault-free-run.ts'
import type { Failure } from './sweep-failures.ts'
import { feedsNamed } from '../../../trial/process/learned-feeds.ts'
import type { ProcessBaseline } from '../../../trial/process/traffic/process-baseline.ts'
import { ProcessReferences } from '../../../trial/process/process-references.ts'
import { experimentIndexOf, experimentResultsOf } from './run-findings.ts'
import type { RelayWait } from '../../../trial/process/experiments/relay-wait.ts'
import { type ProcessRunOptions, runProcesses } from '../../../trial/process/run-processes.ts'
import { type ExperimentResult, failuresOf, verdictOf } from './sweep-results.ts'
import type { Conditions } from '../../../config/conditions.ts'
import type { Switches } from '../../../config/switches.ts'
import { damageOfRun, type FoundDamage } from './run-damage.ts'
import { coded, reworded, type UnknownReason } from '../../../../checkers/verdict.ts'
import type { CommandWorkload } from '../../../../workloads/kinds.ts'

/** A share is plain data, so that it can be sent to a thread. */
export interface Share {
  readonly switches: Switches
  readonly seed: string
  readonly inputSeed: number
  readonly experiments: readonly Experiment[]
  readonly instances: number
  readonly conditions?: Conditions | undefined
  readonly isRiskSearch?: boolean
  readonly feeds: readonly string[]
  readonly baseline: ProcessBaseline
  readonly metadata: MetadataMode | undefined
  readonly relayWait: RelayWait
  readonly speedsUpUntil: number
  /** No experiment begins after this time of the wall clock. */
  readonly deadline: number
}

export interface ShareResult {
  /** The results of the experiments that ran, in the order of the share. It is empty unless the run was valid. */
  readonly tried: readonly ExperimentResult[]
  readonly result?: TrialResult
  readonly damage?: readonly FoundDamage[]
  readonly connections?: Connections
  /** What was wrong with the run. This keeps the sweep from being valid, even if the problem does not recur. */
  readonly unknownReason?: UnknownReason
  /** The index in the share of the experiment that seems to have failed. */
  readonly suspect?: number
  /** The violation that the check has found, unless the run only looks for risks. */
  readonly failure?: Failure | undefined
}

export type ShareRunner = (share: Share, signal: AbortSignal) => Promise<ShareResult>

/** Returns the function that runs shares in this thread. The shares reuse each other's reference runs. */
export function shareRunner(workload: CommandWorkload): ShareRunner {
  const service = commandOf(workload)
  const references = new ProcessReferences(workload)
  return async (share, signal) => {
    const { experiments, deadline } = share
    const options: ProcessRunOptions = {
      ...share,
      signal,
      // The first reference run is the baseline of all later comparisons, so it must have no broken records.
      references: share.conditions?.brokenRecords === undefined ? references : new ProcessReferences(workload),
      network: await chooseNetwork(service, share.switches, () => {}),
      feeds: feedsNamed(share.feeds, service.definition),
      maxExperiments: experiments.length,
      next: (_, finished) =>
        Date.now() >= deadline || finished.at(-1)?.suspicion === 'missing' ? undefined : experiments[finished.length],
    }
    const own = await runProcesses(workload, options)
    const control = share.isRiskSearch ? undefined : requestWithoutFaults(own)
    const run = control === undefined ? own : await runProcesses(workload, { ...options, ...control })
    const { result, connections, finished } = run
    const [failure] = failuresOf(run)
    if (result.verdict === 'valid')
      return { tried: experimentResultsOf(own, 'valid'), result: own.result, damage: damageOfRun(own), connections }
    // If the processes cannot start while those of the main thread run, that says nothing about the service.
    if (finished.length === 0 || verdictOf(run).verdict === 'valid') return { tried: [], connections }
    const { reason, reasonCode } = failure
      ? coded('not-reproduced', `showed ${failure.anomaly}, unconfirmed: ${failure.title}`)
      : reworded(verdictOf(run), why => `had no verdict: ${why}`)!
    const lastExperiment = experimentText(finished.at(-1)!.experiment)
    const unknownReason = {
      reason: `a run in another thread, which ended with '${lastExperiment}', ${reason}`,
      reasonCode,
    }
    const suspect = (failure && experimentIndexOf(run, failure)) ?? finished.length - 1
    const { plan, baseline, relayNotAwaited, crossesWindow } = run
    const sendableRun = { plan, result, baseline, relayNotAwaited, crossesWindow }
    const violation =
      failure && !share.isRiskSearch ? { ...unconfirmedViolation(run, failure), run: sendableRun } : undefined
    return { tried: [], connections, unknownReason, suspect, failure: violation }
  }
}
