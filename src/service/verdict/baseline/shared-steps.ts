/**
 * Lets trials use the baseline as their reference run, which saves a run. Input values are mostly functions of the id,
 * so a trial sends a subset of the baseline's steps (input records and requests). If steps do not affect each other,
 * the baseline shows the side effects of any such subset.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { ObservedStep, RunObservation } from '../observation/observation.ts'
import { idsIn } from '../../side-effects.ts'

export const contentOf = ({ source, record, request, checks }: ObservedStep): string =>
  JSON.stringify([source, checks, record?.value, request?.path, request?.body])

/**
 * Returns the baseline reduced to these steps and their side effects. It can only confirm a state, never refute one.
 * @returns undefined if the baseline lacks one of these steps, or its steps may affect each other
 */
export function baselineFor(steps: readonly ObservedStep[], baseline: RunObservation): RunObservation | undefined {
  const known = new Map(baseline.steps.map(step => [step.id, contentOf(step)]))
  const { rowHistory, state, effects } = baseline
  if (rowHistory?.hasSharedRows !== false || steps.some(step => known.get(step.id) !== contentOf(step)))
    return undefined
  const ownersOf = ({ text }: { readonly text: string }): number[] => [...idsIn(text)].filter(id => known.has(id))
  const written = state.filter(({ sink, row }) => row === undefined || rowHistory.changes.has(sink))
  if (written.some(effect => ownersOf(effect).length !== 1)) return undefined
  // If some steps take another path, that may depend on their keys or on earlier steps.
  const byOwner = groupBy(written, effect => ownersOf(effect)[0])
  const paths = baseline.steps.map(
    ({ id, source }) =>
      `${source} ${byOwner
        .get(id)
        ?.map(({ sink }) => sink)
        .sort()}`,
  )
  if (new Set(paths).size > new Set(baseline.steps.map(({ source }) => source)).size) return undefined
  const wanted = new Set(steps.map(({ id }) => id))
  const isKept = (effect: { readonly text: string }): boolean => ownersOf(effect).every(id => wanted.has(id))
  const kept = baseline.steps.filter(({ id }) => wanted.has(id))
  return { ...baseline, steps: kept, state: state.filter(isKept), effects: effects.filter(isKept) }
}
