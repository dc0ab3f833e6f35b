/**
 * `add n`, `increment` and `decrement` (by one if n is absent), and `read`, which returns the exact sum. Starts at 0.
 * Whole numbers of any size; fractions are not allowed, because their sums depend on rounding.
 */
import { counterMonitor } from '../monitors/counter-monitor.ts'
import type { ShippedModel } from '../shipped-model.ts'
import { neededAdditions } from './needed-additions.ts'
import { type Amount, amountOf, negated, plus } from '../../amount.ts'
import type { Json } from '../../../src/history/operation.ts'
import { IGNORED, WHOLE_NUMBER } from '../../result-types.ts'

const FUNCTIONS = ['add', 'increment', 'decrement', 'read']

export const counter: ShippedModel<Amount> = {
  name: 'counter',
  describes: 'a sum: add n, increment, decrement, read',
  functions: FUNCTIONS,
  results: { add: IGNORED, increment: IGNORED, decrement: IGNORED, read: WHOLE_NUMBER },
  init: 0,
  step(state, { f, value }, output) {
    if (f === 'read') return [output === undefined || amountOf(output) === state, state]
    const delta = deltaOf(f, value)
    return delta === undefined ? [false, state] : [true, plus(state, delta)]
  },
  changes: ({ f }) => f !== 'read',
  leaves: ({ f }, output) => (f === 'read' && output !== undefined ? amountOf(output) : undefined),
  neededWrites(kinds) {
    const amounts = kinds.map(({ f, value }) => Number(deltaOf(f, value)))
    return (sum, open, available) =>
      neededAdditions(
        Number(sum),
        open.flatMap(({ call, output }) => (call.f === 'read' ? (amountOf(output!) ?? []) : [])).map(Number),
        amounts.map((amount, kind) => ({ amount, kind, times: available(kind) })).filter(({ times }) => times > 0),
      ).map(({ kind }) => kind)
  },
  hash: state => (typeof state === 'number' ? state : String(state)),
  describeState: String,
  refuses: ({ f, value }) => (f === 'read' || deltaOf(f, value) !== undefined ? undefined : 'needs a whole number'),
  withoutArgument: ['read'],
  monitor: (partition, until) => counterMonitor(partition, until, deltaOf),
}

function deltaOf(f: string, value: Json): Amount | undefined {
  const size = value === null && f !== 'add' ? 1 : amountOf(value)
  return size !== undefined && f === 'decrement' ? negated(size) : size
}
