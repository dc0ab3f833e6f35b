/**
 * Keeps an input variant from causing false alarms when its records have no id. A variant replaces a record's id by the
 * number of its entity. If the samples have no separate id of the event, such a step is unnamed: no side effect shows
 * which step it belongs to. The verdict grants its exceptions by id, so it cannot grant them to such a step.
 */
import type { StateEvidence } from '../../../checkers/sinks.ts'
import type { ServiceBaseline } from '../baseline/baseline.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { Sinks, withoutCredentials } from '../definition/sinks.ts'
import { isTopic } from '../observation/locate-steps.ts'
import type { ObservedStep, RunObservation } from '../observation/observation.ts'
import { idsIn } from '../side-effects.ts'
import type { ServiceComparison } from '../verdict/comparison.ts'
import { defaultVerdict } from '../verdict/default-verdict.ts'
import { hasNumber } from './field-values.ts'
import type { VariableInput, Variation } from './variation.ts'

/** By the id of each unnamed step, the number of its entity. */
export type UnnamedSteps = ReadonlyMap<number, number | undefined>

export function unnamedSteps(
  { templates }: VariableInput,
  variation: Variation,
  steps: readonly Pick<ObservedStep, 'id' | 'source'>[],
): UnnamedSteps {
  const unnamed = steps.flatMap(({ id, source }) => {
    const template = templates.find(({ name }) => name === source)
    const change = template && variation.changeOf(template, id)
    if (template === undefined || change === undefined) return []
    const { fields, model = id, entity } = change
    const paths = [...template.identitiesOf(model).keys()]
    const isReplaced = (path: string): boolean => fields.has(path) && !hasNumber(fields.get(path), id)
    return paths.length > 0 && paths.every(isReplaced) ? [[id, entity?.number] as const] : []
  })
  return new Map(unnamed)
}

interface ComparedTrial {
  readonly definition: ResolvedService
  readonly run: RunObservation
  readonly comparison: ServiceComparison
  readonly unnamed: UnnamedSteps
  /** Repeats the trial with a long wait for late work. */
  readonly longer?: (() => Promise<RunObservation>) | undefined
}

/**
 * Leaves out the differences that an exception might cover if the steps had ids.
 * @returns `rejection` if the trial has not passed, and nothing remains that proves a mistake
 */
export async function withoutDoubts(
  trial: ComparedTrial,
): Promise<{ comparison: ServiceComparison; rejection?: string }> {
  const { definition, run, comparison, unnamed, longer } = trial
  const { baseline, state } = comparison
  if (unnamed.size === 0 || run.isStuck) return { comparison }
  const fails = (one: ServiceComparison): boolean =>
    defaultVerdict(definition, run, one).findings.some(({ anomaly }) => !definition.allowed.includes(anomaly))
  if (!fails(comparison) && state?.unknown === undefined) return { comparison }
  const sinks = new Sinks(definition, baseline)
  const rejected = (why: string) => ({ comparison, rejection: `its steps have no id of their own, and ${why}` })
  // The reference runs have got a step that the service need not handle, so any of their results may be wrong.
  if (run.steps.some(step => unnamed.has(step.id) && isBeforeFirstFetch(step, run)))
    return rejected('the service began to read after some of them')
  const deadLetters =
    deadLetterSinkOf(run, unnamed, sinks, baseline) ??
    (run.wasShort && longer ? deadLetterSinkOf(await longer(), unnamed, sinks, baseline) : undefined)
  if (deadLetters !== undefined) return rejected(`${withoutCredentials(deadLetters)} may hold some of them`)
  const isDoubtful = ({ place, difference, writers }: StateEvidence): boolean =>
    (writers.length === 0 || writers.some(({ id }) => unnamed.has(id))) &&
    (difference === 'repeated'
      ? sinks.of(place).delivery === 'at-least-once'
      : definition.allowed.includes('never-handled'))
  const doubtful = state?.differences.find(isDoubtful)
  if (state === undefined || doubtful === undefined) return { comparison }
  const certain = { ...comparison, state: { ...state, differences: state.differences.filter(one => !isDoubtful(one)) } }
  if (fails(certain)) return { comparison: certain }
  return rejected(`${withoutCredentials(doubtful.place)} may show a copy or a loss that the definition accepts`)
}

function isBeforeFirstFetch({ record }: ObservedStep, { steps }: RunObservation): boolean {
  if (record === undefined) return false
  const { topic, partition, offset } = record
  return steps.every(
    ({ record: other, deliveries }) =>
      other?.topic !== topic || other.partition !== partition || other.offset > offset || deliveries.length === 0,
  )
}

/** Finds a sink with a dead letter that names no step, or that names the entity of an unnamed step. */
function deadLetterSinkOf(run: RunObservation, unnamed: UnnamedSteps, sinks: Sinks, { used }: ServiceBaseline) {
  // A topic that only gets records after a fault may be a dead-letter topic that still lacks its role.
  const mayHoldDeadLetters = (sink: string): boolean =>
    sinks.of(sink).role === 'dead-letter' ||
    (isTopic(sink) && sinks.of(sink).entry === undefined && !used.includes(sink) && !run.intermediate.has(sink))
  const sent = new Set(run.steps.map(({ id }) => id))
  const namesNoStep = (ids: ReadonlySet<number>): boolean => ![...ids].some(id => sent.has(id))
  const entities = [...new Set(unnamed.values())].filter(number => number !== undefined)
  const writes = run.writes.filter(({ sink, hasChanged }) => hasChanged && mayHoldDeadLetters(sink))
  const letters = [...run.effects, ...writes.flatMap(({ records = [] }) => records)].filter(({ place }) =>
    mayHoldDeadLetters(place),
  )
  return (
    letters.find(({ text }) => namesNoStep(idsIn(text)) || entities.some(number => hasNumber(text, number)))?.place ??
    writes.find(({ ids }) => namesNoStep(ids))?.sink
  )
}
