/**
 * Gives a verdict to a trial whose faults have refused every request of some kind, so that it has not tested them. The
 * check of its recovery has repeated it and sent new steps after the faults. That longer run is checked in its place.
 */
import type { StateCheck } from '../../../workloads/contract.ts'
import { continuedRuns } from '../../../workloads/continued-trial.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import type { RunObservation } from '../verdict/observation/observation.ts'
import { observeRun } from '../verdict/observation/observe-run.ts'
import { whyRequestsFailed } from '../verdict/accounting/refused-steps.ts'
import { compareRun } from '../verdict/compare-run.ts'
import type { ServiceComparison } from '../verdict/comparison.ts'
import { defaultVerdict } from '../verdict/default-verdict.ts'
import { checkedRunOf } from '../verdict/ids/id-findings.ts'
import { stepsOf } from '../hosting/workload/recovery-steps.ts'
import type { ComparedTrial, Continuation } from './check-recovery.ts'
import type { ReferenceSources } from './compare-service.ts'
import type { ServiceReferences } from '../verdict/service-references.ts'
import type { ServiceSettings } from './service-settings.ts'

export async function compareContinuedTrial(
  definition: ResolvedService,
  { trial, observed, comparison, continuation }: ComparedTrial & { readonly continuation: Continuation },
  { runs, references }: ReferenceSources,
  stateCheck: StateCheck | undefined,
): Promise<ServiceReferences['continued']> {
  const { run, recoveryInput } = continuation
  if (!run.isDrained) return undefined
  // The user's `check` does not see the new steps, so it needs some input of the trial itself.
  if (!(definition.defaultCheck || observed.gotInput) || !whyRequestsFailed(definition, trial.input, true))
    return undefined
  // New steps may send what the service has kept back, or overwrite a wrong row, and must not hide that.
  if (hasFailed(definition, observed, comparison)) return undefined
  const given: ServiceSettings = { recoveryInput }
  const addedSteps = stepsOf(recoveryInput.series)
  const longer = observeRun(definition, run)
  const withAddedSteps = continuedRuns(runs, { given, addedSteps })
  const serialRuns = references.of(longer, withAddedSteps)
  return { run, given, addedSteps, comparison: await compareRun(definition, longer, serialRuns, stateCheck) }
}

function hasFailed(definition: ResolvedService, run: RunObservation, comparison: ServiceComparison | undefined) {
  const findings = comparison === undefined ? [] : defaultVerdict(checkedRunOf(definition, run, comparison)).findings
  return findings.some(({ anomaly }) => !definition.allowed.includes(anomaly))
}
