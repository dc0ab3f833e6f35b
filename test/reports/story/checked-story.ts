/** Asserts the four rules of stories. The module hooks put this `buildStory` in the place of the product's. */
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
  const breaches = breachesOf(story, input)
  assert.deepEqual(breaches, [], [...breaches, input.finding?.title, ...story.map(({ text }) => text)].join('\n'))
}

export function breachesOf(story: readonly StoryStep[], input: RuleInput): string[] {
  const { finding, timeline, inputs = [], causeSteps = [], isMinimal = false } = input
  if (finding === undefined) return []
  const { events } = timeline
  const ids = followedIds(finding, input.cause).filter(id => inputs.some(sent => String(sent.id) === id))
  const unnamed = ids.filter(id => !story.some(({ text }) => hasName(text, id)))

  const until = violationOf(finding)?.time ?? Infinity
  const faults = events.filter(({ code, kind, time }) => code === 'fault' && kind === 'fault' && time <= until)
  const isTold = (fault: TimelineEvent): boolean =>
    story.some(step => {
      const told = events[step.event ?? -1]
      if (step.code === 'fault') return fault.code === 'fault' && step.id === fault.fields.id
      const endsProcess = told?.kind === 'stopped' || told?.code === 'service-signalled'
      return told === fault || (endsProcess && told.host === fault.host && told.time === fault.time)
    })
  const untold = isMinimal || faults.length <= 3 ? faults.filter(fault => !isTold(fault)) : []

  const repeated = story.filter((step, at) =>
    story.slice(0, at).some(({ time, text }) => time === step.time && text === step.text),
  )

  const ends = causeSteps.flatMap(({ event }) => events[event ?? -1] ?? []).filter(({ kind }) => kind === 'stopped')
  const retold = story.filter(step => {
    const fault = faults.find(one => one === events[step.event ?? -1])
    const isOfDraft = step.isAdded && !causeSteps.some(({ event }) => event === step.event)
    return isOfDraft && ends.some(({ host, time }) => host === fault?.host && time === fault.time)
  })

  const isSame = (told: StoryStep, step: StoryStep): boolean =>
    told.time === step.time &&
    (told.text === step.text ||
      (step.event !== null && told.event === step.event) ||
      ('offset' in told && 'offset' in step && told.offset === step.offset))
  const cut = causeSteps.filter(step => !story.some(told => isSame(told, step)))
  const decisive = story.filter(({ isDecisive }) => isDecisive)
  const named = causeSteps.find(({ isDecisive }) => isDecisive)
  const wanted = named !== undefined || story.some(({ time }) => time !== null) ? 1 : 0

  return [
    ...unnamed.map(id => `No step names ${id}.`),
    ...untold.map(({ text }) => `A fault is missing: ${text}`),
    ...repeated.map(({ text }) => `A step occurs twice: ${text}`),
    ...retold.map(({ text }) => `The cause already tells this crash: ${text}`),
    ...cut.map(({ text }) => `A step of the cause is missing: ${text}`),
    ...(decisive.length === wanted ? [] : [`${decisive.length} steps are decisive.`]),
    ...(named && !decisive.some(one => isSame(one, named)) ? [`This step is not decisive: ${named.text}`] : []),
  ]
}
