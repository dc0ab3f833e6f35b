/**
 * Builds the story steps for a finding of a user's own check. They show what happened to the record or the database row
 * that it is about: which client got the record, which client wrote the row and how long after its poll, and which
 * group committed an offset after the record.
 */
import type { Finding } from '../../checkers/contract.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { commitStorySteps, rankCommits } from './commit-steps.ts'
import { containsRecord, findSubject, type PartitionOffset, type SubjectRecord } from './find-subject.ts'
import { MAX_INPUTS, type SentInput, sentStoryStep } from './input-steps.ts'
import { crashStorySteps, interruptedStorySteps } from './crash-steps.ts'
import { missedRecordStorySteps } from './missed-record.ts'
import { addedPartitionStorySteps } from './added-partition.ts'
import { appendStorySteps } from './append-steps.ts'
import { copiesOf, repeatedRecordStorySteps } from './repeated-record.ts'
import { Priority } from './priority.ts'
import { rowStorySteps } from './row-steps.ts'
import { stepAt, type StoryStep, untimedStep } from './story.ts'
import { isHarness } from './host-names.ts'
import { processOf, type ClientActivity, clientActivity } from './observed-events.ts'

/**
 * A step with its priority from `priority.ts`. If a story is too long, the steps with the highest priority are kept.
 */
export interface RankedStep {
  readonly step: StoryStep
  readonly priority: number
}

export interface UserRun {
  readonly finding: Finding
  readonly timeline: Timeline
  readonly trace: ColumnarTrace
  /** Returns a name such as `client-4 (billing)` for a host that runs the script `billing`. */
  readonly nameOf: (host: string) => string
  readonly inputs?: readonly SentInput[]
}

export interface UserStory {
  readonly steps: readonly RankedStep[]
  /** The record's partition, or null if the finding names none. */
  readonly partition: string | null
  /** The clients that got the record or wrote the row. */
  readonly hosts: ReadonlySet<string>
  /**
   * The time of the first step, before which client events are irrelevant. It is 0 if no client received the record.
   */
  readonly since: number
  /** Whether the story is about how consumers received or missed a record that is in the log exactly once. */
  readonly isAboutReading: boolean
  /** Raises the limit on steps for a story that follows several records. */
  readonly maxSteps?: number
}

const MAX_POLLS = 3
/** A story that follows several inputs has room for this many steps, and `STORY_STEPS_PER_INPUT` more for each. */
const BASE_STEPS = 4
const STORY_STEPS_PER_INPUT = 3

const withPriority = (steps: readonly StoryStep[], priority: number): RankedStep[] =>
  steps.map(step => ({ step, priority }))

export function userStorySteps(run: UserRun): UserStory {
  const { finding, timeline, trace } = run
  const wholeRun = clientActivity(timeline, trace)
  const subject = findSubject(finding, wholeRun.writes, timeline)
  if (subject === undefined) return storyOfInputs(wholeRun, run)
  const { record } = subject
  const appended = record === null ? [] : appendStorySteps(subject, record, timeline)
  const writtenAt = appended[0]?.time ?? 0
  // Earlier polls returned another record, which had the same offset before the topic was recreated.
  const activity = { ...wholeRun, polls: wholeRun.polls.filter(({ event }) => event.time >= writtenAt) }
  const polls = record === null ? activity.polls : pollsOf(record, activity)
  const steps = rowStorySteps(subject, { ...activity, polls }, run)
  let isAboutReading = false
  if (record !== null) {
    const isWritten = steps.length > 0
    for (const [nth, step] of pollStorySteps(subject, record, activity, run).entries())
      steps.push({ step, priority: isWritten && nth > 0 ? Priority.PollAfterWrite : Priority.Poll })
    steps.push(...withPriority(appended, Priority.Append))
    const crashes = interruptedStorySteps(subject.name, polls, run)
    steps.push(...withPriority(crashes, isWritten ? Priority.Crash : Priority.CrashBeforeWrite))
    steps.push(...rankCommits(commitStorySteps(subject, record, writtenAt, run), isWritten))

    if (!isWritten && polls.length > 0 && !mayHaveRow(subject, record, activity)) {
      if (crashes.length === 0)
        steps.push(...withPriority(skipStorySteps(subject, record, activity, run), Priority.RecordSkipped))
      const step = untimedStep({ code: 'not-written' }, `No client stores a result for ${subject.name}.`)
      steps.push({ step, priority: Priority.MissingWrite })
    }

    // A record does not count as missed if a client has read one of its duplicates.
    const duplicates = repeatedRecordStorySteps(subject, record, run)
    const isCopyRead =
      duplicates.length > 0 && copiesOf(record, timeline).some(copy => pollsOf(copy, activity).length > 0)
    const missed =
      polls.length === 0 && !isCopyRead ? missedRecordStorySteps(subject, { ...record, writtenAt }, wholeRun, run) : []
    steps.push(...duplicates, ...addedPartitionStorySteps(record, timeline), ...missed)
    isAboutReading = duplicates.length === 0 && polls.length + missed.length > 0
  }
  const isPolled = record !== null && polls.length > 0
  return {
    steps,
    partition: record?.partition ?? null,
    hosts: new Set(hostsOf(steps, timeline).filter(host => host.startsWith('client'))),
    since: isPolled ? Math.min(...steps.map(({ step }) => step.time ?? Infinity)) : 0,
    isAboutReading,
  }
}

