/**
 * Measures the damage of a trial: harm that the search for ids and the state comparison do not report. Damage that is a
 * wrong result fails the trial. Dead letters and allowed losses or duplicates are the user's choice, and are only a
 * risk. The `limits` of the definition change either. A step is an input record or request.
 */
import { type AllowedDamage, type DamageLimits, USUAL_DAMAGE, WRONG_RESULTS } from '../../../../checkers/exemptions.ts'
import type { AccountEvidence } from '../../../../checkers/evidence/of-services.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import { count, timeSpan } from '../../../base/text/words.ts'
import type { ServiceBaseline } from '../baseline/baseline.ts'
import { commitOrder, entityOrder } from '../baseline/commit-order.ts'
import { hasDefinedInput } from '../baseline/refused-input.ts'
import { missedSinks } from '../baseline/required-sinks.ts'
import { baselineFor } from '../baseline/shared-steps.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { ObservedStep, RunObservation } from '../observation/observation.ts'
import { type AccountedStep, categoryOfRepeat } from '../accounting/account-for-steps.ts'
import { type CheckedStep, checkIds } from '../ids/check-ids.ts'
import type { ServiceComparison, StateResult } from '../comparison.ts'
import type { CheckedRun } from '../ids/id-findings.ts'
import type { TrialReferences } from '../trial-references.ts'
import { compareState } from '../state/compare-state.ts'
import { stoppedCommitsInRealTime } from '../progress/stopped-commits.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'

/** Gives the amount of one kind of damage, with a sentence about it. */
export interface Damage extends AllowedDamage {
  /** The key of `limits` that restricts this kind of damage. */
  readonly limit: keyof DamageLimits
  /** The input record or request that the report uses as its example. */
  readonly step: Pick<ObservedStep, 'id' | 'record'> | undefined
  /** What the consumers' fetches and commits show about the cause. */
  readonly account?: AccountEvidence
  /** The entry of `sinks` that accepts it more narrowly than a limit does. */
  readonly accept?: string | undefined
}

/**
 * Compares the dead letters of a trial with a run without faults. That run accepts the `avoidable` steps. It rejects
 * the `unnamed` step too, although the definition does not say so.
 */
export async function compareDeadLetters(
  references: TrialReferences,
  { baseline, exceptions: { lateDeadLetters = {} } }: ServiceComparison,
  sinks: Sinks,
): Promise<{ readonly avoidable?: readonly number[]; readonly unnamed?: number | undefined }> {
  const { trial, selection, runs } = references
  const deadLettersIn = (run: RunObservation, exemptions = {}) =>
    checkIds(run, { baseline, exceptions: exemptions }, sinks).filter(({ outcome }) => outcome === 'dead-lettered')
  const dead = deadLettersIn(trial, { lateDeadLetters })
  if (dead.length === 0) return {}
  // The reference run keeps each entity's order, so that a record that was only rejected for coming early is accepted.
  const orderOf = dead.some(({ entity }) => entity !== undefined) ? entityOrder : commitOrder
  const reference =
    baselineFor(dead, await runs.baseline()) ?? (await references.quick(orderOf(selection.possible, trial.writes)))
  const rejected = new Set(deadLettersIn(reference).map(({ id }) => id))
  // A step may be rejected because a fault has hit an earlier one.
  const unnamed = dead.find(
    ({ id, mayBeFiltered, follows, entity }) => rejected.has(id) && (mayBeFiltered ?? follows ?? entity) === undefined,
  )
  return {
    avoidable: dead.flatMap(({ id }) => (rejected.has(id) ? [] : id)),
    unnamed: hasDefinedInput(trial) ? unnamed?.id : undefined,
  }
}

/**
 * Returns, for each loss that `allowed` accepts, the ids of the steps that wrote the row; an empty list means that they
 * are not known. It compares the state again as if no loss were allowed, so that another order or a batch is not
 * mistaken for a loss.
 */
export async function findAllowedLosses(references: TrialReferences, sinks: Sinks, definition: ResolvedService) {
  const options = { seeksExplanations: true, acceptsLoss: false }
  const { differences, unknown } = await compareState(references, sinks, definition, options)
  // Other orders and failed steps have exemptions of their own. If the state is still unknown, only the allowed loss
  // has let this trial pass, so it counts as one loss by an unknown step.
  const isStillUnknown = unknown?.code === 'order-unknown' || unknown?.code === 'indeterminate-step'
  if (differences.length === 0 && isStillUnknown && references.trial.steps.some(one => one.isUnnamed)) return [[]]
  return differences
    .filter(({ difference, drift }) => difference === 'missing' || (difference !== 'repeated' && drift !== 'surplus'))
    .map(({ writers }) => writers.map(({ id }) => id))
}

