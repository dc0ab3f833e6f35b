/**
 * Reports, beside the verdict, how a trial's conditions applied: which ones ran with a smaller value than was asked
 * for, and whether the service wrote its backlog in batches.
 */
import type { CheckResult } from '../../../../checkers/contract.ts'
import type { RunToCheck } from '../../../../workloads/contract.ts'
import { REDUCED_CONDITIONS } from '../../../../workloads/outside.ts'
import { LONGEST_PAUSE_MS } from '../../../config/conditions.ts'
import { OPERATIONS } from '../../operation-log.ts'

/** A write with this many ids counts as a batch. The write of a single record may also name a few other ids. */
const MIN_BATCH = 10

export function appliedConditions(run: RunToCheck): Pick<CheckResult, 'reducedConditions' | 'writesBatches'> {
  const { idleTime = 0, backlog } = run.facts.conditions
  const { longestPauseMs = LONGEST_PAUSE_MS } = run.facts
  const reducedConditions = {
    ...REDUCED_CONDITIONS.in(run.outside),
    ...(idleTime > longestPauseMs && { idleTime: longestPauseMs }),
  }
  const { writes } = OPERATIONS.in(run.outside)
  const writesBatches = backlog !== undefined && writes.some(({ ids }) => ids.size >= MIN_BATCH)
  return {
    ...(Object.keys(reducedConditions).length > 0 && { reducedConditions }),
    ...(writesBatches && { writesBatches }),
  }
}