const hostsOf = (steps: readonly RankedStep[], { events }: Timeline): string[] =>
  steps.flatMap(({ step: { event } }) => (event === null ? [] : [events[event]!.host]))

/**
 * Builds the story of a finding whose title names no record. It follows the finding's `records`, or else the inputs
 * that remain after shrinking. If many remain, it follows only those that were read more than once.
 */
function storyOfInputs(activity: ClientActivity, run: UserRun): UserStory {
  const { finding, timeline, inputs = [] } = run
  const isRepeated = ({ record }: SentInput): boolean => record !== null && pollsOf(record, activity).length > 1
  const listed = inputs.filter(({ record }) =>
    finding.records?.some(({ key, offset }) => key === record?.partition && offset === record.offset),
  )
  let relevantInputs: readonly SentInput[] = listed
  if (listed.length === 0) relevantInputs = inputs.length <= MAX_INPUTS ? inputs : inputs.filter(isRepeated)
  const followed = relevantInputs.slice(0, MAX_INPUTS)
  const inputStorySteps = followed.flatMap(input => storyStepsOfInput(input, activity, run))
  const story: UserStory = {
    steps: [...inputStorySteps, ...withPriority(crashStorySteps(activity, run), Priority.Crash)],
    partition: finding.key ?? (finding.records?.length === 1 ? finding.records[0]!.key : null),
    hosts: new Set(hostsOf(inputStorySteps, timeline)),
    since: 0,
    isAboutReading: false,
  }
  return followed.length === 0 ? story : { ...story, maxSteps: BASE_STEPS + STORY_STEPS_PER_INPUT * followed.length }
}

function storyStepsOfInput(input: SentInput, activity: ClientActivity, run: UserRun): RankedStep[] {
  const { id, record } = input
  const sent = { step: sentStoryStep(input), priority: Priority.InputSent }
  if (record === null) return [sent]
  const subject = { id: String(id), name: `record ${id}`, row: null, record }
  const polls = pollStorySteps(subject, record, activity, run).map((step, nth) => ({
    step,
    priority: nth === 0 ? Priority.InputDelivered : Priority.InputRedelivered,
  }))
  // A commit explains most if its client died before it had finished the record.
  const isFinished = interruptedStorySteps('', pollsOf(record, activity), run).length === 0
  return [sent, ...polls, ...rankCommits(commitStorySteps(subject, record, input.time, run), isFinished)]
}

/**
 * Returns whether any row may be about the record. It is true if clients write no rows at all, since none is missing
 * then.
 */
function mayHaveRow(
  { id }: SubjectRecord,
  { partition, offset }: PartitionOffset,
  { writes }: ClientActivity,
): boolean {
  // A row may be keyed by the record's partition number and offset, as in `handled/0/4`.
  const partitionAndOffset = new RegExp(`\\b${partition.slice(partition.lastIndexOf('-') + 1)}\\W${offset}$`)
  const isAboutRecord = ({ key, value }: ClientActivity['writes'][number]): boolean =>
    hasName(key, id) || hasName(value ?? '', id) || partitionAndOffset.test(key)
  return writes.length === 0 || writes.some(isAboutRecord)
}

/** Returns the polls in which the user's clients received the record. */
const pollsOf = (record: PartitionOffset, { polls }: ClientActivity): ClientActivity['polls'] =>
  polls.filter(poll => containsRecord(poll, record) && !isHarness(poll.event.host))

function pollStorySteps(
  { name }: SubjectRecord,
  record: PartitionOffset,
  activity: ClientActivity,
  { nameOf }: UserRun,
): StoryStep[] {
  return pollsOf(record, activity)
    .slice(0, MAX_POLLS)
    .map(({ index, event, data }, nth) => {
      const { firstOffset, lastOffset } = data.partitions.find(
        entry => partitionName(entry.topic, entry.partition) === record.partition,
      )!
      const batch = firstOffset === lastOffset ? '' : `, among offsets ${firstOffset} to ${lastOffset}`
      const again = nth === 0 ? '' : ' again'
      const text = data.isFetched
        ? `${nameOf(event.host)} reads ${name}${again}, at offset ${record.offset} of ${record.partition}.`
        : `${nameOf(event.host)} gets ${name}${again} from poll()${batch}.`
      return stepAt({ code: 'polled', isRepeat: nth > 0 }, text, index, event)
    })
}

/** Returns the step in which the last client that received the record moves on to later offsets. */
function skipStorySteps(
  { name }: SubjectRecord,
  record: PartitionOffset,
  activity: ClientActivity,
  { nameOf }: UserRun,
): StoryStep[] {
  const lastPoll = pollsOf(record, activity).at(-1)!
  for (const poll of activity.polls) {
    if (poll.index <= lastPoll.index || processOf(poll) !== processOf(lastPoll)) continue
    const next = poll.data.partitions.find(entry => partitionName(entry.topic, entry.partition) === record.partition)
    if (next === undefined || next.firstOffset <= record.offset) continue
    const text =
      `${nameOf(poll.event.host)} has written no row for ${name}, and goes on at offset ${next.firstOffset}: ` +
      'poll() does not return a record again by itself.'
    return [stepAt({ code: 'not-written' }, text, poll.index, poll.event)]
  }
  return []
}
