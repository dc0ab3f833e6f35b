/** A share of the experiments of a sweep, which runs in another thread with a cluster and processes of its own. */
import type { Workload } from '../../../../workloads/contract.ts'
import type { TriedExperiment } from '../../../base/sweep.ts'
import type { MetadataMode } from '../../../config/cluster.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import type { TrialResult } from '../../../trial/trial-result.ts'
import type { Connections } from '../../runtime/process/contract.ts'
import { chooseNetwork, type IsolationOptions } from '../../runtime/process/network/choose-network.ts'
import { commandOf } from '../../workload/command-workload.ts'
import type { ProcessBaseline } from './process-baseline.ts'
import { ProcessReferences } from './process-references.ts'
import { failuresOf, triedIn } from './run-findings.ts'
import { runProcesses } from './run-processes.ts'

/** Plain data, so that it can be sent to a thread. */
export interface Share extends IsolationOptions {
  readonly seed: string
  readonly inputSeed: number
  readonly experiments: readonly Experiment[]
  readonly instances: number
  readonly feeds: readonly string[]
  readonly baseline: ProcessBaseline
  readonly metadata: MetadataMode | undefined
  /** No experiment begins after this time of the wall clock. */
  readonly deadline: number
}

export interface ShareResult {
  /** The first experiments of the share, if their run was valid. */
  readonly tried: readonly TriedExperiment[]
  readonly result?: TrialResult
  readonly connections?: Connections
  /** The anomaly and the title of a failure. Only the thread of the sweep confirms failures. */
  readonly failure?: string
}

export type ShareRunner = (share: Share, signal: AbortSignal) => Promise<ShareResult>

export function shareRunner(workload: Workload): ShareRunner {
  const service = commandOf(workload)!
  const references = new ProcessReferences(workload)
  return async (share, signal) => {
    const { experiments, deadline } = share
    const run = await runProcesses(workload, {
      ...share,
      signal,
      references,
      network: await chooseNetwork(service, share, () => {}),
      feeds: share.feeds.map(name => service.definition.feeds.find(feed => feed.name === name) ?? { name }),
      maxExperiments: experiments.length,
      next: (_, finished) =>
        Date.now() >= deadline || finished.at(-1)?.suspicion === 'lacking' ? undefined : experiments[finished.length],
    })
    const { result, connections } = run
    const [failure] = failuresOf(run)
    if (result.verdict === 'valid') return { tried: triedIn(run, 'valid'), result, connections }
    return { tried: [], connections, ...(failure && { failure: `${failure.anomaly} (${failure.title})` }) }
  }
}
