/** Runs the trials of a campaign in this thread, one at a time. */
import type { Workload } from '../../../../../workloads/contract.ts'
import type { SeedOrigin } from '../../../../stored/seeds/seed-origin.ts'
import type { CampaignJob } from '../../trial-summary.ts'
import type { Executor } from './executor.ts'

/** @param onRun is called before each plan of a trial is generated */
export function inProcessExecutor(
  ownWorkloads?: readonly Workload[],
  onRun?: (job: CampaignJob, origin: SeedOrigin) => void,
): Executor {
  return async (options, host, signal) => {
    const { createTrialRunner } = await import('../campaign-trial.ts')
    let job = await host.nextJob()
    const run = await createTrialRunner(options, ownWorkloads, {
      onVerdict: summary => host.onVerdict?.(summary),
      isExplained: likeness => host.explained?.(job!).includes(likeness) === true,
      onFailure: host.onFailure,
      onExecution: executions => host.onShrinking(job!, executions),
      onShrunk: summary => host.onShrunk?.(summary),
      onOrigin: origin => onRun?.(job!, origin),
      isInterrupted: () => signal?.aborted === true,
    })
    for (; job !== undefined; job = await host.nextJob()) {
      host.onResult(await run(job))
      // Let Node handle signals and output, which wait while a trial runs in this thread.
      await new Promise(resolve => setImmediate(resolve))
    }
  }
}
