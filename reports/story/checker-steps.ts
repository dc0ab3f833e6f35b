/** Turns a checker's explanation into story steps, and links each to its timeline event and its history operation. */
import type { ExplanationStep, Finding } from '../../checkers/contract.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { faultBegunIn } from '../trace/timeline/event-codes.ts'
import type { Timeline, TimelineEvent } from '../trace/timeline/timeline.ts'
import { eventsAt } from './events-at.ts'
import { namesInFinding } from './finding-fields.ts'
import type { StoryStep } from './story.ts'

/** A run's events, its full trace, and the Jepsen-style history of client operations. */
export interface FindingRun {
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly history: readonly Operation[]
}

export function checkerStorySteps(finding: Finding | undefined, run: FindingRun): StoryStep[] {
  const { timeline, history } = run
  if (finding === undefined) return []
  const names = namesInFinding(finding)
  return finding.steps.flatMap(step => {
    const { text, operation, about } = step
    const historyEntry = operation === undefined ? undefined : operationOf(step, history)
    // An operation that a crash has ended has no completion in the history.
    const crash =
      step.isReturn && historyEntry?.type === 'invoke'
        ? timeline.events.find(
            event => event.kind === 'stopped' && event.host === historyEntry.node && event.time >= historyEntry.time,
          )
        : undefined
    const time = step.time ?? crash?.time ?? historyEntry?.time ?? null
    const host = step.event?.host ?? historyEntry?.node
    // A history checker's step has no time of its own. It refers to an operation that a script has recorded.
    const isRecorded = finding.historyChecker !== undefined && step.time === undefined
    let event: number | null = null
    if (isRecorded) event = historyEntry === undefined ? null : eventOfRecorded(historyEntry, run)
    else if (time !== null) event = eventOf(step, { time, host, names: about ?? names }, run)
    // The history also lists the delays that only serve to time another fault. The timeline does not count them as
    // faults.
    if (step.fact?.code === 'fault' && event !== null && timeline.events[event]!.kind !== 'fault') return []
    const source = historyEntry?.['source'] ?? (event === null ? null : timeline.events[event]!.source)
    return {
      ...(step.fact ?? { code: 'checker' }),
      text,
      ...(host !== undefined && { host }),
      ...(about && { about }),
      time,
      event,
      operation: operation ?? null,
      source: typeof source === 'string' ? source : null,
      // A step about a known issue that caused the finding is sorted by its time, like an added step.
      isAdded: step.isCause === true,
    }
  })
}

/** Returns the history entry of a step. For a step about a return, that is the completion, if there is one. */
function operationOf({ operation, isReturn }: ExplanationStep, history: readonly Operation[]): Operation | undefined {
  const entry = history[operation!]
  if (isReturn !== true || entry?.type !== 'invoke') return entry
  return history.find(({ index, process }) => index > entry.index && process === entry.process) ?? entry
}

/** Finds the event of an operation of `context.record`. Other events at the same time belong to other source lines. */
function eventOfRecorded(historyEntry: Operation, { timeline: { events }, trace, history }: FindingRun): number | null {
  const invoked = history.findLast(
    ({ index, process, type }) => index <= historyEntry.index && process === historyEntry.process && type === 'invoke',
  )
  const found = eventsAt(events, historyEntry.time).find(index => {
    const traced = trace.at(events[index]!.row)
    if (traced.type !== 'observation' || traced.event.kind !== 'operation-recorded') return false
    return traced.event.invocation === invoked?.index && traced.event.type === historyEntry.type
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
  // One name in common outranks any weight, which is at most 3.
  const score = ({ about, weight }: TimelineEvent): number =>
    about.filter(name => names.includes(name)).length * 4 + weight
  return (ofKind.length > 0 ? ofKind : onHost).sort((a, b) => score(events[b]!) - score(events[a]!))[0] ?? null
}

/** Returns the names of all hosts, partitions, groups and the like that a finding or one of its steps is about. */
export function namesInSteps(finding: Finding, steps: readonly StoryStep[], { events }: Timeline): ReadonlySet<string> {
  const names = new Set(namesInFinding(finding))
  for (const { host, about, event, isAdded } of steps) {
    if (host !== undefined) names.add(host)
    // The evidence says nothing about the known issue that caused the finding, but its event does.
    const fromEvent = event !== null && isAdded ? events[event]!.about : []
    for (const name of about ?? fromEvent) names.add(name)
  }
  return names
}
