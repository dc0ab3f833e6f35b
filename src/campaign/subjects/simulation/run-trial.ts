/**
 * One simulated trial from its seed to its report, in the manner of Jepsen's `run!`. A campaign calls this once for
 * each index, in any order and on any thread. `schedule.ts` says what the trial with a given index tests.
 * The campaign goes on after a failing trial, unless `--max-failures` ends it.
 */
import { runInputs } from './experiment-inputs.ts'
import type { Scheduled } from './scheduled-run.ts'
import { type CheckedRun, isOfService, type Runner, type TrialOutcome } from './trial-context.ts'
import { entriesOfTrial } from './trial-entries.ts'
import { TrialProbes } from './trial-probes.ts'
import type { TrialStages } from './trial-stages.ts'

/** The campaign ends with the required trials if one of them fails. */
const withRequiredLength = (run: CheckedRun, { requiredLength }: Scheduled): CheckedRun =>
  requiredLength === undefined ? run : { ...run, summary: { ...run.summary, requiredLength } }

/** The caller turns an exception into an unknown verdict, which names the user's mistake or the harness's error. */
export async function runScheduledTrial(trial: TrialStages): Promise<TrialOutcome> {
  const scheduled = await trial.schedule() // run the baseline once for each thread, and take this trial's entry
  // Only trials learn the length of a schedule, so a campaign may hand out an index after its end.
  if (scheduled === undefined) return { kind: 'abandoned' }
  const probes = isOfService(trial.context) ? new TrialProbes(scheduled, trial.context) : undefined

  const runOnce: Runner = async run => {
    const plan = await trial.generate(run) // a cluster, operations and faults
    const executed = await trial.execute(plan) // start the cluster, inject the faults, heal, drain, run the checkers
    const checked = await trial.check(run, plan, executed, scheduled) // find a failure, and see that the faults fired
    probes?.noteErrorPaths(checked)
    return withRequiredLength(checked, scheduled)
  }

  // An experiment runs with each of its inputs until one fails, and gets a second try if its fault does not fire.
  const own = await runInputs(scheduled, trial.context, runOnce)
  if (own?.failed !== undefined) trial.record(own) // from here on, nothing can change or lose the verdict
  // Then come the trial's share of the probes, and faults at the writes that the service has made after an error.
  // A violation there is a failure, or a risk if it needs something that the definition does not state.
  const run = own && probes ? await probes.runAfter(own, runOnce) : own
  if (run === undefined) return { kind: 'abandoned' } // the campaign was interrupted
  if (run.failed === undefined) return { kind: run.summary.verdict === 'valid' ? 'valid' : 'unknown', run }

  // The campaign answers in the order of the trials, so the same failure is shrunk with any number of jobs.
  const found = await trial.announce(run, scheduled)
  const shrunk = found.isRepeated ? found : await trial.shrink(found)
  const reported = found.isRepeated ? undefined : await trial.report(shrunk)
  // Equal failures may need different entries of `expectedFailures`, so each trial looks for its own.
  if (trial.context.host.needsNoEntries !== true)
    Object.assign(trial.expectedMarks, await entriesOfTrial(shrunk, scheduled, trial.context, trial.mustEnd))
  return { ...shrunk, reported }
}
