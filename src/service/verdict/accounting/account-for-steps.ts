/**
 * Accounts for every step (input record or request) that a trial has sent. Either the step has each of its results
 * once, or an entry of `STEP_EXCEPTIONS` excuses it. Any other step is a finding, or else leaves the trial unknown.
 *
 * For example, a trial sends 40 requests. 37 have all results, and are `checked`. Two got a 503, and are `refused`. One
 * got a 200 and has no row, and is `unexcused`. If no finding names that request, the trial cannot be valid.
 */
import { invariant } from '../../../base/assert.ts'
import type { SinkCounts } from '../../../../checkers/contract.ts'
import { STEP_EXCEPTIONS, type StepException } from '../../../../checkers/exceptions.ts'
import { groupBy } from '../../../base/group-by.ts'
import { withoutHarmlessRepeats } from '../../observation/call-effects.ts'
import type { Absence } from './absences.ts'
import type { CheckedStep, RepeatedEffect } from '../ids/check-ids.ts'
import { type CheckedRun, reportedSteps } from '../ids/id-findings.ts'
import { SKIPPED_BY_NEW_GROUP } from '../ids/record-findings.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'

export interface AccountedStep extends CheckedStep {
  /** The exception that excuses the step. It is `checked` if none is needed, and `unexcused` if none applies. */
  readonly account: StepException | 'checked' | 'unexcused'
}

type Applies = (step: CheckedStep, checked: CheckedRun) => boolean

/** The exceptions for a step that lacks a result. */
const FOR_LACK = {
  unchecked: ({ checks }) => checks !== 'all',
  'not-stored': ({ request, record, isAcknowledged }) => !request && (record === undefined || !isAcknowledged),
  refused: ({ request, isAcknowledged }) => request?.response !== undefined && !isAcknowledged,
  'no-response': ({ request }) => request !== undefined && request.response === undefined,
  'before-first-fetch': ({ missedBy, hasResult }) => missedBy === 'all' || (missedBy === 'some' && hasResult),
  'consumer-lag': ({ isWaiting, request }, { run }) => isWaiting === true || (run.isStuck && request !== undefined),
  'own-check': (_, { definition }) => !definition.defaultCheck,
  'dead-letter': ({ deadLetters }, { sinks }) => deadLetters.some(sink => sinks.of(sink).entry !== undefined),
  'guessed-dead-letter': ({ deadLetters }, { sinks }) => deadLetters.length > 0 && !sinks.areDeclared,
  'allowed-loss': ({ outcome, resetTo }, { definition: { allowed } }) =>
    outcome === 'accepted' ||
    (outcome === 'lost' && allowed.includes(resetTo === undefined ? 'never-handled' : SKIPPED_BY_NEW_GROUP)),
  late: ({ outcome }) => outcome === 'late',
  'without-id': ({ outcome, hasResult, results }) => outcome === 'handled' && hasResult && results.size === 0,
  'not-expected': ({ outcome, isRequired }) => outcome === 'handled' && isRequired,
} satisfies Partial<Record<StepException, Applies>>

type Account = AccountedStep['account']

const ORDER = ['unexcused', ...Object.keys(STEP_EXCEPTIONS)] as readonly Account[]

function accountOfLack(step: CheckedStep, checked: CheckedRun): Account {
  const entries = Object.entries<Applies>(FOR_LACK) as [StepException, Applies][]
  return entries.find(([, applies]) => applies(step, checked))?.[0] ?? 'unexcused'
}

export function categoryOfRepeat(
  { sink, isAllowed, isCopy }: RepeatedEffect,
  { definition, run }: CheckedRun,
): Account {
  if (run.intermediate.has(sink)) return 'intermediate-repeat'
  if (isCopy === true) return 'equal-copy'
  if (!definition.defaultCheck) return 'own-check'
  return isAllowed || definition.allowed.includes('handled-twice') ? 'allowed-repeat' : 'unexcused'
}

function accountsOfHarmlessRepeats({ results, intermediate }: CheckedStep): readonly Account[] {
  const calls = [...results.values()].filter(all => withoutHarmlessRepeats(all, results.values()).length < all.length)
  const topics = [...intermediate.values()].filter(all => new Set(all.map(({ text }) => text)).size < all.length)
  return [
    ...calls.map(([first]): Account => (first!.isInternal === true ? 'intermediate-repeat' : 'idempotent-repeat')),
    ...topics.map((): Account => 'intermediate-repeat'),
  ]
}

export function accountForSteps(checked: CheckedRun, absences: readonly Absence[]): readonly AccountedStep[] {
  const absent = new Set(absences.map(({ id }) => id))
  // The calls of an API are checked and counted by their responses.
  const steps = checked.steps.filter(({ source, request }) => !request || !checked.definition.api?.operations[source])
  return steps.map(step => {
    const { id, isRequired, outcome, results, repeats } = step
    const isComplete =
      checked.definition.defaultCheck && isRequired && outcome === 'handled' && results.size > 0 && !absent.has(id)
    const accounts = [
      ...(isComplete ? [] : [accountOfLack(step, checked)]),
      step.exception,
      ...repeats.map(repeat => categoryOfRepeat(repeat, checked)),
      ...accountsOfHarmlessRepeats(step),
    ]
    invariant(
      accounts.every(one => one === undefined || ORDER.includes(one)),
      'an exception outside the catalogue must not count as checked',
    )
    return { ...step, account: ORDER.find(one => accounts.includes(one)) ?? 'checked' }
  })
}

export function countSteps(steps: readonly AccountedStep[]): Pick<SinkCounts, 'steps' | 'copies' | 'filtered'> {
  const counts = [...groupBy(steps, ({ account }) => account)].map(([account, { length }]) => [account, length])
  const copies = steps
    .flatMap(({ repeats }) => repeats.filter(({ isCopy }) => isCopy))
    .reduce((sum, { effects, expected }) => sum + effects.length - expected, 0)
  const ignored = groupBy(
    steps.filter(({ account }) => account === 'filtered'),
    ({ source, sample }) => (sample === undefined ? source : `sample ${sample} of ${source}`),
  )
  const filtered = Object.fromEntries([...ignored].map(([name, { length }]) => [name, length]))
  return { steps: Object.fromEntries(counts), ...(ignored.size > 0 && { filtered }), ...(copies > 0 && { copies }) }
}

/** Returns why the trial is unknown: it has a step that no exception excuses, and that no finding reports. */
export function whyUnexcused(steps: readonly AccountedStep[], findings: readonly UserFinding[]): string | undefined {
  const reported = reportedSteps(findings)
  const step = steps.find(({ id, account }) => account === 'unexcused' && !reported.has(id))
  return step && `step ${step.id} of ${step.source} lacks a result or has one twice, and no exception covers that`
}
