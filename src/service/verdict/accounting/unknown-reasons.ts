/** Gives the reasons for an unknown verdict: a trial of a service has run to its end, but has proved nothing. */
import { count } from '../../../base/text/words.ts'
import { shortList } from '../../../base/text/short-list.ts'
import { SHORTEN_TIMER } from '../../record/timer-limit.ts'
import { storesOf } from '../../definition/stores.ts'
import { deadLetterAdvice, missingDeadLetter } from '../baseline/refused-input.ts'
import { whyResultIsUnwritten } from './unwritten-results.ts'
import type { StateResult } from '../comparison.ts'
import type { CheckedRun } from '../ids/id-findings.ts'
import { undeclaredNote } from '../ids/record-findings.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { ServiceBaseline } from '../baseline/baseline.ts'
import { coded, type UnknownReason, type UnknownVerdict } from '../../../../checkers/verdict.ts'
import type { ActivityRecord } from '../../record/service-record.ts'
import type { TrafficRecord } from '../../record/traffic-record.ts'

/**
 * Returns why the services did not get to do their work, in which case no finding counts.
 * @param noneAccepted why no request was accepted; only given for a service without feeds
 */
export function whyNotRun(
  run: RunObservation,
  baseline: ServiceBaseline,
  { traffic, activity }: { readonly traffic: TrafficRecord; readonly activity: ActivityRecord },
  noneAccepted: UnknownReason | undefined,
): UnknownVerdict | undefined {
  const { refusal, failedPrograms } = activity
  const worksWithoutFaults = Object.keys(baseline.usedBy).length > 0
  if (refusal !== undefined)
    return { ...coded('unsupported', refusal), ...(!run.gotInput && !worksWithoutFaults && { isHopeless: true }) }
  if (!run.gotInput) {
    const startFailure =
      !baseline.gotInput && failedPrograms.length > 0 ? `${failedPrograms.join(' and ')} cannot start, so ` : ''
    const reason =
      noneAccepted === undefined
        ? `${startFailure}no service ever got a record: ${lateStartHint(traffic)}${run.lastOutput}`
        : `${startFailure}${noneAccepted.reason}; ${run.lastOutput}`
    const why = coded(startFailure === '' ? (noneAccepted?.reasonCode ?? 'no-input') : 'start-failed', reason)
    return baseline.gotInput ? why : { ...why, isHopeless: true }
  }
  if (traffic.wasCutShort)
    return coded('still-writing', 'side effects were still coming when the time of the trial was over')
  return undefined
}

/** Returns a hint, with a trailing space, if consumers began at the end of a topic, as many clients do by default. */
const lateStartHint = (traffic: TrafficRecord): string =>
  traffic.beganLate
    ? 'they began to read at the end of the topics, after all records (see `trial explain begins-at-end`); '
    : ''

/**
 * Returns why neither ids nor values could be checked, in which case no finding counts. For example, the service writes
 * nothing that holds an id, and its final state is not compared.
 * @param waitsForLateWork is false for a service without a `deployment`
 */
