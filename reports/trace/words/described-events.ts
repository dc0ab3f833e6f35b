/** The events of a run in words, as `trial trace` selects and prints them, and as a run folder keeps them. */
import type { ColumnarTrace, TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Micros } from '../../../src/base/time.ts'
import { describeEvent, hostOf, hostsOf } from './describe-event.ts'
import type { EventWords } from './event-words.ts'
import { type InjectedFault, namesOf } from './known-names.ts'

export interface DescribedEvent extends EventWords {
  readonly time: Micros
  readonly host: string
  /** The line of the user's code. */
  readonly source?: string
  /** Its number in the trace. */
  readonly row: number
  /** All hosts that it concerns. */
  readonly hosts: readonly string[]
  readonly isMessage?: true
}

/** @param withMessages false leaves out requests and responses, which are most of a trace */
export function* describedEvents(
  trace: ColumnarTrace,
  faults: readonly InjectedFault[],
  withMessages: boolean,
): Generator<DescribedEvent> {
  const names = namesOf(trace, faults)
  for (let row = 0; row < trace.length; row++) {
    const event = trace.at(row)
    const isMessage = event.type === 'frame'
    const words = isMessage && !withMessages ? undefined : describeEvent(event, names)
    if (words === undefined) continue
    const source = lineOf(event)
    const place = { ...(source && { source }), row, hosts: hostsOf(event, names), ...(isMessage && { isMessage }) }
    yield { time: event.time, host: hostOf(event), ...words, ...place }
  }
}

const lineOf = (event: TraceEvent): string | null | undefined =>
  event.type === 'observation' && 'source' in event.event ? event.event.source : undefined
