/** Makes damaged copies of stored data. */

type Key = string | number

/** Of a list, only the first element is damaged, because the others have the same schema. */
function pathsIn(value: unknown): Key[][] {
  if (typeof value !== 'object' || value === null) return []
  const parts: [Key, unknown][] = Array.isArray(value) ? [...value.slice(0, 1).entries()] : Object.entries(value)
  return parts.flatMap(([key, part]) => [[key], ...pathsIn(part).map(path => [key, ...path])])
}

function replaced(value: unknown, [key, ...rest]: readonly Key[], other: unknown): unknown {
  if (key === undefined) return other
  if (Array.isArray(value)) return value.with(Number(key), replaced(value[Number(key)], rest, other))
  return { ...(value as object), [key]: replaced(Object(value)[key], rest, other) }
}

/** In each copy one part is absent, null or a number. A path that several values have is damaged only in the first. */
export function* damagedCopies(
  values: readonly unknown[],
): Generator<{ readonly what: string; readonly json: string }> {
  const seen = new Set<string>()
  for (const value of values)
    for (const path of pathsIn(value)) {
      if (seen.has(path.join('.'))) continue
      seen.add(path.join('.'))
      for (const other of [undefined, null, 7])
        yield { what: `${path.join('.')} = ${other}`, json: JSON.stringify(replaced(value, path, other)) }
    }
}
