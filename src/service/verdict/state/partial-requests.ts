/**
 * Finds the failed requests that have only some of their results, where a result has no id. Each sink is compared by
 * itself, so one may need a reference run with such a request, and another a run without it.
 */
import type { RunObservation } from '../observation/observation.ts'
import type { StateResult } from '../comparison.ts'
import type { ComparedState } from './state-result.ts'

export function findPartialRequests(state: ComparedState) {
  const { expected, inOtherOrders, withOtherSteps, comparer, references } = state
  const { optional, effective, possible } = references.selection
  const failed = possible.filter(({ id }) => optional.has(id))
  const partialRequests: NonNullable<StateResult['partialRequests']>[number][] = []
  let unknown: StateResult['unknown']
  if (withOtherSteps.size === 0 || !failed.some(({ request }) => request)) return { partialRequests, unknown }
  const sinks = comparer.sinksIn([expected, state.actual])
  const explains = (run: RunObservation, sink: string): boolean => state.differencesFrom(run, sink).length === 0
  for (const sink of sinks.filter(one => ![expected, ...inOtherOrders].some(run => explains(run, one)))) {
    const explaining = [...withOtherSteps].filter(run => explains(run, sink))
    const isSentIn = (run: RunObservation, id: number): boolean => run.steps.some(step => step.id === id)
    const reversed = explaining.map(run => failed.filter(step => isSentIn(run, step.id) !== effective.includes(step)))
    // A dead letter may have a part of its results.
    if (reversed.length === 0 || reversed.flat().some(({ request, deadLetters }) => !request || deadLetters[0]))
      continue
    const lacking = sinks.find(
      other =>
        [expected, ...withOtherSteps].some(run => explains(run, other)) &&
        explaining.every(run => !explains(run, other)),
    )
    const example = reversed[0]![0]!
    if (reversed.every(steps => steps.every(({ results }) => results.size > 0)))
      partialRequests.push({ id: example.id, sink })
    else if (lacking === undefined) continue
    // Requests of another route, which no reference run has added, might explain both sinks.
    else if (failed.every(({ source }) => source === example.source))
      partialRequests.push({ id: example.id, sink: lacking })
    else {
      const text =
        `${sink} shows the effect of a failed request, but ${lacking} does ` +
        'not. Put the id of the request into each result'
      unknown ??= { code: 'indeterminate-step', text }
    }
  }
  return { partialRequests, unknown }
}
