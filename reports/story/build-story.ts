/**
 * Builds the story of a failure, which is the short list of events that explain it. It drafts the story from the
 * checker's steps, and fills the gaps with events of the run while there is room. `complete-story.ts` then adds the
 * required steps. `story.ts` defines the terms.
 */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import type { Finding } from '../../checkers/contract.ts'
import { stateEvidenceOf } from '../../checkers/evidence/evidence.ts'
import type { Operation } from '../../src/history/operation.ts'
import type { Plan } from '../../src/plan/plan.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { chainOf } from '../chain/chain.ts'
import { serviceChainStorySteps } from '../chain/delivery-steps.ts'
import { suiteChainStorySteps } from '../chain/operation-steps.ts'
import { serviceQuestion } from '../chain/service-question.ts'
import { suiteQuestion } from '../chain/suite-question.ts'
import { apiCallStorySteps } from './api-call-steps.ts'
import { checkerStorySteps, namesInSteps } from './checker-steps.ts'
import { rewindStorySteps } from './client-calls.ts'
import { coordinatorStorySteps } from './coordinator-steps.ts'
import { faultStorySteps } from './fault-steps.ts'
import { userText } from './finding-fields.ts'
import { expiredStateStorySteps } from './expired-state.ts'
import { withSendOutcomes } from './send-outcomes.ts'
import { handoverStorySteps } from './handover-steps.ts'
import { programsOf, withProgram } from './host-names.ts'
import { isIrrelevantTo, withoutRedundantClientSteps } from './irrelevant-events.ts'
import type { SentInput } from './input-steps.ts'
import { leaderChangeStorySteps } from './leader-changes.ts'
import { lostMembershipStorySteps } from './lost-membership.ts'
import { monitorStory } from './monitor-steps.ts'
import { withOutputs } from './output-steps.ts'
import { withSkippingCommit } from './skipping-commit.ts'
import { Priority } from './priority.ts'
import { findRemoved, type RecordRemovals, removedRecordStorySteps } from './removed-record.ts'
import { sequenceResetStorySteps } from './sequence-reset.ts'
import { sentRecordStorySteps } from './sent-record.ts'
import { completeStory, CONTEXT_CODES, type StoryRun } from './complete-story.ts'
import { sortSteps, isNotCoveredBy, type StoryStep, withoutRepeats } from './story.ts'
import { relevantEventStorySteps } from './relevant-events.ts'
import { type RankedStep, userStorySteps, type UserStory } from './user-steps.ts'
import { violationOf } from './violation.ts'
import { waitStorySteps } from './wait-steps.ts'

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
  /** The steps that prove the causes that the report names. */
  readonly causeSteps?: readonly StoryStep[]
  /** The first of these causes. */
  readonly cause?: Cause | undefined
  /** Whether the plan is shrunk or is a scenario. The failure is then assumed to need each of its faults. */
  readonly isMinimal?: boolean
  /** The records and requests that the trial sent to the user's code. */
  readonly inputs?: readonly SentInput[]
}

/** A draft is filled with events of the run until it has this many steps. */
const MAX_STEPS = 7
const MAX_WAIT_STEPS = 6
/** These steps say where a record was written. */
const WRITE_CODES: ReadonlySet<StoryStep['code']> = new Set(['appended', 'output-written'])
/** The steps of these causes are a complete story, so they need no draft. */
const SELF_CONTAINED_CAUSES: ReadonlySet<Cause['code']> = new Set(['overwritten', 'output-before-commit', 'seeks-back'])
/** Events up to this long before the first step may have led to it. */
const LOOKBACK_US = 1_500_000

export function buildStory(input: StoryInput): StoryStep[] {
  const { plan, finding, timeline, causeSteps = [] } = input
  if (finding === undefined) return withoutRepeats(causeSteps)
  const isUserFinding = isFromUserCheck(finding, input)
  const run = { ...input, finding, isUserFinding, nameOf: hostNamer(plan), programs: programsOf(plan) }
  // A finding about recorded operations, rather than records, is explained by the causal chain of those operations.
  const question = suiteQuestion(run)
  // A cause that was derived from the causal chain already has all of the chain's steps.
  const draft = question && (causeSteps.length > 0 ? [] : suiteChainStorySteps(chainOf(question, run), run))
  const story = completeStory(draft ?? draftStory(run), run)
  // Only scripts (which have `call-begun` events) get handover steps. The causes of a service already include the
  // relevant rebalances.
  if (!isUserFinding || finding.anomaly === 'no-progress' || story.some(({ isOfKafka }) => isOfKafka)) return story
  if (!timeline.events.some(({ code }) => code === 'call-begun')) return story
  const handovers = handoverStorySteps(story, { ...run, ...periodOf(story, timeline) })
  const added = handovers.filter(isNotCoveredBy(story.filter(({ code }) => code !== 'event')))
  return completeStory([...withSkippingCommit(story, run), ...added], run)
}

