/** Copies values that a user's code passes to the simulation, so that later changes by this code do not alter them. */
import { isPlainObject } from './kinds.ts'

/**
 * Copies plain objects, lists, maps, sets, dates and bytes. Instances of the user's classes stay the same objects,
 * because a copy would lose their private fields.
 */
export function copyValue<T>(value: T): T {
  return copyOf(value, new Map()) as T
}

/** @param copies the copies so far, for objects that occur twice or contain themselves */
function copyOf(value: unknown, copies: Map<unknown, unknown>): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (copies.has(value)) return copies.get(value)
  const keep = <C>(copy: C): C => {
    copies.set(value, copy)
    return copy
  }
  if (Array.isArray(value)) {
    const list = keep(value.slice(0, 0) as unknown[])
    for (const one of value) list.push(copyOf(one, copies))
    return list
  }
  const prototype = Object.getPrototypeOf(value) as object | null
  if (isPlainObject(value)) {
    const object = keep(Object.create(prototype) as Record<string, unknown>)
    for (const [key, one] of Object.entries(value)) object[key] = copyOf(one, copies)
    return object
  }
  // The copy keeps the realm of the value. A subclass has one more prototype than a built-in class.
  const Class = prototype!.constructor as new <C>(...given: readonly unknown[]) => C
  const builtIn = isPlainObject(prototype) ? Object.prototype.toString.call(value) : undefined
  if (builtIn === '[object Map]') {
    const map = keep(new Class<Map<unknown, unknown>>())
    for (const [key, one] of value as Map<unknown, unknown>) map.set(copyOf(key, copies), copyOf(one, copies))
    return map
  }
  if (builtIn === '[object Set]') {
    const set = keep(new Class<Set<unknown>>())
    for (const one of value as Set<unknown>) set.add(copyOf(one, copies))
    return set
  }
  if (builtIn === '[object Date]') return keep(new Class((value as Date).getTime()))
  return value instanceof Uint8Array ? keep(Uint8Array.prototype.slice.call(value)) : value
}
