/** Finds the results in a history that do not have the type which a model or checker has declared. */
import { shownValue } from '../src/base/text/shown-value.ts'
import type { History, Json, Operation, Process } from '../src/history/operation.ts'
import { isSame } from './identity.ts'
import type { BuiltInResultType, ResultTypes } from './result-types.ts'

export interface WrongResult {
  readonly completion: Operation
  /** Completes the sentence "It must return ...". */
  readonly expected: string
  readonly hint: string | undefined
}

export interface DeclaredResults {
  readonly types: ResultTypes
  /** Arguments are `[key, value]` tuples. */
  readonly isIndependent: boolean
  /** The object holds values that no operation has stored, so their types are not known. */
  readonly hasInitialValues: boolean
}

const isPair = (value: Json): value is readonly [Json, Json] => Array.isArray(value) && value.length === 2

/** @returns them in the order of their completions */
export function wrongResults(history: History, declared: DeclaredResults): WrongResult[] {
  const { types, isIndependent } = declared
  const storedTypes = declared.hasInitialValues ? new Set<string>() : storedTypesIn(history, declared)
  const open = new Map<Process, Json>()
  return history.flatMap((completion): WrongResult[] => {
    const { process, type, f, value } = completion
    if (type === 'invoke') open.set(process, value)
    if (type !== 'ok' || !Object.hasOwn(types, f)) return []
    const resultType = types[f]!
    const argument = open.get(process)!
    const wrong = (expected: string | undefined, hint = resultType.hint) =>
      expected === undefined ? [] : [{ completion, expected, hint }]
    if (!isIndependent) return wrong(unmetType(resultType, value, argument, storedTypes))
    // The checker itself refuses such an invocation.
    if (!isPair(argument)) return []
    const hasKey = isPair(value) && isSame(value[0], argument[0])
    if (hasKey || resultType.isIgnored === true)
      return wrong(unmetType(resultType, hasKey ? value[1] : value, argument[1], storedTypes))
    return wrong(
      `[key, value] with its key ${shownValue(argument[0])} and ${resultType.expected}`,
      'if the arguments are no [key, value] tuples, give the checker `independent: false`',
    )
  })
}

function unmetType(type: BuiltInResultType, result: Json, argument: Json, stored: ReadonlySet<string>) {
  if (!type.accepts(result, argument)) return type.expected
  const foreign = stored.size === 0 ? undefined : type.loads?.(result).find(one => !stored.has(jsonTypeOf(one)))
  if (foreign === undefined) return undefined
  const each = [...stored].sort().join(' or ')
  return `${type.expected}. Every stored value is ${each}, but ${shownValue(foreign)} is ${jsonTypeOf(foreign)}`
}

function storedTypesIn(history: History, { types, isIndependent }: DeclaredResults): Set<string> {
  const stored = history.flatMap(({ type, f, value }) =>
    type === 'invoke' ? (types[f]?.stores?.(isIndependent && isPair(value) ? value[1] : value) ?? []) : [],
  )
  return new Set(stored.map(jsonTypeOf))
}

function jsonTypeOf(value: Json): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'a list'
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`
}
