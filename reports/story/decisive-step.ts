/** Marks the step of a story at which the harm becomes final. Later steps only show it. */
import type { Operation } from '../../src/history/operation.ts'
import type { Timeline } from '../../src/trace/timeline/timeline.ts'
import type { StoryStep } from './story.ts'
import { isHarness } from './telling-events.ts'

/** What a user's code did or suffered. Reads, commits and lines of the log only surround these. */
const HARMS: ReadonlySet<StoryStep['code']> = new Set([
  'cause',
  'overtaken',
  'process-ended',
  'query-failed',
  'record-lost',
  'record-missed',
  'record-removed',
  'request',
  'written',
])

/** Until its offset is committed, a record whose work has failed can still come again. */
const isHarm = (step: StoryStep): boolean => HARMS.has(step.code) || 'leavesUndone' in step

interface Run {
  readonly timeline: Timeline
  readonly history: readonly Operation[]
  readonly isOfUser: boolean
}

export function withDecisiveStep(steps: readonly StoryStep[], { timeline, history, isOfUser }: Run): StoryStep[] {
  if (steps.some(({ isDecisive }) => isDecisive)) return [...steps]
  const readFrom = history.find(operation => operation['drain'] === true)?.time ?? Infinity
  // The last step of a checker may only sum up what the logs hold at the end.
  const last = steps.findLast(({ isAdded }) => !isAdded)
  const isFinalRead = (step: StoryStep): boolean =>
    step.code === 'final-read' ||
    isHarness(step.host ?? timeline.events[step.event ?? -1]?.host ?? '') ||
    (step === last && step.code === 'checker' && step.event === null && step.time! >= readFrom)
  const timed = steps.filter(({ time }) => time !== null)
  const earlier = timed.filter(step => !isFinalRead(step))
  const decisive =
    (isOfUser ? earlier.findLast(isHarm) : undefined) ??
    earlier.findLast(({ code }) => code !== 'event' && code !== 'fault' && code !== 'sent') ??
    timed.at(-1)
  return steps.map(step => (step === decisive ? { ...step, isDecisive: true } : step))
}