const gotClientError = ({ request, isAcknowledged }: ObservedStep): boolean =>
  !isAcknowledged && (request?.response?.status ?? 500) < 500

/** Whether the step has at least one of its results, as the ids or the final state show. */
const hasTakenEffect = (
  { id, results, source }: CheckedStep,
  { required }: ServiceBaseline,
  state?: StateResult,
): boolean =>
  state?.begun?.includes(id) === true || required.some(({ group, sink }) => group === source && results.has(sink))

/**
 * Returns the ids of the requests that took effect although they got a 4xx. Two cases are correct and left out: a
 * service may store an invalid request that it also rejects without faults, and it may reject the repeat of a request
 * that it has handled.
 */
export async function findWrongRejections(
  references: TrialReferences,
  steps: readonly CheckedStep[],
  baseline: ServiceBaseline,
  state: StateResult,
): Promise<readonly number[]> {
  const { trial, selection, runs } = references
  const rejected = steps.filter(
    step =>
      step.checks === 'all' &&
      gotClientError(step) &&
      step.repeatedBy === undefined &&
      hasTakenEffect(step, baseline, state),
  )
  if (rejected.length === 0) return []
  const ids = new Set([...selection.effective, ...rejected].map(({ id }) => id))
  const sent = selection.possible.filter(({ id }) => ids.has(id))
  const reference =
    baselineFor(rejected, await runs.baseline()) ?? (await references.quick(commitOrder(sent, trial.writes)))
  const accepted = new Set(reference.steps.flatMap(({ id, isAcknowledged }) => (isAcknowledged ? id : [])))
  return rejected.flatMap(({ id }) => (accepted.has(id) ? id : []))
}

/** Returns one entry that counts these steps and describes the first, or no entry if there are no steps. */
function damageOf(
  limit: keyof DamageLimits,
  steps: readonly AccountedStep[],
  describe: (first: AccountedStep) => string,
): readonly Damage[] {
  const [step] = steps
  if (step === undefined) return []
  const subject = count(steps.length, step.request === undefined ? 'record' : 'request')
  const example = steps.length === 1 ? step.id : `such as ${step.id}`
  return [{ limit, amount: steps.length, step, text: `${subject}, ${example}, ${describe(step)}` }]
}

/**
 * Counts the losses that `allowed` accepts. A row that several steps write, such as a total, does not show which of
 * them it lacks, so it counts as one lost step.
 */
function lostStepDamage(steps: readonly AccountedStep[], { allowedLosses = [] }: ServiceComparison): readonly Damage[] {
  const lostByIds = steps.filter(({ category }) => category === 'allowed-loss')
  const counted = new Set(lostByIds.map(({ id }) => id))
  let lossesInState = 0
  for (const writers of allowedLosses.toSorted((a, b) => a.length - b.length)) {
    // The row adds no loss if a step that is counted already may explain it.
    if (writers.length === 0 ? counted.size + lossesInState > 0 : writers.some(id => counted.has(id))) continue
    for (const id of writers) counted.add(id)
    lossesInState++
  }
  if (lossesInState === 0) return damageOf('lostRecords', lostByIds, () => 'lacked a result, which `allowed` accepts')
  const amount = lostByIds.length + lossesInState
  const step = lostByIds[0] ?? steps.find(({ id }) => counted.has(id))
  const text = `the final state lacks a result of at least ${count(amount, 'step')}, which \`allowed\` accepts`
  return [{ limit: 'lostRecords', amount, step, text }]
}

const inMinutes = (ms: number): string => timeSpan(Math.round(Math.abs(ms) / 60_000) * 60_000)

/** Counts the stored times, such as expiry dates, that have moved but are still within the tolerance. */
function shiftedTimeDamage(steps: readonly AccountedStep[], { comparison, sinks }: CheckedRun): readonly Damage[] {
  const all = comparison.state?.shiftedTimes ?? []
  return all.slice(0, 1).map(({ sink, ids, laterMs, columns }) => ({
    limit: 'shiftedTimes',
    amount: all.length,
    step: steps.find(({ id }) => ids.includes(id)),
    accept: columns && sinks.line(sink, { ignore: columns }),
    text:
      `${count(all.length, 'time')} had moved: one in ${sink} is ` +
      `${inMinutes(laterMs)} ${laterMs > 0 ? 'later' : 'earlier'} than without faults`,
  }))
}

