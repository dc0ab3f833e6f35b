/**
 * Explains a finding of a user's own check by what happened to the record, or the row of the database, that it is
 * about: which client got the record, which client wrote the row and how long after its poll, and which group committed
 * an offset after the record.
 */
import type { Finding } from '../../checkers/contract.ts'
import { partitionName } from '../../src/base/partition-name.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'
import { commitSteps, rankCommits } from './commit-steps.ts'
import { findSubject, type PartitionOffset, type StorySubject } from './find-subject.ts'
import { MAX_INPUTS, type SentInput, sentStep } from './input-steps.ts'
import { crashSteps, interruptedSteps } from './crash-steps.ts'
import { missedSteps } from './missed-record.ts'
import { addedPartitionSteps } from './added-partition.ts'
import { appendSteps } from './append-steps.ts'
import { copiesOf, repeatedSteps } from './repeated-record.ts'
import { rowSteps } from './row-steps.ts'
import { stepAt, type StoryStep, untimedStep } from './story.ts'
import { isHarness } from './relevant-events.ts'
import { processOf, type ClientActivity, clientActivity } from './observed-events.ts'

/** A step with its priority (`priority`). If a story is too long, the steps with the highest priority are kept. */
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
  /** Clients that got the record or wrote the row. */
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
const STEPS_PER_INPUT = 3

export function userSteps(run: UserRun): UserStory {
  const { finding, timeline, trace } = run
  const all = clientActivity(timeline, trace)
  const subject = findSubject(finding, all.writes, timeline)
  if (subject === undefined) return storyOfInputs(all, run)
  const { record } = subject
  const appended = record === null ? [] : appendSteps(subject, record, timeline)
  const writtenAt = appended[0]?.time ?? 0
  // Earlier polls returned another record, which had the same offset before the topic was recreated.
  const facts = { ...all, polls: all.polls.filter(({ event }) => event.time >= writtenAt) }
  const ofRecord = record === null ? facts.polls : pollsOf(record, facts)
  const steps = rowSteps(subject, { ...facts, polls: ofRecord }, run)
  let isAboutReading = false
  if (record !== null) {
    const isWritten = steps.length > 0
    const polls = pollSteps(subject, record, facts, run)
    const got = pollsOf(record, facts)
    steps.push(...polls.map((step, nth) => ({ step, priority: isWritten && nth > 0 ? 6 : 8 })))
    steps.push(...appended.map(step => ({ step, priority: 4 })))
    const interrupted = interruptedSteps(subject.name, got, run)
    steps.push(...interrupted.map(step => ({ step, priority: isWritten ? 5 : 8 })))
    steps.push(...rankCommits(commitSteps(subject, record, writtenAt, run), isWritten))
    if (!isWritten && polls.length > 0 && !hasRow(subject, record, facts)) {
      const passed = interrupted.length > 0 ? [] : passedOverSteps(subject, record, facts, run)
      steps.push(...passed.map(step => ({ step, priority: 5 })))
      steps.push({
        step: untimedStep({ code: 'not-written' }, `No client stores a result for ${subject.name}.`),
        priority: 7,
      })
    }
    const repeated = repeatedSteps(subject, record, run)
    const isCopyRead = repeated.length > 0 && copiesOf(record, timeline).some(copy => pollsOf(copy, facts).length > 0)
    const missed = polls.length === 0 && !isCopyRead ? missedSteps(subject, { ...record, writtenAt }, all, run) : []
    steps.push(...repeated, ...addedPartitionSteps(record, timeline), ...missed)
    isAboutReading = repeated.length === 0 && polls.length + missed.length > 0
  }
  const isPolled = record !== null && pollsOf(record, facts).length > 0
  const hosts = steps.flatMap(({ step: { event } }) => (event === null ? [] : [timeline.events[event]!.host]))
  return {
    steps,
    partition: record?.partition ?? null,
    hosts: new Set(hosts.filter(host => host.startsWith('client'))),
    since: isPolled ? Math.min(...steps.map(({ step }) => step.time ?? Infinity)) : 0,
    isAboutReading,
  }
}

/**
 * Builds the story of a finding whose title names no record. It follows the finding's `records`, or else the inputs
 * that remain after shrinking. If many remain, it follows only those that were read more than once.
 */
