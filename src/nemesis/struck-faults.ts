/**
 * The faults that have struck, in words. A fault may end before its planned time: the trial ends all faults before it
 * reads everything back, and the end of another fault may start the same host again. The words here say how long the
 * fault has lasted in this run.
 */
import type { Micros } from '../base/time.ts'
import { describeAction, describeStruck } from './describe-fault.ts'
import type { Fault, FaultAction, FaultKind } from './fault.ts'
import type { Cause } from './target.ts'

export interface FiredFault {
  readonly id: number
  /** One sentence: the event that set the fault off, and its effect. */
  readonly text: string
  /** Its effect alone. */
  readonly effect: string
  readonly hosts: readonly string[]
}

export interface Strike {
  readonly fault: Fault
  readonly cause: Cause | undefined
  readonly time: Micros
  readonly hosts: readonly string[]
  /** Name of the struck part. */
  readonly name: string
  readonly isForGood: boolean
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

const isStop = ({ fault: { action } }: Strike): boolean => STOPS.has(action.kind)

interface Struck extends Strike {
  /** Hosts that the fault has stopped and that have not started since. */
  readonly down: Set<string>
  /** Undefined: it has not ended, or has nothing to end. */
  end: Micros | undefined
}

export class StruckFaults {
  private readonly all: Struck[] = []

  add(strike: Strike): void {
    this.all.push({ ...strike, down: new Set(isStop(strike) ? strike.hosts : []), end: undefined })
  }

  /** What the faults were to do, as planned. */
  get actions(): FaultAction[] {
    return this.all.map(({ fault: { action } }) => action)
  }

  /** When each fault struck, by its id. */
  get times(): (readonly [id: number, time: Micros])[] {
    return this.all.map(({ fault, time }) => [fault.id, time])
  }

  hostsOf(id: number | undefined): readonly string[] {
    return this.all.find(({ fault }) => fault.id === id)?.hosts ?? []
  }

  /** A host that was down starts. */
  started(host: string, time: Micros): void {
    for (const struck of this.all) if (struck.down.delete(host) && struck.down.size === 0) struck.end = time
  }

  /** The trial undoes the fault with this id. */
  ended(id: number, time: Micros): void {
    const struck = this.all.find(({ fault }) => fault.id === id)
    if (struck !== undefined && !isStop(struck)) struck.end = time
  }

  list(): FiredFault[] {
    return this.all.map(struck => {
      const { fault, cause, name, hosts } = struck
      const happened = { ...fault, action: asHappened(struck) }
      const isForGood = isGone(struck)
      return {
        id: fault.id,
        text: describeStruck(happened, cause, { name, isForGood }),
        effect: describeAction(happened.action, { struck: name, isForGood }),
        hosts,
      }
    })
  }

  /** What reports say of a fault instead of its text in the history. `time`: when it struck, if known. */
  readonly wordsFor = (recorded: string, time: Micros | undefined): string | undefined => {
    const same = this.all.filter(struck => struck.recorded === recorded)
    const struck = same.find(one => one.time === time) ?? same.at(-1)
    return struck && describeAction(asHappened(struck), { struck: struck.name, isForGood: isGone(struck) })
  }
}

/** A host that should have stayed down for good may be needed again at the end. */
const isGone = ({ isForGood, end }: Struck): boolean => isForGood && end === undefined

function asHappened({ fault: { action }, time, end }: Struck): Fault['action'] {
  return end === undefined || !('durationUs' in action) ? action : { ...action, durationUs: end - time }
}
