/**
 * Decides, from runs without faults, whether an input variant (the user's input with one change) can be used. A service
 * may reject the changed records. That is no bug, so the variant is dropped.
 */
import { groupBy } from '../../../base/group-by.ts'
import { shortened } from '../../../base/text/shortened.ts'
import { learnBaseline } from '../../verdict/baseline/baseline.ts'
import { learnEndpoints } from '../../verdict/baseline/endpoints.ts'
import type { ResolvedService } from '../resolved-service.ts'
import { Sinks } from '../sinks.ts'
import { encodePart, partOf } from '../feeds/fed-records.ts'
import { mayVary } from '../feeds/variant-options.ts'
import type { RunObservation } from '../../verdict/observation/observation.ts'
import { messageOf } from '../../hosting/registry/codec.ts'
import type { TopicSchemas } from '../../hosting/registry/topic-schemas.ts'
import { EXAMINED_IDS } from './template.ts'
import { contentOfStep } from '../../verdict/observation/step-writes.ts'
import { stepsWithoutEffect, filteredContents } from '../../verdict/observation/steps-without-effect.ts'

const MAX_MESSAGE = 120

export function whyNotEncoded({ feeds }: ResolvedService, schemas: TopicSchemas): string | undefined {
  try {
    for (const feed of feeds.filter(mayVary))
      for (const id of EXAMINED_IDS) encodePart(schemas, feed.name, 'value', partOf(feed, 'value', id, null))
    return undefined
  } catch (error) {
    return `its records do not fit their schema: ${shortened(messageOf(error), MAX_MESSAGE)}`
  }
}

/** @param run a run without faults that has sent one record or request at a time */
export function whyRejected(
  definition: ResolvedService,
  run: RunObservation,
  isExcused = (_id: number): boolean => false,
): string | undefined {
  if (run.isStuck) {
    const error = run.errors.at(-1)?.message ?? run.loggedErrors.at(-1)?.text
    return `the service does not finish it without faults${error ? `: ${shortened(error, MAX_MESSAGE)}` : ''}`
  }
  const baseline = learnBaseline(definition, [run], learnEndpoints([run]))
  const sinks = new Sinks(definition, baseline)
  const filtered = filteredContents(run, sinks)
  const idle = stepsWithoutEffect(run, sinks).filter(step => !isExcused(step.id) && !filtered.get(contentOfStep(step)))
  // If earlier steps decide whether a step is skipped, no check can find its place in their order.
  for (const [source, { length }] of groupBy(idle, step => step.source)) {
    const all = run.steps.filter(step => step.source === source && step.checks === 'all')
    return `without faults, ${length} of ${all.length} inputs of ${source} have no side effect`
  }
  return undefined
}

/** Returns a problem in the variant's baseline that would leave all its trials without a verdict. */
export function newProblem(definition: ResolvedService, varied: RunObservation): string | undefined {
  const { problem } = learnBaseline(definition, [varied], learnEndpoints([varied]))
  return problem && `without faults, its baseline has the problem ${problem.code} in ${problem.sink}`
}
