/**
 * Several registers: `txn [[f k v] ...]`, with f `r` or `read`, `w` or `write`, reads and writes them atomically, in
 * the format of Knossos. In an invocation the v of a read is null. A key that was never written holds null.
 */
import { canonicalText, sameValue } from '../model.ts'
import type { ShippedModel } from '../shipped-model.ts'
import type { Json } from '../../../src/history/operation.ts'
import { IGNORED, type ResultType } from '../../result-types.ts'

const FUNCTIONS = ['txn', 'read', 'write']

type Registers = ReadonlyMap<string, Json>

export const multiRegister: ShippedModel<Registers> = {
  name: 'multi-register',
  describes: 'several values in one operation: txn [[f k v] ...] with f r or w',
  functions: FUNCTIONS,
  results: { txn: withReads('txn'), read: withReads('read'), write: IGNORED },
  init: new Map(),
  step(state, { f, value }, output) {
    const calledMicros = microsOf(f, value)
    if (calledMicros === undefined || (output !== undefined && !hasAllReads(f, output, value))) return [false, state]
    const returnedMicros = output === undefined ? undefined : microsOf(f, output)
    let next: Map<string, Json> | undefined
    for (const [i, micro] of calledMicros.entries()) {
      const [kind, key, wanted] = micro
      const name = canonicalText(key)
      if (kind === 'w' || kind === 'write') {
        next ??= new Map(state)
        next.set(name, wanted)
      } else if (kind !== 'r' && kind !== 'read') return [false, state]
      else if (returnedMicros !== undefined && !sameValue(returnedMicros[i]![2], (next ?? state).get(name) ?? null))
        return [false, state]
    }
    return [true, next ?? state]
  },
  changes: ({ f, value }) =>
    f !== 'read' && !(microsOf(f, value)?.every(([kind]) => kind === 'r' || kind === 'read') ?? false),
  // A key that holds null equals a key that was never written.
  hash: state =>
    canonicalText(
      Object.fromEntries([...state].filter(([, value]) => value !== null).map(([key, value]) => [`=${key}`, value])),
    ),
  describeState: state => `{${[...state].map(([key, value]) => `${key}: ${canonicalText(value)}`).join(', ')}}`,
}

function withReads(f: string): ResultType {
  return {
    expected: 'its argument with the values that were read',
    accepts: (result, argument) => hasAllReads(f, result, argument),
  }
}

/** The result of an operation that only writes is not used. */
function hasAllReads(f: string, result: Json, argument: Json): boolean {
  const called = microsOf(f, argument) ?? []
  return called.every(([kind]) => kind === 'w' || kind === 'write') || microsOf(f, result)?.length === called.length
}

/** `read` and `write` may also be operations themselves, with `{k: v}` or a list of micro-operations. */
function microsOf(f: string, value: Json): readonly (readonly [string, Json, Json])[] | undefined {
  if (Array.isArray(value))
    return value.every(one => Array.isArray(one) && one.length === 3)
      ? (value as unknown as readonly (readonly [string, Json, Json])[])
      : undefined
  if (f === 'txn' || typeof value !== 'object' || value === null) return undefined
  return Object.keys(value).map(key => [f, key, (value as { readonly [key: string]: Json })[key]!])
}
