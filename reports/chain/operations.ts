/** Lists the operations of a property suite, each with the events at which it began and ended. */
import { masked } from '../../src/base/secrets/secrets.ts'
import type { Json, Operation } from '../../src/history/operation.ts'
import { shownWithin } from '../trace/words/phrases.ts'
import { valueText } from '../page/value-text.ts'
import type { FindingRun } from '../story/checker-steps.ts'
import { type EventOfProcess, observedEvents, isSameProcess } from '../story/observed-events.ts'

export interface SuiteOperation {
  readonly invoked: Operation
  /** Undefined if the operation never ended, or if its process died. */
  readonly completed: Operation | undefined
  readonly begin: EventOfProcess
  /** The event of its completion. */
  readonly end: EventOfProcess | undefined
  /** The index of the event from which on it no longer runs: its completion, or the end of its process. */
  readonly until: number
}

/** Returns the operations in the order of their invocations. */
export function operationsIn({ timeline, trace, history }: FindingRun): SuiteOperation[] {
  const recorded = observedEvents('operation-recorded', 'call', timeline, trace)
  const ends = new Map(recorded.flatMap(one => (one.data.type === 'invoke' ? [] : [[one.data.invocation, one]])))
  const stops = observedEvents('process-stopped', 'stopped', timeline, trace)
  return recorded.flatMap(begin => {
    const invoked = history[begin.data.invocation]
    if (begin.data.type !== 'invoke' || invoked === undefined) return []
    const end = ends.get(invoked.index)
    const completed = end && completionOf(invoked, history)
    const until = (end ?? stops.find(stop => isSameProcess(stop, begin)))?.index ?? Infinity
    return { invoked, completed, begin, end, until }
  })
}

function completionOf({ index, process }: Operation, history: FindingRun['history']): Operation | undefined {
  for (let at = index + 1; at < history.length; at++) if (history[at]!.process === process) return history[at]
  return undefined
}

const LONGEST = 100

export const shown = (value: Json | undefined): string => shownWithin(JSON.stringify(masked(value ?? null)), LONGEST)

/** Returns a name such as `add 1`. A read of a key has null instead of its result. */
export function nameOfOperation({
  invoked: { f, value },
}: {
  invoked: Pick<SuiteOperation['invoked'], 'f' | 'value'>
}): string {
  const given = Array.isArray(value) && value.length === 2 && value[1] === null ? (value[0] as Json) : value
  return shownWithin(given === null ? f : `${f} ${valueText(masked(given))}`, LONGEST)
}
