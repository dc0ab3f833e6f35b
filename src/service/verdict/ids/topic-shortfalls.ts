/**
 * Finds the steps (input records or requests) that have fewer records in an intermediate topic (one that the service
 * also reads) than without faults. The id check misses these if a filter precedes the topic, or if the topic gets
 * several records for a step. They leave the trial unknown, because what a service writes for its own consumers may depend on
 * order, batches and its memory. If `sinks` lists the topic, the state comparison checks it instead.
 */
import type { Sinks } from '../../definition/sinks.ts'
import { locateSteps } from '../observation/locate-steps.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { CheckedStep } from './check-ids.ts'
import type { TopicShortfall } from '../comparison.ts'
import type { TrialReferences } from '../trial-references.ts'

export async function findShortfalls(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
): Promise<readonly TopicShortfall[]> {
  const { trial, selection } = references
  const cheapest = await references.cheapest()
  const topics = [...cheapest.intermediate].filter(
    topic => ![trial, cheapest].some(({ uncheckable }) => uncheckable?.includes(topic)),
  )
  let suspects = steps
    .filter(({ id, isRequired, outcome }) => isRequired && outcome === 'handled' && !selection.optional.has(id))
    .flatMap(({ id }) => topics.map(topic => ({ id, topic })))
  const keepIfFewer = (actual: RunObservation, expected: RunObservation): void => {
    const actualCount = recordCounterOf(actual, sinks)
    const expectedCount = recordCounterOf(expected, sinks)
    suspects = suspects.filter(({ id, topic }) => actualCount(id, topic) < expectedCount(id, topic))
  }
  // Each further run rules out one harmless cause, and is only made if suspects remain: the order of the input,
  // batches, and late work.
  if (suspects.length > 0) keepIfFewer(trial, cheapest)
  if (suspects.length > 0) keepIfFewer(trial, await references.quick())
  if (suspects.length > 0) keepIfFewer(trial, (await references.atOnce()) ?? cheapest)
  if (suspects.length > 0) keepIfFewer((await references.longer()) ?? trial, await references.quick())
  return suspects.map(({ id, topic }) => {
    const [refused, stored] = [trial.errors, trial.writes].map(
      all => all.findLast(({ sink, ids }) => sink === topic && ids.has(id))?.time ?? -1,
    )
    return { id, topic, wasRefused: refused! > stored! }
  })
}

function recordCounterOf(run: RunObservation, sinks: Sinks): (id: number, topic: string) => number {
  const byId = new Map(locateSteps(run, sinks).map(step => [step.id, step]))
  return (id, topic) => (byId.get(id)?.intermediate.get(topic) ?? byId.get(id)?.results.get(topic))?.length ?? 0
}

export function whyTopicLacksRecords([first]: readonly TopicShortfall[], sinks: Sinks): string | undefined {
  if (first === undefined) return undefined
  const { id, topic, wasRefused } = first
  return (
    `${topic} has fewer records with the id ${id} than without faults` +
    `${wasRefused ? ', and the service gave up a send that Kafka had refused' : ''}. To check that topic, add ` +
    `${sinks.line(topic, { allowed: ['handled-twice'] })} to \`sinks\`. If it may lack records, give it the role ` +
    "'bookkeeping'"
  )
}
