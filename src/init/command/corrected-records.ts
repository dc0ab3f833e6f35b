/** Corrects a record by the errors of a validator such as Zod, as far as a real process has printed them. */
import { complaintsIn } from '../records/complaints.ts'
import { type Demand, isIdentity, meeting } from '../records/demands.ts'
import type { Hints } from '../records/hints.ts'
import { type Change, changed, isBelow, isSame, parentOf, type Shape } from '../records/shape.ts'

export interface Corrected {
  readonly shape: Shape
  /** Further values of enums, for a rule that concerns several fields. */
  readonly untried?: readonly Change[]
}

const ISSUE = /\{[^{}]*"path"\s*:\s*\[[^\]{}]*\][^{}]*\}/g

function demandsIn(output: string): readonly Demand[] {
  // The JSON may stand in a string of a logger, or in the lines into which `util.inspect` breaks one.
  const plain = output
    .replace(/\\n["'`] \+\n\s*["'`]/g, ' ')
    .replace(/\\+n/g, ' ')
    .replace(/\\+(["'])/g, '$1')
  return [...new Set(plain.match(ISSUE))].flatMap(issue => {
    try {
      return complaintsIn([JSON.parse(issue)], 'value')
    } catch {
      // Lines of two threads, or some other text.
      return []
    }
  })
}

/** @returns undefined if the output asks for nothing new */
export function corrected(before: Corrected, output: string, hints: Hints): Corrected | undefined {
  const { shape, untried = [] } = before
  const demands = demandsIn(output)
  const isAboutSeveral = ({ path, type }: Demand): boolean => type === undefined && shape.get(path)?.is === 'object'
  const choices = demands
    .filter(demand => !isAboutSeveral(demand))
    .map(demand => {
      const { path, type } = demand
      // A UUID is a string too, which saves a try.
      const wanted = type === 'string' && isIdentity(path) && !shape.has(path) ? { ...demand, type: 'uuid' } : demand
      return meeting(wanted, shape.get(path), hints).map((field): Change => [path, field])
    })
  const changes = choices.flatMap(([first]) => (first && !isSame(shape.get(first[0]), first[1]) ? [first] : []))
  if (changes.length === 0)
    return demands.length > 0 && untried.length > 0
      ? { shape: changed(shape, untried.slice(0, 1)), untried: untried.slice(1) }
      : undefined
  // With so much missing it was made from the wrong type. What it needs of the old fields, the validator will say.
  const isWrong =
    before.untried === undefined &&
    changes.filter(([path]) => parentOf(path) === 'value' && !shape.has(path)).length > 2
  const kept = new Map([...shape].filter(([path]) => !isWrong || !isBelow(path, 'value')))
  return { shape: changed(kept, changes), untried: [...untried, ...choices.flatMap(fields => fields.slice(1, 2))] }
}
