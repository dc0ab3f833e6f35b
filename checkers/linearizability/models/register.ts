/** The model of a register: `read` returns the last written value, or null before any write. */
import { type Call, type Output, sameValue } from '../model.ts'
import { registerMonitor } from '../monitors/register-monitor.ts'
import type { ShippedModel } from '../shipped-model.ts'
import { neededWritesOf } from './needed-writes.ts'
import type { Json } from '../../../src/history/operation.ts'
import { STORED_VALUE, STORES_ARGUMENT } from '../../result-types.ts'

export const register: ShippedModel<Json> = registerNamed('register', 'one value: read, write', 'read', 'write')

/** A register with other names for its operations. */
export function registerNamed(name: string, describes: string, read: string, write: string): ShippedModel<Json> {
  const functions = [read, write]
  const leaves = ({ f, value }: Call, output: Output): Output => (f === write ? value : output)
  return {
    name,
    describes,
    functions,
    results: { [read]: STORED_VALUE, [write]: STORES_ARGUMENT },
    init: null,
    step: (state, { f, value }, output) =>
      f === write ? [true, value] : [output === undefined || sameValue(output, state), state],
    changes: ({ f }) => f === write,
    leaves,
    neededWrites: neededWritesOf(({ f }, output) => (f === write ? undefined : output), leaves),
    withoutArgument: [read],
    monitor: registerMonitor,
    stateAfter(table, order) {
      const last = order.findLast(row => table.callOf(row).f === write)
      return last === undefined ? null : table.callOf(last).value
    },
  }
}
