/**
 * Wraps `buildStory` with assertions. The test hooks substitute this file for `build-story.ts`, so that every story
 * that any test builds must follow four rules:
 * 1. It names the inputs that the finding is about.
 * 2. It shows every fault of a shrunk or small plan.
 * 3. It shows nothing twice.
 * 4. It has all the steps of the causes, and one decisive step: the one that the first cause marks.
 */
import assert from 'node:assert/strict'
import { buildStory as build, type StoryInput } from '../../../reports/story/build-story.ts'
import { followedIds } from '../../../reports/story/input-steps.ts'
import type { StoryStep } from '../../../reports/story/story.ts'
import { violationOf } from '../../../reports/story/violation.ts'
import { hasName } from '../../../reports/trace/timeline/causes.ts'
import type { Timeline, TimelineEvent } from '../../../reports/trace/timeline/timeline.ts'

export * from '../../../reports/story/build-story.ts'

export interface RuleInput extends Pick<StoryInput, 'finding' | 'cause' | 'inputs' | 'causeSteps' | 'isMinimal'> {
  readonly timeline: Pick<Timeline, 'events'>
}

export function buildStory(input: StoryInput): StoryStep[] {
  const story = build(input)
  assertRules(story, input)
  return story
}

export function assertRules(story: readonly StoryStep[], input: RuleInput): void {
  const violations = brokenRules(story, input)
  assert.deepEqual(violations, [], [...violations, input.finding?.title, ...story.map(({ text }) => text)].join('\n'))
}

export function brokenRules(story: readonly StoryStep[], input: RuleInput): string[] {
  const { finding, timeline, inputs = [], causeSteps = [], isMinimal = false } = input
  if (finding === undefined) return []
  const { events } = timeline
  const ids = followedIds(finding, input.cause).filter(id => inputs.some(sent => String(sent.id) === id))
  const unnamed = ids.filter(id => !story.some(({ text }) => hasName(text, id)))

  const until = violationOf(finding)?.time ?? Infinity
  const faults = events.filter(({ code, kind, time }) => code === 'fault' && kind === 'fault' && time <= until)
  const isShown = (fault: TimelineEvent): boolean =>
    story.some(step => {
      const shown = events[step.event ?? -1]
      if (step.code === 'fault') return fault.code === 'fault' && step.id === fault.fields.id
      const endsProcess = shown?.kind === 'stopped' || shown?.code === 'service-signalled'
      return shown === fault || (endsProcess && shown.host === fault.host && shown.time === fault.time)
    })
  const missingFaults = isMinimal || faults.length <= 3 ? faults.filter(fault => !isShown(fault)) : []

  const repeated = story.filter((step, position) =>
    story.slice(0, position).some(({ time, text }) => time === step.time && text === step.text),
  )

  const stops = causeSteps.flatMap(({ event }) => events[event ?? -1] ?? []).filter(({ kind }) => kind === 'stopped')
  const repeatedCrashes = story.filter(step => {
    const fault = faults.find(candidate => candidate === events[step.event ?? -1])
    const isFromDraft = step.isAdded && !causeSteps.some(({ event }) => event === step.event)
    return isFromDraft && stops.some(({ host, time }) => host === fault?.host && time === fault.time)
  })

  const isSame = (shown: StoryStep, step: StoryStep): boolean =>
    shown.time === step.time &&
    (shown.text === step.text ||
      (step.event !== null && shown.event === step.event) ||
      ('offset' in shown && 'offset' in step && shown.offset === step.offset))
  const missingCauseSteps = causeSteps.filter(step => !story.some(shown => isSame(shown, step)))
  const decisive = story.filter(({ isDecisive }) => isDecisive)
  const markedByCause = causeSteps.find(({ isDecisive }) => isDecisive)
  const expectedCount = markedByCause !== undefined || story.some(({ time }) => time !== null) ? 1 : 0

  const broken = [
    ...unnamed.map(id => `No step names ${id}.`),
    ...missingFaults.map(({ text }) => `A fault is missing: ${text}`),
    ...repeated.map(({ text }) => `A step occurs twice: ${text}`),
    ...repeatedCrashes.map(({ text }) => `The cause already tells this crash: ${text}`),
    ...missingCauseSteps.map(({ text }) => `A step of the cause is missing: ${text}`),
  ]
  if (decisive.length !== expectedCount) broken.push(`${decisive.length} steps are decisive.`)
  if (markedByCause && !decisive.some(step => isSame(step, markedByCause)))
    broken.push(`This step is not decisive: ${markedByCause.text}`)
  return broken
}
