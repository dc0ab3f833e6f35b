/**
 * Gives a verdict to a trial whose faults have refused every request of some kind, so that it has not tested them. The
 * check of its recovery has repeated it and sent new steps after the faults. That longer run is checked in its place.
 */
import type { StateCheck } from '../../../workloads/contract.ts'
import { continuedRuns } from '../../../workloads/continued-trial.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import type { ServiceRecord } from '../record/service-record.ts'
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
  const { recoveryInput } = continuation
  if (!continuation.run.isDrained || !whyRequestsFailed(definition, trial.input, true)) return undefined
  // Unless the user's `check` sees the new steps, nothing checks what the service does with input that it accepts.
  const runsUserCheck = !definition.defaultCheck && !observed.gotInput
  // New steps may send what the service has kept back, or overwrite a wrong row, and must not hide that.
  if (hasFailed(definition, observed, comparison) || (runsUserCheck && !hasPassedUserCheck(definition, trial)))
    return undefined
  const given: ServiceSettings = { recoveryInput }
  const run = runsUserCheck ? await runs.again({ ...given, runsUserCheck }) : continuation.run
  const addedSteps = stepsOf(recoveryInput.series)
  const longer = observeRun(definition, run)
  const withAddedSteps = continuedRuns(runs, { given, addedSteps })
  const serialRuns = references.of(longer, withAddedSteps)
  return { run, given, addedSteps, comparison: await compareRun(definition, longer, serialRuns, stateCheck) }
}

function hasPassedUserCheck({ allowed }: ResolvedService, { userCheck }: ServiceRecord): boolean {
  if (userCheck === undefined || 'error' in userCheck) return false
  return userCheck.findings.every(({ anomaly }) => allowed.includes(anomaly))
}

function hasFailed(definition: ResolvedService, run: RunObservation, comparison: ServiceComparison | undefined) {
  const findings = comparison === undefined ? [] : defaultVerdict(checkedRunOf(definition, run, comparison)).findings
  return findings.some(({ anomaly }) => !definition.allowed.includes(anomaly))
}