/** Returns the steps that the story has in addition to those of the causes. */
function draftStory(run: StoryRun): StoryStep[] {
  const { finding, timeline, isUserFinding, causeSteps = [], cause } = run
  const calls = apiCallStorySteps(finding, run)
  if (calls !== undefined) return calls
  const rewind = rewindStorySteps(run)
  if (rewind.length > 0) return rewind
  const isStalled = finding.anomaly === 'no-progress'
  const waits =
    isUserFinding && isStalled ? waitStorySteps(run).filter(isNotCoveredBy(causeSteps)).slice(0, MAX_WAIT_STEPS) : []
  // The steps of a cause are enough here. Restarts and rebalances around a stalled record are only symptoms, and a row
  // may have dozens of other writers.
  if (
    causeSteps.length > 0 &&
    (isStalled || stateEvidenceOf(finding) || (cause && SELF_CONTAINED_CAUSES.has(cause.code)))
  )
    return waits
  const fromService = isUserFinding ? serviceStorySteps(run) : undefined
  const violation = isUserFinding ? undefined : violationOf(finding)
  let steps = fromService ?? checkerAndEventStorySteps(run)
  if (violation !== undefined) steps = monitorStory(steps, violation, run)
  if (!causeSteps.some(({ isOfKafka }) => isOfKafka)) return [...steps.filter(isNotCoveredBy(waits)), ...waits]
  // Kafka lost or duplicated the record, and the causes show its sends. Keep only the input and the results of the
  // user's code.
  const isAboutSend = ({ code, event }: StoryStep): boolean =>
    timeline.events[event ?? -1]?.code === 'service-sent' || (code === 'appended' && fromService !== undefined)
  return steps.filter(step => CONTEXT_CODES.has(step.code) && !isAboutSend(step))
}

/** Returns the steps of a service's causal chain, or undefined if it received no input that the finding is about. */
function serviceStorySteps(story: StoryRun): StoryStep[] | undefined {
  const { plan, causeSteps = [] } = story
  const run = { ...story, isReal: plan.served !== undefined }
  const question = serviceQuestion(run)
  const steps = question && serviceChainStorySteps(chainOf(question, run), run)
  // Steps with `isOnChain` are never dropped from a long story. Clear it, so that a cause's steps take precedence.
  return causeSteps.length === 0 ? steps : steps?.map(({ isOnChain: _, ...step }) => step)
}

/** The findings of a user's own check have the workload's name in `checker`. */
const isFromUserCheck = ({ checker }: Finding, { plan, isShipped = false }: StoryInput): boolean =>
  checker === plan.workload && !isShipped

