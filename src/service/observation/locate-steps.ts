/** Finds the sinks that have the id of each step. */
import { parseSink } from '../../base/sink-name.ts'
import { suggestsAttempts } from '../definition/released-roles.ts'
import type { Sinks } from '../definition/sinks.ts'
import { idsIn, isStored, type Trace } from '../traces.ts'
import { withoutFruitlessCalls } from './call-effects.ts'
import type { ObservedStep, RunObservation } from './observation.ts'

export interface LocatedStep extends ObservedStep {
  /** Its side effects in result sinks. Each changed column of a seeded row counts as a sink of its own. */
  readonly results: ReadonlyMap<string, readonly Trace[]>
  /** Its records in topics that a service reads. They may be required, but never replace a result. */
  readonly intermediate: ReadonlyMap<string, readonly Trace[]>
  readonly deadLetters: readonly string[]
  readonly deadLetterEffects: ReadonlyMap<string, readonly Trace[]>
  /** All sinks with its id, with intermediate topics and without bookkeeping. */
  readonly reached: readonly string[]
  /** The services had to process it. */
  readonly isRequired: boolean
}

export const isTopic = (sink: string): boolean => parseSink(sink).kind === 'topic'

/** Whether a row in this sink shows that the work on a request has begun. */
export const isResultRow = (sink: string, sinks: Sinks): boolean =>
  isStored(sink) && (sinks.areDeclared || !suggestsAttempts(sink))

export function locateSteps(run: RunObservation, sinks: Sinks): readonly LocatedStep[] {
  const sent = new Set(run.steps.map(({ id }) => id))
  const sinkOf = ({ place, seeded }: Trace) => sinks.of(seeded?.sink ?? place)
  const named = [...run.effects, ...(run.forwarded ?? []), ...unreadDeadLetters(run, sinks)].flatMap(effect => {
    const { role, ignore } = sinkOf(effect)
    const isIgnored = role === 'bookkeeping' || ignore.includes(effect.seeded?.column ?? '')
    if (isIgnored || ![...idsIn(effect.text)].some(id => sent.has(id))) return []
    return sinks.areDeclared ? { ...effect, place: sinks.endpointOf(effect.place) } : effect
  })
  const topics = new Set([...run.intermediate].filter(topic => !sinks.isFinal(topic)))
  const [all, ends] = [byId(named), byId(withoutFruitlessCalls(named.filter(({ place }) => !topics.has(place))))]
  return run.steps.map(step => {
    const own = [...(ends.get(step.id) ?? [])]
    const results = new Map(own.filter(([, [effect]]) => sinkOf(effect!).role === 'result'))
    const deadLetterEffects = new Map(own.filter(([sink]) => !results.has(sink)))
    const deadLetters = [...deadLetterEffects.keys()]
    const reached = [...(all.get(step.id)?.keys() ?? [])]
    const intermediate = new Map([...(all.get(step.id) ?? [])].filter(([sink]) => topics.has(sink)))
    const located = { ...step, results, intermediate, deadLetters, deadLetterEffects, reached }
    return { ...located, isRequired: isRequired(step, reached, sinks) }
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
function isRequired(step: ObservedStep, reached: readonly string[], sinks: Sinks): boolean {
  const { checks, missedBy, isWaiting, isAcknowledged, record, request } = step
  if (checks !== 'all' || missedBy === 'all' || isWaiting === true) return false
  if (request === undefined) return isAcknowledged && record !== undefined
  const hasBegun = reached.some(sink => isTopic(sink) || isResultRow(sink, sinks))
  return isAcknowledged || (request.response === undefined && hasBegun)
}

/** No run without faults shows a dead-letter topic, so `writes` often lacks it and the drain has not read it. */
function unreadDeadLetters({ writes, undeclared }: RunObservation, sinks: Sinks): readonly Trace[] {
  return writes.flatMap(({ sink, ids, stored, records = [] }) => {
    if (stored?.isTransactional !== false || !undeclared.includes(sink) || sinks.of(sink).role !== 'dead-letter')
      return []
    // An id that is encoded in bytes stands in no text.
    const encoded = [...ids].filter(id => !records.some(({ text }) => idsIn(text).has(id)))
    return [...records, { place: sink, text: encoded.join(' ') }]
  })
}

function byId(effects: readonly Trace[]): ReadonlyMap<number, ReadonlyMap<string, readonly Trace[]>> {
  const found = new Map<number, Map<string, Trace[]>>()
  for (const effect of effects)
    for (const id of idsIn(effect.text)) {
      const bySink = found.get(id) ?? new Map<string, Trace[]>()
      const same = bySink.get(effect.place) ?? []
      same.push(effect)
      found.set(id, bySink.set(effect.place, same))
    }
  return found
}
