/**
 * Builds the story of a failure, which is the short list of events that explain it. It starts from the checker's steps,
 * and fills the gaps with events of the run while there is room. `complete-story.ts` then adds the required steps.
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
import { inputSteps } from '../chain/delivery-steps.ts'
import { operationSteps } from '../chain/operation-steps.ts'
import { serviceQuestion } from '../chain/service-question.ts'
import { suiteQuestion } from '../chain/suite-question.ts'
import { apiCallSteps } from './api-call-steps.ts'
import { checkerSteps, namesInSteps } from './checker-steps.ts'
import { rewindSteps } from './client-calls.ts'
import { coordinatorSteps } from './coordinator-steps.ts'
import { faultSteps } from './fault-steps.ts'
import { userText } from './finding-fields.ts'
import { expiredStateSteps } from './expired-state.ts'
import { withSendOutcomes } from './send-outcomes.ts'
import { handoverSteps } from './handover-steps.ts'
import { programsOf, withProgram } from './host-names.ts'
import { isIrrelevantTo, withoutRedundantClientSteps } from './irrelevant-events.ts'
import type { SentInput } from './input-steps.ts'
import { leaderChangeSteps } from './leader-changes.ts'
import { lostMembershipSteps } from './lost-membership.ts'
import { monitorStory } from './monitor-steps.ts'
import { withOutputs } from './output-steps.ts'
import { withSkippingCommit } from './skipping-commit.ts'
import { findRemoved, type RecordRemovals, removedRecordSteps } from './removed-record.ts'
import { sequenceResetSteps } from './sequence-reset.ts'
import { sentRecordSteps } from './sent-record.ts'
import { completeStory, CONTEXT_CODES, type StoryRun } from './complete-story.ts'
import { sortSteps, isNotCoveredBy, type StoryStep, withoutRepeats } from './story.ts'
import { relevantEventSteps } from './relevant-events.ts'
import { type RankedStep, userSteps, type UserStory } from './user-steps.ts'
import { violationOf } from './violation.ts'
import { waitSteps } from './wait-steps.ts'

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
  /** The evidence of the causes that the report names. */
  readonly causeSteps?: readonly StoryStep[]
  /** The first of these causes. */
  readonly cause?: Cause | undefined
  /** Whether the plan is shrunk or is a scenario. The failure is then assumed to need each of its faults. */
  readonly isMinimal?: boolean
  /** The records and requests that the trial sent to the user's code. */
  readonly inputs?: readonly SentInput[]
}

const MAX_STEPS = 7
const MAX_WAITS = 6
const OF_FATE: ReadonlySet<StoryStep['code']> = new Set(['appended', 'output-written'])
const TELL_WHOLE_STORY: ReadonlySet<Cause['code']> = new Set(['overwritten', 'output-before-commit', 'seeks-back'])
/** Events up to this long before the first step may have led to it. */
const BEFORE_US = 1_500_000

export function buildStory(input: StoryInput): StoryStep[] {
  const { plan, finding, timeline, causeSteps = [] } = input
  if (finding === undefined) return withoutRepeats(causeSteps)
  const isUserFinding = isUsersFinding(finding, input)
  const run = { ...input, finding, isUserFinding, nameOf: hostNamer(plan), programs: programsOf(plan) }
  const question = suiteQuestion(run)
  // A cause that was derived from the chain has all of the chain's steps as its evidence.
  const draft = question && (causeSteps.length > 0 ? [] : operationSteps(chainOf(question, run), run))
  const story = completeStory(draft ?? draftOf(run), run)
  // Add handovers only for a workload's clients. For a service, the causes already include the relevant rebalances.
  if (!isUserFinding || finding.anomaly === 'no-progress' || story.some(({ isOfKafka }) => isOfKafka)) return story
  if (!timeline.events.some(({ code }) => code === 'call-begun')) return story
  const handovers = handoverSteps(story, { ...run, ...spanOf(story, timeline) })
  const added = handovers.filter(isNotCoveredBy(story.filter(({ code }) => code !== 'event')))
  return completeStory([...withSkippingCommit(story, run), ...added], run)
}

