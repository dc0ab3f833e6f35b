/**
 * Matches the side effects of a finished run to its inputs, for the checks of lost and duplicated work. Each input
 * record or request (a step) carries a unique id, which is looked for in the sinks: tables, topics and HTTP endpoints.
 */
import { parseSink } from '../../../base/names/sink-name.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { idsIn, isStored, type SideEffect } from '../../side-effects.ts'
import { replacedCalls, withoutFruitlessCalls } from './call-effects.ts'
import type { ObservedStep, RunObservation } from './observation.ts'
import { withStepIds } from './unnamed-dead-letters.ts'

export interface LocatedStep extends ObservedStep {
  /** The step's side effects, by result sink. Each changed column of a seeded row counts as a separate sink. */
  readonly results: ReadonlyMap<string, readonly SideEffect[]>
  /** The step's records in topics that a service reads. They may be required, but never replace a result. */
  readonly intermediate: ReadonlyMap<string, readonly SideEffect[]>
  readonly deadLetters: readonly string[]
  readonly deadLetterEffects: ReadonlyMap<string, readonly SideEffect[]>
  /** All sinks that hold the step's id, including intermediate topics but not bookkeeping sinks. */
  readonly reached: readonly string[]
  /** Whether the services were required to process the step. */
  readonly isRequired: boolean
}

export const isTopic = (sink: string): boolean => parseSink(sink).kind === 'topic'

export function locateSteps(run: RunObservation, sinks: Sinks): readonly LocatedStep[] {
  const sent = new Set(run.steps.map(({ id }) => id))
  const sinkOf = ({ sink, seeded }: SideEffect) => sinks.of(seeded?.sink ?? sink)
  const hasId = ({ text }: SideEffect): boolean => [...idsIn(text)].some(id => sent.has(id))
  const effects = [...run.effects, ...(run.forwarded ?? [])]
  const letters = effects.filter(effect => sinkOf(effect).role === 'dead-letter' && !hasId(effect))
  const replaced = replacedCalls(effects)
  const named = [...effects, ...withStepIds(letters, run)].flatMap(effect => {
    const { role, ignore } = sinkOf(effect)
    const isIgnored = role === 'bookkeeping' || ignore.includes(effect.seeded?.column ?? '')
    if (isIgnored || !hasId(effect)) return []
    return {
      ...effect,
      sink: sinks.endpointOf(effect.sink),
      ...(replaced.has(effect) && { isReplaced: true as const }),
    }
  })
  const topics = new Set([...run.intermediate].filter(topic => !sinks.isFinal(topic)))
  const all = byId(named)
  const ends = byId(withoutFruitlessCalls(named.filter(({ sink }) => !topics.has(sink))))
  return run.steps.map(step => {
    const own = [...(ends.get(step.id) ?? [])]
    const results = new Map(own.filter(([, [effect]]) => sinkOf(effect!).role === 'result'))
    const deadLetterEffects = new Map(own.filter(([sink]) => !results.has(sink)))
    const deadLetters = [...deadLetterEffects.keys()]
    const reached = [...(all.get(step.id)?.keys() ?? [])]
    const intermediate = new Map([...(all.get(step.id) ?? [])].filter(([sink]) => topics.has(sink)))
    const located = { ...step, results, intermediate, deadLetters, deadLetterEffects, reached }
    return { ...located, isRequired: isRequired(step, reached) }
  })
}

/** If no step has any other result, as in a service that keeps its state in memory, these topics are the results. */
export function withTopicsAsResults(steps: readonly LocatedStep[], isResult: (topic: string) => boolean) {
  if (steps.some(({ results }) => results.size > 0)) return steps
  return steps.map((step): LocatedStep => ({
    ...step,
    results: new Map([...step.intermediate].filter(([topic]) => isResult(topic))),
  }))
}

/** A request without a response may have all of its side effects, or none. */
function isRequired(step: ObservedStep, reached: readonly string[]): boolean {
  const { checks, missedBy, isWaiting, isAcknowledged, record, request } = step
  if (checks !== 'all' || missedBy === 'all' || isWaiting === true) return false
  if (request === undefined) return isAcknowledged && record !== undefined
  const hasBegun = reached.some(sink => isTopic(sink) || isStored(sink))
  return isAcknowledged || (request.response === undefined && hasBegun)
}

function byId(effects: readonly SideEffect[]): ReadonlyMap<number, ReadonlyMap<string, readonly SideEffect[]>> {
  const found = new Map<number, Map<string, SideEffect[]>>()
  for (const effect of effects)
    for (const id of idsIn(effect.text)) {
      const bySink = found.get(id) ?? new Map<string, SideEffect[]>()
      const same = bySink.get(effect.sink) ?? []
      same.push(effect)
      found.set(id, bySink.set(effect.sink, same))
    }
  return found
}
