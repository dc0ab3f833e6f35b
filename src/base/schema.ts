/**
 * Checks values with zod, and words what is wrong: the path, the value, and what was expected. A schema's own error text
 * is what it expects, as in `z.custom(isPort, 'a port')`. Import zod as `import * as z from 'zod/mini'`, so that the build
 * can leave out what is not used.
 */
import * as z from 'zod/mini'
import { closest } from './text/closest.ts'
import { type Fields, isFields } from './kinds.ts'

export type Schema<T = unknown> = z.ZodMiniType<T>

interface Mismatch {
  /** Below the checked value, such as `topics[0].name`. Empty for the checked value itself. */
  readonly path: string
  readonly value: unknown
  /** Words that follow `must be`. */
  readonly expected: string
  /** Set if the object at `path` has a field that its strict schema lacks. */
  readonly unknownField?: string
  /** The nearest name for an unknown field, and otherwise `it must be …`. */
  readonly hint: string
}

export const text = z.string('a text that is not empty').check(z.minLength(1))
export const wholeNumber = z.int('a whole number')

const range = (least: number, most: number): string =>
  most === Number.MAX_SAFE_INTEGER ? `of at least ${least}` : `from ${least} to ${most}`

export const wholeWithin = (least: number, most: number = Number.MAX_SAFE_INTEGER) =>
  z.int(`a whole number ${range(least, most)}`).check(z.gte(least), z.lte(most))
export const numberWithin = (least: number, most: number) =>
  z.number(`a number ${range(least, most)}`).check(z.gte(least), z.lte(most))
export const count = wholeWithin(0)

/** Unlike `z.nullable`, its message names null. */
export const nullOr = <S extends Schema>(schema: S) => z.union([z.null(), schema])

/**
 * An object that has the first form if `isFirst` says so, and otherwise the second. A plain union could not tell which
 * form a wrong object was meant to have.
 */
export function eitherObject<T>(isFirst: (value: Fields) => boolean, first: Schema, second: Schema): Schema<T> {
  const only = (isWanted: boolean, schema: Schema) =>
    z.pipe(
      z.custom(value => isFields(value) && isFirst(value) === isWanted, 'an object'),
      schema,
    )
  return z.union([only(true, first), only(false, second)], 'an object') as Schema as Schema<T>
}

export const fits = <S extends Schema>(schema: S, value: unknown): value is z.input<S> => z.validate(schema, value)

/** The first part of `value` that does not fit. The caller keeps `value` itself, so its objects keep their identity. */
export function findMismatch(schema: Schema, value: unknown): Mismatch | undefined {
  const issue = firstIssue(schema, value)
  if (issue === undefined) return undefined
  const { path, message } = issue
  const found = { path: z.core.toDotPath(path), value: valueAt(value, path) }
  if (issue.code !== 'unrecognized_keys') return { ...found, expected: message, hint: `it must be ${message}` }
  const unknownField = issue.keys[0]!
  return { ...found, expected: `an object without '${unknownField}'`, unknownField, hint: message }
}

/** Its message is what was expected, or for an unknown field the nearest name. */
export function firstIssue(schema: Schema, value: unknown): Issue | undefined {
  const { error } = z.safeParse(schema, value, { error: wordIssue })
  return error && mostTelling(error.issues)
}

export const valueAt = (value: unknown, path: readonly PropertyKey[]): unknown =>
  path.reduce<unknown>((part, key) => (part as Record<PropertyKey, unknown> | undefined)?.[key], value)

/** `plan` and `topics[0]` give `plan.topics[0]`. */
export const pathBelow = (root: string, path: string): string =>
  root === '' || path === '' || path.startsWith('[') ? `${root}${path}` : `${root}.${path}`

export function nearestName(name: string, known: readonly string[]): string {
  const near = closest(name, known)
  return near === undefined ? `known are ${known.join(', ')}` : `did you mean '${near}'?`
}

type Issue = z.core.$ZodIssue

function mostTelling(issues: readonly Issue[]): Issue {
  const first = issues[0]!
  // A misspelled name also makes the right one missing.
  const misspelled = issues.findLast(
    ({ code, path }) => code === 'unrecognized_keys' && path.every((key, index) => key === first.path[index]),
  )
  if (misspelled !== undefined) return misspelled
  if (first.code !== 'invalid_union') return first
  // A value that has the outer form of one alternative is taken to mean that one.
  const meant = first.errors
    .map(mostTelling)
    .filter(({ code, path }) => code === 'unrecognized_keys' || path.length > 0)
  return meant.length === 1 ? { ...meant[0]!, path: [...first.path, ...meant[0]!.path] } : first
}

function wordIssue(issue: z.core.$ZodRawIssue): string {
  if (issue.code === 'unrecognized_keys')
    return nearestName(issue.keys[0]!, Object.keys((issue.inst as z.ZodMiniObject).shape))
  if (issue.code === 'invalid_union' && Array.isArray(issue['options'])) return oneOfWords(issue['options'])
  const schema = (issue['schema'] ?? issue.inst) as Schema | undefined
  return schema === undefined ? 'given' : expectedBy(schema)
}

const TYPE_WORDS: Readonly<Record<string, string>> = {
  string: 'a text',
  number: 'a number',
  bigint: 'a BigInt',
  boolean: 'true or false',
  null: 'null',
  array: 'a list',
  tuple: 'a list',
  object: 'an object',
  record: 'an object',
}

/** What a schema accepts, in words that follow `must be`. */
export function expectedBy(schema: z.core.$ZodType): string {
  const { def, values } = (schema as z.core.$ZodTypes)._zod
  const own = def.error?.({ code: 'custom', input: undefined } as never)
  if (typeof own === 'string') return own
  if ('innerType' in def) return expectedBy(def.innerType)
  if (def.type === 'pipe') return expectedBy(def.in)
  if (def.type === 'union') return [...new Set(def.options.map(expectedBy))].join(' or ')
  return TYPE_WORDS[def.type] ?? (values === undefined ? 'another value' : oneOfWords([...values]))
}

function oneOfWords(values: readonly unknown[]): string {
  const names = values.filter(value => value !== undefined).map(String)
  return names.length < 3 ? names.join(' or ') : `one of ${names.join(', ')}`
}
