/**
 * Builds the story of a failure. That of a user's code comes from `user-story.ts`. That of Kafka itself is a short list:
 * the checker's steps, what became of the record, the faults, and the most relevant events while there is room.
 * `story.ts` defines the terms.
 */
import type { Finding } from '../../checkers/contract.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { Plan } from '../../src/plan/plan.ts'
import type { Element } from '../../src/plan/shrink/elements.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { suiteQuestion } from '../chain/suite-question.ts'
import { checkerStorySteps, namesInSteps } from './checker-steps.ts'
import { withFaultsInOrder } from './fault-details.ts'
import { faultStorySteps } from './fault-steps.ts'
import { expiredStateStorySteps } from './cluster/expired-state.ts'
import { programsOf, withProgram, isHarness } from './host-names.ts'
import type { SentInput } from './input-steps.ts'
import { leaderChangeStorySteps } from './cluster/leader-changes.ts'
import { withStateChanges } from './cluster/mechanism.ts'
import { monitorStory } from './cluster/monitor-steps.ts'
import { withOutputs, withSkippedInput } from './output-steps.ts'
import { findRemoved, type RecordRemovals, removedRecordStorySteps } from './cluster/removed-record.ts'
import { sequenceResetStorySteps } from './cluster/sequence-reset.ts'
import { sentRecordStorySteps } from './cluster/sent-record.ts'
import { sortSteps, isNotCoveredBy, type StoryStep, withoutRepeats } from './story.ts'
import { relevantEventStorySteps } from './relevant-events.ts'
import { violationOf } from './cluster/violation.ts'
import { buggifyStorySteps } from './cluster/buggify-steps.ts'
import { callEvidenceOf } from '../../checkers/evidence/evidence.ts'
import { userStory } from './user-story.ts'
import type { FirstDifference } from './service/first-difference.ts'
import type { FoundCause } from '../causes/detector.ts'
import type { ServiceRun } from './service/service-run.ts'

export interface StoryInput {
  readonly plan: Plan
  readonly finding: Finding | undefined
  /** All findings of the run. */
  readonly findings?: readonly Finding[]
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  readonly history: readonly Operation[]
  /** Whether the workload is built in, and so has no check written by a user. */
  readonly isShipped?: boolean
  /** The causes that the report names, with the events that prove them. */
  readonly causes?: readonly FoundCause[]
  /** The first difference from the reference run. */
  readonly difference?: FirstDifference | undefined
  /** Whether the plan is shrunk or is a scenario. The story then shows each of its faults. */
  readonly isMinimal?: boolean
  /** The elements of the plan without which a run has passed. */
  readonly needed?: readonly Element[]
  /** The records and requests that the trial sent to the user's code. */
  readonly inputs?: readonly SentInput[]
}

/** A draft is filled with events of the run until it has this many steps. */
const MAX_STEPS = 7
/** These steps say where a record was written. */
const WRITE_CODES: ReadonlySet<StoryStep['code']> = new Set(['appended', 'output-written'])
/** Events up to this long before the first step may have led to it. */
const LOOKBACK_US = 1_500_000

export type StoryRun = StoryInput & ServiceRun & { readonly finding: Finding }

export function buildStory(input: StoryInput): StoryStep[] {
  const { plan, finding, isShipped = false } = input
  if (finding === undefined) return []
  const run = {
    ...input,
    finding,
    nameOf: hostNamer(plan),
    programs: programsOf(plan),
    isReal: plan.served !== undefined,
  }
  const question = suiteQuestion(run)
  // The findings of a user's own check have the workload's name in `checker`.
  const isOfUser = (finding.checker === plan.workload && !isShipped) || callEvidenceOf(finding) !== undefined
  if (isOfUser || question !== undefined) return withFaultsInOrder(userStory(question, run), run)
  const violation = violationOf(finding)
  const draft = violation === undefined ? draftStory(run) : monitorStory(draftStory(run), violation, run)
  const steps = withDecisiveStep(sortSteps(withoutRepeats(draft)), run)
  const faults = [faultStorySteps, buggifyStorySteps].flatMap(stepsOf => stepsOf(finding, { ...run, story: steps }))
  return withDecisiveStep(withFaultsInOrder(sortSteps(withoutRepeats([...steps, ...faults])), run), run)
}