/** Returns the steps that the story has in addition to the evidence of the causes. */
function draftOf(run: StoryRun): StoryStep[] {
  const { finding, timeline, isUserFinding, causeSteps = [], cause } = run
  const calls = apiCallSteps(finding, run)
  if (calls !== undefined) return calls
  const rewind = rewindSteps(run)
  if (rewind.length > 0) return rewind
  const isStuck = finding.anomaly === 'no-progress'
  const waits = isUserFinding && isStuck ? waitSteps(run).filter(isNotCoveredBy(causeSteps)).slice(0, MAX_WAITS) : []
  // Restarts and rebalances around a stuck record are symptoms, and a row may have dozens of other writers.
  if (causeSteps.length > 0 && (isStuck || stateEvidenceOf(finding) || (cause && TELL_WHOLE_STORY.has(cause.code))))
    return waits
  const ofService = isUserFinding ? serviceSteps(run) : undefined
  const violation = isUserFinding ? undefined : violationOf(finding)
  const steps = ofService ?? (violation === undefined ? ownSteps(run) : monitorStory(ownSteps(run), violation, run))
  if (!causeSteps.some(({ isOfKafka }) => isOfKafka)) return [...steps.filter(isNotCoveredBy(waits)), ...waits]
  // The causes already cover the sends, so keep only the input and the results of the user's code.
  const isOfSend = ({ code, event }: StoryStep): boolean =>
    timeline.events[event ?? -1]?.code === 'service-sent' || (code === 'appended' && ofService !== undefined)
  return steps.filter(step => CONTEXT_CODES.has(step.code) && !isOfSend(step))
}

/** Returns undefined unless a service has received an input that the finding is about. */
function serviceSteps(story: StoryRun): StoryStep[] | undefined {
  const { plan, causeSteps = [] } = story
  const run = { ...story, isReal: plan.served !== undefined }
  const question = serviceQuestion(run)
  const steps = question && inputSteps(chainOf(question, run), run)
  // If the story is too long, the evidence of a cause takes precedence.
  return causeSteps.length === 0 ? steps : steps?.map(({ isOnChain: _, ...step }) => step)
}

/** A user's own check has the name of its workload. */
const isUsersFinding = ({ checker }: Finding, { plan, isShipped = false }: StoryInput): boolean =>
  checker === plan.workload && !isShipped

function ownSteps(input: StoryRun): StoryStep[] {
  const { plan, finding, timeline, trace, history, nameOf, isUserFinding } = input
  const ofChecker = withoutLateCauses(checkerSteps(finding, { timeline, trace, history }))
  const all = withOutputs(ofChecker, history, finding.anomaly === 'duplicate-output')
  // The steps of a user's finding only list what happened to the clients (`client-events.ts`): `userSteps` adds what
  // became of the record that the finding is about.
  const run = { ...input, isReal: plan.served !== undefined }
  const names = namesInSteps(finding, ofChecker, timeline)
  const isNamed = (name: string): boolean => names.has(name) || (isUserFinding && hasName(userText(finding), name))
  const key = violationOf(finding)?.partition ?? finding.key ?? null
  const told: UserStory = isUserFinding
    ? userSteps(run)
    : { steps: [], partition: key, hosts: new Set<string>(), since: 0, isAboutReading: false }
  const { partition, hosts, since, maxSteps = MAX_STEPS } = told
  const given = all.filter(
    ({ time, about = [] }) =>
      (time === null || time >= since) && !(isUserFinding && isOfOthers(about, partition, timeline)),
  )
  const removed = isUserFinding ? undefined : findRemoved(finding, timeline, trace)
  const fate = removed === undefined ? sentRecordSteps(finding, timeline, trace) : removedRecordSteps(removed, timeline)
  const finalAt = fate.find(({ isDecisive }) => isDecisive)?.time ?? Infinity
  const forgotten = expiredStateSteps(finding, isNamed, timeline, trace).filter(({ time }) => (time ?? 0) <= finalAt)
  const whatRemoved = [...fate, ...forgotten]
  const renumbered = sequenceResetSteps(finding, isNamed, timeline, trace)
  const withLeaders = (steps: readonly StoryStep[]): StoryStep[] => [
    ...steps,
    ...leaderChangeSteps(finding, steps, timeline),
  ]
  const ofRecord = isUserFinding
    ? [
        ...withReasons(told.steps, given),
        ...lostMembershipSteps(given, told.steps, timeline),
        ...coordinatorSteps(given, timeline),
      ]
    : told.steps
  const others = (isUserFinding ? withoutRedundantClientSteps(given, told.steps) : given).filter(
    isNotCoveredBy(ofRecord.map(({ step }) => step)),
  )
  const facts = isUserFinding
    ? mostTelling(others, ofRecord, told.steps, maxSteps)
    : withLeaders(merged(withoutGap(given, removed, timeline), whatRemoved))
  const faults = faultSteps(finding, { ...input, story: facts })
  const room = maxSteps - faults.length
  const steps = [
    ...(isUserFinding ? mostTelling(others, ofRecord, told.steps, room) : withoutReads(facts, room)),
    ...faults,
    ...renumbered,
  ]
  // These steps say what became of a record, and must not displace the events that say why.
  const extra = renumbered.length + [...whatRemoved, ...all].filter(({ code }) => OF_FATE.has(code)).length
  const added = relevantEventSteps(timeline, {
    ...spanOf(steps, timeline),
    count: Math.max(0, MAX_STEPS + extra - steps.length),
    since,
    partition,
    hosts,
    isNamed,
    nameOf,
    told: steps,
    isIdle: isUserFinding ? isIrrelevantTo(told, steps, timeline) : () => false,
    trace,
  })
  return sortSteps(withSendOutcomes([...steps, ...added], timeline, trace))
}

