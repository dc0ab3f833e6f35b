/**
 * Faults in words, for reports, logs and shrunk plans: `0.19 s after the second ISR change of accounts-1, messages from
 * broker-1 to broker-3 are delayed by 2.1 s`. The words of each kind are in its definition (faults/).
 */
import {
  actionOf,
  definitionOf,
  type Fault,
  type FaultAction,
  FAULT_KINDS,
  type FaultKind,
  retarget,
  targetsOf,
  UNTIL_HEALED,
} from './fault.ts'
import { type AimingHold, holdOf } from './holds.ts'
import { type TriggerParties, describeTarget, type Target } from './target.ts'
import type { TriggerEvent } from './trigger.ts'
import {
  deedOf,
  describeEnd,
  describeMessage,
  describeOccurrence,
  describeTimeout,
  describeTrigger,
} from './trigger-words.ts'
import { duration } from '../base/text/words.ts'

/** Summary of each kind, for lists. */
export const FAULT_DESCRIPTIONS = Object.fromEntries(
  FAULT_KINDS.map(kind => [kind, definitionOf(kind).summary]),
) as Readonly<Record<FaultKind, string>>

interface Known {
  /** Name of the part that was hit; absent while the fault is only planned. */
  readonly affected?: string
  readonly isPermanent?: boolean
  /** The event that the fault waits for. */
  readonly event?: TriggerEvent['kind'] | undefined
  /** The injection point at which it has fired, if the sentence stands without its trigger. */
  readonly point?: string | undefined
}

export function describeAction(action: FaultAction, known: Known = {}): string {
  const { affected, isPermanent = false, event, point } = known
  const nameOf = (target: Target): string => describeTarget(target, event)
  const [target] = targetsOf(action)
  const durationUs = 'durationUs' in action ? action.durationUs : 0
  const isOpen = durationUs >= UNTIL_HEALED
  const lasting = duration(durationUs)
  return definitionOf(action.kind).describe(action, {
    ...(affected === undefined ? {} : { affected }),
    target: affected ?? (target === undefined ? '' : nameOf(target)),
    message: point && describeMessage(point),
    nameOf,
    lasting: isPermanent ? 'permanently' : isOpen ? 'until this is healed' : `for ${lasting}`,
    restart: isPermanent
      ? 'and never restarts'
      : isOpen
        ? 'and stays down until this is healed'
        : `and restarts after ${lasting}`,
  })
}

/**
 * A planned fault: the event that it waits for, and its effect.
 * @param faults all faults of its plan, if the hold that aims it is to be told as a part of it
 */
export function describeFault(fault: Fault, faults: readonly Fault[] = []): string {
  const { when, until, permanent = false } = fault
  const hold = holdOf(fault, faults)
  const end = until === undefined ? '' : `, or until ${describeEnd(until)}`
  if (hold !== undefined) {
    const action = retarget(actionOf(fault), target =>
      'role' in target && target.role === 'struck' ? targetsOf(hold.action)[0]! : target,
    )
    const effect = describeAction(action, { isPermanent: permanent, event: hold.when.on.kind })
    return describeAimed(fault, hold, effect + end).text
  }
  const event = 'at' in when ? undefined : when.on.kind
  return `${describeTrigger(when)}, ${describeAction(actionOf(fault), { isPermanent: permanent, event })}${end}`
}

/** A fault together with the hold that aims it, as in `FiredFault`. */
export function describeAimed({ when }: Fault, hold: AimingHold, effect: string): { text: string; effect: string } {
  const { name = '' } = hold.when.on
  // A late HTTP call has reached its host, and only its response is held.
  const isLateCall = hold.action.kind === 'http-error' && hold.action.error === 'late'
  const message = describeMessage(isLateCall ? name.replace(/^before/, 'after') : name)
  const trigger = describeTrigger({ ...hold.when, after: 'after' in when ? when.after : 0 })
  return {
    text: `${trigger}, ${isLateCall ? 'whose response' : 'which'} is still on its way, ${effect}`,
    effect: `before ${message} arrives, ${effect}`,
  }
}

/** A fault that has fired. If it fired at a planned time, the sentence omits the time, which reports show anyway. */
export function describeInjected(
  { when, action }: Fault,
  cause: TriggerParties | undefined,
  affected: { readonly name: string; readonly isPermanent: boolean },
): string {
  const describe = (name: string): string =>
    describeAction(action, { affected: name, isPermanent: affected.isPermanent })
  if ('at' in when) return describe(affected.name)
  if (cause === undefined) return `${describeTimeout(when)}, ${describe(affected.name)}`
  const isActor = targetsOf(action).some(target => 'role' in target && target.role === 'subject')
  const isOfOperation = when.on.kind === 'dependency-used' || when.on.kind === 'injection-point'
  if (isActor && !isOfOperation && when.after === 0 && affected.name === cause.node)
    return describe(`${affected.name}, which had just ${deedOf(when)},`)
  return `${when.after === 0 ? 'at ' : ''}${describeOccurrence(when)}, ${describe(affected.name)}`
}
