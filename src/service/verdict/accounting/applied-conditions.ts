/**
 * Reports how the conditions of a trial (circumstances such as a backlog or an idle time) were applied: which ones ran
 * with a smaller value than was asked for, and whether the service wrote its backlog in batches.
 */
import type { CheckResult } from '../../../../checkers/contract.ts'
import { LONGEST_PAUSE_MS } from '../../../config/conditions.ts'
import type { Mutable } from '../../../base/mutable.ts'
import type { ServiceRecord } from '../../record/service-record.ts'

/** A write with this many ids counts as a batch. The write of a single record may also name a few other ids. */
const MIN_BATCH_IDS = 10

type AppliedConditions = Pick<CheckResult, 'reducedConditions' | 'writesBatches'>

export function appliedConditions(run: ServiceRecord): AppliedConditions {
  const { idleTime = 0, backlog } = run.facts.conditions
  const { longestPauseMs = LONGEST_PAUSE_MS } = run.facts
  const applied: Mutable<AppliedConditions> = {}

  const reduced = { ...run.reducedConditions }
  if (idleTime > longestPauseMs) reduced.idleTime = longestPauseMs
  if (Object.keys(reduced).length > 0) applied.reducedConditions = reduced

  if (backlog !== undefined && run.writes.some(({ ids }) => ids.size >= MIN_BATCH_IDS)) applied.writesBatches = true
  return applied
}
