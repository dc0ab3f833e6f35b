/**
 * Finds the output topics that get the updates of a table in Kafka Streams. Its cache sends only the latest value of
 * each key, so an id may be missing or repeated there without any fault. The state comparison checks these topics.
 */
import type { ServiceBaseline } from '../baseline/baseline.ts'
import { learnModel } from '../baseline/sink-model.ts'
import type { Sinks } from '../definition/sinks.ts'
import { isTopic } from '../observation/locate-steps.ts'
import type { RunObservation } from '../observation/observation.ts'
import { stateOf } from '../observation/rows.ts'
import type { CheckedStep } from './check-ids.ts'
import type { IdExceptions } from './comparison.ts'
import { hasFailed, type TrialReferences } from './trial-references.ts'

/** Runs without faults must differ in the number of records in such a topic, and agree on the last of each key. */
export async function findCachedTopics(steps: readonly CheckedStep[], references: TrialReferences, sinks: Sinks) {
  const { trial, runs } = references
  if (trial.realTime === undefined || !trial.writes.some(({ sink }) => sink.endsWith('-changelog'))) return []
  const rowsIn = (run: RunObservation, topic: string) => stateOf(run, sinks).get(topic) ?? []
  const quick = await references.cheapest()
  const suspects = [...new Set(steps.flatMap(({ results }) => [...results.keys()]))].filter(isTopic).filter(topic => {
    const rows = rowsIn(quick, topic)
    // A cache can only combine steps that share a key.
    const hasSharedKeys = new Set(rows.map(({ source }) => source.fields?.['key'])).size < steps.length
    const isOff = ({ outcome, repeats }: CheckedStep): boolean => outcome !== 'handled' || repeats.length > 0
    return hasSharedKeys && (steps.some(isOff) || rows.length !== rowsIn(trial, topic).length)
  })
  const atOnce = suspects.length === 0 ? undefined : await references.atOnce()
  if (atOnce === undefined) return []
  const pairs = [
    [await references.quick(), atOnce],
    [await runs.baseline(), await runs.repeatedBaseline()],
  ] as const
  if (pairs.flat().some(hasFailed)) return []
  return suspects.filter(topic => {
    const rows = pairs.map(([a, b]) => [rowsIn(a, topic), rowsIn(b, topic)] as const)
    return learnModel(sinks.of(topic), rows, rows.flat(2), true).method === 'latest'
  })
}

/** Lets each step that the service has got be any number of times in the cached topics of its feed. */
export function withCachedTopics(
  exceptions: IdExceptions,
  steps: readonly CheckedStep[],
  topics: readonly string[],
  { usedBy }: ServiceBaseline,
): IdExceptions {
  if (topics.length === 0) return exceptions
  const [notExpected, copies] = [{ ...exceptions.notExpected }, { ...exceptions.copies }]
  const withoutId = new Set(exceptions.withoutId)
  for (const { id, source, deliveries, results } of steps) {
    const own = topics.filter(topic => deliveries.length > 0 && usedBy[source]?.includes(topic))
    notExpected[id] = [...(notExpected[id] ?? []), ...own.filter(topic => !results.has(topic))]
    copies[id] = { ...copies[id], ...Object.fromEntries(own.map(topic => [topic, results.get(topic)?.length ?? 1])) }
    if (own.length > 0 && results.size === 0) withoutId.add(id)
  }
  return { ...exceptions, notExpected, copies, withoutId: [...withoutId] }
}
