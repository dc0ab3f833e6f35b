/**
 * Completes the story of a monitor's finding. A monitor checks an invariant inside the cluster, and reports only the
 * wrong state. The story adds the decisions that led to that state, and the first rule that was broken on the way. It
 * ends with the violation.
 */
import { namesOf } from '../../trace/words/known-names.ts'
import { checkerStorySteps } from '../checker-steps.ts'
import { eventStoryStep, eventsUpTo, partitionStorySteps } from './partition-steps.ts'
import type { StoryRun } from '../build-story.ts'
import { sortSteps, isNotCoveredBy, type StoryStep } from '../story.ts'
import { isQuorumViolation, type MonitorFinding, violationsBefore } from './violation.ts'

const MAX_ELECTIONS = 3
/** Steps with these codes show a decision of a broker or a controller. */
const DECISION_CODES: ReadonlySet<StoryStep['code']> = new Set([
  'elected',
  'record-committed',
  'isr-expansion-proposed',
])

export function monitorStory(draft: readonly StoryStep[], violation: MonitorFinding, run: StoryRun): StoryStep[] {
  const { timeline, findings = [] } = run
  const earlier = violationsBefore(violation, findings)
  const all = [...earlier, violation]
  const firstViolation = earlier.slice(0, 1).flatMap(earliest => violationStorySteps(earliest, run))
  // Once two logs differ, later findings may name the replica that has the committed record.
  const origin = all.find(({ finding, partition }) => partition && finding.offset === violation.finding.offset)
  const { steps, replaces } = partitionStorySteps(origin ?? violation, run)
  // Elections of the KRaft quorum matter only if one of the violations concerns that quorum.
  const elections = eventsUpTo('raft-role', { ...violation, partition: undefined }, timeline)
    .filter(({ data }) => data.role === 'leader' && all.some(isQuorumViolation))
    .slice(-MAX_ELECTIONS)
    .map(election => eventStoryStep(election))
  const violationStep = draft.findLast(({ isAdded, time }) => !isAdded && time !== null)
  const kept = draft
    .filter(step => step === violationStep || !replaces(step))
    .filter(({ code, time }) => code === 'checker' || (time ?? 0) <= violation.time)
    .map(({ isDecisive: _, ...step }) => step)
  // If the broken rule is itself a decision of the node, the step of the violation already describes that event.
  const violationDecisions = firstViolation.filter(({ host }) => host === earlier[0]!.node && earlier[0] !== origin)
  if (violationStep?.host === violation.node) violationDecisions.push(violationStep)
  const isRepeat = (step: StoryStep): boolean =>
    DECISION_CODES.has(step.code) && !isNotCoveredBy(violationDecisions)(step)
  const added = [...steps, ...elections].filter(step => !isRepeat(step))
  // A loss has the same time as the crash that causes it, so it is moved after the other steps of the draft.
  const losses = kept.filter(({ code }) => code === 'record-lost')
  return withMemberNames(
    sortSteps([...added, ...kept.filter(step => !losses.includes(step)), ...losses, ...firstViolation]),
    run,
  )
}

function violationStorySteps({ finding, time }: MonitorFinding, run: StoryRun): StoryStep[] {
  const step = checkerStorySteps(finding, run).findLast(candidate => !candidate.isAdded && candidate.time === time)
  const text = `First violation: ${finding.title}`
  return step === undefined ? [] : [{ ...step, code: 'first-violation', text, isAdded: true, isDecisive: true }]
}

/**
 * Replaces the ids of group members, which are all that monitors know, with their hosts. An id that occurs in the title
 * is kept as well, so that the reader can find it.
 */
function withMemberNames(steps: readonly StoryStep[], { finding, timeline, trace }: StoryRun): StoryStep[] {
  const all = new Set(
    timeline.events.flatMap(({ fields }) => (fields && 'memberId' in fields && fields.memberId) || []),
  )
  const ids = [...all].filter(id => steps.some(({ text }) => text.includes(id)))
  if (ids.length === 0) return [...steps]
  const names = namesOf(trace)
  const withName = (text: string, id: string): string =>
    text.replaceAll(id, () => (finding.title.includes(id) ? `${id} (${names.member(id)})` : names.member(id)))
  return steps.map(step => ({ ...step, text: ids.reduce(withName, step.text) }))
}