export function whyNothingChecked(checkedRun: CheckedRun, state: StateResult | undefined, waitsForLateWork: boolean) {
  const { definition, run, steps, baseline, sinks } = checkedRun
  const timers = (run.laterTimers ?? []).map(({ source }) => source)
  const ofTimers = timers.length === 0 ? '' : `The timer at ${shortList(timers)} has not fired; ${SHORTEN_TIMER}. `
  const lastOutputText = `${ofTimers}At the end, ${run.lastOutput}`
  // The calls of an API are checked by their responses. Shrinking may have removed all other input.
  if (run.calls?.length && (!definition.defaultCheck || steps.every(({ checks }) => checks === 'none')))
    return undefined
  if (!definition.defaultCheck) {
    const isEmpty = run.realTime !== undefined && run.effects.length === 0 && storesOf(definition).length === 0
    return isEmpty ? `the service had no side effect for \`check\` to look at. ${lastOutputText}` : undefined
  }
  // The state is not compared after a stall, or if a record was never fetched. Those findings must still count for a
  // service whose writes hold no ids, so the baseline then says whether there are values to check.
  const hasValues =
    state === undefined ? baseline.hasUnnamedWrites : state.hasComparedValues || state.differences.length > 0
  if (hasValues) return undefined
  const required = steps.filter(({ isRequired }) => isRequired)
  if (required.length === 0 && !run.isStuck)
    return 'the services did not have to process any record of a feed that is checked'
  // If the service has results in the baseline, a trial without any has lost them all, which is a failure.
  const hasLostAll =
    Object.keys(baseline.usedBy).length > 0 && waitsForLateWork && !steps.some(({ outcome }) => outcome === 'late')
  if (!hasLostAll && !steps.some(({ results, deadLetters }) => results.size + deadLetters.length > 0)) {
    const [topic] = steps.flatMap(({ intermediate }) => [...intermediate.keys()])
    if (topic !== undefined)
      return (
        `the records reach ${topic}, but the service that reads it writes no result with their ids. If that topic is ` +
        `the result, add to \`sinks\`: ${sinks.line(topic, {})}. ${undeclaredNote(run)}${lastOutputText}`
      )
    return (
      'no row, output record or successful HTTP call contains the id of a record. ' +
      `No value that the input changes could be compared either. ${undeclaredNote(run)}${lastOutputText}`
    )
  }
  // A real process may reject these records, or write where the trial does not see it.
  const lacking = run.realTime ? required.filter(({ outcome }) => outcome !== 'handled') : []
  const withoutEffect = [...new Set(lacking.map(({ source }) => source))].filter(source => !(source in baseline.usedBy))
  if (withoutEffect.length === 0) return undefined
  return (
    `in the baseline run, no record of ${withoutEffect.join(' or ')} had a side effect. Unless a warning names a ` +
    `refused connection, set \`feeds[].value\`, or \`checked: false\` if they need none. ${lastOutputText}`
  )
}

/** Returns why the trial is unknown if the service does not work even without faults. */
export function whyBaselineIsBroken(checkedRun: CheckedRun): UnknownVerdict | undefined {
  const { problem } = checkedRun.baseline
  // A recording up to version 0.8.0 may have the problem `empty-topics`, which is an unwritten result.
  if (problem === undefined || String(problem.code) === 'empty-topics') return whyResultIsUnwritten(checkedRun)
  const { code, text, declaration } = problem
  return { ...coded(code, text), isHopeless: true, ...(declaration && { declaration }) }
}

/** Returns why the trial is unknown if it has input that the baseline lacks, and that is not accepted or refused as defined. */
export function whyInputIsRefused({ steps, comparison }: CheckedRun): UnknownVerdict | undefined {
  if (comparison.unnamedRefusal !== undefined)
    return coded('requests-failed', `in a run without faults, ${comparison.unnamedRefusal}`)
  // A lost record is a finding. A fault that hits one step of an entity may change whether another is rejected.
  const missing = missingDeadLetter(
    steps.filter(({ outcome, entity }) => outcome === 'handled' && entity === undefined),
  )
  if (missing !== undefined) return coded(missing.code, missing.text)
  const step = steps.find(({ id }) => id === comparison.unnamedDeadLetter)
  if (step === undefined) return undefined
  const sink = step.deadLetters[0]!
  const named = steps.filter(one => one === step || (one.source === step.source && one.needsDeadLetter))
  return coded(
    'dead-lettered',
    `some input of ${step.source} reaches ${sink}, even without faults. ${deadLetterAdvice(step, named)}`,
  )
}

/** Returns why a part of the check could not be made. The trial then cannot be valid, but findings still count. */
export function whyIncomplete({ definition, run, steps, comparison }: CheckedRun) {
  const { state, exceptions: exemptions } = comparison
  const pending = definition.defaultCheck ? steps.filter(({ outcome }) => outcome === 'pending') : []
  const timer = run.laterTimers?.find(({ isNew }) => isNew)
  if (pending.length > 0 && timer !== undefined)
    return coded(
      'still-writing',
      `${pending[0]!.id} lacks a result, which the timer at ${timer.source} may still write; ${SHORTEN_TIMER}`,
    )
  if (pending.length > 0)
    return coded(
      'work-pending',
      `${count(pending.length, 'record')}, such as ${pending[0]!.id}, had neither all side effects nor a committed ` +
        `offset when the service was stopped. At the end, ${run.lastOutput}`,
    )
  const unconfirmed = steps.find(({ id }) => exemptions.unconfirmed?.includes(id))
  if (unconfirmed !== undefined)
    return coded(
      'unaccounted-record',
      `no run shows whether the input of ${unconfirmed.source} has an effect, because a timer may have made the ` +
        "writes. Put the id of the input into its result, or give the timer's sink the role 'bookkeeping'",
    )
  return state?.unknown && coded(state.unknown.code, state.unknown.text)
}
