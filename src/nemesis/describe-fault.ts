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
  targetsOf,
  UNTIL_HEALED,
} from './fault.ts'
import { type Cause, describeTarget, type Target } from './target.ts'
import type { TriggerEvent } from './trigger.ts'
import { deedOf, describeEnd, describeOccurrence, describeTimeout, describeTrigger } from './trigger-words.ts'
import { duration } from '../base/words.ts'

/** Summary of each kind, for lists. */
export const FAULT_DESCRIPTIONS = Object.fromEntries(
  FAULT_KINDS.map(kind => [kind, definitionOf(kind).summary]),
) as Readonly<Record<FaultKind, string>>

interface Known {
  /** Name of the part that was struck; absent while the fault is only planned. */
  readonly struck?: string
  readonly isForGood?: boolean
  /** The event that the fault waits for. */
  readonly event?: TriggerEvent['kind'] | undefined
}

export function describeAction(action: FaultAction, { struck, isForGood = false, event }: Known = {}): string {
  const nameOf = (target: Target): string => describeTarget(target, event)
  const [target] = targetsOf(action)
  const durationUs = 'durationUs' in action ? action.durationUs : 0
  const isOpen = durationUs >= UNTIL_HEALED
  const lasting = duration(durationUs)
  return definitionOf(action.kind).describe(action, {
    ...(struck === undefined ? {} : { struck }),
    target: struck ?? (target === undefined ? '' : nameOf(target)),
    nameOf,
    lasting: isForGood ? 'for good' : isOpen ? 'until this is healed' : `for ${lasting}`,
    restart: isForGood
      ? 'and never restarts'
      : isOpen
        ? 'and stays down until this is healed'
        : `and restarts after ${lasting}`,
  })
}

/** A planned fault: the event that it waits for, and its effect. */
export function describeFault(fault: Fault): string {
  const { when, until, permanent = false } = fault
  const event = 'at' in when ? undefined : when.on.kind
  const end = until === undefined ? '' : `, or until ${describeEnd(until)}`
  return `${describeTrigger(when)}, ${describeAction(actionOf(fault), { isForGood: permanent, event })}${end}`
}

/** A fault that has struck. If it struck at a planned time, the sentence omits the time, which reports show anyway. */
export function describeStruck(
  { when, action }: Fault,
  cause: Cause | undefined,
  struck: { readonly name: string; readonly isForGood: boolean },
): string {
  const describe = (name: string): string => describeAction(action, { struck: name, isForGood: struck.isForGood })
  if ('at' in when) return describe(struck.name)
  if (cause === undefined) return `${describeTimeout(when)}, ${describe(struck.name)}`
  const isActor = targetsOf(action).some(target => 'role' in target && target.role === 'subject')
  if (isActor && when.after === 0 && struck.name === cause.node)
    return describe(`${struck.name}, which had just ${deedOf(when)},`)
  return `${when.after === 0 ? 'at ' : ''}${describeOccurrence(when)}, ${describe(struck.name)}`
}
