/**
 * Builds the input variants that give some records other values, so that they take other paths through the service:
 * large amounts, and values that the service's code compares a field with.
 */
import { below, draw32 } from '../../../base/random.ts'
import { type Guard, hashOfOperand } from '../../../config/injection-point.ts'
import type { InputVariant } from '../../../config/variants.ts'
import { hasNumber, inFormatOf, plainName } from './field-values.ts'
import { ifItChanges } from './shared-entities.ts'
import { isOfKey } from './template.ts'
import type { VariableInput, Variation } from './variation.ts'
import { ordinaryId } from '../feeds/samples/model-ids.ts'

const FACTOR = 100
/** The sum of a trial's amounts should fit into an integer of 32 bits. */
const MAX_AMOUNT = 20_000_000

/** Hashes the id into a turn. Kinds and amounts cycle by id, so a remainder would always hit the same ones. */
const turnOf = (id: number, turns: number): number => below(draw32(0, 'variant', ordinaryId(id)), turns)

/** All amounts of a record grow by the same factor, so that a total still equals the sum of its parts. */
export const largeAmounts = (input: VariableInput): Variation | undefined =>
  ifItChanges(input, {
    changeOf(template, id) {
      const amounts = [...template.fieldsOf(id)].filter(([path]) => template.amounts.includes(path))
      const fits = amounts.every(([, field]) => Math.abs(FACTOR * Number(field)) <= MAX_AMOUNT)
      if (turnOf(id, 3) > 0 || amounts.length === 0 || !fits) return undefined
      return { fields: new Map(amounts.map(([path, field]) => [path, inFormatOf(field, FACTOR * Number(field))])) }
    },
  })

/** Gives the value to half of the records. For a number, these also include its two neighbours. */
export const valueNear = (input: VariableInput, path: string, value: string | number): Variation | undefined =>
  ifItChanges(input, {
    changeOf(template, id) {
      const field = template.fieldsOf(id).get(path)
      const turn = turnOf(id, 6)
      if (field === undefined || hasNumber(field, id) || turn > 2) return undefined
      return { fields: new Map([[path, typeof value === 'string' ? value : inFormatOf(field, value + turn - 1)]]) }
    },
  })

/** Returns a variant for each guard: a comparison of a field with a constant that has kept a write from running. */
export function guardedValues({ templates }: VariableInput, guards: readonly Guard[]): readonly InputVariant[] {
  const sent = new Map<string, Set<string>>()
  for (const [path, field] of templates.flatMap(template =>
    template.examined.flatMap(id => [...template.fieldsOf(id)]),
  ))
    if (!isOfKey(path)) sent.set(path, (sent.get(path) ?? new Set<string>()).add(String(field)))
  const variantFor = (
    { name = '', values, unlisted = [] }: Guard['left'],
    other: Guard['left'],
  ): readonly InputVariant[] => {
    const [value] = other.values
    if (other.values.length !== 1 || value === undefined || typeof value === 'boolean') return []
    const isSent = (path: string) => (one: unknown) =>
      [...sent.get(path)!].some(text => text === one || Number(text) === one)
    const hasValues = (path: string): boolean => values.length > 1 && values.every(isSent(path))
    // An equal name is not enough, since many objects have a `type`.
    const hasReached = (path: string): boolean =>
      values.some(isSent(path)) || [...sent.get(path)!].some(text => unlisted.includes(hashOfOperand(text)))
    const paths = [...sent.keys()]
    const field = paths.find(path => plainName(path) === plainName(name) && hasReached(path)) ?? paths.find(hasValues)
    if (field === undefined || (typeof value === 'string' && sent.get(field)!.has(value))) return []
    return [{ kind: 'value', field, value }]
  }
  return guards.flatMap(({ left, right }) => [...variantFor(left, right), ...variantFor(right, left)])
}
