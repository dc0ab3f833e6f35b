/**
 * The default hash of a state: JSON with sorted keys, and also what JSON would lose, such as a Map or a bigint. If two
 * different states had the same text, the search would skip one of them, and could refute a valid history.
 */
import { TrialError } from '../../src/base/trial-error.ts'

/** Far below the depth at which the stack overflows. */
const MAX_DEPTH = 500

const isPlain = (value: unknown): boolean => typeof value === 'string' || Number.isFinite(value)

function needsHash(part: string): never {
  throw new TrialError('usage', `A state of the model has ${part}, so states cannot be compared.`, 'Give it a `hash`.')
}

const hidingClasses = new WeakMap<object, boolean>()

/** Whether the objects of a class can hold what no field shows: in private fields, or natively, as a WeakMap does. */
function hidesState(prototype: object | null): boolean {
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return false
  let hides = hidingClasses.get(prototype)
  if (hides === undefined) {
    const source = Object.hasOwn(prototype, 'constructor') ? String(prototype.constructor) : ''
    const isNative = source.includes('[native code]')
    hides = isNative
      ? !(Symbol.iterator in prototype)
      : /\.#/.test(source) || hidesState(Object.getPrototypeOf(prototype))
    hidingClasses.set(prototype, hides)
  }
  return hides
}

/** @param unreadable gives the text for a part that has none. By default it throws TrialError('usage'). */
export function stateText(state: unknown, unreadable: (part: string) => string = needsHash, depth = 0): string {
  if (typeof state === 'string') return JSON.stringify(state)
  if (typeof state === 'bigint') return `${state}n`
  if (typeof state === 'function') return unreadable('a function')
  if (typeof state !== 'object' || state === null) return String(state)
  if (Array.isArray(state) && state.every(isPlain)) return JSON.stringify(state)
  if (depth > MAX_DEPTH) return unreadable(`more than ${MAX_DEPTH} levels`)
  const textOf = (part: unknown): string => stateText(part, unreadable, depth + 1)
  if (Array.isArray(state)) return `[${state.map(textOf).join(',')}]`
  // By name, because the model may come from another realm, as under Jest.
  const prototype = Object.getPrototypeOf(state) as object | null
  const className = prototype?.constructor?.name ?? 'Object'
  if (className === 'Date') return `Date(${Number(state)})`
  if (hidesState(prototype)) return unreadable(`a ${className} with hidden fields`)
  const fields = Object.keys(state)
    .sort()
    .map(key => `${JSON.stringify(key)}:${textOf(Reflect.get(state, key))}`)
  // A model may depend on the order of a Map or a Set, as a cache that evicts its oldest entry does.
  const elements = Symbol.iterator in state ? Array.from(state as Iterable<unknown>, textOf) : []
  return `${className === 'Object' ? '' : className}{${[...elements, ...fields].join(',')}}`
}
