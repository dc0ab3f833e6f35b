/**
 * Builds a follow-up plan, which repeats an earlier plan until a monitor has detected an invariant violation, and then
 * has only faults that try to make the violation visible to clients (consequences.ts). No added fault loses data or
 * changes a setting, so all guarantees of the earlier plan are still required.
 */
import { type Micros, US_PER_MS } from '../../base/time.ts'
import type { PlanOperation } from '../../config/workload.ts'
import { actionOf, definitionOf, type Fault, type FaultFamily } from '../../nemesis/fault.ts'
import { faultFor } from '../../nemesis/in-zookeeper-mode.ts'
import type { Plan } from '../plan.ts'
import { withPredecessors } from '../vary-plan.ts'
import { type Consequence, CONSEQUENCES, type Lead, type FollowUpStep } from './consequences.ts'

/** What the options of a campaign allow. */
export interface FollowUpBounds {
  readonly families: readonly FaultFamily[]
  /** If true, the fault phase must not be extended, because the user has set `--sim-time`. */
  readonly isTimeFixed: boolean
}

/** A plan and the faults that fired in its run, each with its id and its time since the start of the fault phase. */
export interface Past {
  readonly plan: Plan
  readonly struck: readonly (readonly [id: number, atUs: Micros])[]
}

/** The number of extra client writes during the added faults. */
const WRITES = 8
/** The fault phase lasts this much longer than the last added fault, so that clients go on after it. */
const AFTERMATH_US = 300 * US_PER_MS

/** Undefined if the consequence does not fit the cluster, or needs a fault that the bounds forbid. */
export function followUpPlan(
  past: Past,
  lead: Lead,
  consequence: Consequence,
  bounds: FollowUpBounds,
): Plan | undefined {
  if (bounds.isTimeFixed && lead.atUs >= past.plan.timing.chaosUs) return undefined
  const plan = { ...past.plan, faults: faultsUntil(past, lead.atUs) }
  const course = CONSEQUENCES[consequence](lead, plan)
  if (course === undefined) return undefined
  if (course.steps.some(({ action }) => !bounds.families.includes(definitionOf(action.kind).family))) return undefined
  const firstId = Math.max(-1, ...past.plan.faults.map(({ id }) => id)) + 1
  const { timing } = plan
  const chaosUs = bounds.isTimeFixed
    ? timing.chaosUs
    : Math.max(timing.chaosUs, lead.atUs + course.forUs + AFTERMATH_US)
  return {
    ...plan,
    faults: [
      ...plan.faults,
      ...course.steps.map((step, index) => faultFor(plan.cluster, faultOf(step, firstId + index, lead.atUs))),
    ],
    operations: withMoreWrites(plan.operations, lead, Math.min(course.forUs, chaosUs - lead.atUs)),
    timing: { ...timing, chaosUs },
  }
}

/** Returns the faults that fired by `atUs`. They keep their end times, even if the fault phase is extended. */
function faultsUntil({ plan, struck }: Past, atUs: Micros): readonly Fault[] {
  const times = new Map(struck.filter(([, time]) => time <= atUs))
  return withPredecessors(plan.faults, ({ id }) => times.has(id)).map(fault => {
    const time = times.get(fault.id)
    if (time === undefined) return { ...fault, isMoment: true }
    const action = actionOf(fault)
    const leftUs = plan.timing.chaosUs - time
    if (!('durationUs' in action) || action.durationUs <= leftUs) return fault
    const { isHalved: _isHalved, ...whole } = fault
    return { ...whole, action: { ...action, durationUs: leftUs } }
  })
}

function faultOf({ when, ...step }: FollowUpStep, id: number, atUs: Micros): Fault {
  // Without the extra microsecond, the fault would fire before the event that the monitor has detected.
  return { ...step, id, when: typeof when === 'number' ? { at: atUs + 1 + when } : { ...when, since: id - 1 } }
}

/** Adds copies of the plan's last write, if possible to the partition in which the violation occurred. */
function withMoreWrites(operations: readonly PlanOperation[], lead: Lead, forUs: Micros): readonly PlanOperation[] {
  const writes = operations.filter(({ f }) => f === 'send' || f === 'transact' || f === 'transfer')
  const isOfTopic = (write: PlanOperation): boolean => write.f === 'send' && write.topic === lead.partition?.topic
  const last = writes.findLast(isOfTopic) ?? writes.at(-1)
  if (last === undefined) return operations
  const firstId = operations.reduce((most, { id }) => Math.max(most, id), -1) + 1
  // Workloads that never name a partition may rely on each key staying in one partition.
  const mayAim = writes.some(write => write.f === 'send' && write.partition === lead.partition?.partition)
  const all = [...operations]
  for (let nth = 0; nth < WRITES; nth++) {
    // The first writes are close together, because the invalid state may last for only a few messages.
    const at = lead.atUs + 1 + Math.floor(forUs * (nth / (WRITES - 1)) ** 2)
    const next = all.findIndex(other => other.client === last.client && other.at > at)
    all.splice(next < 0 ? all.length : next, 0, {
      ...last,
      ...(isOfTopic(last) && mayAim ? lead.partition : {}),
      id: firstId + nth,
      at,
    })
  }
  return all
}
