/** `generate` returns an id that it has never returned before. */
import { canonicalText } from '../model.ts'
import { uniqueIdsMonitor } from '../monitors/unique-ids-monitor.ts'
import type { ShippedModel } from '../shipped-model.ts'
import { ID } from '../../result-types.ts'

const FUNCTIONS = ['generate']

export const uniqueIds: ShippedModel<ReadonlySet<string>> = {
  name: 'unique-ids',
  describes: 'ids: every generate returns a new id',
  functions: FUNCTIONS,
  results: { generate: ID },
  init: new Set(),
  // An id that was never returned does not restrict other operations.
  step(state, _call, output) {
    if (output === undefined) return [true, state]
    const id = canonicalText(output)
    return state.has(id) ? [false, state] : [true, new Set([...state, id])]
  },
  hash: state => [...state].sort().join(' '),
  describeState: state => `${state.size} ids generated`,
  withoutArgument: FUNCTIONS,
  monitor: uniqueIdsMonitor,
  runInPlace() {
    const ids = new Set<string>()
    return (_call, output) => output === undefined || ids.size < ids.add(canonicalText(output)).size
  },
}
