/** Defines the actions from which the story of a user's code is made. `user-story.ts` marks, joins and selects them. */
import { faultSentence } from './fault-sentence.ts'
import { firstEventFrom } from './events-at.ts'
import { hasName } from '../trace/timeline/causes.ts'
import { listed } from '../../src/base/text/words.ts'
import { masked } from '../../src/base/secrets/secrets.ts'
import { shownWithin } from '../trace/words/phrases.ts'
import { stepAt, type StoryFact, type StoryStep } from './story.ts'
import type { Element } from '../../src/plan/shrink/elements.ts'
import type { EventOfProcess } from './observed-events.ts'
import type { FirstDifference } from './service/first-difference.ts'
import type { FoundCause } from '../causes/detector.ts'
import type { ServiceRun } from './service/service-run.ts'
import type { SuiteRun } from '../chain/suite-question.ts'
import type { Timeline } from '../trace/timeline/timeline.ts'

/** A run of a user's code, and the finding that its story explains. */
export interface UserRun extends SuiteRun {
  readonly isMinimal?: boolean
  readonly needed?: readonly Element[]
  readonly causes?: readonly FoundCause[]
  readonly difference?: FirstDifference | undefined
}

/** Something that the user's code did, or that happened to it. */
export interface Action {
  readonly step: StoryStep
  /** The index of the event by which actions are ordered. */
  readonly at: number
  /** The indices of all events that its step tells. */
  readonly events: readonly number[]
  /** It is part of starting up, an empty poll or the like, and is left out unless it concerns the finding. */
  readonly isRoutine?: boolean
  /** It is an error, a missing response or the end of a process. */
  readonly isTrouble?: boolean
  /** Actions with the same key are repeats of each other. By default, the text is the key. */
  readonly key?: string | undefined
  /** Returns one step for the previous action and this one, if they belong together. */
  joinedTo?(previous: Action): StoryStep | undefined
}

/** @param others further events that the text tells */
export function actionAt(
  fact: StoryFact,
  text: string,
  { index, event }: Pick<EventOfProcess, 'index' | 'event'>,
  ...others: (number | undefined)[]
): Action {
  const events = [index, ...others.filter(one => one !== undefined)]
  return { step: stepAt(fact, /[.!?…]$/.test(text) ? text : `${text}.`, index, event), at: index, events }
}

/** Creates an action with the words of the timeline. */
export function eventAction(
  index: number,
  { timeline, nameOf }: ServiceRun,
  code: 'consumer-controlled' | 'event' | 'logged' | 'written' | 'row-read' = 'event',
): Action {
  const event = timeline.events[index]!
  const isFault = event.kind === 'fault' || event.code === 'random-choice'
  const text = isFault ? faultSentence(event, timeline) : `${nameOf(event.host)} ${event.text}`.trim()
  return actionAt({ code }, text, { index, event })
}

/** Creates an action for a step that has been worded elsewhere. */
export const actionOf = (step: StoryStep, { events }: Timeline): Action => ({
  step,
  at: step.event ?? (step.time === null ? Infinity : firstEventFrom(events, step.time) - 0.5),
  events: step.event === null ? [] : [step.event],
})

const LONGEST = 220
/** The end of a statement has its conditions, so a long text loses its middle. */
const KEPT_AT_END = 70
const UUID = /\b([\da-f]{8})(?:-[\da-f]{4}){3}-[\da-f]{12}\b/gi
/** The inner names of a list of columns, with their aliases. */
const COLUMNS = /(?:, (?!null\b|true\b|false\b|default\b)["`a-z_][\w."`]*(?: AS [\w"`]+)?(?=, )){2,}/gi

/** Puts a value on one line. The first part of a UUID is enough to recognize it. */
export function short(value: string): string {
  // A secret that is cut in two could not be masked.
  const whole = shownWithin(masked(value).replace(/\s+/g, ' ').trim().replace(UUID, '$1…'), Infinity)
  // Names say less than values do.
  const text = whole.length <= LONGEST ? whole : whole.replace(COLUMNS, ', …')
  if (text.length <= LONGEST) return text
  // A part of a word or a number would read as another one.
  const start = shownWithin(text, LONGEST - KEPT_AT_END).replace(/\b\w{1,30}…$/, '…')
  return (
    start +
    [...text]
      .slice(-KEPT_AT_END)
      .join('')
      .replace(/^\w{1,30}\b/, '')
  )
}

/** A list shows this many records or rows. */
const MAX_ITEMS = 3

/** Lists records or rows. Of many, it prefers those that contain one of the values. */
export function itemsText(items: readonly string[], values: readonly string[]): string {
  const own = items.length <= MAX_ITEMS ? [] : items.filter(item => values.some(value => hasName(item, value)))
  const shown = (own.length > 0 ? own : items).slice(0, MAX_ITEMS)
  const more = items.length > shown.length ? [`${items.length - shown.length} more`] : []
  return listed([...shown.map(item => `\`${short(item)}\``), ...more])
}
