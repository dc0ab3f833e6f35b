/**
 * Marks the decisive step of a story: the step that the cause names, or else the step that makes the failure
 * inevitable.
 */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import type { StoryStep } from './story.ts'
import { isHarness } from './host-names.ts'

/** The kinds of step that can do the damage. Reads, commits and log lines usually only give context. */
const HARMFUL_CODES: ReadonlySet<StoryStep['code']> = new Set([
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

/** The commit of an unprocessed record counts too, because the record could have been redelivered until then. */
const isHarmful = (step: StoryStep): boolean => HARMFUL_CODES.has(step.code) || 'leavesUndone' in step

const isRepeat = (step: StoryStep): boolean => 'isRepeat' in step && step.isRepeat === true

interface Run {
  readonly timeline: Timeline
  readonly history: readonly Operation[]
  readonly isUserFinding: boolean
  readonly cause?: Cause | undefined
}

/**
 * Finds the step at the cause's source line. Real processes and auto-commits have no line, and are matched by offset.
 */
function stepOfCause({ source, evidence }: Cause, steps: readonly StoryStep[]): StoryStep | undefined {
  const { partition, committed } = evidence
  const isCommit = ({ code }: StoryStep): boolean => code === 'committed' || code === 'commit-requested'
  return (
    steps.findLast(step => step.source === source && (isHarmful(step) || isCommit(step))) ??
    steps.find(step => step.code === 'committed' && step.partition === partition && step.offset === committed)
  )
}

/**
 * Marks one step as decisive, unless the story already has one. The harness's final reads only reveal the failure, so
 * they are chosen only if nothing else has a time.
 */
export function withDecisiveStep(
  steps: readonly StoryStep[],
  { timeline, history, isUserFinding, cause }: Run,
): StoryStep[] {
  if (steps.some(({ isDecisive }) => isDecisive)) return [...steps]
  const drainStart = history.find(operation => operation['drain'] === true)?.time ?? Infinity
  // The last step of a checker may only sum up what the logs hold at the end.
  const lastCheckerStep = steps.findLast(({ isAdded }) => !isAdded)
  const isFinalRead = (step: StoryStep): boolean =>
    step.code === 'final-read' ||
    isHarness(step.host ?? timeline.events[step.event ?? -1]?.host ?? '') ||
    (step === lastCheckerStep && step.code === 'checker' && step.event === null && step.time! >= drainStart)
  const timed = steps.filter(({ time }) => time !== null)
  const candidates = timed.filter(step => !isFinalRead(step))
  const stallWithoutCause = candidates.some(({ code }) => code === 'cause')
    ? undefined
    : candidates.find(({ code }) => code === 'waiting')
  const userMistake = isUserFinding ? (candidates.findLast(isHarmful) ?? candidates.findLast(isRepeat)) : undefined
  const lastSpecific = candidates.findLast(({ code }) => code !== 'event' && code !== 'fault' && code !== 'sent')
  const decisive =
    (cause && stepOfCause(cause, candidates)) ?? stallWithoutCause ?? userMistake ?? lastSpecific ?? timed.at(-1)
  return steps.map(step => (step === decisive ? { ...step, isDecisive: true } : step))
}
