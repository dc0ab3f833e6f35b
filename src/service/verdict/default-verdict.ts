/**
 * The default check of a service: turns the observation of a trial and its comparison with reference runs into
 * findings, warnings, risks, and reasons for an unknown verdict. It is the same for both runtimes.
 */
import type { Note, SinkCounts } from '../../../checkers/contract.ts'
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import type { UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { Sinks, withoutCredentials } from '../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import { findAbsences, whyAbsenceIsUnexplained } from './accounting/absences.ts'
import { checkIds } from './ids/check-ids.ts'
import type { ServiceComparison } from './comparison.ts'
import { type CheckedRun, idFindings, repeatFindings } from './ids/id-findings.ts'
import { SKIPPED_BY_NEW_GROUP, skippedRecord } from './ids/record-findings.ts'
import { countSinks, ownCheckWarnings, sinkWarnings } from './accounting/sink-counts.ts'
import { stateFindings } from './state/state-findings.ts'
import { shortfallWarnings, whyTopicLacksRecords } from './ids/topic-shortfalls.ts'
import { whyRoleIsNeeded } from './exceptions/topics-without-role.ts'
import { whyBaselineIsBroken, whyIncomplete, whyNothingChecked } from './accounting/unknown-reasons.ts'
import { accountForSteps, countSteps, whyUnexcused } from './accounting/account-for-steps.ts'
import { findDamage } from './acceptance/allowed-damage.ts'
import { whyGuessedSinkIsUnsafe } from './exceptions/guessed-dead-letters.ts'
import type { AllowedDamage } from '../../../checkers/exceptions.ts'
import { lateRepeatVerdict } from './ids/late-repeats.ts'
import { coded, type UnknownVerdict } from '../../../checkers/verdict.ts'
import { overtakingVerdict } from './exceptions/overtaking-verdict.ts'

export interface DefaultVerdict {
  readonly findings: readonly UserFinding[]
  /** Repeats that a sink accepts. They may still show that the service commits the wrong offsets. */
  readonly acceptedRepeats: readonly UserFinding[]
  /** New consumer groups began after all records. The findings say so, and nothing else can be checked. */
  readonly isAllSkipped: boolean
  /** Set if nothing could be checked. The trial is then unknown, and no finding counts. */
  readonly whyNothingChecked: UnknownVerdict | undefined
  /** Set if a part could not be checked. The trial then cannot be valid, but findings count. */
  readonly whyPartlyChecked: UnknownVerdict | undefined
  readonly counts: SinkCounts
  readonly warnings: readonly Note[]
  readonly risks: readonly AllowedDamage[]
}

/** Adds to a finding what the search for its cause must know about the baseline. */
function withBaselineEvidence({ errors, hasCommits }: ServiceComparison['baseline'], run: RunObservation) {
  const added = {
    ...(errors.length > 0 && { baselineErrors: errors }),
    ...(hasCommits === true && run.hasCommits === false && { onlyBaselineCommits: true }),
  }
  return (finding: UserFinding): UserFinding =>
    Object.keys(added).length === 0 ? finding : { ...finding, evidence: { ...serviceEvidence(finding), ...added } }
}

/** `waitsForLateWork` is false in plans of the first releases. */
export function defaultVerdict(
  definition: ResolvedService,
  run: RunObservation,
  comparison: ServiceComparison,
  { waitsForLateWork = true, isFaultFree = false } = {},
): DefaultVerdict {
  const { baseline, state, shortfalls = [] } = comparison
  const sinks = new Sinks(definition, baseline)
  const checked = { definition, run, steps: checkIds(run, comparison, sinks), baseline, sinks, isFaultFree }
  const isDefault = definition.defaultCheck
  const checksState = definition.severities.wrongState === 'failure'
  const skipped = allSkipped(checked)
  const overtaking = overtakingVerdict(checked, comparison.exceptions)
  const found = isDefault
    ? [...overtaking.findings, ...idFindings(checked), ...(state && checksState ? stateFindings(state, sinks) : [])]
    : []
  // The first finding names the failure of the trial.
  found.sort((a, b) => Number(a.anomaly === SKIPPED_BY_NEW_GROUP) - Number(b.anomaly === SKIPPED_BY_NEW_GROUP))
  const broken = whyBaselineIsBroken(checked)
  const absences = findAbsences(checked, comparison)
  const whole = state?.isPartial ? undefined : state
  const unchecked = whyNothingChecked(checked, whole, waitsForLateWork)
  const accounted = accountForSteps(checked, absences)
  const damage = findDamage(accounted, checked, comparison)
  const late = lateRepeatVerdict(comparison.lateRepeat, definition.allowed)
  const incomplete =
    coded('sink-role-needed', whyRoleIsNeeded(checked)) ??
    whyIncomplete(checked, comparison) ??
    coded('late-repeat', late.reason) ??
    coded('sink-role-needed', whyTopicLacksRecords(shortfalls, sinks)) ??
    (isDefault
      ? (coded('sink-role-needed', whyGuessedSinkIsUnsafe(checked, comparison.exceptions)) ??
        coded('unaccounted-record', whyAbsenceIsUnexplained(absences, isFaultFree)))
      : undefined) ??
    coded('unaccounted-record', whyUnexcused(accounted, found))
  const uncheckedFeeds = definition.feeds.flatMap(feed => (feed.checked === false ? feed.name : []))
  const isStuck = state?.unknown?.code === 'reference-failed'
  const hasValues = checksState && state?.hasComparedValues === true
  const others = skipped.length > 0 ? found.filter(({ anomaly }) => anomaly !== SKIPPED_BY_NEW_GROUP) : found
  return {
    findings: [...skipped, ...others.map(withBaselineEvidence(baseline, run)), ...damage.findings],
    risks: [...damage.risks, ...overtaking.risks],
    acceptedRepeats: isDefault ? repeatFindings(checked, true) : [],
    isAllSkipped: skipped.length > 0,
    whyNothingChecked: unchecked === undefined ? undefined : (broken ?? coded('no-side-effects', unchecked)),
    whyPartlyChecked: broken ?? (incomplete && { ...incomplete, ...(isStuck && { isReferenceStuck: true }) }),
    counts: {
      ...countSinks(checked, absences),
      ...countSteps(accounted),
      ...(!definition.strict && { isStrict: false }),
      ...(isDefault && uncheckedFeeds.length > 0 && { unchecked: uncheckedFeeds }),
      ...((isDefault ? hasValues : run.effects.length > 0) && { hasOthers: true }),
      ...(whole && { state: whole.coverage.map(one => ({ ...one, sink: withoutCredentials(one.sink) })) }),
    },
    warnings: isDefault
      ? [...sinkWarnings(checked, comparison), ...late.warnings, ...shortfallWarnings(shortfalls, sinks)]
      : ownCheckWarnings(checked),
  }
}

function allSkipped({ run, steps }: CheckedRun): readonly UserFinding[] {
  if (run.isStuck || (run.gotInput && steps.some(({ isRequired }) => isRequired))) return []
  return steps
    .filter(
      ({ record, isAcknowledged, resetTo, checks }) =>
        record && isAcknowledged && resetTo !== undefined && checks === 'all',
    )
    .map(skippedRecord)
}
