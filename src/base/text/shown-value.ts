/**
 * Shows any value in a message as it would stand in code, cut after 80 characters. Trials use these messages, so they
 * cannot come from `util.inspect`, whose texts differ between versions of Node and contain the paths of stacks.
 */
import { shortened } from './shortened.ts'

const MAX_CHARACTERS = 80

export const shownValue = (value: unknown): string => shortened(asWritten(value), MAX_CHARACTERS)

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