/** Counts the rows in which a repeated statement has set a time, such as `updated_at`, and nothing else. */
function updatedTimeDamage(steps: readonly AccountedStep[], { comparison, sinks }: CheckedRun): readonly Damage[] {
  const all = comparison.state?.updatedTimes ?? []
  return all.slice(0, 1).map(({ sink, ids, columns }) => ({
    limit: 'updatedTimes',
    amount: all.length,
    step: steps.find(({ id }) => ids.includes(id)),
    accept: sinks.line(sink, { ignore: columns }),
    text:
      `a repeated write set a time that is null without faults in ${count(all.length, 'row')}, such as ` +
      `${columns[0]} of ${sink}`,
  }))
}

/** Returns the accepted repeat with the most copies, because `limits.copies` applies to each step by itself. */
function mostCopies(checkedRun: CheckedRun): readonly Damage[] {
  const { state } = checkedRun.comparison
  const all = checkedRun.steps.flatMap(step =>
    step.repeats
      .filter(repeat => ['allowed-repeat', 'equal-copy'].includes(categoryOfRepeat(repeat, checkedRun)))
      .map(({ sink, effects: { length }, expected }): Damage => {
        const text = `the id ${step.id} is ${length} times in ${sink}`
        const damage = { limit: 'copies', amount: length - expected, step, text } as const
        return isRepeatedBySeek(step, checkedRun.run) ? { ...damage, cause: 'seeks-back' } : damage
      }),
  )
  for (const { sink, entity, amount } of state?.copies ?? []) {
    // A repeat that the sink does not accept is a finding already.
    if (state!.differences.some(({ place }) => place === sink)) continue
    const subject = entity === undefined ? 'a record' : `a step of the entity ${entity}`
    const text = `${subject} is ${amount + 1} times in ${sink}`
    all.push({ limit: 'copies', amount, step: undefined, text })
  }
  return all.sort((a, b) => b.amount - a.amount).slice(0, 1)
}

/** Returns the commit that has moved a group's offset back the furthest. */
function largestRewind({ backwardCommits = [], steps }: RunObservation): readonly Damage[] {
  const all = backwardCommits.map(({ group, partition, from, to, seek }): Damage => ({
    limit: 'rewoundOffsets',
    amount: from - to,
    rewind: { group, partition, from, to },
    step: steps.find(({ record }) => record?.offset === to && `${record.topic}-${record.partition}` === partition),
    text:
      `the committed offset of group ${group} in ${partition} moved from ${from} back to ${to}` +
      (seek === undefined ? '' : `, after a call of \`seek\`${seek.source === null ? '' : ` (${seek.source})`}`),
    ...(seek && { cause: 'seeks-back' }),
  }))
  return all.sort((a, b) => b.amount - a.amount).slice(0, 1)
}

/** Whether the service has moved its consumer back to the record after it had committed it. */
const isRepeatedBySeek = ({ record }: ObservedStep, { backwardCommits = [] }: RunObservation): boolean =>
  record !== undefined &&
  backwardCommits.some(
    ({ partition, from, seek }) =>
      seek &&
      partition === `${record.topic}-${record.partition}` &&
      seek.offset <= record.offset &&
      record.offset < from,
  )

/**
 * Counts the dead letters without which no reference run has the trial's state. A repeat of another step would have the
 * same effect, so none of them is named.
 */
function partialDeadLetters(dead: readonly AccountedStep[], { comparison, sinks }: CheckedRun): readonly Damage[] {
  // A topic without a role may hold alerts about records that are handled all the same.
  const isDeclared = (sink: string): boolean => sinks.of(sink).entry !== undefined
  const begun = dead.filter(
    ({ id, deadLetters }) => comparison.state?.begun?.includes(id) && deadLetters.some(isDeclared),
  )
  if (begun.length === 0) return []
  const text =
    `the final state has more changes than the handled input explains: a record in ` +
    `${begun[0]!.deadLetters[0]!} took effect before it was dead-lettered, or another took effect twice`
  return [{ limit: 'partialDeadLetters', amount: begun.length, step: undefined, text }]
}

