/**
 * An experiment aims a fault at one message by holding that message until the fault has taken effect
 * (src/plan/sweep/experiment-faults.ts). A plan lists the hold and the fault, but shrinking and reports treat them as
 * one fault. The pair is recognized by its triggers, so that stored plans need no field for it.
 */
import { type Fault, type Occurrence, targetsOf } from './fault.ts'

export type AimingHold = Fault & { readonly when: Occurrence }

/** The hold among `faults` that aims this fault. */
export function holdOf(fault: Fault, faults: readonly Fault[]): AimingHold | undefined {
  const { id, when, action, isMoment } = fault
  if ('at' in when || isMoment === true || holdsMessage(fault)) return undefined
  const hold = faults.find(other => other.id === id - 1)
  if (hold === undefined || !holdsMessage(hold)) return undefined
  const follows = when.since === hold.id && when.on.kind === 'fault' && when.nth === 1
  const hitsSender = targetsOf(action).some(target => 'role' in target && target.role === 'struck')
  // A fault of a broker waits for the same message as its hold.
  return (follows && hitsSender) || JSON.stringify(when) === JSON.stringify(hold.when) ? hold : undefined
}

/** The faults as a user counts them. */
export function withoutHolds(faults: readonly Fault[]): Fault[] {
  const holds = new Set<Fault | undefined>(faults.map(fault => holdOf(fault, faults)))
  return faults.filter(fault => !holds.has(fault))
}

function holdsMessage(fault: Fault): fault is AimingHold {
  const { when, action, isMoment, isHalved } = fault
  if ('at' in when || when.on.kind !== 'injection-point' || isMoment === true || isHalved === true) return false
  if (action.kind === 'http-error') return action.once && (action.error === 'late' || action.error === 'no-response')
  return action.kind === 'delay-message' && fault.until === undefined
}
