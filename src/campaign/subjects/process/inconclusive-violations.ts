/**
 * Decides whether a violation of real processes is a failure. Usually it is, even if it never recurs. In three cases a
 * correct service could show the same violation, so that a further run must decide:
 * 1. A generated record lacks a write, but the service may skip that write for such a value.
 * 2. A write is missing, but the run has not waited long enough for it.
 * 3. A row differs from the reference run (the same input without faults), but it may depend on the time of day, or the
 *    comparison was only partial.
 */
import type { Finding } from '../../../../checkers/contract.ts'
import { builtInEvidence, serviceEvidence } from '../../../../checkers/evidence/evidence.ts'
import { coded, type UnknownReason } from '../../../../checkers/verdict.ts'
import { count } from '../../../base/text/words.ts'
import { hasStoredInput } from '../../../config/input.ts'
import { isDuplicate } from '../../../trial/duplicates.ts'
import { allInputOf } from '../../../trial/process/input-batches.ts'
import { hasFaults } from './shrink-candidates.ts'
import type { ProcessCandidate } from '../../../plan/sweep/candidate.ts'
import { writersOf } from './run-findings.ts'
import type { ProcessRun } from '../../../trial/process/run-processes.ts'

export interface Violation extends ProcessCandidate {
  readonly run: Pick<ProcessRun, 'plan' | 'relayNotAwaited' | 'crossesWindow'>
  readonly finding: Finding
  /** How many of the repetitions have failed again. */
  readonly failed: number
  /** How many repetitions were made. */
  readonly runs: number
  /** It has not been shown yet that the same input passes without the faults and the conditions. */
  readonly mayNeedOnlyInput?: boolean
  /** The run was ended while the service still had work. */
  readonly isOfStalledRun?: boolean
  /** The state was compared without the further reference runs that could explain a difference. */
  readonly isPartlyCompared?: boolean
}

/** A generated record may take a path that the few records of the baseline did not take. */
const mayTakeOtherPath = ({ input = [], finding }: Violation): boolean =>
  hasStoredInput(allInputOf(input)) && finding.anomaly === 'never-handled' && 'missed' in serviceEvidence(finding)

/** Case 1: no run without faults has shown yet that the record normally gets the missing write. */
const lacksControlRun = (violation: Violation): boolean =>
  mayTakeOtherPath(violation) && violation.mayNeedOnlyInput === true

/** Whether the finding may be about a send by an outbox relay for which the run has not waited. */
export function mayBeRelayed({ run: { relayNotAwaited = [] }, finding }: Violation): boolean {
  const { id } = builtInEvidence(finding)
  if (isDuplicate(finding) || finding.anomaly === 'no-progress') return false
  return id === undefined ? relayNotAwaited.length > 0 : relayNotAwaited.includes(id)
}

/** Case 2: the violation has not recurred, and the missing write might have come later. */
const mayStillWrite = (violation: Violation): boolean =>
  violation.failed === 0 &&
  (mayBeRelayed(violation) || (violation.isOfStalledRun === true && violation.finding.anomaly === 'never-handled'))

/** Case 3: a total for each hour, for example, differs from its reference run if the hour has ended in between. */
const mayDifferHarmlessly = ({ run, finding, failed, isPartlyCompared = false }: Violation): boolean =>
  failed === 0 && (run.crossesWindow === true || isPartlyCompared) && writersOf(finding) !== undefined

/** Whether the verdict depends on a further run. */
export const needsAnotherRun = (violation: Violation): boolean =>
  lacksControlRun(violation) || mayStillWrite(violation) || mayDifferHarmlessly(violation)

/** Returns the reason for an unknown verdict, or undefined if the violation is a failure. */
export function whyInconclusive(violation: Violation): UnknownReason | undefined {
  const { run, finding, runs } = violation
  const { anomaly, title } = finding
  if (mayTakeOtherPath(violation) && !hasFaults(violation) && run.plan.conditions === undefined)
    return coded(
      'unaccounted-record',
      `without any fault, a generated record reaches fewer sinks than all records of the baseline, ` +
        `which needs a \`check\` of your own if it is intended: ${title}`,
    )
  if (lacksControlRun(violation))
    return coded('ended-early', `no run without faults could show whether this is intended: ${title}`)
  if (!needsAnotherRun(violation)) return undefined
  const explanation = mayStillWrite(violation) ? 'a late write' : 'a harmless difference'
  return runs === 0
    ? coded('ended-early', `the sweep ended before another run could rule out ${explanation}: ${title}`)
    : coded('not-reproduced', `${anomaly} was seen once, but in none of ${count(runs, 'more run')}: ${title}`)
}
