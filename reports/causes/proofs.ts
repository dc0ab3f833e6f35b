/** Builds the story steps that detectors give as evidence for a cause. */
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import { listed } from '../../src/base/words.ts'
import type { OfLine } from '../../src/simulator/api/observations/service.ts'
import { faultBegunIn } from '../trace/timeline/event-codes.ts'
import type { FaultSpan } from '../trace/timeline/timeline.ts'
import type { Attempt } from '../story/attempts.ts'
import { commitFact, commitText, type ServiceCommit } from '../story/service-commits.ts'
import { howEnded, type RecordActivity } from '../story/service-run.ts'
import { accessStoryStep } from '../story/state-steps.ts'
import { stepAt, type StoryStep } from '../story/story.ts'
import type { EventOfProcess } from '../story/observed-events.ts'
import { attemptLog } from '../story/attempt-log.ts'
import type { FoundCause, DetectorContext } from './detector.ts'

/** @param decisive the step at which the mistake takes effect */
export const claim = (cause: Cause, decisive: StoryStep, ...others: (StoryStep | undefined)[]): FoundCause => ({
  cause,
  steps: [
    { ...decisive, isDecisive: true },
    ...others.flatMap(one => (one && one.event !== decisive.event ? one : [])),
  ],
})

/**
 * Returns whether the run records lines of the service's source code, which a run of real processes does not. Only then
 * does an event without a line mean that a library acted by itself.
 */
export const hasLines = ({ attempts, reads }: DetectorContext): boolean =>
  [...attempts, ...reads].some(({ event }) => event.source !== null)

export function lineOf({ event, source }: StoryStep, { timeline }: DetectorContext): OfLine {
  const traced = timeline.events[event ?? -1]
  return traced?.source === source ? traced : { source }
}

export const isAutomatic = ({ data }: ServiceCommit, context: DetectorContext): boolean =>
  data.source === null && hasLines(context)

export function attemptStoryStep(attempt: Attempt, context: DetectorContext): StoryStep {
  const { index, event, sink, ids, error } = attempt
  const logged = attemptLog(context).attempts.find(one => one.index === index && one.sink === sink)
  if (logged !== undefined) return accessStoryStep(logged, context)
  // The requests of a workload's scripts are not in the log.
  const but = error === undefined ? '' : `, but gets ${error}`
  const text = `${context.nameOf(event.host)} writes for record ${listed(ids)}${but}: ${attempt.detail}.`
  return stepAt({ code: 'written' }, text, index, event)
}

export function commitStoryStep(
  commit: ServiceCommit,
  activity: Pick<RecordActivity, 'name' | 'record'>,
  context: DetectorContext,
): StoryStep {
  const how = isAutomatic(commit, context) ? ' automatically' : ''
  const offsetText = `offset ${commit.offset} of ${activity.record.partition}${how}`
  const text = `${context.nameOf(commit.event.host)} ${commitText(commit, offsetText, activity.name)}.`
  return stepAt(commitFact(commit, activity.record, true), text, commit.index, commit.event)
}

export function faultStoryStep({ id }: FaultSpan, { timeline: { events } }: DetectorContext): StoryStep {
  const index = events.findIndex(event => faultBegunIn(event) === id)
  return stepAt({ code: 'event' }, `Fault: ${events[index]!.text}.`, index, events[index]!)
}

/** @param name the name of the record or request that was being processed when the process ended */
export function endStoryStep(
  { index, event }: EventOfProcess,
  name: string,
  { nameOf, trace }: DetectorContext,
): StoryStep {
  const text = `${nameOf(event.host)} ${howEnded(event, trace)} before the work for ${name} is done.`
  return stepAt({ code: 'process-ended' }, text, index, event)
}
