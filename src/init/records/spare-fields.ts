/**
 * Suggests how to simplify a record shape that already works, so that the config that `trial init` writes stays short.
 * The search (search.ts) tests each suggestion against the service.
 */
import { isSecretName } from '../../base/secrets/env-file.ts'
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

/** This header lets the watcher tell copies of the headers from other objects. */
export const PROBE_HEADER = pathOf('headers', 'trial-probe')

/**
 * Returns the fields that may be unnecessary. Identifiers that the service reads stay, as it may deduplicate by them.
 */
export function spareFields(best: Tried, wanted: ReadonlySet<Path>, isFixed: boolean): readonly Path[] {
  const { shape } = best
  const isNeeded = ([path, field]: Change): boolean =>
    isLeaf(field) &&
    (refersToRow(shape, field) || (wanted.has(path) && (isIdentity(path) || outcomeShows(best, field))))
  // Without a number that it reads, a service would carry on with NaN. Without its token, it would log in again.
  const isMissed = ([path, field]: Change): boolean =>
    wanted.has(path) && (typeof leafValue(field, 1) === 'number' || isSecretName(nameOf(path)))
  const holdsMissed = (path: Path): boolean =>
    [...shape].some(one => (one[0] === path || isBelow(one[0], path)) && isMissed(one))
  const spare = [...shape].filter(([path, field]) => {
    if (path === 'key' || (parentOf(path) === 'headers' && path !== PROBE_HEADER)) return !isNeeded([path, field])
    if (isBelow(path, 'responses')) return !path.endsWith('\t0') && !holdsMissed(path)
    if (parentOf(path) === 'rows') return fieldsOf(shape, path).some(([, one]) => shape.get(one)!.is !== 'constant')
    if (!isBelow(path, 'value') || isFixed || field.is === 'absent' || path.endsWith('\t0')) return false
    const isShown = wanted.has(path) && isLeaf(field) && shape.size < 16
    return !isShown && ![...shape].some(one => (one[0] === path || isBelow(one[0], path)) && isNeeded(one))
  })
  return spare.slice(0, 60).map(([path]) => path)
}

/**
 * Turns strings that identify nothing into constants. They only contained the id so that the search could trace them.
 */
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
