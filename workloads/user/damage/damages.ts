/** The ways in which a list of results can be wrong: results are removed, repeated or reordered, or a field changes. */
import { isUtf8 } from 'node:buffer'
import { types } from 'node:util'
import { isPlainObject } from '../../../src/base/kinds.ts'

/** Returns a new list, and leaves the given one as it is. */
export type Damage = (results: readonly unknown[]) => readonly unknown[]

type Visit = (value: unknown, path: string) => unknown

/** Above most limits that a check asserts, and still small enough for a check that counts up to a value. */
const LARGE = 1_000_000
/** A value may contain itself. */
const MAX_DEPTH = 8

const OF_LIST: readonly Damage[] = [
  all => all.slice(1),
  all => [...all, ...all],
  () => [],
  all => all.toReversed(),
  all => all.toSpliced(all.length >> 1, 1),
]

/** The damages of the whole list come first, and then each kind of change for every field. */
export function damagesOf(results: readonly unknown[], isResult = (_path: string): boolean => true): Damage[] {
  const paths = new Set<string>()
  for (const one of results) withFields(one, (value, path) => (paths.add(path), value))
  const fields = [...paths].filter(isResult)
  const changes = [changing(other, 0), changing(large), changing(negative), changing(other, 1), exchanging]
  return [...OF_LIST, ...changes.flatMap(change => fields.map(change))]
}

/** @param parity changes only every second result, since a check may accept an equal change of all */
const changing =
  (change: (value: unknown) => unknown, parity?: number) =>
  (field: string): Damage =>
  all =>
    all.map((one, at) => (at % 2 === (parity ?? at % 2) ? withField(one, field, change) : one))

/** Gives the results each other's values, in reverse order. */
const exchanging =
  (field: string): Damage =>
  all => {
    const values: unknown[] = []
    for (const one of all) withField(one, field, value => (values.push(value), value))
    return all.map(one => withField(one, field, () => values.pop()))
  }

const withField = (result: unknown, field: string, change: (value: unknown) => unknown): unknown =>
  withFields(result, (value, path) => (path === field ? change(value) : value))

/**
 * Visits each list and each single value. It also looks into bytes and texts with JSON, which stay well-formed: a check
 * that merely cannot parse them has compared nothing. The elements of a list share one path.
 */
function withFields(value: unknown, visit: Visit, path = '', depth = 0): unknown {
  if (depth > MAX_DEPTH) return value
  const inner = (one: unknown, name: string): unknown => withFields(one, visit, path + name, depth + 1)
  if (Array.isArray(value))
    return visit(
      keptIfEqual(
        value,
        value.map(one => inner(one, '[]')),
      ),
      path,
    )
  if (isPlainObject(value)) {
    const entries = Object.entries(value).map(([name, one]) => [name, inner(one, `.${name}`)] as const)
    return entries.every(([name, one]) => Object.is(one, value[name])) ? value : Object.fromEntries(entries)
  }
  if (Buffer.isBuffer(value) && isUtf8(value)) {
    const changed = inner(String(value), '')
    return typeof changed === 'string' && changed !== String(value) ? Buffer.from(changed) : value
  }
  const json = typeof value === 'string' ? parsed(value) : undefined
  if (json === undefined) return visit(value, path)
  const changed = inner(json, '')
  return Object.is(changed, json) ? value : JSON.stringify(changed)
}

const keptIfEqual = (list: readonly unknown[], copy: readonly unknown[]): readonly unknown[] =>
  copy.every((one, at) => Object.is(one, list[at])) ? list : copy

function parsed(text: string): unknown {
  try {
    return /^(?:[[{"\d-]|true$|false$)/.test(text) ? JSON.parse(text) : undefined
  } catch {
    return undefined
  }
}

function withNumber(value: unknown, change: (number: number) => number): unknown {
  if (typeof value === 'number') return change(value)
  if (typeof value === 'bigint') return BigInt(change(Number(value)))
  return types.isDate(value) ? new Date(change(value.getTime())) : value
}

function other(value: unknown): unknown {
  if (Array.isArray(value)) return value.slice(1)
  if (Buffer.isBuffer(value)) return Buffer.from(value.with(-1, value.at(-1)! ^ 1))
  if (typeof value === 'boolean') return !value
  return typeof value === 'string' || value === null ? `${value ?? ''}x` : withNumber(value, number => number + 1)
}

const large = (value: unknown): unknown =>
  Array.isArray(value) ? [...value, ...value] : withNumber(value, number => number + LARGE)

function negative(value: unknown): unknown {
  if (Array.isArray(value)) return value.toReversed()
  return typeof value === 'string' ? '' : withNumber(value, number => -Math.abs(number) - 1)
}
