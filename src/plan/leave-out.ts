/**
 * Removes one search technique from a plan and keeps everything else. The additional trials needed to find a defect
 * show the value of the technique.
 *
 *   pct        tasks run in their plain order, without random changes of priority
 *   buggify    rare but legal choices are not forced
 *   triggers   faults that wait for an event happen at random times of the fault phase instead
 *   follow-ups the plan is unchanged, but no monitor guides the search (src/trial/follow)
 *
 * Also removes the faults that a backend cannot inject.
 */
import { below, draw32 } from '../base/random.ts'
import { definitionOf, type Fault } from '../nemesis/fault.ts'
import type { Capability } from '../nemesis/ports.ts'
import type { Plan } from './plan.ts'

export const MEANS = ['pct', 'buggify', 'triggers', 'follow-ups'] as const
export type Means = (typeof MEANS)[number]

export function isMeans(text: string): text is Means {
  return MEANS.some(means => means === text)
}

export function leaveOut(plan: Plan, means: Means): Plan {
  switch (means) {
    case 'pct':
      return plan.interleaving.kind === 'pct' ? { ...plan, interleaving: { ...plan.interleaving, kind: 'off' } } : plan
    case 'buggify':
      return { ...plan, buggify: [] }
    case 'triggers':
      return { ...plan, faults: plan.faults.map(fault => atATime(fault, plan)) }
    case 'follow-ups':
      return plan
  }
}

/** Omits the faults that the backend cannot inject, and the faults that are timed relative to them. */
export function withinCapabilities(plan: Plan, capabilities: readonly Capability[]): Plan {
  const fits = ({ action }: Fault): boolean => definitionOf(action.kind).needs.every(one => capabilities.includes(one))
  const omitted = new Set(plan.faults.filter(fault => fault.isMoment !== true && !fits(fault)))
  // The loop also visits the faults that it adds.
  for (const { id } of omitted)
    for (const fault of plan.faults)
      if (fault.until?.since === id || ('on' in fault.when && fault.when.since === id)) omitted.add(fault)
  return omitted.size === 0 ? plan : { ...plan, faults: plan.faults.filter(fault => !omitted.has(fault)) }
}

function atATime(fault: Fault, { rootKey, timing }: Plan): Fault {
  return 'at' in fault.when ? fault : { ...fault, when: { at: below(draw32(rootKey, fault.id), timing.chaosUs) } }
}
