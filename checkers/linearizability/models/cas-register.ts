/**
 * A register with compare-and-set: `cas [old new]` succeeds (ok) only if the value is `old`. As in Jepsen, a `cas` that
 * completes with `fail` did not happen, so it proves nothing about the value.
 */
import { type Call, type Output, sameValue } from '../model.ts'
import type { ShippedModel } from '../shipped-model.ts'
import { neededWritesOf } from './needed-writes.ts'
import type { Json } from '../../../src/history/operation.ts'
import { STORED_VALUE, STORES_ARGUMENT, SUCCESS } from '../../result-types.ts'

const FUNCTIONS = ['read', 'write', 'cas']

export const casRegister: ShippedModel<Json> = {
  name: 'cas-register',
  describes: 'one value: read, write, cas [old new]',
  functions: FUNCTIONS,
  results: {
    read: STORED_VALUE,
    write: STORES_ARGUMENT,
    cas: { ...SUCCESS, stores: argument => pairOf(argument)?.slice(1) ?? [] },
  },
  init: null,
  step(state, { f, value }, output) {
    if (f === 'write') return [true, value]
    if (f === 'read') return [output === undefined || sameValue(output, state), state]
    const pair = pairOf(value)
    return pair !== undefined && sameValue(pair[0], state) ? [true, pair[1]] : [false, state]
  },
  changes: ({ f }) => f !== 'read',
  leaves,
  neededWrites: neededWritesOf(needs, leaves),
  withoutArgument: ['read'],
}

function needs({ f, value }: Call, output: Output): Json | undefined {
  return f === 'read' ? output : f === 'write' ? undefined : pairOf(value)?.[0]
}

function leaves({ f, value }: Call, output: Output): Json | undefined {
  return f === 'read' ? output : f === 'write' ? value : pairOf(value)?.[1]
}

function pairOf(value: Json): readonly [Json, Json] | undefined {
  return Array.isArray(value) && value.length === 2 ? (value as unknown as readonly [Json, Json]) : undefined
}
