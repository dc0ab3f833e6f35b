/** Turns a checker's explanation into story steps, and links each to its timeline event and its history operation. */
import type { ExplanationStep, Finding } from '../../checkers/contract.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { faultBegunIn } from '../trace/timeline/event-codes.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { eventsAt } from './events-at.ts'
import { namesInFinding } from './finding-fields.ts'
import type { StoryStep } from './story.ts'

export interface FindingRun {
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly history: readonly Operation[]
}

export function checkerSteps(finding: Finding | undefined, run: FindingRun): StoryStep[] {
  const { timeline, history } = run
  if (finding === undefined) return []
  const names = namesInFinding(finding)
  return finding.steps.flatMap(step => {
    const { text, operation, about } = step
    const done = operation === undefined ? undefined : operationOf(step, history)
    // An operation that a crash has ended has no completion in the history.
    const crash =
      step.isReturn && done?.type === 'invoke'
        ? timeline.events.find(one => one.kind === 'stopped' && one.host === done.node && one.time >= done.time)
        : undefined
    const time = step.time ?? crash?.time ?? done?.time ?? null
    const host = step.event?.host ?? done?.node
    const isRecorded = finding.historyChecker !== undefined && step.time === undefined
    let event: number | null = null
    if (isRecorded) event = done === undefined ? null : eventOfRecorded(done, run)
    else if (time !== null) event = eventOf(step, { time, host, names: about ?? names }, run)
    // The history also lists the delays that only serve to time another fault. The timeline does not count them as
    // faults.
    if (step.fact?.code === 'fault' && event !== null && timeline.events[event]!.kind !== 'fault') return []
    const source = done?.['source'] ?? (event === null ? null : timeline.events[event]!.source)
    return {
      ...(step.fact ?? { code: 'checker' }),
      text,
      ...(host !== undefined && { host }),
      ...(about && { about }),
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

/** Finds the event of an operation of `context.record`. Other events at the same time belong to other source lines. */
function eventOfRecorded(done: Operation, { timeline: { events }, trace, history }: FindingRun): number | null {
  const invoked = history.findLast(
    ({ index, process, type }) => index <= done.index && process === done.process && type === 'invoke',
  )
  const found = eventsAt(events, done.time).find(index => {
    const traced = trace.at(events[index]!.row)
    if (traced.type !== 'observation' || traced.event.kind !== 'operation-recorded') return false
    return traced.event.invocation === invoked?.index && traced.event.type === done.type
  })
  return found ?? null
}

interface WantedEvent {
  readonly time: number
  readonly host: string | undefined
  readonly names: readonly string[]
}

/**
 * Finds the event of the timeline that belongs to a step. A step may name the kind of its event. Not every kind is in
 * the timeline: if this one is not, another event of the host at that time stands for it, because it has the same
 * cause. Of several candidates, the event that has most names in common with the step is chosen.
 */
function eventOf(
  { event, fact }: ExplanationStep,
  { time, host, names }: WantedEvent,
  { timeline: { events } }: FindingRun,
): number | null {
  const all = eventsAt(events, time)
  if (fact?.code === 'fault') return all.find(index => faultBegunIn(events[index]!) === fact.id) ?? null
  const onHost = all.filter(index => events[index]!.host === host && events[index]!.code !== 'operation-recorded')
  const ofKind = onHost.filter(index => events[index]!.code === event?.kind)
  const score = ({ about, weight }: TimelineEvent): number =>
    about.filter(name => names.includes(name)).length * 4 + weight
  return (ofKind.length > 0 ? ofKind : onHost).sort((a, b) => score(events[b]!) - score(events[a]!))[0] ?? null
}

/** The names of everything that a finding or one of its steps is about. */
export function namesInSteps(finding: Finding, steps: readonly StoryStep[], { events }: Timeline): ReadonlySet<string> {
  const ofSteps = steps.flatMap(({ host, about, event, isAdded }) => [
    ...(host === undefined ? [] : [host]),
    // The evidence says nothing about the known issue that caused the finding, but its event does.
    ...(about ?? (event === null || !isAdded ? [] : events[event]!.about)),
  ])
  return new Set([...namesInFinding(finding), ...ofSteps])
}