/** @param reported the steps with a finding, which no limit would accept */
function damageOfSteps(steps: readonly AccountedStep[], checkedRun: CheckedRun, reported: ReadonlySet<number>) {
  const { comparison, baseline } = checkedRun
  const missingSinks = (step: AccountedStep): readonly string[] => {
    const withoutId = comparison.state?.partialRequests?.flatMap(({ id, sink }) => (id === step.id ? sink : [])) ?? []
    const notExpected = comparison.exceptions.notExpected?.[step.id] ?? []
    const missed = missedSinks(baseline.required, step).filter(sink => !notExpected.includes(sink))
    return [...missed, ...withoutId]
  }
  const stepsIn = (...categories: AccountedStep['category'][]) =>
    steps.filter(({ category }) => categories.includes(category))
  const isPartialRequest = (step: AccountedStep): boolean =>
    gotClientError(step)
      ? comparison.wrongRejections?.includes(step.id) === true
      : ['refused', 'no-response'].includes(step.category) &&
        !reported.has(step.id) &&
        hasTakenEffect(step, baseline, comparison.state) &&
        missingSinks(step).length > 0
  const dead = steps.filter(({ id, deadLetters }) => deadLetters.length > 0 && comparison.goodDeadLetters?.includes(id))
  // The summary counts a step as dead-lettered only if it lacks a required result, so its number may be smaller.
  const excused = stepsIn('dead-letter')
  const others = dead.filter(step => !excused.includes(step)).length
  const othersNote = others === 0 ? '' : ` (${others} of them also took effect, or needed no result)`
  const mismatches = new Map(comparison.state?.mismatches?.map(({ id, columns }) => [id, columns]))
  return [
    ...damageOf(
      'deadLetters',
      dead,
      ({ deadLetters }) => `ended in ${deadLetters[0]!} only because of faults or conditions${othersNote}`,
    ),
    ...partialDeadLetters(dead, checkedRun),
    ...lostStepDamage(steps, comparison),
    ...damageOf(
      'skippedRecords',
      stepsIn('before-first-fetch').filter(one => one.resetTo === undefined && one.deliveries.length === 0),
      ({ source }) => `stayed unread, because the service began to read ${source} at a later offset`,
    ),
    ...damageOf('partialRequests', steps.filter(isPartialRequest), step =>
      missingSinks(step).length > 0
        ? `got no 2xx, and took effect only in part: ${missingSinks(step)[0]} lacks it`
        : `got ${step.request!.response!.status}, but took effect`,
    ),
    ...damageOf(
      'mismatchedValues',
      steps.filter(({ id }) => mismatches.has(id)),
      ({ id }) => {
        const columns = mismatches.get(id)!.map(({ sink, column }) => `${column} of ${sink}`)
        return `had different values in ${columns.join(' and ')}, which are equal without faults`
      },
    ),
    ...shiftedTimeDamage(steps, checkedRun),
    ...updatedTimeDamage(steps, checkedRun),
    ...mostCopies(checkedRun),
  ]
}

/** Measures all damage of a trial, and returns it as findings and risks. */
export function findDamage(steps: readonly AccountedStep[], checkedRun: CheckedRun, reported: ReadonlySet<number>) {
  const { limits, defaultCheck } = checkedRun.definition
  const ofDefaultCheck = defaultCheck ? damageOfSteps(steps, checkedRun, reported) : []
  return checkDamage(
    [...ofDefaultCheck, ...largestRewind(checkedRun.run), ...stoppedCommitsInRealTime(checkedRun.run)],
    limits,
  )
}

/** A consumer may begin at the end of a log, but it may not skip what was written after it had joined its group. */
const isWrongResult = ({ limit, cause }: Damage): boolean => WRONG_RESULTS.includes(limit) || cause === 'begins-at-end'

/** Damage above its limit becomes a finding. Without a limit, damage above the usual amount becomes a risk. */
export function checkDamage(all: readonly Damage[], limits: DamageLimits = {}) {
  const limitOf = (damage: Damage) => limits[damage.limit] ?? (isWrongResult(damage) ? 0 : undefined)
  const risks = all
    .filter(damage => limitOf(damage) === undefined && damage.amount > USUAL_DAMAGE[damage.limit])
    .map(({ step, account: _account, ...risk }): AllowedDamage => ({ ...risk, ...(step && { id: step.id }) }))
  const findings = all
    .filter(damage => damage.amount > (limitOf(damage) ?? Infinity))
    .map(({ limit, amount, text, step, account, accept, rewind }): UserFinding => {
      const { record } = step ?? {}
      const position = record && { topic: record.topic, partition: record.partition, offset: record.offset }
      const example = step && { id: step.id, ...position }
      const declaration = accept
        ? '`ignore` declares that, and hides every wrong value of the column.'
        : `\`limits: { ${limit}: Infinity }\` declares that, and hides all such damage.`
      return {
        anomaly: 'limit-exceeded',
        title: `${text[0]!.toUpperCase()}${text.slice(1)}.`,
        because:
          limits[limit] === undefined
            ? `That does not happen without faults. If it is intended, ${declaration}`
            : `\`limits.${limit}\` allows ${limits[limit]} in a trial.`,
        evidence: {
          limit,
          amount,
          ...example,
          ...(account && { account }),
          ...(accept && { accept }),
          ...(rewind && { rewind }),
        },
        records: position ? [position] : [],
      }
    })
  return { findings, risks }
}
