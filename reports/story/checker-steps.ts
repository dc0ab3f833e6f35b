/** The steps of a finding, each with its time, its event in the timeline and its operation in the history. */
import type { ExplanationStep, Finding } from '../../checkers/contract.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { ColumnarTrace } from '../../src/trace/columnar-trace.ts'
import type { Timeline, TimelineEvent } from '../../src/trace/timeline/timeline.ts'
import { eventsAt } from './events-at.ts'
import { hasName } from '../../src/trace/timeline/causes.ts'
import type { StoryStep } from './story.ts'

export interface FindingRun {
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly history: readonly Operation[]
}

export function checkerSteps(finding: Finding | undefined, run: FindingRun): StoryStep[] {
  const { timeline, history } = run
  return (finding?.steps ?? []).map(step => {
    const { text, operation } = step
    const done = operation === undefined ? undefined : operationOf(step, history)
    const time = step.time ?? done?.time ?? null
    const event = time === null ? null : eventOf(step, time, run)
    const source = done?.['source'] ?? (event === null ? null : timeline.events[event]!.source)
    return {
      ...(step.fact ?? { code: 'checker' }),
      text,
      time,
      event,
      operation: operation ?? null,
      source: typeof source === 'string' ? source : null,
      // The story places a cause by its time, like the steps that it adds itself.
      isAdded: step.isCause === true,
    }
  })
}

function operationOf({ operation, isReturn }: ExplanationStep, history: readonly Operation[]): Operation | undefined {
  const named = history[operation!]
  if (isReturn !== true || named?.type !== 'invoke') return named
  return history.find(({ index, process }) => index > named.index && process === named.process) ?? named
}

/**
 * Finds the event of the timeline that belongs to a step. A step may name the kind and the host of its event. Not every
 * kind is in the timeline: if this one is not, another event of the host at that time stands for it, because it has the
 * same cause. If the step names no event, or its host has none at that time, all events of that time are candidates.
 *
 * Of several candidates, the event with most names in common with the text is chosen. If none has any, the result is
 * the first candidate on the named host, or null if there is none.
 */
function eventOf({ text, event }: ExplanationStep, time: number, { timeline, trace }: FindingRun): number | null {
  const { events } = timeline
  const all = eventsAt(events, time)
  const onHost = all.filter(index => event !== undefined && events[index]!.host === event.host)
  const named = onHost.filter(index => {
    const traced = trace.at(events[index]!.row)
    return traced.type === 'observation' && traced.event.kind === event?.kind
  })
  const candidates = [named, onHost].find(({ length }) => length > 0)
  return closest(candidates ?? all, text, events, event?.host) ?? candidates?.[0] ?? null
}

function closest(
  indices: readonly number[],
  text: string,
  events: readonly TimelineEvent[],
  ownHost: string | undefined,
): number | null {
  let best: number | null = null
  let most = 0
  for (const index of indices) {
    const shared = sharedNames(events[index]!, text, ownHost)
    if (shared > most) [best, most] = [index, shared]
  }
  return best
}

function sharedNames({ host, about, weight }: TimelineEvent, text: string, ownHost: string | undefined): number {
  // Steps about a controller often leave out the name of its host.
  if (!hasName(text, host) && !(host === ownHost && host.startsWith('controller'))) return 0
  return 10 + about.filter(name => hasName(text, name)).length * 4 + weight
}