/** Returns the period in which events may explain the steps. It ends at the decisive step, if there is one. */
function spanOf(steps: readonly StoryStep[], { end }: Timeline): { from: number; to: number } {
  const times = timesOf(steps)
  if (times.length === 0) return { from: 0, to: end }
  const to = steps.find(({ isDecisive }) => isDecisive)?.time ?? Math.max(...times)
  return { from: Math.min(...times) - BEFORE_US, to }
}

/** Merges two lists of steps. If both describe the same event, the checker's step is kept. */
function merged(given: readonly StoryStep[], added: readonly StoryStep[]): StoryStep[] {
  const decisive = added.find(({ isDecisive }) => isDecisive)?.event ?? -1
  const same = given.find(({ event }) => event === decisive)
  return [
    ...given.map((step): StoryStep => (step === same ? { ...step, isDecisive: true } : step)),
    ...added.filter(isNotCoveredBy(given)),
  ]
}

/** Drops occurrences of a known issue that come after the failure, because they cannot have caused it. */
function withoutLateCauses(steps: readonly StoryStep[]): StoryStep[] {
  const end = Math.max(...timesOf(steps.filter(({ isAdded }) => !isAdded)))
  const inTime = steps.filter(({ isAdded, time }) => !isAdded || time === null || time <= end)
  return inTime.some(({ isAdded }) => isAdded) ? inTime : [...steps]
}

/** Returns whether a step is only about partitions other than the record's. */
function isOfOthers(about: readonly string[], partition: string | null, { partitions }: Timeline): boolean {
  const named = partition === null ? [] : about.filter(name => partitions[name] !== undefined)
  return named.length > 0 && !named.includes(partition!)
}

/**
 * Drops the checker's "never gets ..." step for the replica that copied the log too late to get the removed record.
 * That step names the first gap in the replica's log, which may be another record. `removedRecordSteps` names the right
 * one.
 */
function withoutGap(
  given: readonly StoryStep[],
  removed: RecordRemovals | undefined,
  { events }: Timeline,
): readonly StoryStep[] {
  const host = removed?.late?.host
  if (host === undefined) return given
  return given.filter(
    ({ event }) => event === null || events[event]!.host !== host || events[event]!.code !== 'copied-past-gap',
  )
}

/** Prefers the checker's step for the same event, because it also says why the consumer's position changed. */
const withReasons = (steps: readonly RankedStep[], given: readonly StoryStep[]): RankedStep[] =>
  steps.map(({ step, priority }) => ({
    step: given.find(({ event }) => event !== null && event === step.event) ?? step,
    priority,
  }))

const timesOf = (steps: readonly StoryStep[]): number[] => steps.flatMap(({ time }) => (time === null ? [] : [time]))

/** Returns a function that names a host as findings do, such as `client-4 (billing)`. */
export function hostNamer(plan: Plan): (host: string) => string {
  const programs = programsOf(plan)
  return host => withProgram(host, programs.get(host))
}

/**
 * The priorities of client events after and before the first event of the record or row. They compete with the steps of
 * user-steps.ts for room in the story.
 */
const CLIENT_WORTH = 7
const CLIENT_BEFORE_WORTH = 2

function mostTelling(
  given: readonly StoryStep[],
  steps: readonly RankedStep[],
  ofRecord: readonly RankedStep[],
  count: number,
): StoryStep[] {
  const times = timesOf(ofRecord.map(({ step }) => step))
  const [from, to] = [Math.min(...times), Math.max(...times)]
  const ofClients = given
    .filter(({ time }) => times.length === 0 || time === null || time <= to)
    .map(step => ({ step, priority: step.time !== null && step.time >= from ? CLIENT_WORTH : CLIENT_BEFORE_WORTH }))
  const ranked = [...steps, ...ofClients].sort((a, b) => b.priority - a.priority)
  return withoutRepeats(ranked.map(({ step }) => ({ ...step, isAdded: true }))).slice(0, count)
}

/**
 * Every trial ends with a client that reads everything. Where there is no room for all steps, the last of its reads is
 * enough to show what is missing.
 */
function withoutReads(steps: readonly StoryStep[], count: number): StoryStep[] {
  const reads = steps.filter(step => step.code === 'read' && step.client === 'client-drain').slice(0, -1)
  const surplus = new Set(reads.slice(0, Math.max(0, steps.length - count)))
  return steps.filter(step => !surplus.has(step))
}
