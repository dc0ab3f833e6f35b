/** The shape of a value: which fields it has, and what each holds. */

export type Shape =
  | { readonly kind: 'unknown' | 'flag' | 'date' | 'uuid' | 'email' | 'url' }
  /** With limits of the number, or of the length of the text. */
  | { readonly kind: 'number' | 'text'; readonly least?: number | undefined; readonly most?: number | undefined }
  | { readonly kind: 'literal'; readonly value: string | number | boolean }
  | { readonly kind: 'list'; readonly of: Shape }
  | { readonly kind: 'object'; readonly fields: ReadonlyMap<string, Shape> }

export const UNKNOWN: Shape = { kind: 'unknown' }

export const objectOf = (fields: Iterable<readonly [string, Shape]>): Shape => ({
  kind: 'object',
  fields: new Map(fields),
})

/** Both pieces of knowledge about one value; where they differ, the first counts. */
export function merged(first: Shape, second: Shape): Shape {
  if (first.kind === 'unknown') return second
  if (first.kind === 'text' && /^(?:uuid|date)$/.test(second.kind)) return second
  if (first.kind === 'list' && second.kind === 'list') return { kind: 'list', of: merged(first.of, second.of) }
  if (first.kind !== 'object' || second.kind !== 'object') return first
  const fields = new Map(first.fields)
  for (const [name, shape] of second.fields) fields.set(name, merged(fields.get(name) ?? UNKNOWN, shape))
  return { kind: 'object', fields }
}

export const mergedAll = (shapes: readonly Shape[]): Shape => shapes.reduce(merged, UNKNOWN)
