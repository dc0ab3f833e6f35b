/** Makes the offset commit that passed a lost record the decisive step in the story of a workload. */
import { commitSteps } from './commit-steps.ts'
import { findSubject, containsRecord, type PartitionOffset } from './find-subject.ts'
import { reportsDuplicate, reportsReordering } from './finding-fields.ts'
import { interruptedSteps } from './crash-steps.ts'
import type { StoryRun } from './complete-story.ts'
import { sortSteps, type StoryStep, withoutRepeats } from './story.ts'
import { isHarness } from './relevant-events.ts'
import { type ClientActivity, clientActivity } from './observed-events.ts'

export function withSkippingCommit(story: readonly StoryStep[], run: StoryRun): readonly StoryStep[] {
  const commit = passingCommit(run)
  if (commit === undefined) return story
  const others = story.map(({ isDecisive: _, ...step }) => step)
  return sortSteps(withoutRepeats([...others, { ...commit, isDecisive: true }]))
}

function recordOf({ finding, timeline, history }: StoryRun, { writes }: ClientActivity): PartitionOffset | undefined {
  const [given] = finding.records ?? []
  if (given !== undefined) return { partition: given.key, offset: given.offset }
  if (finding.historyChecker === undefined) return findSubject(finding, writes, timeline)?.record ?? undefined
  // The history of `exactly-once` names an input as [partition, offset], with the partition's name or number.
  const input = finding.steps.map(({ operation }) => history[operation ?? -1]).find(one => one?.f === 'input')
  const [key, offset] = Array.isArray(input?.value) ? input.value : []
  const consumed = Object.values(timeline.groups).flatMap(({ committed }) => Object.keys(committed))
  const [partition, other] = consumed.filter(name => name === key || name.endsWith(`-${key}`))
  return partition !== undefined && other === undefined && typeof offset === 'number'
    ? { partition, offset }
    : undefined
}

function passingCommit(run: StoryRun): StoryStep | undefined {
  const { finding, timeline, trace } = run
  const isMissing = finding.anomaly === 'missing-output'
  const facts = clientActivity(timeline, trace)
  const record = recordOf(run, facts)
  if (!record) return undefined
  const polls = facts.polls.filter(poll => containsRecord(poll, record) && !isHarness(poll.event.host))
  // A user's own check does not say that it reports a loss. The run shows one if no client finished the record.
  const isUnfinished = polls.length > 0 && interruptedSteps('', polls, run).length === polls.length
  if (!isMissing && (!isUnfinished || reportsDuplicate(finding) || reportsReordering(finding))) return undefined
  const named = finding.historyChecker === undefined ? findSubject(finding, facts.writes, timeline) : undefined
  const isNamed = named?.record?.partition === record.partition && named.record.offset === record.offset
  const subject = { id: '', name: isNamed ? named.name : `the record at offset ${record.offset}`, row: null, record }
  const commits = commitSteps(subject, record, polls.at(-1)?.event.time ?? 0, run)
  // With several groups, the run does not show which of them should have written the output.
  return commits.length === 1 ? commits[0] : undefined
}