function storyOfInputs(facts: ClientActivity, run: UserRun): UserStory {
  const { finding, timeline, inputs = [] } = run
  const isRepeated = ({ record }: SentInput): boolean => record !== null && pollsOf(record, facts).length > 1
  const listed = inputs.filter(({ record }) =>
    finding.records?.some(({ key, offset }) => key === record?.partition && offset === record.offset),
  )
  const telling = listed.length > 0 ? listed : inputs.length <= MAX_INPUTS ? inputs : inputs.filter(isRepeated)
  const told = telling.slice(0, MAX_INPUTS)
  const all = told.flatMap(input => stepsOfInput(input, facts, run))
  const ends = crashSteps(facts, run).map(step => ({ step, priority: 5 }))
  const hosts = all.flatMap(({ step: { event } }) => (event === null ? [] : [timeline.events[event]!.host]))
  return {
    steps: [...all, ...ends],
    partition: finding.key ?? (finding.records?.length === 1 ? finding.records[0]!.key : null),
    hosts: new Set(hosts),
    since: 0,
    isAboutReading: false,
    ...(told.length > 0 && { maxSteps: 4 + STEPS_PER_INPUT * told.length }),
  }
}

function stepsOfInput(input: SentInput, facts: ClientActivity, run: UserRun): RankedStep[] {
  const { id, record } = input
  const sent = { step: sentStep(input), priority: 11 }
  if (record === null) return [sent]
  const subject = { id: String(id), name: `record ${id}`, row: null, record }
  const got = pollsOf(record, facts)
  const polls = pollSteps(subject, record, facts, run).map((step, nth) => ({ step, priority: nth === 0 ? 6 : 9 }))
  return [sent, ...polls, ...rankCommits(commitSteps(subject, record, input.time, run), !isInterrupted(got, run))]
}

/** A commit explains most if its client died before it was done with the record. */
const isInterrupted = (polls: ClientActivity['polls'], run: UserRun): boolean =>
  interruptedSteps('', polls, run).length > 0

/** Whether any row may be about the record, or clients write no rows at all. */
function hasRow({ id }: StorySubject, { partition, offset }: PartitionOffset, { writes }: ClientActivity): boolean {
  const place = new RegExp(`\\b${partition.slice(partition.lastIndexOf('-') + 1)}\\W${offset}$`)
  const isOfRecord = ({ key, value }: ClientActivity['writes'][number]): boolean =>
    hasName(key, id) || hasName(value ?? '', id) || place.test(key)
  return writes.length === 0 || writes.some(isOfRecord)
}

const pollsOf = ({ partition, offset }: PartitionOffset, { polls }: ClientActivity): ClientActivity['polls'] =>
  polls.filter(({ event, data }) => {
    const holds = data.partitions.some(
      one =>
        partitionName(one.topic, one.partition) === partition && one.firstOffset <= offset && one.lastOffset >= offset,
    )
    return holds && !isHarness(event.host)
  })

function pollSteps(
  { name }: StorySubject,
  record: PartitionOffset,
  facts: ClientActivity,
  { nameOf }: UserRun,
): StoryStep[] {
  return pollsOf(record, facts)
    .slice(0, MAX_POLLS)
    .map(({ index, event, data }, nth) => {
      const { firstOffset, lastOffset } = data.partitions.find(
        one => partitionName(one.topic, one.partition) === record.partition,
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
function passedOverSteps(
  { name }: StorySubject,
  record: PartitionOffset,
  facts: ClientActivity,
  { nameOf }: UserRun,
): StoryStep[] {
  const got = pollsOf(record, facts).at(-1)!
  for (const poll of facts.polls) {
    if (poll.index <= got.index || processOf(poll) !== processOf(got)) continue
    const next = poll.data.partitions.find(one => partitionName(one.topic, one.partition) === record.partition)
    if (next === undefined || next.firstOffset <= record.offset) continue
    const text =
      `${nameOf(poll.event.host)} has written no row for ${name}, and goes on at offset ${next.firstOffset}: ` +
      'poll() does not return a record again by itself.'
    return [stepAt({ code: 'not-written' }, text, poll.index, poll.event)]
  }
  return []
}
