/**
 * A prelude is a chain of faults that needs a healthy cluster. It comes first, and the fault phase is longer by its
 * time. Other faults are postponed instead of left out, so that a plan with a prelude finds what it finds without one.
 */
import type { Micros } from '../../base/time.ts'
import type { Fault } from '../../nemesis/fault.ts'
import type { Plan } from '../plan.ts'
import type { Schedule } from './schedule.ts'

export interface Prelude {
  readonly us: Micros
  /** Id of a fault without effect at the end of the prelude. Postponed faults count their events from its time. */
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

/** The faults of the schedule stay the same objects as those of the plan. */
export function withFaultsChanged({ plan, schedule }: DrawnPlan, change: (fault: Fault) => Fault): DrawnPlan {
  const changed = new Map(plan.faults.map(fault => [fault, change(fault)]))
  return {
    plan: { ...plan, faults: [...changed.values()] },
    schedule: { ...schedule, faults: schedule.faults.map(fault => changed.get(fault) ?? fault) },
  }
}

/** A fault that follows another fault moves with it, and stays as it is. */
function postpone(fault: Fault, { us, endId, postponed }: Prelude): Fault {
  const { id, when } = fault
  if (!postponed.includes(id)) return fault
  if ('at' in when) return { ...fault, when: { at: when.at + us } }
  return when.since === undefined ? { ...fault, when: { ...when, since: endId } } : fault
}
