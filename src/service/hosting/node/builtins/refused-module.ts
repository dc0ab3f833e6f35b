/**
 * Builds placeholders for the built-in modules and functions that the simulation cannot offer. Libraries can load them,
 * read their constants and extend their classes. Only a call throws.
 */
import type { Incarnation } from '../incarnation.ts'
import { refuse } from './refuse.ts'

type Exports = Readonly<Record<string, unknown>>

/** `own` holds the members that work, and `instead` tells the user what to do about the others. */
export function refusedModule(
  incarnation: Incarnation,
  name: string,
  real: Exports,
  own: Exports = {},
  instead?: string,
): Exports {
  return withRefusals(incarnation, name, real, { ...own }, instead)
}

/** Adds the exports that a replacement lacks: constants are copied, and functions throw when called. */
export function withRefusals<T extends object>(
  incarnation: Incarnation,
  name: string,
  real: Exports,
  own: T,
  instead?: string,
): T {
  for (const key of Object.keys(real)) {
    if (key in own || key === 'default') continue
    const value = real[key]
    // This cannot be an arrow function, because libraries extend the exported classes.
    const refusal = function () {
      refuse(incarnation, `node:${name} (${key})`, instead)
    }
    const given = typeof value === 'function' ? Object.defineProperty(refusal, 'name', { value: key }) : value
    Object.defineProperty(own, key, { value: given, writable: true, enumerable: true, configurable: true })
  }
  return own
}
