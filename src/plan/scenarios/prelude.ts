/**
 * A prelude is a fault sequence that needs a healthy cluster, and therefore runs first. The fault phase is extended by
 * its length. The other faults are postponed rather than dropped, so the plan can still find the same bugs.
 */
import type { Micros } from '../../base/time.ts'
import type { Fault } from '../../nemesis/fault.ts'
import type { Plan } from '../plan.ts'
import type { Schedule } from './schedule.ts'

export interface Prelude {
  readonly us: Micros
  /** The id of a no-op fault that marks the end of the prelude. Postponed faults count their events from there. */
  readonly endId: number
  /** Ids of the faults that are postponed. */
  readonly postponed: readonly number[]
}

export interface DrawnPlan {
  readonly plan: Plan
  readonly schedule: Schedule
}

/** Makes room for the prelude, whose own faults are in the plan already. */
export function withPrelude(drawn: DrawnPlan, prelude: Prelude): DrawnPlan {
  const { plan, schedule } = withFaultsChanged(drawn, fault => postpone(fault, prelude))
  const chaosUs = plan.timing.chaosUs + prelude.us
  return {
    plan: { ...plan, timing: { ...plan.timing, chaosUs } },
    schedule: { ...schedule, bounds: { ...schedule.bounds, chaosUs } },
  }
}

/** Applies `change` to every fault, such that the schedule and the plan still share the same fault objects. */
export function withFaultsChanged({ plan, schedule }: DrawnPlan, change: (fault: Fault) => Fault): DrawnPlan {
  const changed = new Map(plan.faults.map(fault => [fault, change(fault)]))
  return {
    plan: { ...plan, faults: [...changed.values()] },
    schedule: { ...schedule, faults: schedule.faults.map(fault => changed.get(fault) ?? fault) },
  }
}

/** A fault that waits for another fault needs no change, because it is postponed with that one. */
function postpone(fault: Fault, { us, endId, postponed }: Prelude): Fault {
  const { id, when } = fault
  if (!postponed.includes(id)) return fault
  if ('at' in when) return { ...fault, when: { at: when.at + us } }
  return when.since === undefined ? { ...fault, when: { ...when, since: endId } } : fault
}
