/** The faults of a run, each with its hosts and the time that it lasted. */
import type { ObservationOf } from '../../env/observation.ts'
import type { InjectedFault } from '../words/known-names.ts'
import type { FaultSpan } from './timeline.ts'

export class Faults {
  readonly spans: { -readonly [K in keyof FaultSpan]: FaultSpan[K] }[] = []
  private readonly injected: ReadonlyMap<number, InjectedFault>

  constructor(injected: readonly InjectedFault[]) {
    this.injected = new Map(injected.map(fault => [fault.id, fault]))
  }

  /** The first host that the fault hit; empty: none. */
  hostOf(id: number): string {
    return this.injected.get(id)?.hosts[0] ?? ''
  }

  observe({ phase, id, fault: kind, text }: ObservationOf<'fault'>, time: number): void {
    if (phase === 'start') {
      const { hosts = [], effect = text } = this.injected.get(id) ?? {}
      this.spans.push({ id, kind, text: effect, hosts, from: time, to: null })
      return
    }
    const span = this.spans.findLast(each => each.id === id)
    if (span !== undefined) span.to = time
  }
}
