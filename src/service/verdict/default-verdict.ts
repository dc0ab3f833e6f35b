/**
 * Makes the default check of a service. It turns the observation of a trial and its comparison with reference runs into
 * findings, warnings, risks, and reasons for an unknown verdict. It is the same for simulated and real processes.
 */
import type { SinkCounts } from '../../../checkers/contract.ts'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import type { UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import type { RunObservation } from './observation/observation.ts'
import { findAbsences, whyAbsenceIsUnexplained } from './accounting/absences.ts'
import type { Check, CheckOutcome } from './check.ts'
import type { ServiceComparison, StateResult } from './comparison.ts'
import { type CheckedRun, idFindings, repeatFindings, reportedSteps } from './ids/id-findings.ts'
import { SKIPPED_BY_NEW_GROUP, skippedRecord } from './ids/record-findings.ts'
import { countSinks } from './accounting/sink-counts.ts'
import { sinkWarnings } from './accounting/sink-warnings.ts'
import { stateFindings } from './state/state-findings.ts'
import { whyTimingDecides } from './ids/timing-losses.ts'
import { whyTopicLacksRecords } from './ids/topic-shortfalls.ts'
import { whyRoleIsNeeded } from './exemptions/topics-without-role.ts'
import {
  whyBaselineIsBroken,
  whyIncomplete,
  whyInputIsRefused,
  whyNothingChecked,
} from './accounting/unknown-reasons.ts'
import { accountForSteps, countSteps, whyUnexcused } from './accounting/account-for-steps.ts'
import { findDamage } from './acceptance/allowed-damage.ts'
import { findNeverCommits } from './positions/never-commits.ts'
import { findOffByOne } from './positions/off-by-one.ts'
import { lateRepeatVerdict } from './ids/late-repeats.ts'
import { coded, type UnknownVerdict } from '../../../checkers/verdict.ts'
import { overtakingFindingsAndRisks } from './exemptions/overtaking-findings.ts'
import type { Mutable } from '../../base/mutable.ts'

export interface DefaultVerdict extends CheckOutcome {
  /** Repeats that a sink accepts. They may still show that the service commits the wrong offsets. */
  readonly acceptedRepeats: readonly UserFinding[]
  readonly counts: SinkCounts
}

export const checkResults: Check = checked => {
  const { definition, traffic, baseline } = checked
  const verdict = defaultVerdict(checked, traffic.hasDeployment)
  // The first finding names the failure of the trial, so these two precede the duplicates that they explain.
  const findings = [
    ...findNeverCommits(verdict, traffic, definition, baseline),
    ...findOffByOne([...verdict.findings, ...verdict.acceptedRepeats], traffic.groupsOneShort),
    ...verdict.findings,
  ]
  return { ...verdict, findings }
}

/** Adds to a finding what the search for its cause must know about the baseline. */
function withBaselineEvidence({ errors, hasCommits }: ServiceComparison['baseline'], run: RunObservation) {
  const added: { baselineErrors?: typeof errors; onlyBaselineCommits?: true } = {}
  if (errors.length > 0) added.baselineErrors = errors
  if (hasCommits === true && run.hasCommits === false) added.onlyBaselineCommits = true
  return (finding: UserFinding): UserFinding =>
    Object.keys(added).length === 0 ? finding : { ...finding, evidence: { ...serviceEvidence(finding), ...added } }
}

/** @param waitsForLateWork is false for a service without a `deployment` */
export function defaultVerdict(checkedRun: CheckedRun, waitsForLateWork = true): DefaultVerdict {
  const { definition, run, comparison, sinks, isFaultFree } = checkedRun
  const { baseline, state, shortfalls = [] } = comparison
  const isDefault = definition.defaultCheck
  const skipped = findingsIfAllSkipped(checkedRun)
  const overtaking = overtakingFindingsAndRisks(checkedRun)
  const found = isDefault
    ? [...overtaking.findings, ...idFindings(checkedRun), ...(state ? stateFindings(state, sinks) : [])]
    : []
  // The first finding names the failure of the trial, so records that a new group has skipped come last.
  found.sort((a, b) => Number(a.anomaly === SKIPPED_BY_NEW_GROUP) - Number(b.anomaly === SKIPPED_BY_NEW_GROUP))
  const others = skipped.length > 0 ? found.filter(({ anomaly }) => anomaly !== SKIPPED_BY_NEW_GROUP) : found

  const absences = findAbsences(checkedRun)
  const accounted = accountForSteps(checkedRun, absences)
  const damage = findDamage(accounted, checkedRun, reportedSteps(found))
  const lateRepeat = lateRepeatVerdict(comparison.lateRepeat, definition.allowed)

  const brokenBaseline = whyBaselineIsBroken(checkedRun)
  const nothingChecked = whyNothingChecked(checkedRun, state?.isPartial ? undefined : state, waitsForLateWork)
  let partlyChecked: UnknownVerdict | undefined =
    coded('sink-role-needed', whyRoleIsNeeded(checkedRun)) ??
    whyInputIsRefused(checkedRun) ??
    whyIncomplete(checkedRun) ??
    coded('unaccounted-record', whyTimingDecides(comparison, sinks)) ??
    coded('late-repeat', lateRepeat.reason) ??
    coded('sink-role-needed', whyTopicLacksRecords(shortfalls, sinks))
  if (isDefault) partlyChecked ??= coded('unaccounted-record', whyAbsenceIsUnexplained(absences, isFaultFree))
  partlyChecked ??= coded('unaccounted-record', whyUnexcused(accounted, found))
  if (partlyChecked !== undefined && state?.unknown?.code === 'reference-failed')
    partlyChecked = { ...partlyChecked, isReferenceStuck: true }

  return {
    findings: [...skipped, ...others.map(withBaselineEvidence(baseline, run)), ...damage.findings],
    risks: [...damage.risks, ...overtaking.risks],
    acceptedRepeats: isDefault ? repeatFindings(checkedRun, { isAllowed: true }) : [],
    unexplainedId: accounted.find(({ category }) => category === 'unexcused')?.id,
    explainsIdleness: skipped.length > 0,
    whyNothingChecked:
      nothingChecked === undefined ? undefined : (brokenBaseline ?? coded('no-side-effects', nothingChecked)),
    whyPartlyChecked: brokenBaseline ?? partlyChecked,
    counts: { ...countSinks(checkedRun, absences), ...countSteps(accounted), ...extentOfCheck(checkedRun, state) },
    warnings: isDefault ? [...sinkWarnings(checkedRun), ...lateRepeat.warnings] : [],
  }
}

type ExtentOfCheck = Pick<SinkCounts, 'unchecked' | 'hasOthers' | 'state'>

/** Tells the summary what the trial has checked apart from ids, and what it has left out. */
function extentOfCheck({ definition, run }: CheckedRun, state: StateResult | undefined): ExtentOfCheck {
  const { defaultCheck, feeds } = definition
  const extent: Mutable<ExtentOfCheck> = {}
  const uncheckedFeeds = feeds.flatMap(feed => (feed.checked === false ? feed.name : []))
  if (defaultCheck && uncheckedFeeds.length > 0) extent.unchecked = uncheckedFeeds
  if (defaultCheck ? state?.hasComparedValues : run.effects.length > 0) extent.hasOthers = true
  if (state !== undefined && !state.isPartial) extent.state = state.coverage
  return extent
}

/** Returns a finding for each record if new consumer groups began after all records, and otherwise none. */
export function findingsIfAllSkipped({ run, steps }: CheckedRun): readonly UserFinding[] {
  if (run.isStuck || (run.gotInput && steps.some(({ isRequired }) => isRequired))) return []
  return steps
    .filter(
      ({ record, isAcknowledged, resetTo, checks }) =>
        record && isAcknowledged && resetTo !== undefined && checks === 'all',
    )
    .map(skippedRecord)
}
