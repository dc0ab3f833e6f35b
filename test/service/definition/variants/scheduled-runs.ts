/** Runs single trials of a service, and experiments whose runs a test replaces by their verdicts. */
import type { Verdict } from '../../../../checkers/contract.ts'
import { RunList } from '../../../../src/plan/conditions/run-list.ts'
import { createTrialRunner } from '../../../../src/campaign/subjects/simulation/campaign-trial.ts'
import { runInputs } from '../../../../src/campaign/subjects/simulation/experiment-inputs.ts'
import type { WorkerOptions } from '../../../../src/campaign/subjects/simulation/options.ts'
import { type Scheduled, scheduledRun } from '../../../../src/campaign/subjects/simulation/scheduled-run.ts'
import type { CheckedRun } from '../../../../src/campaign/subjects/simulation/trial-context.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { ofService } from '../../../workloads/of-kind.ts'

const host = { onFailure: async () => false, onExecution() {} }

export async function firstTrial(workload: Workload, seed: string, options: WorkerOptions) {
  return (await createTrialRunner(options, [workload], host))({ index: 0, seed, workload: workload.name })
}

/** The entries of the first trials of a campaign, with their runs. Only baselines run. */
export async function scheduledRuns(workload: Workload, options: WorkerOptions, trials: number): Promise<Scheduled[]> {
  const all = []
  for (let index = 0; index < trials; index++) {
    const job = { index, seed: `a${index}`, workload: workload.name }
    const list = new RunList(ofService(workload).facts.conditions)
    all.push(await scheduledRun({ job, workload, options, list, host, checkOptions: { shrinkBudget: 0 } }))
  }
  return all
}

export async function fakeExperiment(
  workload: Workload,
  options: WorkerOptions,
  verdictOf: (variant: string | undefined) => Verdict,
) {
  const list = new RunList(ofService(workload).facts.conditions)
  const job = { index: 0, seed: 'a', workload: workload.name }
  const run = { seed: 'a', choice: {}, experiment: { faults: [], points: [], sweep: [] } }
  const context = { job, workload, options, list, host, checkOptions: { shrinkBudget: 0 } }
  const checked = await runInputs(
    { entry: { kind: 'random' }, run, turn: 0, firstTierEnd: undefined },
    context,
    async ({ choice }) => {
      const verdict = verdictOf(choice.variant)
      const result = { verdict, faults: [], findings: [], results: [] }
      return { plan: { faults: [] }, result, summary: { verdict, wallMs: 0, token: 'token' } } as unknown as CheckedRun
    },
  )
  return { verdict: checked!.summary.verdict, list }
}
