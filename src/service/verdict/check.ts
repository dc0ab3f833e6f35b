/**
 * Declares a check of a service's trial, and combines the outcomes of several, as Jepsen's `compose` does.
 *
 * To add a check:
 * 1. Write a `Check` that reads `run` and reports a `ServiceFinding` (service-finding.ts), like
 *    progress/no-progress.ts. Append it to `CHECKS` in service-verdict.ts.
 * 2. Declare its anomaly in checkers/catalogue/pipelines-and-groups.ts and its evidence in
 *    checkers/evidence/of-services.ts. Run `npm run docs`, and give its rule an example in docs/reference/passing.md.
 * 3. Collect new data in ../hosting/service-state.ts, and add it to the record. For another run, extend
 *    ../references/compare-service.ts.
 * 4. Test it in test/service/verdict with `wholeVerdict({ model: { handle }, deliveries })`. There model-service.ts
 *    makes `run`; the record starts empty.
 */
import type { CheckContext, Note, SinkCounts } from '../../../checkers/contract.ts'
import type { AllowedDamage } from '../../../checkers/exemptions.ts'
import type { UnknownVerdict } from '../../../checkers/verdict.ts'
import type { UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import type { CheckedRun } from './ids/id-findings.ts'
import type { ActivityRecord, ServiceRecord } from '../record/service-record.ts'
import type { ServiceReferences } from './service-references.ts'
import type { TrafficRecord } from '../record/traffic-record.ts'

/** What every check gets. `run` is the record `trial` in the terms of the definition. */
export interface CheckedTrial extends CheckedRun {
  readonly trial: ServiceRecord
  readonly references: ServiceReferences
  /** These three are parts of `trial`. */
  readonly context: CheckContext
  readonly traffic: TrafficRecord
  readonly activity: ActivityRecord
}

export interface CheckOutcome {
  readonly findings: readonly UserFinding[]
  /** Set if a part could not be checked. The trial then cannot be valid, but findings count. */
  readonly whyPartlyChecked: UnknownVerdict | undefined
  /** Set if the service has not worked. The trial is then unknown, and no finding counts. */
  readonly whyNothingChecked: UnknownVerdict | undefined
  /** The findings say why the service has not worked, so they count all the same. */
  readonly explainsIdleness: boolean
  /** The first step that no exemption excuses. */
  readonly unexplainedId?: number | undefined
  readonly risks: readonly AllowedDamage[]
  readonly warnings: readonly Note[]
  readonly counts: Partial<SinkCounts>
}

export type Check = (checked: CheckedTrial) => Partial<CheckOutcome>

/** Keeps all findings in their order, and the first reason of each kind. */
export const combine = (outcomes: readonly Partial<CheckOutcome>[]): CheckOutcome => ({
  findings: outcomes.flatMap(({ findings = [] }) => findings),
  whyPartlyChecked: outcomes.find(outcome => outcome.whyPartlyChecked)?.whyPartlyChecked,
  whyNothingChecked: outcomes.find(outcome => outcome.whyNothingChecked)?.whyNothingChecked,
  explainsIdleness: outcomes.some(outcome => outcome.explainsIdleness),
  unexplainedId: outcomes.find(outcome => outcome.unexplainedId !== undefined)?.unexplainedId,
  risks: outcomes.flatMap(({ risks = [] }) => risks),
  warnings: outcomes.flatMap(({ warnings = [] }) => warnings),
  counts: Object.assign({}, ...outcomes.map(outcome => outcome.counts)),
})
