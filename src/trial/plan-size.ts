/** The size of a plan, as reports show it before and after shrinking. */
import { withoutHolds } from '../nemesis/holds.ts'
import type { Plan } from '../plan/plan.ts'

export interface PlanSize {
  readonly operations: number
  readonly faults: number
  readonly servers: number
  readonly partitions: number
  readonly virtualUs: number
}

export function sizeOf(plan: Plan, virtualUs: number): PlanSize {
  return {
    operations: plan.operations.length,
    // A fault with `isMoment` was removed. Only its time remains, because other faults count from it.
    faults:
      withoutHolds(plan.faults).filter(({ isMoment }) => isMoment !== true).length +
      (plan.nemesis?.only?.length ?? 0) +
      (plan.choices.mode === 'explicit' ? plan.choices.fired.length : 0),
    servers: plan.cluster.servers.length,
    partitions: plan.topics.reduce((sum, topic) => sum + topic.partitions, 0),
    virtualUs,
  }
}
