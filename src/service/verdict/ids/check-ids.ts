/**
 * Makes the id check: it looks for the id of each step (input record or request) in the sinks of a trial, and decides
 * which steps were lost and which were handled more than once.
 *
 * For example, in the baseline every order has one row in `bills` and one call to the bank.
 * 1. Order 7 has both once. It is `handled`.
 * 2. Order 8 has only the row. It is `lost`, and `missed` names the bank.
 * 3. Order 9 has only a record in a dead-letter topic. It is `dead-lettered`.
 * 4. Order 10 has the call and two rows. It is `handled`, and `repeats` names `bills`.
 */
import { invariant } from '../../../base/assert.ts'
import type { ServiceBaseline } from '../baseline/baseline.ts'
import { missedTopics } from '../baseline/intermediate-topics.ts'
import { missedSinks } from '../baseline/required-sinks.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { withoutHarmlessRepeats } from '../observation/call-effects.ts'
import { type LocatedStep, locateSteps } from '../observation/locate-steps.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { SideEffect } from '../../side-effects.ts'
import type { ServiceComparison } from '../comparison.ts'
import { acceptanceOfRepeat, allowsAnomaly } from '../acceptance/sink-accepts.ts'
import type { StepExemption } from '../../../../checkers/exemptions.ts'

/** Describes a sink in which a step has more side effects than the `expected` number. */
export interface RepeatedEffect {
  readonly sink: string
  readonly effects: readonly SideEffect[]
  readonly expected: number
  /** The sink accepts repeats. */
  readonly isAllowed: boolean
  /** The effects beyond the expected number are copies, which `delivery: 'at-least-once'` accepts. */
  readonly isCopy?: true
}

/** Adds the result of the id check to a step whose side effects have been looked up. */
export interface CheckedStep extends LocatedStep {
  /**
   * A `lost` step lacks all its results, or those in `missed`. A `pending` step lacks them too, but a run on a real
   * clock has ended before its offset was committed, or a simulated one before a timer that may be its retry. A `late` step gets its results if the trial waits longer. An
   * `accepted` step lacks only results that the sinks allow to be lost.
   */
  readonly outcome: 'handled' | 'dead-lettered' | 'late' | 'pending' | 'accepted' | 'lost'
  /** The required sinks that the step has not reached. */
  readonly missed: readonly string[]
  /** True if the step has a result, or is not expected to leave its id in one. */
  readonly hasResult: boolean
  readonly repeats: readonly RepeatedEffect[]
  /** The exemption under which the step is counted, if reference runs have shown that it is ignored or has raced. */
  readonly exemption: StepExemption | undefined
}

/** Whether the step lacks a result that nothing has explained so far. */
export const lacksResult = ({ outcome }: CheckedStep): boolean => outcome === 'lost' || outcome === 'pending'

export function checkIds(run: RunObservation, comparison: ServiceComparison, sinks: Sinks): readonly CheckedStep[] {
  return locateSteps(run, sinks).map(located => {
    const hasResult = located.results.size > 0 || comparison.exceptions.withoutId?.includes(located.id) === true
    const step = { ...located, hasResult }
    const repeats = repeatsOf(step, run, comparison, sinks)
    const exemption = comparison.exceptions.ignored?.[step.id] ?? comparison.state?.excused?.[step.id]
    const checkedStep = { ...step, ...outcomeOf(step, run, comparison, sinks), repeats, exemption }
    invariant(
      checkedStep.outcome !== 'lost' || !hasResult || checkedStep.missed.length > 0,
      'a partial loss names its sinks',
    )
    const mayStillArrive =
      run.realTime?.unknownReason !== undefined ||
      run.realTime?.uncommitted.has(step.id) === true ||
      run.laterTimers?.some(({ isNew }) => isNew) === true
    return checkedStep.outcome === 'lost' && mayStillArrive ? { ...checkedStep, outcome: 'pending' } : checkedStep
  })
}

/** Returns the name under which `sinks` configures a sink. A column of seeded rows uses the entry of its table. */
export const sinkEntryName = (sink: string, { required }: ServiceBaseline): string =>
  required.find(one => one.sink === sink)?.table ?? sink

/** Decides whether the step has all its results. If not, the first explanation that applies gives its outcome. */
function outcomeOf(
  step: LocatedStep & Pick<CheckedStep, 'hasResult'>,
  run: RunObservation,
  { baseline, exceptions: exemptions, serialViolations = [] }: ServiceComparison,
  sinks: Sinks,
): Pick<CheckedStep, 'outcome' | 'missed'> & Partial<Pick<CheckedStep, 'deadLetters'>> {
  const { id, results, deadLetters, hasResult } = step
  // A consumer may begin at the end of a topic, and is then not required to produce results for earlier records.
  if (!step.isRequired || (hasResult && step.missedBy !== undefined)) return { outcome: 'handled', missed: [] }
  const neverChanged = serialViolations.flatMap(one => (one.id === id && one.effects === 0 ? one.sink : []))
  if (neverChanged.length > 0) return { outcome: 'lost', missed: neverChanged }
  if (exemptions.ignored?.[id] !== undefined) return { outcome: 'handled', missed: [] }
  const isExpected = (sink: string): boolean => !exemptions.notExpected?.[id]?.includes(sink)
  const lackingResults = hasResult && results.size === 0 ? [] : missedSinks(baseline.required, step).filter(isExpected)
  const topics = missedTopics(baseline.requiredTopics, step).filter(topic => !run.uncheckable?.includes(topic))
  const lacking = [...lackingResults, ...topics.filter(isExpected)]
  if (lacking.length === 0 && hasResult) return { outcome: 'handled', missed: [] }
  if (deadLetters.length > 0) return { outcome: 'dead-lettered', missed: lacking }
  const lateDeadLetter = exemptions.lateDeadLetters?.[id]
  if (lateDeadLetter !== undefined)
    return { outcome: 'dead-lettered', missed: lacking, deadLetters: [lateDeadLetter.sink] }
  const late = exemptions.late?.[id]
  if (late?.length === 0) return { outcome: 'late', missed: lacking }
  const isAllowed = (sink: string) => allowsAnomaly(sinks.of(sinkEntryName(sink, baseline)), 'never-handled')
  const missed = lacking.filter(sink => !late?.includes(sink) && !isAllowed(sink))
  return missed.length === 0 && (hasResult || lackingResults.length > 0)
    ? { outcome: 'accepted', missed: lacking }
    : { outcome: 'lost', missed }
}

/** Returns the sinks in which the step has more side effects than it should. */
function repeatsOf(step: LocatedStep, run: RunObservation, comparison: ServiceComparison, sinks: Sinks) {
  const { id, checks, results, times } = step
  return (checks === 'none' ? [] : [...results]).flatMap(([sink, inSink]): RepeatedEffect | [] => {
    const [first] = inSink as readonly [SideEffect]
    const effects = withoutHarmlessRepeats(inSink, results.values())
    const expected = times[sink] ?? comparison.exceptions.copies?.[id]?.[sink] ?? 1
    if (effects.length <= expected) return []
    const acceptance = acceptanceOfRepeat({ effects, expected }, sinks.of(first.seeded?.sink ?? sink), run)
    const isAllowed = acceptance !== undefined || run.intermediate.has(sink)
    const repeat = { sink, effects, expected, isAllowed }
    return acceptance === 'equal-copy' ? { ...repeat, isCopy: true } : repeat
  })
}
