/**
 * The faults that have fired, in words. A fault may end before its planned time: the trial ends all faults before it
 * reads everything back, and the end of another fault may start the same host again. The words here say how long the
 * fault has lasted in this run.
 */
import type { Micros } from '../base/time.ts'
import { describeAction, describeAimed, describeInjected } from './describe-fault.ts'
import type { Fault, FaultAction, FaultKind } from './fault.ts'
import { holdOf } from './holds.ts'
import type { TriggerParties } from './target.ts'

export interface FiredFault {
  readonly id: number
  /** One sentence: the event that set the fault off, and its effect. */
  readonly text: string
  /** Its effect alone. */
  readonly effect: string
  readonly hosts: readonly string[]
  /** The setting that it changed, and the topic or client that has the setting. */
  readonly setting?: { readonly name: string; readonly of: string }
  /** Further hosts that it concerns, such as all that a network partition cuts off. */
  readonly involved?: readonly string[]
  /** The fault is a hold that aims another fault, whose sentences describe both (holds.ts). */
  readonly isHold?: true
}

export interface Injection {
  readonly fault: Fault
  readonly cause: TriggerParties | undefined
  readonly time: Micros
  readonly hosts: readonly string[]
  readonly involved?: readonly string[] | undefined
  /** Name of the affected part. */
  readonly name: string
  readonly isPermanent: boolean
  /** Its text in the history (recorded-text.ts). */
  readonly recorded: string
}

/** Faults that stop their hosts. They end when the hosts start again. */
const STOPS: ReadonlySet<FaultKind> = new Set([
  'crash',
  'outage',
  'restart',
  'replace-disk',
  'replace-log-dir',
  'replace-voter',
])

const isStop = ({ fault: { action } }: Injection): boolean => STOPS.has(action.kind)

interface Injected extends Injection {
  /** Hosts that the fault has stopped and that have not started since. */
  readonly down: Set<string>
  /** Undefined: it has not ended, or has nothing to end. */
  end: Micros | undefined
}

export class InjectedFaults {
  private readonly all: Injected[] = []

  add(injection: Injection): void {
    this.all.push({ ...injection, down: new Set(isStop(injection) ? injection.hosts : []), end: undefined })
  }

  /** What the faults were to do, as planned. */
  get actions(): FaultAction[] {
    return this.all.map(({ fault: { action } }) => action)
  }

  /** When each fault fired, by its id. */
  get times(): (readonly [id: number, time: Micros])[] {
    return this.all.map(({ fault, time }) => [fault.id, time])
  }

  hostsOf(id: number | undefined): readonly string[] {
    return this.all.find(({ fault }) => fault.id === id)?.hosts ?? []
  }

  /** A host that was down starts. */
  started(host: string, time: Micros): void {
    for (const injected of this.all) if (injected.down.delete(host) && injected.down.size === 0) injected.end = time
  }

  /** The trial undoes the fault with this id. */
  ended(id: number, time: Micros): void {
    const injected = this.all.find(({ fault }) => fault.id === id)
    if (injected !== undefined && !isStop(injected)) injected.end = time
  }

  list(): FiredFault[] {
    const faults = this.all.map(({ fault }) => fault)
    const holds = faults.map(fault => holdOf(fault, faults))
    return this.all.map((injected, index) => {
      const { fault, cause, name, hosts, involved } = injected
      const happened = { ...fault, action: asHappened(injected) }
      const isPermanent = isGone(injected)
      const effect = effectOf(injected)
      const hold = holds[index]
      return {
        id: fault.id,
        ...(hold === undefined
          ? { text: describeInjected(happened, cause, { name, isPermanent }), effect }
          : describeAimed(fault, hold, effect)),
        ...(holds.some(one => one === fault) && { isHold: true as const }),
        hosts,
        ...(involved && { involved }),
        ...settingOf(fault.action),
      }
    })
  }

  /** What reports say of a fault instead of its text in the history. `time`: when it fired, if known. */
  readonly wordsFor = (recorded: string, time: Micros | undefined): string | undefined => {
    const same = this.all.filter(injected => injected.recorded === recorded)
    const injected = same.find(one => one.time === time) ?? same.at(-1)
    return injected && effectOf(injected)
  }
}

/** A host that should have stayed down permanently may be needed again at the end. */
const isGone = ({ isPermanent, end }: Injected): boolean => isPermanent && end === undefined

function effectOf(injected: Injected): string {
  const { when } = injected.fault
  const point = 'on' in when && when.on.kind === 'injection-point' ? when.on.name : undefined
  return describeAction(asHappened(injected), { affected: injected.name, isPermanent: isGone(injected), point })
}

function settingOf(action: FaultAction): Pick<FiredFault, 'setting'> {
  if (action.kind === 'alter-config') return { setting: { name: action.name, of: action.topic } }
  return action.kind === 'alter-client-quota' && action.clientId !== null
    ? { setting: { name: action.name, of: action.clientId } }
    : {}
}

function asHappened({ fault: { action }, time, end }: Injected): Fault['action'] {
  return end === undefined || !('durationUs' in action) ? action : { ...action, durationUs: end - time }
}
