/**
 * Checks values that differ from run to run, such as random codes and generated keys, which the state comparison must
 * skip. If two sinks have the same value for each step (input record or request) without faults, they should also have
 * the same value in a trial.
 *
 * For example, a service stores a random voucher code and mails it. If a retry generates a new code for the mail, no
 * compared column differs, but the customer's code is not the stored one.
 */
import { groupBy } from '../../../base/group-by.ts'
import { columnsOf, whyUncompared } from '../baseline/sink-model.ts'
import type { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { Mismatch } from '../comparison.ts'
import type { SinkComparer } from './sink-comparer.ts'

/** With fewer steps, two columns may be equal by coincidence. */
const MIN_STEPS = 3
/** The largest average gap between the values of a counter. An ORM may reserve a block of keys at a time. */
const MAX_INCREMENT = 100

interface Column {
  readonly sink: string
  readonly column: string
}

/** The values of one column, by the id of a step. */
type Values = ReadonlyMap<number, ReadonlySet<string>>

/** Returns one entry for each step that has different values in two such columns. */
export function findMismatches(
  comparer: SinkComparer,
  sinks: Sinks,
  references: readonly RunObservation[],
  trial: RunObservation,
): readonly Mismatch[] {
  const results = comparer.sinksIn([trial]).filter(sink => sinks.of(sink).role === 'result')
  const columns = results
    .flatMap(sink => uncomparedColumns(comparer, sink, trial))
    .map(column => ({
      ...column,
      withoutFaults: references.map(run => valuesOf(comparer, column, run)),
      actual: valuesOf(comparer, column, trial),
    }))
    .filter(({ withoutFaults }) => withoutFaults.every(isUniqueToSteps))
  const found = new Map<number, Mismatch>()
  for (const [index, a] of columns.entries())
    for (const b of columns.slice(index + 1)) {
      if (a.sink === b.sink) continue
      const withoutFaults = a.withoutFaults.map((values, run) => agreements(values, b.withoutFaults[run]!))
      if (withoutFaults.every(({ length }) => length < MIN_STEPS) || withoutFaults.flat().some(({ agrees }) => !agrees))
        continue
      // Two counters agree without faults too, until one of them has a gap. But neither gives out a number twice.
      const mayDrift = (id: number): boolean =>
        a.withoutFaults.every(isCounter) && [a, b].every(({ actual }) => !isSharedWithOtherStep(actual, id))
      for (const { id, agrees } of agreements(a.actual, b.actual))
        if (!agrees && !mayDrift(id))
          found.set(id, { id, columns: [a, b].map(({ sink, column }) => ({ sink, column })) })
    }
  return [...found.values()]
}

function uncomparedColumns(comparer: SinkComparer, sink: string, run: RunObservation): readonly Column[] {
  const model = comparer.modelOf(sink)
  const rows = comparer.rowsOf(run, sink)
  return columnsOf(rows).flatMap(column => {
    const reason = model.times?.includes(column) ? undefined : whyUncompared(model, column)
    return reason === 'varies' || reason === 'generated' ? { sink, column } : []
  })
}

function valuesOf(comparer: SinkComparer, { sink, column }: Column, run: RunObservation): Values {
  const rows = comparer.rowsOf(run, sink).filter(({ ids, cells }) => ids.length === 1 && cells.has(column))
  const byStep = [...groupBy(rows, ({ ids }) => ids[0]!)]
  return new Map(byStep.map(([id, ofStep]) => [id, new Set(ofStep.map(({ cells }) => cells.get(column)!))]))
}

/** A value that several steps have, such as the name of an instance, may change between two attempts. */
function isUniqueToSteps(values: Values): boolean {
  const all = [...values.values()].flatMap(ofStep => [...ofStep])
  return new Set(all).size === all.length
}

/** Whether the values are integers that lie close together, as those of a sequence do. */
function isCounter(values: Values): boolean {
  const all = [...values.values()].flatMap(ofStep => [...ofStep].map(Number))
  return all.every(Number.isInteger) && Math.max(...all) - Math.min(...all) <= MAX_INCREMENT * all.length
}

const isSharedWithOtherStep = (values: Values, id: number): boolean =>
  [...values].some(([other, ofStep]) => other !== id && [...ofStep].some(value => values.get(id)!.has(value)))

/**
 * Says for each step with values in both columns whether they agree. An allowed repeat may add values, so one common
 * value is enough.
 */
const agreements = (a: Values, b: Values) =>
  [...a].flatMap(([id, ofStep]) => (b.has(id) ? { id, agrees: [...ofStep].some(value => b.get(id)!.has(value)) } : []))
