/** The faults of a run, each with its hosts and the time that it lasted. */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { InjectedFault } from '../words/known-names.ts'
import { hasName } from './causes.ts'
import type { FaultSpan, TimelineEvent } from './timeline.ts'

/** A network partition is on the hosts that it cuts off, and the host at which it was aimed need not be among them. */
const hostsOf = (kind: string, { hosts, involved = [] }: InjectedFault) =>
  kind === 'partition' && involved.length > 0
    ? { hosts: involved, involved: hosts.filter(host => !involved.includes(host)) }
    : { hosts, involved }

export class Faults {
  readonly spans: { -readonly [K in keyof FaultSpan]: FaultSpan[K] }[] = []
  private readonly injected: ReadonlyMap<number, InjectedFault>

  constructor(injected: readonly InjectedFault[]) {
    this.injected = new Map(injected.map(fault => [fault.id, fault]))
  }

  /** The first host that the fault hit; empty: none. */
  hostOf(id: number): string {
    return (this.spans.findLast(span => span.id === id) ?? this.injected.get(id))?.hosts[0] ?? ''
  }

  /** The start or end of a fault with all hosts that it concerns. A hold is only a detail of the fault that it aims. */
  complete(id: number, event: TimelineEvent): TimelineEvent {
    const { hosts = [], involved = [] } = this.spans.findLast(span => span.id === id) ?? {}
    const { isHold } = this.injected.get(id) ?? {}
    return { ...event, involved: [...hosts, ...involved], ...(isHold && { kind: 'note', weight: 0 }) }
  }

  observe({ phase, id, fault: kind, text }: ObservationOf<'fault'>, time: number, known: ReadonlySet<string>): void {
    if (phase === 'start') {
      // The recording of a real process has only a text for a connection that was reset, with the names of both ends.
      const fault = this.injected.get(id) ?? { id, hosts: [], involved: [...known].filter(host => hasName(text, host)) }
      const { effect = text, setting, isHold } = fault
      const { hosts, involved } = hostsOf(kind, fault)
      const optional = { ...(setting && { setting }), ...(isHold && { isHold }) }
      this.spans.push({ id, kind, text: effect, hosts, involved, from: time, to: null, ...optional })
      return
    }
    const span = this.spans.findLast(each => each.id === id)
    if (span !== undefined) span.to = time
  }
}
