/** An object without some of its fields. */

/** Returns `value` itself if it has none of them: a rest pattern would copy every result of a campaign, slowly. */
export function without<T extends object, const K extends keyof T>(value: T, names: readonly K[]): Omit<T, K> {
  if (!names.some(name => name in value)) return value
  const copy = { ...value }
  for (const name of names) delete copy[name]
  return copy
}
