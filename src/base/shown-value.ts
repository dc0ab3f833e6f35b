/** Shows any value in a message as it would stand in code, cut after 80 characters. */
const MAX_CHARACTERS = 80

export function shownValue(value: unknown): string {
  const text = asWritten(value)
  return text.length > MAX_CHARACTERS ? `${text.slice(0, MAX_CHARACTERS)}…` : text
}

function asWritten(value: unknown): string {
  if (typeof value === 'string') return `'${value}'`
  if (typeof value === 'function') return 'a function'
  if (typeof value === 'bigint') return `${value}n`
  try {
    return JSON.stringify(value) ?? String(value)
  } catch {
    // It contains itself, or a BigInt.
    return Array.isArray(value) ? 'a list' : 'an object'
  }
}
