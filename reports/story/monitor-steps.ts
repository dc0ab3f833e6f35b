/**
 * Completes the story of a monitor's finding. A monitor reports a wrong state, so the story adds the decisions that led
 * to that state, and the first rule that was broken on the way. It ends with the violation.
 */
import { namesOf } from '../trace/words/known-names.ts'
import { checkerSteps } from './checker-steps.ts'
import { eventStep, eventsUpTo, partitionSteps } from './partition-steps.ts'
import type { StoryRun } from './complete-story.ts'
import { sortSteps, isNotCoveredBy, type StoryStep } from './story.ts'
import { isQuorumViolation, type MonitorFinding, violationsBefore } from './violation.ts'

const MAX_ELECTIONS = 3
const DECISIONS: ReadonlySet<StoryStep['code']> = new Set(['elected', 'record-committed', 'isr-expansion-proposed'])

export function monitorStory(draft: readonly StoryStep[], violation: MonitorFinding, run: StoryRun): StoryStep[] {
  const { timeline, findings = [] } = run
  const earlier = violationsBefore(violation, findings)
  const all = [...earlier, violation]
  const first = earlier.slice(0, 1).flatMap(one => violationSteps(one, run))
  // Once two logs differ, later findings may name the replica that has the committed record.
  const origin = all.find(({ finding, partition }) => partition && finding.offset === violation.finding.offset)
  const { steps, replaces } = partitionSteps(origin ?? violation, run)
  const elections = eventsUpTo('raft-role', { ...violation, partition: undefined }, timeline)
    .filter(({ data }) => data.role === 'leader' && all.some(isQuorumViolation))
    .slice(-MAX_ELECTIONS)
    .map(fact => eventStep(fact))
  const last = draft.findLast(({ isAdded, time }) => !isAdded && time !== null)
  const kept = draft
    .filter(step => step === last || !replaces(step))
    .filter(({ code, time }) => code === 'checker' || (time ?? 0) <= violation.time)
    .map(({ isDecisive: _, ...step }) => step)
  // The step of a violation describes its event if that is a decision of the same node, as a broken rule is.
  const told = [
    ...(last?.host === violation.node ? [last] : []),
    ...first.filter(({ host }) => host === earlier[0]!.node && earlier[0] !== origin),
  ]
  const isRepeat = (step: StoryStep): boolean => DECISIONS.has(step.code) && !isNotCoveredBy(told)(step)
  const added = [...steps, ...elections].filter(step => !isRepeat(step))
  // A loss has the same time as the crash that causes it.
  const losses = kept.filter(({ code }) => code === 'record-lost')
  return withMemberNames(
    sortSteps([...added, ...kept.filter(step => !losses.includes(step)), ...losses, ...first]),
    run,
  )
}

function violationSteps({ finding, time }: MonitorFinding, run: StoryRun): StoryStep[] {
  const step = checkerSteps(finding, run).findLast(one => !one.isAdded && one.time === time)
  const text = `First violation: ${finding.title}`
  return step === undefined ? [] : [{ ...step, code: 'first-violation', text, isAdded: true, isDecisive: true }]
}

/** Monitors know only the ids of group members. An id that the title has stays, so that the reader can find it. */
function withMemberNames(steps: readonly StoryStep[], { finding, timeline, trace }: StoryRun): StoryStep[] {
  const all = new Set(
    timeline.events.flatMap(({ fields }) => (fields && 'memberId' in fields && fields.memberId) || []),
  )
  const ids = [...all].filter(id => steps.some(({ text }) => text.includes(id)))
  if (ids.length === 0) return [...steps]
  const names = namesOf(trace)
  const named = (text: string, id: string): string =>
    text.replaceAll(id, () => (finding.title.includes(id) ? `${id} (${names.member(id)})` : names.member(id)))
  return steps.map(step => ({ ...step, text: ids.reduce(named, step.text) }))
}
