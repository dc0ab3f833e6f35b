/** What a record that works may do without, so that the config stays short. */
import { isIdentity } from './demands.ts'
import type { Tried } from './search.ts'
import {
  type Change,
  constant,
  type Field,
  fieldsOf,
  ID,
  isBelow,
  isLeaf,
  isSame,
  leafValue,
  nameOf,
  parentOf,
  type Path,
  pathOf,
  type Shape,
} from './shape.ts'

/** Tells the copies of the headers from other objects. */
export const PROBE_HEADER = pathOf('headers', 'trial-probe')

/** Those that a record may do without. Identities stay: a service may drop duplicates by them. */
export function spareFields(best: Tried, wanted: ReadonlySet<Path>, isFixed: boolean): readonly Path[] {
  const { shape } = best
  const isNeeded = ([path, field]: Change): boolean =>
    isLeaf(field) &&
    (refersToRow(shape, field) || (wanted.has(path) && (isIdentity(path) || outcomeShows(best, field))))
  const holdsReadNumber = (path: Path): boolean =>
    [...shape].some(
      ([inner, field]) =>
        (inner === path || isBelow(inner, path)) && wanted.has(inner) && typeof leafValue(field, 1) === 'number',
    )
  const spare = [...shape].filter(([path, field]) => {
    if (path === 'key' || (parentOf(path) === 'headers' && path !== PROBE_HEADER)) return !isNeeded([path, field])
    // Without a number that it reads, a service goes on with NaN.
    if (isBelow(path, 'responses')) return !path.endsWith('\t0') && !holdsReadNumber(path)
    if (parentOf(path) === 'rows') return fieldsOf(shape, path).some(([, one]) => shape.get(one)!.is !== 'constant')
    if (!isBelow(path, 'value') || isFixed || field.is === 'absent' || path.endsWith('\t0')) return false
    const isShown = wanted.has(path) && isLeaf(field) && shape.size < 16
    return !isShown && ![...shape].some(one => (one[0] === path || isBelow(one[0], path)) && isNeeded(one))
  })
  return spare.slice(0, 60).map(([path]) => path)
}

/** Strings carry the id so that they are recognised. Those that name nothing can be the same in all records. */
export function plainTexts({ shape }: Tried): readonly Change[] {
  return [...shape].flatMap(([path, field]): readonly Change[] => {
    const name = nameOf(path)
    if (field.is !== 'text' || !/^[a-z-]+-\{id\}$/.test(field.template) || !/^(?:value|headers)\t/.test(path)) return []
    if (isIdentity(path) || /name|title/i.test(name) || refersToRow(shape, field)) return []
    return [[path, constant(field.template.slice(0, -ID.length - 1))]]
  })
}

const refersToRow = (shape: Shape, field: Field): boolean =>
  field.is !== 'constant' && [...shape].some(([path, column]) => isBelow(path, 'rows') && isSame(column, field))

export const outcomeShows = ({ outcome: { sideEffects, id } }: Tried, field: Field): boolean =>
  sideEffects.some(({ text: shown }) => shown.includes(String(leafValue(field, id))))
