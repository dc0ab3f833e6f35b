/**
 * Summarizes, for the campaign's results, under which conditions (such as a backlog) and input variants a finished
 * sweep of real processes has run, and why it has left the others out.
 */
import { CATALOGUE } from '../../../../plan/conditions/catalogue.ts'
import { NEED_METADATA } from '../../../../plan/conditions/combinations.ts'
import { type ConditionResults, statedResults } from '../../../../plan/conditions/condition-results.ts'
import { reasonsByCondition, viewsOf } from '../../../../plan/conditions/list-views.ts'
import { listSwitchedOff } from '../../../../trial/users/input-variants.ts'
import type { ProcessSubject } from '../process-subject.ts'
import { verdictOf } from '../sweep-results.ts'
import type { ConditionName } from '../../../../config/conditions.ts'

/** @returns undefined if the sweep has ended before it had planned its conditions */
export function conditionResultsOf(subject: ProcessSubject): Omit<ConditionResults, 'risks'> | undefined {
  if (subject.conditions === undefined) return undefined
  const { list } = subject.variants
  const { options, plan } = subject.conditions
  listSwitchedOff(list, subject.workload)
  listDecidingRuns(subject)
  const { notTried: inapplicable, unprobed = {} } = plan
  const views = viewsOf(list.entries)
  const skipped = reasonsByCondition(list.entries.filter(({ result }) => result === 'not-run'))
  const hasNamedConditions = options.conditions !== undefined
  const hasRun = (name: string): boolean => views.runs.some(({ conditions }) => name in conditions)
  const whyNotTried = (name: ConditionName): string | undefined => {
    const reason = inapplicable[name] ?? skipped[name]
    if (reason !== undefined) return reason
    if (hasNamedConditions && !options.conditions[name]) return 'the options of the run leave it out'
    return NEED_METADATA.includes(name) ? unprobed[name] : undefined
  }
  const notTried = CATALOGUE.flatMap(({ name }) => {
    const why = whyNotTried(name)
    return why === undefined || hasRun(name) ? [] : [[name, why] as const]
  })
  const results = {
    ...statedResults(list.stated.stated, name => inapplicable[name]),
    ...views,
    notTried: Object.fromEntries(notTried),
  }
  // These conditions were tried within the bounds of the definition, but not beyond them.
  const onlyWithinBounds = hasNamedConditions ? [] : Object.entries(unprobed).filter(([name]) => hasRun(name))
  return onlyWithinBounds.length === 0 ? results : { ...results, notTriedFurther: Object.fromEntries(onlyWithinBounds) }
}

/** Lists the runs that have given the sweep its verdict. Only now is it known which conditions a failure needs. */
function listDecidingRuns({ variants: { list }, runner, runs, failures }: ProcessSubject): void {
  for (const conditions of runner.passedConditions)
    list.add({ kind: 'conditions', choice: { conditions }, result: 'valid' })
  for (const { conditions = {} } of failures.confirmed)
    list.add({ kind: 'conditions', choice: { conditions }, result: 'invalid' })
  for (const run of runs) {
    const { variant } = run.plan
    const { verdict } = verdictOf(run)
    if (variant !== undefined && verdict !== 'unknown') list.addVariant(variant, verdict)
  }
}
