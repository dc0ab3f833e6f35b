/** Describes a run that has repeated a trial and sent further input after it, and that is checked in its place. */
import type { PlanOperation } from '../src/config/workload.ts'
import type { ControlRuns, FinishedRun } from './contract.ts'
import { optionalKey, type ReadonlyOutside } from './outside.ts'

interface ContinuedTrial {
  readonly run: FinishedRun
  /** With this in `outside`, the plan of the trial gives that run. */
  readonly given: ReadonlyOutside
  readonly addedSteps: readonly PlanOperation[]
}

export const CONTINUED_TRIAL = optionalKey<ContinuedTrial>('continued-trial')

/** Returns the control runs of the continued run. */
export const continuedRuns = (runs: ControlRuns, { given, addedSteps }: Omit<ContinuedTrial, 'run'>): ControlRuns => ({
  ...runs,
  plannedOrder: undefined,
  inputKey: () => runs.inputKey() + JSON.stringify(addedSteps),
  serial: (options, more) => runs.serial({ ...options, addedSteps }, more),
  again: more => runs.again(new Map([...given, ...more])),
})
