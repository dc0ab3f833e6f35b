/** Finds the fields beside the items of a batch that depend on how steps are batched, such as a count or a file name. */
import { groupBy } from '../../../base/group-by.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { differingFields, splitBatches } from '../acceptance/record-copies.ts'
import { idsIn } from '../../side-effects.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { TrialReferences } from '../trial-references.ts'
import type { CheckedStep } from './check-ids.ts'

/**
 * Compares the batches that have the same step in two runs without faults. That a field differs among the batches of
 * one run proves nothing, because it may depend on their input.
 * @returns the fields by endpoint, or undefined if no repeat differs beside its items
 */
export async function findBatchFields(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  sinks: Sinks,
): Promise<Readonly<Record<string, readonly string[]>> | undefined> {
  const differing = steps.flatMap(({ id, repeats }) =>
    repeats.filter(({ effects, sink }) => {
      const besides = splitBatches(effects, id)?.map(({ beside }) => beside) ?? []
      return differingFields(besides, sinks.of(sink).ignore).length > 0
    }),
  )
  const atOnce = differing.length > 0 ? await references.atOnce() : undefined
  if (atOnce === undefined) return undefined
  const runs = [await references.quick(), atOnce]
  const fieldsIn = (endpoint: string): readonly string[] => {
    const byId = ({ effects }: RunObservation) => {
      const ofSink = effects.filter(({ sink }) => sinks.endpointOf(sink) === endpoint)
      const all = ofSink.flatMap(effect => [...idsIn(effect.text)].map(id => ({ id, effect })))
      return groupBy(all, ({ id }) => id)
    }
    const batches = runs.map(byId)
    const fields = steps.flatMap(({ id }) => {
      const pair = batches.flatMap(ofRun => ofRun.get(id)?.[0]?.effect ?? [])
      return differingFields(splitBatches(pair, id)?.map(({ beside }) => beside) ?? [], [])
    })
    return [...new Set(fields)]
  }
  const endpoints = new Set(differing.map(({ sink }) => sinks.endpointOf(sink)))
  return Object.fromEntries([...endpoints].map(endpoint => [endpoint, fieldsIn(endpoint)]))
}
