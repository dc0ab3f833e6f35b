/**
 * Wraps `buildStory` with assertions. The test hooks substitute this file for `build-story.ts`, so that every story
 * that any test builds must follow these rules:
 * 1. It names the inputs that the finding is about.
 * 2. It shows every fault of a shrunk or small plan.
 * 3. It shows nothing twice.
 * 4. It tells all events that prove a cause, and has one decisive step.
 * 5. In the story of a user's code, each step has the time, the actor and the outcome of its event.
 */
import { followedIds } from '../../../reports/story/finding-fields.ts'
import assert from 'node:assert/strict'
import { buildStory as build, type StoryInput } from '../../../reports/story/build-story.ts'
import type { StoryStep } from '../../../reports/story/story.ts'
import { violationOf } from '../../../reports/story/cluster/violation.ts'
import { hasName } from '../../../reports/trace/timeline/causes.ts'
import type { Timeline, TimelineEvent } from '../../../reports/trace/timeline/timeline.ts'

export * from '../../../reports/story/build-story.ts'

export interface RuleInput extends Pick<StoryInput, 'finding' | 'causes' | 'inputs' | 'isMinimal'> {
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

function brokenRules(story: readonly StoryStep[], input: RuleInput): string[] {
  const { finding, timeline, inputs = [], causes = [], isMinimal = false } = input
  if (finding === undefined) return []
  const { events } = timeline
  const ids = followedIds(finding, causes[0]?.cause).filter(id => inputs.some(sent => String(sent.id) === id))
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

  const isOfUser = story.some(({ told }) => told !== undefined)
  const untold = isOfUser
    ? causes.flatMap(({ proof }) => proof).filter(index => !story.some(({ told }) => told?.includes(index)))
    : []
  const decisive = story.filter(({ isDecisive }) => isDecisive)
  const broken = [
    ...unnamed.map(id => `No step names ${id}.`),
    ...missingFaults.map(({ text }) => `A fault is missing: ${text}`),
    ...repeated.map(({ text }) => `A step occurs twice: ${text}`),
    ...untold.map(index => `No step tells event ${index}, which proves a cause.`),
    ...(isOfUser ? story.flatMap(step => untruthsOf(step, events).map(what => `${what}: ${step.text}`)) : []),
  ]
  if (decisive.length !== Number(story.some(({ time }) => time !== null)))
    broken.push(`${decisive.length} steps are decisive.`)
  return broken
}

function untruthsOf({ text, time, event: index, end, isAdded }: StoryStep, events: Timeline['events']): string[] {
  const event = events[index ?? -1]
  const response = events[end ?? -1]
  if (event === undefined || !isAdded) return []
  const error =
    response?.code === 'service-query-ended' || response?.code === 'service-refused' ? response.fields.error : null
  const hasNoActor = [
    'fault',
    'random-choice',
    'client-committed',
    'offset-committed',
    'operation-recorded',
    'leader-elected',
  ].includes(event.code)
  const rules: [isTrue: boolean, what: string][] = [
    [time === event.time, 'The time is not that of the event'],
    [hasNoActor || text.includes(event.host), `The actor is ${event.host}`],
    [error === null || text.includes(error.split(' ', 1)[0]!), `The outcome is the error ${error}`],
    [error === null || !/which changes|takes effect/.test(text), 'A failed request has no effect'],
    [
      event.code !== 'service-queried' ||
        response !== undefined ||
        /no response|is held up|ECONNRESET|ETIMEDOUT/.test(text),
      'There is no response',
    ],
    [
      event.code !== 'service-queried' || response === undefined || !text.includes('but gets no response in'),
      'There is a response',
    ],
  ]
  return rules.flatMap(([isTrue, what]) => (isTrue ? [] : what))
}
