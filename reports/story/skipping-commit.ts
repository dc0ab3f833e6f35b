/**
 * Finds the offset commit with which a workload's consumer skipped an unprocessed record, and makes it the decisive
 * step of the story. The record could have been redelivered until that commit.
 */
import { commitStorySteps } from './commit-steps.ts'
import { findSubject, containsRecord, type PartitionOffset } from './find-subject.ts'
import { reportsDuplicate, reportsReordering } from './finding-fields.ts'
import { interruptedStorySteps } from './crash-steps.ts'
import type { StoryRun } from './complete-story.ts'
import { sortSteps, type StoryStep, withoutRepeats } from './story.ts'
import { isHarness } from './host-names.ts'
import { type ClientActivity, clientActivity } from './observed-events.ts'

export function withSkippingCommit(story: readonly StoryStep[], run: StoryRun): readonly StoryStep[] {
  const commit = skippingCommit(run)
  if (commit === undefined) return story
  const others = story.map(({ isDecisive: _, ...step }) => step)
  return sortSteps(withoutRepeats([...others, { ...commit, isDecisive: true }]))
}

function recordOf({ finding, timeline, history }: StoryRun, { writes }: ClientActivity): PartitionOffset | undefined {
  const [listed] = finding.records ?? []
  if (listed !== undefined) return { partition: listed.key, offset: listed.offset }
  if (finding.historyChecker === undefined) return findSubject(finding, writes, timeline)?.record ?? undefined
  // The history of `exactly-once` names an input as [partition, offset], with the partition's name or number.
  const input = finding.steps.map(({ operation }) => history[operation ?? -1]).find(entry => entry?.f === 'input')
  const [key, offset] = Array.isArray(input?.value) ? input.value : []
  const consumed = Object.values(timeline.groups).flatMap(({ committed }) => Object.keys(committed))
  // A bare number identifies the partition only if exactly one consumed topic has it.
  const [partition, other] = consumed.filter(name => name === key || name.endsWith(`-${key}`))
  return partition !== undefined && other === undefined && typeof offset === 'number'
    ? { partition, offset }
    : undefined
}

function skippingCommit(run: StoryRun): StoryStep | undefined {
  const { finding, timeline, trace } = run
  const isMissing = finding.anomaly === 'missing-output'
  const activity = clientActivity(timeline, trace)
  const record = recordOf(run, activity)
  if (!record) return undefined
  const polls = activity.polls.filter(poll => containsRecord(poll, record) && !isHarness(poll.event.host))
  // A user's own check does not say that it reports a loss. The run shows one if no client finished the record.
  const isUnfinished = polls.length > 0 && interruptedStorySteps('', polls, run).length === polls.length
  if (!isMissing && (!isUnfinished || reportsDuplicate(finding) || reportsReordering(finding))) return undefined
  const named = finding.historyChecker === undefined ? findSubject(finding, activity.writes, timeline) : undefined
  const isNamed = named?.record?.partition === record.partition && named.record.offset === record.offset
  const subject = { id: '', name: isNamed ? named.name : `the record at offset ${record.offset}`, row: null, record }
  const commits = commitStorySteps(subject, record, polls.at(-1)?.event.time ?? 0, run)
  // With several groups, the run does not show which of them should have written the output.
  return commits.length === 1 ? commits[0] : undefined
}
