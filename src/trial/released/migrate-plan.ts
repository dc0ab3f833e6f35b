/** Lets a plan of the released commit 8fd9719 keep the timing on which its failure depends. */
import type { Plan } from '../../plan/plan.ts'
import { withRevision } from '../../plan/with-revision.ts'
import { RELEASES } from './releases.ts'

/** The build id in plan files of that commit. */
export const RELEASED_BUILD = RELEASES[0].build

/** With today's timing of heartbeats, one in seven failing plans of that commit would pass. */
export function migratedPlan(plan: Plan): Plan {
  return withRevision(plan, { backsOffHeartbeats: true })
}
