/**
 * Accounts for every step (input record or request) that a trial has sent. Either the step has each of its results
 * once, or an entry of `STEP_EXEMPTIONS` excuses it. Any other step is a finding, or else leaves the trial unknown.
 *
 * For example, a trial sends 40 requests. 37 have all results, and are `checked`. Two got a 503, and are `refused`. One
 * got a 200 and has no row, and is `unexcused`. If no finding names that request, the trial cannot be valid.
 */
import { invariant } from '../../../base/assert.ts'
import type { SinkCounts } from '../../../../checkers/contract.ts'
import { STEP_EXEMPTIONS, type StepExemption } from '../../../../checkers/exemptions.ts'
import { groupBy } from '../../../base/group-by.ts'
import { withoutHarmlessRepeats } from '../observation/call-effects.ts'
import type { Absence } from './absences.ts'
import type { CheckedStep, RepeatedEffect } from '../ids/check-ids.ts'
import { type CheckedRun, reportedSteps } from '../ids/id-findings.ts'
import { SKIPPED_BY_NEW_GROUP } from '../ids/record-findings.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import type { Mutable } from '../../../base/mutable.ts'

/** `checked` and `unchecked` are released names: the step has all its results once, or its results are not checked. */
type Category = StepExemption | 'checked' | 'unexcused'

export interface AccountedStep extends CheckedStep {
  /** The exemption that excuses the step. It is `checked` if none is needed, and `unexcused` if none applies. */
  readonly category: Category
}

type StepCounts = Required<Pick<SinkCounts, 'steps'>> & Pick<SinkCounts, 'copies' | 'filtered'>

type Applies = (step: CheckedStep, checkedRun: CheckedRun) => boolean

/** Says when each exemption applies to a step that lacks a result. The first one that applies is taken. */
const FOR_MISSING_RESULT = {
  unchecked: ({ checks }) => checks !== 'all',
  'not-stored': ({ request, record, isAcknowledged }) => !request && (record === undefined || !isAcknowledged),
  refused: ({ request, isAcknowledged }) => request?.response !== undefined && !isAcknowledged,
  'no-response': ({ request }) => request !== undefined && request.response === undefined,
  // `missedBy` says whether all or only some of the programs began to read after the record.
  'before-first-fetch': ({ missedBy, hasResult }) => missedBy === 'all' || (missedBy === 'some' && hasResult),
  'consumer-lag': ({ isWaiting, request }, { run }) => isWaiting === true || (run.isStuck && request !== undefined),
  'own-check': (_, { definition }) => !definition.defaultCheck,
  // The sink has an `entry` if the definition lists it in `sinks`.
  'dead-letter': ({ deadLetters }, { sinks }) => deadLetters.some(sink => sinks.of(sink).entry !== undefined),
  // The outcome `accepted` means that the sinks allow the loss.
  'allowed-loss': ({ outcome, resetTo }, { definition: { allowed } }) =>
    outcome === 'accepted' ||
    (outcome === 'lost' && allowed.includes(resetTo === undefined ? 'never-handled' : SKIPPED_BY_NEW_GROUP)),
  late: ({ outcome }) => outcome === 'late',
  'without-id': ({ outcome, hasResult, results }) => outcome === 'handled' && hasResult && results.size === 0,
  // The step needs results, but it counts as handled, so reference runs have shown that it need not have this one.
  'not-expected': ({ outcome, isRequired }) => outcome === 'handled' && isRequired,
} satisfies Partial<Record<StepExemption, Applies>>

/** A step that falls into several categories is counted in the first of these. */
const PRECEDENCE = ['unexcused', ...Object.keys(STEP_EXEMPTIONS)] as readonly Category[]

function categoryOfMissingResult(step: CheckedStep, checkedRun: CheckedRun): Category {
  const entries = Object.entries<Applies>(FOR_MISSING_RESULT) as [StepExemption, Applies][]
  return entries.find(([, applies]) => applies(step, checkedRun))?.[0] ?? 'unexcused'
}

