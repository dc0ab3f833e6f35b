/**
 * Writes a plan file with one line for each server, topic, client, operation and fault, so that its diffs are short.
 */

/** The file, its `plan` and the `cluster` of the plan have a line for each field. */
const EXPANDED_DEPTH = 3
const MAX_SHORT_LENGTH = 100

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null

/** Returns JSON that parses to the same value as `JSON.stringify(value)` does, and ends with a line break. */
export function compactJson(value: object): string {
  return `${format(JSON.parse(JSON.stringify(value)), 0)}\n`
}

function format(value: unknown, depth: number): string {
  const line = JSON.stringify(value)
  if (!isObject(value)) return line
  if (Array.isArray(value)) {
    const elements = value.map(element => JSON.stringify(element))
    return value.some(isObject) ? block('[]', elements, depth) : line
  }
  if (depth >= EXPANDED_DEPTH || line.length <= MAX_SHORT_LENGTH) return line
  const fields = Object.entries(value).map(([key, field]) => `${JSON.stringify(key)}: ${format(field, depth + 1)}`)
  return block('{}', fields, depth)
}

function block([open, close]: '[]' | '{}', lines: readonly string[], depth: number): string {
  const indent = '  '.repeat(depth)
  return `${open}\n${lines.map(line => `${indent}  ${line}`).join(',\n')}\n${indent}${close}`
}
