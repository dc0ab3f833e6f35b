/**
 * Defines a shape: the template from which `trial init` builds a test record for any record id. A shape is a flat map
 * from paths to fields. Its roots are `value`, `key`, `headers`, `rows` (what the database must hold for each record,
 * by table and column) and `responses` (what external HTTP hosts must answer, by call).
 */

export type Constant = string | number | boolean | null

export type Field =
  /** `json` is an object encoded in a string. `absent` is a field that the service reads, but that is best omitted. */
  | { readonly is: 'object' | 'list' | 'json' | 'absent' }
  /** The record's id, as a number. */
  | { readonly is: 'id' }
  | { readonly is: 'constant'; readonly value: Constant }
  /** A string in which `ID` stands for the id. */
  | { readonly is: 'text'; readonly template: string }

/** The names of a path are joined by tabs, since names may contain dots. The item of a list has the name `0`. */
export type Path = string
export type Shape = ReadonlyMap<Path, Field>
export type Change = readonly [Path, Field]

export const ID = '{id}'
export const OBJECT: Field = { is: 'object' }
export const ABSENT: Field = { is: 'absent' }
export const constant = (value: Constant): Field => ({ is: 'constant', value })
export const text = (template: string): Field => ({ is: 'text', template })

export const pathOf = (...names: readonly PropertyKey[]): Path => names.map(String).join('\t')
export const namesOf = (path: Path): readonly string[] => path.split('\t')
export const parentOf = (path: Path): Path => path.slice(0, Math.max(0, path.lastIndexOf('\t')))
export const isBelow = (path: Path, above: Path): boolean => path.startsWith(`${above}\t`)
/** Returns the last name of a path. For the item of a list, that is the name of the list in the singular. */
export const nameOf = (path: Path): string =>
  path.endsWith('\t0') ? nameOf(parentOf(path)).replace(/s$/, '') : namesOf(path).at(-1)!

export const isLeaf = ({ is }: Field): boolean => is === 'id' || is === 'constant' || is === 'text'
export const isSame = (a: Field | undefined, b: Field | undefined): boolean => JSON.stringify(a) === JSON.stringify(b)

/** Replaces the id by a constant. A response depends only on its call, which need not contain the id. */
function withoutId(field: Field): Field {
  if (field.is !== 'text') return field.is === 'id' ? constant(7) : field
  return constant(field.template.replace(`a${ID}-`, 'a0000007-').replaceAll(ID, '7'))
}

/** Applies changes to a copy of a shape. Missing parents are created, and children that no longer fit are removed. */
export function changed(shape: Shape, changes: readonly Change[]): Shape {
  const next = new Map(shape)
  const set = (path: Path, field: Field): void => {
    const before = next.get(path)?.is
    const keepsFields = (before === 'object' || before === 'json') && (field.is === 'object' || field.is === 'json')
    if (before !== field.is && !keepsFields) for (const old of next.keys()) if (isBelow(old, path)) next.delete(old)
    next.set(path, field)
  }
  for (const [path, field] of changes) {
    const names = namesOf(path)
    for (let length = 1; length < names.length; length++) {
      const above = pathOf(...names.slice(0, length))
      if (names[length] === '0') set(above, { is: 'list' })
      else if (next.get(above)?.is !== 'json') set(above, OBJECT)
    }
    set(path, isBelow(path, 'responses') ? withoutId(field) : field)
  }
  return next
}

/** Returns the name and path of each field directly below a path, except for absent fields. */
export const fieldsOf = (shape: Shape, path: Path): readonly (readonly [string, Path])[] =>
  [...shape].flatMap(([inner, { is }]) =>
    is !== 'absent' && parentOf(inner) === path ? [[inner.slice(path.length + 1), inner] as const] : [],
  )

export function leafValue(field: Field, id: number): Constant | undefined {
  if (field.is === 'text') return field.template.replaceAll(ID, String(id))
  return field.is === 'id' ? id : field.is === 'constant' ? field.value : undefined
}

/** Returns the value that the record with this id holds at a path. */
export function valueAt(shape: Shape, path: Path, id: number): unknown {
  const field = shape.get(path) ?? ABSENT
  if (field.is === 'absent' || isLeaf(field)) return leafValue(field, id)
  const entries = fieldsOf(shape, path).map(([name, inner]) => [name, valueAt(shape, inner, id)] as const)
  if (field.is === 'list') return entries.map(([, item]) => item)
  return field.is === 'json' ? JSON.stringify(Object.fromEntries(entries)) : Object.fromEntries(entries)
}

/** Formats a path for the user, as in `order.lines[].sku` or `header type`. */
export function shownPath(path: Path): string {
  const [root, ...names] = namesOf(path)
  const shown = names.join('.').replace(/\.0(?=\.|$)/g, '[]')
  if (root === 'responses') return `${names.slice(1).join('.')} of the response to ${names[0]}`
  return root === 'headers' ? `header ${shown}` : shown || root!
}

export const without = (shape: Shape, paths: readonly Path[]): Shape =>
  new Map([...shape].filter(([path]) => !paths.some(gone => path === gone || isBelow(path, gone))))

/** A feed is refused unless some field of its records contains the id. */
export const carriesId = (shape: Shape): boolean =>
  [...shape].some(([path, { is }]) => (is === 'id' || is === 'text') && !isBelow(path, 'rows'))