/** Returns the exemption that accepts the repeat, or `unexcused`. */
export function categoryOfRepeat(
  { sink, isAllowed, isCopy }: RepeatedEffect,
  { definition, run }: CheckedRun,
): Category {
  if (run.intermediate.has(sink)) return 'intermediate-repeat'
  if (isCopy === true) return 'equal-copy'
  if (!definition.defaultCheck) return 'own-check'
  return isAllowed || definition.allowed.includes('handled-twice') ? 'allowed-repeat' : 'unexcused'
}

/** Covers the repeats that the id check does not list: those of idempotent calls, and those between two programs. */
function categoriesOfHarmlessRepeats({ results, intermediate }: CheckedStep): readonly Category[] {
  const calls = [...results.values()].filter(
    effects => withoutHarmlessRepeats(effects, results.values()).length < effects.length,
  )
  const topics = [...intermediate.values()].filter(
    effects => new Set(effects.map(({ text }) => text)).size < effects.length,
  )
  return [
    ...calls.map(([first]): Category => (first!.isInternal === true ? 'intermediate-repeat' : 'idempotent-repeat')),
    ...topics.map((): Category => 'intermediate-repeat'),
  ]
}

/** Assigns each step to exactly one category, so that the counts add up to the steps that were sent. */
export function accountForSteps(checkedRun: CheckedRun, absences: readonly Absence[]): readonly AccountedStep[] {
  const absent = new Set(absences.map(({ id }) => id))
  // The requests of the definition's `api` are left out, because api-verdict.ts checks them by their responses.
  const steps = checkedRun.steps.filter(
    ({ source, request }) => !request || !checkedRun.definition.api?.operations[source],
  )
  return steps.map(step => {
    const { id, isRequired, outcome, results, repeats } = step
    const isComplete =
      checkedRun.definition.defaultCheck && isRequired && outcome === 'handled' && results.size > 0 && !absent.has(id)
    const categories = [
      ...(isComplete ? [] : [categoryOfMissingResult(step, checkedRun)]),
      step.exemption,
      ...repeats.map(repeat => categoryOfRepeat(repeat, checkedRun)),
      ...categoriesOfHarmlessRepeats(step),
    ]
    invariant(
      categories.every(category => category === undefined || PRECEDENCE.includes(category)),
      'an exemption outside the catalogue must not count as checked',
    )
    return { ...step, category: PRECEDENCE.find(category => categories.includes(category)) ?? 'checked' }
  })
}

/** Counts the steps of each category, the accepted copies, and the steps that the service has filtered out. */
export function countSteps(steps: readonly AccountedStep[]): StepCounts {
  const counts = [...groupBy(steps, ({ category }) => category)].map(([category, { length }]) => [category, length])
  const copies = steps
    .flatMap(({ repeats }) => repeats.filter(({ isCopy }) => isCopy))
    .reduce((sum, { effects, expected }) => sum + effects.length - expected, 0)
  // A step's `source` is its topic or route, and `sample` numbers the user's sample record from which it was made.
  const filteredBySource = groupBy(
    steps.filter(({ category }) => category === 'filtered'),
    ({ source, sample }) => (sample === undefined ? source : `sample ${sample} of ${source}`),
  )
  const filtered = Object.fromEntries([...filteredBySource].map(([name, { length }]) => [name, length]))
  const result: Mutable<StepCounts> = { steps: Object.fromEntries(counts) }
  if (filteredBySource.size > 0) result.filtered = filtered
  if (copies > 0) result.copies = copies
  return result
}

/** Returns why the trial is unknown: it has a step that no exemption excuses, and that no finding reports. */
export function whyUnexcused(steps: readonly AccountedStep[], findings: readonly UserFinding[]): string | undefined {
  const reported = reportedSteps(findings)
  const step = steps.find(({ id, category }) => category === 'unexcused' && !reported.has(id))
  return step && `step ${step.id} of ${step.source} lacks a result or has one twice, and no exception covers that`
}
