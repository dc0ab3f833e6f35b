/** Completes the list of runs of a finished sweep of real processes, and derives from it what the campaign stores. */
import { CATALOGUE } from '../../../../plan/conditions/catalogue.ts'
import { NEED_METADATA } from '../../../../plan/conditions/combinations.ts'
import { type ConditionResults, statedResults } from '../../../../plan/conditions/condition-results.ts'
import { reasonsByCondition, viewsOf } from '../../../../plan/conditions/list-views.ts'
import { listSwitchedOff } from '../../../../trial/users/input-variants.ts'
import type { ProcessSubject } from '../process-subject.ts'
import { verdictOf } from '../sweep-results.ts'

/** @returns undefined if the sweep has ended before it had planned its conditions */
export function conditionResultsOf(swept: ProcessSubject): Omit<ConditionResults, 'risks'> | undefined {
  if (swept.conditions === undefined) return undefined
  const [{ list }, { options }] = [swept.variants, swept.conditions]
  listSwitchedOff(list, swept.workload, options.skipsRisks)
  listOwnRuns(swept)
  const { notTried: inapplicable, unprobed = {} } = swept.conditions.plan
  const views = viewsOf(list.entries)
  const leftOut = reasonsByCondition(list.entries.filter(({ result }) => result === 'not-run'))
  const unnamed = options.conditions && 'the options of the run leave it out'
  const hasRun = (name: string): boolean => views.runs.some(({ conditions }) => name in conditions)
  const notTried = CATALOGUE.flatMap(({ name }) => {
    const why =
      inapplicable[name] ??
      leftOut[name] ??
      (options.conditions?.[name] ? undefined : unnamed) ??
      (NEED_METADATA.includes(name) ? unprobed[name] : undefined)
    return why === undefined || hasRun(name) ? [] : [[name, why] as const]
  })
  const further = unnamed ? [] : Object.entries(unprobed).filter(([name]) => hasRun(name))
  return {
    ...statedResults(list.stated.stated, name => inapplicable[name]),
    ...views,
    notTried: Object.fromEntries(notTried),
    ...(further.length > 0 && { notTriedFurther: Object.fromEntries(further) }),
  }
}

/** Lists the runs that have given the sweep its verdict. Only now is it known which conditions a failure needs. */
function listOwnRuns({ variants: { list }, runner, runs, failures }: ProcessSubject): void {
  for (const conditions of runner.passedConditions)
    list.add({ kind: 'conditions', choice: { conditions }, result: 'valid' })
  for (const { conditions = {} } of failures.confirmed)
    list.add({ kind: 'conditions', choice: { conditions }, result: 'invalid' })
  for (const run of runs) {
    const [{ variant }, { verdict }] = [run.plan, verdictOf(run)]
    if (variant !== undefined && verdict !== 'unknown') list.addVariant(variant, verdict)
  }
}
