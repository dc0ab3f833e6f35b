/**
 * Learns from the baseline (the run without faults) what to expect of intermediate topics, which the service both
 * writes and reads: which of them each input must reach, and whether one may count as a final result.
 */
import { sinkName } from '../../../base/names/sink-name.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { resultTopicsOf, type Sinks } from '../../definition/sinks.ts'
import { storesOf } from '../../definition/stores.ts'
import type { LocatedStep } from '../observation/locate-steps.ts'
import { byStep, type RunObservation } from '../observation/observation.ts'
import { missedSinks, type RequiredSink, requiredSinks } from './required-sinks.ts'

/** Counts a step's intermediate topics as results: reaching a result may replace a topic, but not the reverse. */
const withTopics = (step: LocatedStep) => ({ ...step, results: new Map([...step.results, ...step.intermediate]) })

export function requiredTopics(baseline: readonly LocatedStep[]): readonly RequiredSink[] {
  const topics = new Set(baseline.flatMap(({ intermediate }) => [...intermediate.keys()]))
  return topics.size === 0 ? [] : requiredSinks(baseline.map(withTopics)).filter(({ sink }) => topics.has(sink))
}

export const missedTopics = (required: readonly RequiredSink[] | undefined, step: LocatedStep): readonly string[] =>
  missedSinks(required ?? [], withTopics(step))

/**
 * Whether an intermediate topic may count as the result of a service that has no other. If anything suggests a later
 * result, the reader of the topic may be broken. Only a request has a response that shows that it was accepted: with
 * records as the input, the topic may hold the retries or dead letters of all of them.
 */
export function mayBeResult(topic: string, definition: ResolvedService, baseline: RunObservation, sinks: Sinks) {
  const { postgres, sqlite } = definition
  const hasRecords = baseline.steps.some(({ request, checks }) => checks === 'all' && request === undefined)
  if (hasRecords || baseline.uncheckable?.includes(topic)) return false
  const others = [
    ...Object.keys(definition.sinks),
    ...resultTopicsOf(definition).map(name => sinkName('topic', name)),
    ...[...baseline.writes, ...baseline.errors].flatMap(({ sink }) => sink ?? []),
  ].filter(sink => !baseline.intermediate.has(sink) && sinks.of(sink).role === 'result')
  const hasDatabase = (postgres ?? sqlite ?? storesOf(definition)[0]) !== undefined
  const logged = byStep(baseline.intervals, baseline.loggedErrors)
  const hasQuietStep = baseline.steps.some(({ id, checks }) => checks === 'all' && !logged.get(id)?.length)
  return others.length === 0 && !hasDatabase && hasQuietStep
}
