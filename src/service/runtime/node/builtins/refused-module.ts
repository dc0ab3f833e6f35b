/**
 * Modules of Node that the simulation cannot offer. Libraries may load them, and read their constants and classes; only
 * their use is refused.
 */
import type { Incarnation } from '../incarnation.ts'
import { refuse } from './refuse.ts'

type Exports = Readonly<Record<string, unknown>>

/** `own`: what works. `instead`: what the user can do. */
export function refusedModule(
  incarnation: Incarnation,
  name: string,
  real: Exports,
  own: Exports = {},
  instead?: string,
): Exports {
  return withRefusals(incarnation, name, real, { ...own }, instead)
}

/** Adds what a replaced module lacks: constants as they are, and functions that refuse. */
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
    // A function and not an arrow, because libraries extend the classes.
    const refusal = function () {
      refuse(incarnation, `node:${name} (${key})`, instead)
    }
    const given = typeof value === 'function' ? Object.defineProperty(refusal, 'name', { value: key }) : value
    Object.defineProperty(own, key, { value: given, writable: true, enumerable: true, configurable: true })
  }
  return own
}
