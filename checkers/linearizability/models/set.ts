/** `add v`, `remove v`, `contains v` (returns true or false), and `read`, which returns all elements in any order. */
import { countBelow } from '../count-below.ts'
import { SetEncoding } from '../set-encoding.ts'
import { canonicalText } from '../model.ts'
import { setMonitor } from '../monitors/set-monitor.ts'
import type { ShippedModel } from '../shipped-model.ts'
import type { Json } from '../../../src/history/operation.ts'
import { IGNORED, SET_RESULTS } from '../../result-types.ts'

const FUNCTIONS = ['add', 'read', 'remove', 'contains']

export const set: ShippedModel<readonly string[]> = {
  name: 'set',
  describes: 'a set: add, remove, contains, read all',
  functions: FUNCTIONS,
  results: {
    ...SET_RESULTS,
    remove: IGNORED,
    contains: { expected: 'true or false', accepts: result => typeof result === 'boolean' },
  },
  /** Sorted texts of the elements. */
  init: [],
  step(state, { f, value }, output) {
    const element = canonicalText(value)
    const at = countBelow(state, element)
    const isInside = state[at] === element
    if (f === 'add') return [true, isInside ? state : state.toSpliced(at, 0, element)]
    if (f === 'remove') return [true, isInside ? state.toSpliced(at, 1) : state]
    if (output === undefined) return [true, state]
    if (f === 'contains') return [output === isInside, state]
    return [isSet(output, state), state]
  },
  changes: ({ f }) => f === 'add' || f === 'remove',
  leaves: ({ f }, output) =>
    f === 'read' && Array.isArray(output) ? output.map(one => canonicalText(one as Json)).sort() : undefined,
  element: ({ f, value }) => (f === 'read' ? undefined : value),
  hash: state => state.join(' '),
  describeState: state =>
    `{${state.slice(0, 20).join(' ')}${state.length > 20 ? ` ... ${state.length} elements` : ''}}`,
  withoutArgument: ['read'],
  encoding: () => new SetEncoding(),
  monitor: setMonitor,
  runInPlace() {
    const inside = new Set<string>()
    return ({ f, value }, output) => {
      if (f === 'read') return output === undefined || isSet(output, [...inside].sort())
      if (f === 'contains') return output === undefined || output === inside.has(canonicalText(value))
      inside[f === 'add' ? 'add' : 'delete'](canonicalText(value))
      return true
    }
  },
}

function isSet(output: Json, state: readonly string[]): boolean {
  if (output === null) return state.length === 0
  return (
    Array.isArray(output) &&
    output.length === state.length &&
    output
      .map(one => canonicalText(one as Json))
      .sort()
      .every((one, i) => one === state[i])
  )
}
