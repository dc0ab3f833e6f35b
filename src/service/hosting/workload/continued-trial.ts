/**
 * Gives a verdict to a trial whose faults have refused every request of some kind, so that it has not tested them. The
 * check of its recovery has repeated it and sent new steps after the faults. That longer run is checked in its place.
 */
import type { ControlRuns, FinishedRun, RunToCheck, StateCheck } from '../../../../workloads/contract.ts'
import { CONTINUED_TRIAL, continuedRuns } from '../../../../workloads/continued-trial.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { RunObservation } from '../../verdict/observation/observation.ts'
import { observeRun } from '../../verdict/observation/observe-run.ts'
import { whyRequestsFailed } from '../../verdict/accounting/refused-steps.ts'
import { compareRun } from '../../verdict/compare-run.ts'
import { COMPARISON, type ServiceComparison } from '../../verdict/comparison.ts'
import { defaultVerdict } from '../../verdict/default-verdict.ts'
import { checkedRunOf } from '../../verdict/ids/id-findings.ts'
import { RECOVERY_VERDICT } from '../../verdict/progress/recovery.ts'
import { RECOVERY_INPUT, stepsOf } from './recovery-steps.ts'
import type { SimulatedReferences } from './simulated-references.ts'

export async function compareContinuedTrial(
  definition: ResolvedService,
  { outside, observed }: FinishedRun & { readonly observed: RunObservation },
  { runs, references }: { readonly runs: ControlRuns; readonly references: SimulatedReferences },
  stateCheck: StateCheck | undefined,
): Promise<void> {
  const { continued, findings } = RECOVERY_VERDICT.in(outside)
  if (continued === undefined || findings.length > 0 || !continued.run.isDrained) return
  // The user's `check` does not see the new steps, so it needs some input of the trial itself.
  if (!(definition.defaultCheck || observed.gotInput) || !whyRequestsFailed(definition, outside, true)) return
  // New steps may send what the service has kept back, or overwrite a wrong row, and must not hide that.
  if (hasFailed(definition, observed, COMPARISON.in(outside))) return
  const { run, given } = continued
  const addedSteps = stepsOf(RECOVERY_INPUT.in(given)!.series)
  const longer = observeRun(definition, run)
  const withAddedSteps = continuedRuns(runs, { given, addedSteps })
  COMPARISON.set(run.outside, await compareRun(definition, longer, references.of(longer, withAddedSteps), stateCheck))
  CONTINUED_TRIAL.set(outside, { run, given, addedSteps })
}

function hasFailed(definition: ResolvedService, run: RunObservation, comparison: ServiceComparison | undefined) {
  const findings = comparison === undefined ? [] : defaultVerdict(checkedRunOf(definition, run, comparison)).findings
  return findings.some(({ anomaly }) => !definition.allowed.includes(anomaly))
}

/** A continued run keeps what was found out about the trial itself, such as the result of the user's `check`. */
export function runToCheck(trial: RunToCheck): RunToCheck {
  const continued = CONTINUED_TRIAL.in(trial.outside)?.run
  return continued === undefined ? trial : { ...continued, outside: new Map([...trial.outside, ...continued.outside]) }
}
