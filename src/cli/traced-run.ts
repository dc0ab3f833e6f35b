/** Runs the plan that a command names, with a trace of all its events. */
import { ColumnarTrace } from '../simulator/trace/columnar-trace.ts'
import { runTrial } from '../trial/run-plan.ts'
import type { TrialResult } from '../trial/trial-result.ts'
import type { CommonFlags } from './command-context.ts'
import { noteSimulated, openRun } from './named-run.ts'
import type { CliOutput } from './output.ts'

export interface NamedTrace {
  readonly trace: ColumnarTrace
  readonly result: TrialResult
  /** The plan file and the config file, if the run has them. */
  readonly files: readonly (string | undefined)[]
}

/** @param names of runs, as users type them. @throws TrialError for a run that cannot be found or read */
export async function traceRuns(
  names: readonly string[],
  flags: CommonFlags & { readonly out: string },
  output: CliOutput,
): Promise<NamedTrace[]> {
  const runs: NamedTrace[] = []
  for (const name of names) {
    const { reproduction, file } = await openRun(name, flags, output)
    const { plan, workload } = reproduction
    noteSimulated(reproduction, output)
    const trace = new ColumnarTrace()
    runs.push({ trace, result: await runTrial(plan, workload, { trace }), files: [reproduction.file, file] })
  }
  return runs
}