/** Drafts a story from the checker's steps, the steps about the record, the faults and the most relevant events. */
function checkerAndEventStorySteps(run: StoryRun): StoryStep[] {
  const { finding, timeline, trace, history, nameOf, isUserFinding } = run
  const explanation = withoutLateCauses(checkerStorySteps(finding, { timeline, trace, history }))
  const allFromChecker = withOutputs(explanation, history, finding.anomaly === 'duplicate-output')
  const names = namesInSteps(finding, explanation, timeline)
  const isNamed = (name: string): boolean => names.has(name) || (isUserFinding && hasName(userText(finding), name))

  // The steps of a user's finding only list what happened to the clients (`client-events.ts`). `userStorySteps`
  // adds what became of the record that the finding is about.
  const findingPartition = violationOf(finding)?.partition ?? finding.key ?? null
  const userStory: UserStory = isUserFinding
    ? userStorySteps(run)
    : { steps: [], partition: findingPartition, hosts: new Set<string>(), since: 0, isAboutReading: false }
  const { partition, hosts, since, maxSteps = MAX_STEPS } = userStory
  const fromChecker = allFromChecker
    .filter(({ time }) => time === null || time >= since)
    .filter(({ about = [] }) => !(isUserFinding && isAboutOtherPartitions(about, partition, timeline)))

  // The brokers' logs show when the record was lost, removed or duplicated.
  const removed = isUserFinding ? undefined : findRemoved(finding, timeline, trace)
  const recordSteps =
    removed === undefined ? sentRecordStorySteps(finding, timeline, trace) : removedRecordStorySteps(removed, timeline)
  const decidedAt = recordSteps.find(({ isDecisive }) => isDecisive)?.time ?? Infinity
  const expired = expiredStateStorySteps(finding, isNamed, timeline, trace).filter(
    ({ time }) => (time ?? 0) <= decidedAt,
  )
  const brokerSteps = [...recordSteps, ...expired]
  const sequenceResets = sequenceResetStorySteps(finding, isNamed, timeline, trace)

  const mainSteps = (room: number): StoryStep[] => {
    if (isUserFinding) return userCheckStorySteps(fromChecker, userStory, room, timeline)
    const merged = mergeSteps(withoutGapStep(fromChecker, removed, timeline), brokerSteps)
    return withoutSurplusReads([...merged, ...leaderChangeStorySteps(finding, merged, timeline)], room)
  }
  // The relevant faults depend on the steps, and then take up room. The steps are therefore chosen twice.
  const faults = faultStorySteps(finding, { ...run, story: mainSteps(isUserFinding ? maxSteps : Infinity) })
  const steps = [...mainSteps(maxSteps - faults.length), ...faults, ...sequenceResets]

  // These steps say what became of a record, and must not displace the events that say why.
  const writes = [...brokerSteps, ...allFromChecker].filter(({ code }) => WRITE_CODES.has(code))
  const extraRoom = sequenceResets.length + writes.length
  const eventSteps = relevantEventStorySteps(timeline, {
    ...periodOf(steps, timeline),
    count: Math.max(0, MAX_STEPS + extraRoom - steps.length),
    since,
    partition,
    hosts,
    isNamed,
    nameOf,
    existingSteps: steps,
    isIrrelevant: isUserFinding ? isIrrelevantTo(userStory, steps, timeline) : () => false,
    trace,
  })
  return sortSteps(withSendOutcomes([...steps, ...eventSteps], timeline, trace))
}

/** Chooses at most `room` steps for a user's own check, from its client events and the steps about its record. */
function userCheckStorySteps(
  clientSteps: readonly StoryStep[],
  { steps: recordSteps }: UserStory,
  room: number,
  timeline: Timeline,
): StoryStep[] {
  const ranked = [
    ...preferCheckerSteps(recordSteps, clientSteps),
    ...lostMembershipStorySteps(clientSteps, recordSteps, timeline),
    ...coordinatorStorySteps(clientSteps, timeline),
  ]
  const isNew = isNotCoveredBy(ranked.map(({ step }) => step))
  const otherClientSteps = withoutRedundantClientSteps(clientSteps, recordSteps).filter(isNew)
  return highestRankedSteps([...ranked, ...rankClientSteps(otherClientSteps, recordSteps)], room)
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

/** Returns whether a step is only about partitions other than the record's. */
function isAboutOtherPartitions(about: readonly string[], partition: string | null, { partitions }: Timeline): boolean {
  const named = partition === null ? [] : about.filter(name => partitions[name] !== undefined)
  return named.length > 0 && !named.includes(partition!)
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

/** Prefers the checker's step for the same event, because it also says why the consumer's position changed. */
const preferCheckerSteps = (steps: readonly RankedStep[], fromChecker: readonly StoryStep[]): RankedStep[] =>
  steps.map(({ step, priority }) => ({
    step: fromChecker.find(({ event }) => event !== null && event === step.event) ?? step,
    priority,
  }))

const timesOf = (steps: readonly StoryStep[]): number[] => steps.flatMap(({ time }) => (time === null ? [] : [time]))

/** Returns a function that names a host as findings do, such as `client-4 (billing)`. */
export function hostNamer(plan: Plan): (host: string) => string {
  const programs = programsOf(plan)
  return host => withProgram(host, programs.get(host))
}

/**
 * Assigns priorities to client events. Those after the last step about the record cannot explain it, and are dropped.
 */
function rankClientSteps(clientSteps: readonly StoryStep[], recordSteps: readonly RankedStep[]): RankedStep[] {
  const times = timesOf(recordSteps.map(({ step }) => step))
  const [from, to] = [Math.min(...times), Math.max(...times)]
  return clientSteps
    .filter(({ time }) => times.length === 0 || time === null || time <= to)
    .map(step => ({
      step,
      priority: step.time !== null && step.time >= from ? Priority.ClientEvent : Priority.EarlierClientEvent,
    }))
}

/** Keeps the `count` steps with the highest priority. They are all marked as added, so that they are sorted by time. */
function highestRankedSteps(steps: readonly RankedStep[], count: number): StoryStep[] {
  const ranked = steps.toSorted((a, b) => b.priority - a.priority)
  return withoutRepeats(ranked.map(({ step }) => ({ ...step, isAdded: true }))).slice(0, count)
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
