/** Describes a run that has repeated a trial and sent further input after it, and that is checked in its place. */
import type { PlanOperation } from '../src/config/workload.ts'
import type { ControlRuns } from './contract.ts'
import type { RunRecord } from './run-record.ts'
import type { RunSettings } from './run-state.ts'

export interface ContinuedTrial<Run extends RunRecord = RunRecord> {
  readonly run: Run
  /** With these settings, the plan of the trial gives that run. */
  readonly given: RunSettings
  readonly addedSteps: readonly PlanOperation[]
}

/** Returns the control runs of the continued run. */
export const continuedRuns = <Run extends RunRecord, Settings extends RunSettings>(
  runs: ControlRuns<Run, Settings>,
  { given, addedSteps }: Omit<ContinuedTrial, 'run'>,
): ControlRuns<Run, Settings> => ({
  ...runs,
  plannedOrder: undefined,
  inputKey: () => runs.inputKey() + JSON.stringify(addedSteps),
  serial: (options, more) => runs.serial({ ...options, addedSteps }, more),
  again: more => runs.again({ ...given, ...more }),
})
