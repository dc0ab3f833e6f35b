/** Finds and changes the clocks that a plan skews, through clock faults or the condition `clockSkew`. */
import type { WrongClock } from '../config/wrong-clocks.ts'
import type { Fault } from '../nemesis/fault.ts'
import type { FiredFault } from '../nemesis/injected-faults.ts'
import { skewOf } from './conditions/catalogue/clock-skew.ts'
import type { Plan } from './plan.ts'

export interface PlannedClock {
  readonly clock: WrongClock
  /** The id of the fault that skews the clock. It is absent if the condition `clockSkew` does. */
  readonly fault?: number
}

/** The hosts whose clocks the condition sets ahead. */
export const skewedHostsOf = (plan: Plan): readonly string[] =>
  plan.skewedHosts ?? plan.clients.map(({ host }) => host).filter(host => skewOf(plan, host, 0) !== 0)

/** @param fired a fault may name its target by a role, so only a run shows the host */
export function wrongClocksOf(plan: Plan, fired: readonly FiredFault[]): PlannedClock[] {
  const aheadMs = plan.conditions?.clockSkew
  const ofCondition =
    aheadMs === undefined
      ? []
      : skewedHostsOf(plan).map(host => ({ clock: { host, by: 'clockSkew', aheadMs } as const }))
  const ofFaults = plan.faults.flatMap(({ id, action }): PlannedClock[] => {
    const host = fired.find(one => one.id === id)?.hosts[0]
    if (host === undefined) return []
    if (action.kind === 'clock-drift')
      return [{ fault: id, clock: { host, by: action.kind, driftPpm: action.driftPpm } }]
    if (action.kind !== 'clock-step' && action.kind !== 'clock-strobe') return []
    return [{ fault: id, clock: { host, by: action.kind, aheadMs: action.stepMs } }]
  })
  return [...ofCondition, ...ofFaults].filter(({ clock }) => amountOf(clock) !== 0)
}

/** Returns the offset in milliseconds, or the drift in parts per million. */
export const amountOf = (clock: WrongClock): number => ('aheadMs' in clock ? clock.aheadMs : clock.driftPpm)

/** Sets the skew of a clock. All hosts that `clockSkew` affects share one value, so they change together. */
export function withSkew(plan: Plan, { fault }: PlannedClock, amount: number): Plan {
  if (fault === undefined) return { ...plan, conditions: { ...plan.conditions, clockSkew: amount } }
  return { ...plan, faults: plan.faults.map(one => (one.id === fault ? withAmount(one, amount) : one)) }
}

/** Removes the skew of a clock. Its fault keeps its trigger, because other faults may be timed relative to it. */
export function withoutClock(plan: Plan, { clock, fault }: PlannedClock): Plan {
  if (fault === undefined) return { ...plan, skewedHosts: skewedHostsOf(plan).filter(host => host !== clock.host) }
  return { ...plan, faults: plan.faults.map(one => (one.id === fault ? { ...one, isMoment: true } : one)) }
}

/**
 * Only the clocks differ from `plan`. The condition still deploys the instances, and clock faults still fire, with a
 * skew of 0, so that the faults that follow them hit the same hosts.
 */
export const withRightClocks = (plan: Plan): Plan => ({
  ...plan,
  skewedHosts: [],
  faults: plan.faults.map(fault => withAmount(fault, 0)),
})

function withAmount(fault: Fault, amount: number): Fault {
  const { action } = fault
  if (action.kind === 'clock-drift') return { ...fault, action: { ...action, driftPpm: amount } }
  if (action.kind !== 'clock-step' && action.kind !== 'clock-strobe') return fault
  return { ...fault, action: { ...action, stepMs: amount } }
}