/** Drafts a story from the checker's steps, the steps about the record, the faults and the most relevant events. */
function draftStory(run: StoryRun): StoryStep[] {
  const { finding, timeline, trace, history, nameOf } = run
  const explanation = withSkippedInput(withoutLateCauses(checkerStorySteps(finding, run)), finding, run)
  const fromChecker = withOutputs(explanation, history, finding.anomaly === 'duplicate-output')
  const names = namesInSteps(finding, explanation, timeline)
  const isNamed = (name: string): boolean => names.has(name)

  // The brokers' logs show when the record was lost, removed or duplicated.
  const removed = findRemoved(finding, timeline, trace)
  const recordSteps =
    removed === undefined ? sentRecordStorySteps(finding, timeline, trace) : removedRecordStorySteps(removed, timeline)
  const decidedAt = recordSteps.find(({ isDecisive }) => isDecisive)?.time ?? Infinity
  const expired = expiredStateStorySteps(finding, isNamed, timeline, trace).filter(
    ({ time }) => (time ?? 0) <= decidedAt,
  )
  const brokerSteps = [...recordSteps, ...expired]
  const sequenceResets = sequenceResetStorySteps(finding, isNamed, timeline, trace)

  const merged = mergeSteps(withoutGapStep(fromChecker, removed, timeline), brokerSteps)
  const main = withStateChanges([...merged, ...leaderChangeStorySteps(finding, merged, timeline)], run)
  const faults = faultStorySteps(finding, { ...run, story: main })
  const steps = [...withoutSurplusReads(main, MAX_STEPS - faults.length), ...faults, ...sequenceResets]

  // These steps say what became of a record, and must not displace the events that say why.
  const writes = [...brokerSteps, ...fromChecker].filter(({ code }) => WRITE_CODES.has(code))
  const eventSteps = relevantEventStorySteps(timeline, {
    ...periodOf(steps, timeline),
    count: Math.max(0, MAX_STEPS + sequenceResets.length + writes.length - steps.length),
    partition: violationOf(finding)?.partition ?? finding.key ?? null,
    isNamed,
    nameOf,
    existingSteps: steps,
  })
  return sortSteps([...steps, ...eventSteps])
}

/**
 * Marks one step as decisive, unless the story already has one. The harness's final reads only reveal the failure, so
 * they are chosen only if nothing else has a time.
 */
function withDecisiveStep(steps: StoryStep[], { timeline, history }: StoryRun): StoryStep[] {
  if (steps.some(({ isDecisive }) => isDecisive)) return steps
  const drainStart = history.find(operation => operation['drain'] === true)?.time ?? Infinity
  // The last step of a checker may only sum up what the logs hold at the end.
  const lastCheckerStep = steps.findLast(({ isAdded }) => !isAdded)
  const isFinalRead = (step: StoryStep): boolean =>
    step.code === 'final-read' ||
    isHarness(step.host ?? timeline.events[step.event ?? -1]?.host ?? '') ||
    (step === lastCheckerStep && step.code === 'checker' && step.event === null && step.time! >= drainStart)
  const timed = steps.filter(({ time }) => time !== null)
  const decisive =
    timed.findLast(step => !isFinalRead(step) && !['event', 'fault', 'sent'].includes(step.code)) ?? timed.at(-1)
  return steps.map(step => (step === decisive ? { ...step, isDecisive: true } : step))
}

/** Returns the period in which events may explain the steps. It ends at the decisive step, if there is one. */
function periodOf(steps: readonly StoryStep[], { end }: Timeline): { from: number; to: number } {
  const times = timesOf(steps)
  if (times.length === 0) return { from: 0, to: end }
  const to = steps.find(({ isDecisive }) => isDecisive)?.time ?? Math.max(...times)
  return { from: Math.min(...times) - LOOKBACK_US, to }
}

/** Merges two lists of steps. If both describe the same event, the checker's step is kept. */
function mergeSteps(fromChecker: readonly StoryStep[], added: readonly StoryStep[]): StoryStep[] {
  const decisive = added.find(({ isDecisive }) => isDecisive)?.event ?? -1
  const same = fromChecker.find(({ event }) => event === decisive)
  return [
    ...fromChecker.map((step): StoryStep => (step === same ? { ...step, isDecisive: true } : step)),
    ...added.filter(isNotCoveredBy(fromChecker)),
  ]
}

/** Drops occurrences of a known issue that come after the failure, because they cannot have caused it. */
function withoutLateCauses(steps: readonly StoryStep[]): StoryStep[] {
  const end = Math.max(...timesOf(steps.filter(({ isAdded }) => !isAdded)))
  const inTime = steps.filter(({ isAdded, time }) => !isAdded || time === null || time <= end)
  return inTime.some(({ isAdded }) => isAdded) ? inTime : [...steps]
}

/**
 * Drops the checker's "never gets ..." step for the replica that copied the log too late to get the removed record.
 * That step names the first gap in the replica's log, which may be another record. `removedRecordStorySteps` names the
 * right one.
 */
function withoutGapStep(
  fromChecker: readonly StoryStep[],
  removed: RecordRemovals | undefined,
  { events }: Timeline,
): readonly StoryStep[] {
  const host = removed?.late?.host
  if (host === undefined) return fromChecker
  return fromChecker.filter(
    ({ event }) => event === null || events[event]!.host !== host || events[event]!.code !== 'copied-past-gap',
  )
}

const timesOf = (steps: readonly StoryStep[]): number[] => steps.flatMap(({ time }) => (time === null ? [] : [time]))

/** Returns a function that names a host as findings do, such as `client-4 (billing)`. */
export function hostNamer(plan: Plan): (host: string) => string {
  const programs = programsOf(plan)
  return host => withProgram(host, programs.get(host))
}

/**
 * Every trial ends with a client that reads everything. Where there is no room for all steps, the last of its reads is
 * enough to show what is missing.
 */
function withoutSurplusReads(steps: readonly StoryStep[], count: number): StoryStep[] {
  const reads = steps.filter(step => step.code === 'read' && step.client === 'client-drain').slice(0, -1)
  const surplus = new Set(reads.slice(0, Math.max(0, steps.length - count)))
  return steps.filter(step => !surplus.has(step))
}
