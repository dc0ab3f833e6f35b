/**
 * Explains, for the verdict, why a step (an input record or request) is missing from a sink (a table, topic or endpoint
 * that the service writes to). The baseline, a run without faults, shows which sinks get every step of an input topic
 * or route. If a step is missing from such a sink and no evidence explains why, the verdict is unknown. A loss that the
 * other checks have overlooked therefore cannot pass as valid.
 */
import type { AbsenceReason } from '../../../../checkers/sinks.ts'
import { count } from '../../../base/text/words.ts'
import { type CheckedStep, sinkEntryName } from '../ids/check-ids.ts'
import type { CheckedRun } from '../ids/id-findings.ts'

export interface Absence {
  readonly id: number
  readonly sink: string
  readonly reason: AbsenceReason
}

/** Lists, with a reason, each step that is missing from a sink which all such steps reach in the baseline. */
export function findAbsences(checkedRun: CheckedRun): readonly Absence[] {
  const { steps, baseline, sinks } = checkedRun
  return steps.flatMap(step => {
    if (!step.isRequired) return []
    const reached = new Set(step.reached.map(sink => sinks.endpointOf(sink)))
    const usuallyReached = (baseline.reachedByAll?.[step.source] ?? []).filter(
      sink => !reached.has(sinks.endpointOf(sink)),
    )
    const absent = [...new Set([...step.missed, ...usuallyReached])]
    return absent.map(sink => ({ id: step.id, sink, reason: whyAbsent(step, sink, checkedRun) }))
  })
}

function whyAbsent(step: CheckedStep, sink: string, checkedRun: CheckedRun): AbsenceReason {
  const { id, outcome, missed, deadLetters } = step
  const { definition, comparison, baseline, sinks } = checkedRun
  if (comparison.exceptions.uncertain?.[id]?.includes(sink)) return 'unexplained'
  if (!missed.includes(sink) && isNotExpected(step, sink, checkedRun)) return 'not-expected'
  if (!step.isAcknowledged) return 'unacknowledged'
  if (deadLetters.length > 0)
    return deadLetters.every(topic => baseline.topicsWithoutRole?.includes(topic)) ? 'unexplained' : 'dead-lettered'
  if (outcome === 'late' || outcome === 'pending' || comparison.exceptions.late?.[id]?.includes(sink)) return 'late'
  const allowed = [...definition.allowed, ...sinks.of(sinkEntryName(sink, baseline)).allowed]
  return outcome === 'lost' || allowed.includes('never-handled') ? 'lost' : 'unexplained'
}

/**
 * Whether the step may be missing from the sink even if the service is correct. For example, `missedBy` is set if some
 * or all programs began to read after the record, as a new consumer group may.
 */
function isNotExpected({ id, missedBy }: CheckedStep, sink: string, { run, comparison, sinks }: CheckedRun): boolean {
  const { exceptions: exemptions, state } = comparison
  if (missedBy !== undefined || run.uncheckable?.includes(sink) || exemptions.notExpected?.[id]?.includes(sink))
    return true
  if (exemptions.ignored?.[id] !== undefined) return true
  if (exemptions.withoutId?.includes(id) && !run.intermediate.has(sink)) return true
  // A reference run has the same input and no faults. If the sink ends in the same state there, nothing is missing.
  const compared = sinks.endpointOf(run.effects.find(effect => effect.sink === sink)?.seeded?.sink ?? sink)
  return (
    state?.coverage.some(one => one.sink === compared && one.method !== undefined) === true &&
    !state.differences.some(({ place }) => place === compared)
  )
}

/** Returns the reason for an unknown verdict, or undefined if every absence is explained. */
export function whyAbsenceIsUnexplained(absences: readonly Absence[], isFaultFree = false): string | undefined {
  const unexplained = absences.filter(({ reason }) => reason === 'unexplained')
  const [first] = unexplained
  if (first === undefined) return undefined
  const { length } = unexplained.filter(({ sink }) => sink === first.sink)
  return (
    `${first.sink} has every record in the baseline, but lacks ${count(length, 'record')} of ` +
    `this trial, such as ${first.id}, and nothing explains that` +
    (isFaultFree ? ". If it need not have every record, give it the role 'bookkeeping' in `sinks`" : '')
  )
}
