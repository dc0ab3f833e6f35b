/** Corrects a test record of `trial init` by the validation errors, such as Zod's, that a real process has printed. */
import { complaintsIn } from '../records/complaints.ts'
import { type Demand, isIdentity, meeting } from '../records/demands.ts'
import type { Hints } from '../records/hints.ts'
import { type Change, changed, isBelow, isSame, parentOf, type Shape } from '../records/shape.ts'

export interface Corrected {
  readonly shape: Shape
  /** Other values of enums, to try when the validator complains about a combination of fields. */
  readonly untried?: readonly Change[]
}

const ISSUE = /\{[^{}]*"path"\s*:\s*\[[^\]{}]*\][^{}]*\}/g

function demandsIn(output: string): readonly Demand[] {
  // The JSON may be escaped inside a logged string, or broken into several lines by `util.inspect`.
  const plain = output
    .replace(/\\n["'`] \+\n\s*["'`]/g, ' ')
    .replace(/\\+n/g, ' ')
    .replace(/\\+(["'])/g, '$1')
  return [...new Set(plain.match(ISSUE))].flatMap(issue => {
    try {
      return complaintsIn([JSON.parse(issue)], 'value')
    } catch {
      // The match is not JSON: the lines of two threads may be interleaved, or it is some other text.
      return []
    }
  })
}

/** @returns undefined if the output suggests no further change */
export function corrected(before: Corrected, output: string, hints: Hints): Corrected | undefined {
  const { shape, untried = [] } = before
  const demands = demandsIn(output)
  const isAboutSeveral = ({ path, type }: Demand): boolean => type === undefined && shape.get(path)?.is === 'object'
  const choices = demands
    .filter(demand => !isAboutSeveral(demand))
    .map(demand => {
      const { path, type } = demand
      // A UUID is a string too, and choosing it now may save another run.
      const wanted = type === 'string' && isIdentity(path) && !shape.has(path) ? { ...demand, type: 'uuid' } : demand
      return meeting(wanted, shape.get(path), hints).map((field): Change => [path, field])
    })
  const changes = choices.flatMap(([first]) => (first && !isSame(shape.get(first[0]), first[1]) ? [first] : []))
  if (changes.length === 0)
    return demands.length > 0 && untried.length > 0
      ? { shape: changed(shape, untried.slice(0, 1)), untried: untried.slice(1) }
      : undefined
  // If so many fields are missing, the record was built from the wrong type. Its old fields are dropped, and the
  // validator will name those that it needs.
  const isWrong =
    before.untried === undefined &&
    changes.filter(([path]) => parentOf(path) === 'value' && !shape.has(path)).length > 2
  const kept = new Map([...shape].filter(([path]) => !isWrong || !isBelow(path, 'value')))
  return { shape: changed(kept, changes), untried: [...untried, ...choices.flatMap(fields => fields.slice(1, 2))] }
}
