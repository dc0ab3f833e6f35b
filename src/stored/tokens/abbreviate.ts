/**
 * Compresses an object with many settings into the index of a similar template and the differences from it.
 * `typical-settings.ts` lists the templates, and is part of the token format.
 */
import { TYPICAL_SETTINGS } from './typical-settings.ts'

type Settings = { readonly [name: string]: unknown }

/** The key for the index of the template. No field of a plan has this name. */
const TYPICAL = '='
/** The key for the fields of the template that the object lacks. */
const WITHOUT = '-'
/** Smaller objects are short already. */
const LEAST_NAMES = 6

const isObject = (value: unknown): value is Settings =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other)

/** @param isWhole true for objects that must keep all their fields, in their order */
export function abbreviate(value: unknown, isWhole: (settings: Settings) => boolean): unknown {
  if (Array.isArray(value)) return value.map(item => abbreviate(item, isWhole))
  if (!isObject(value)) return value
  const entries = Object.entries(value).map(([name, item]) => [name, abbreviate(item, isWhole)] as const)
  const whole: Settings = Object.fromEntries(entries)
  if (entries.length < LEAST_NAMES || isWhole(value)) return whole
  let shortest = whole
  let length = JSON.stringify(whole).length
  for (const [index, typical] of TYPICAL_SETTINGS.entries()) {
    const short = differences(whole, typical, index)
    const shortLength = JSON.stringify(short).length
    if (shortLength < length) [shortest, length] = [short, shortLength]
  }
  return shortest
}

/** A field that the template also has is identified by its position in the template. */
function differences(settings: Settings, typical: Settings, index: number): Settings {
  const names = Object.keys(typical)
  const without = names.flatMap((name, at) => (Object.hasOwn(settings, name) ? [] : [at]))
  const different = Object.entries(settings)
    .filter(([name, value]) => !Object.hasOwn(typical, name) || !isSame(value, typical[name]))
    .map(([name, value]) => [Object.hasOwn(typical, name) ? names.indexOf(name) : name, value])
  return { [TYPICAL]: index, ...(without.length === 0 ? {} : { [WITHOUT]: without }), ...Object.fromEntries(different) }
}

/** Reverses `abbreviate`. Fields that the template lacks come last. */
export function expand(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(expand)
  if (!isObject(value)) return value
  const { [TYPICAL]: index, [WITHOUT]: without, ...rest } = value
  if (index === undefined) return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, expand(item)]))
  const typical = TYPICAL_SETTINGS[index as number]!
  const names = Object.keys(typical)
  const settings: { [name: string]: unknown } = { ...typical }
  for (const [name, item] of Object.entries(rest)) settings[names[Number(name)] ?? name] = expand(item)
  for (const at of (without ?? []) as readonly number[]) delete settings[names[at]!]
  return settings
}
