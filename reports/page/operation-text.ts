/** Formats an operation as one line: its invocation, and its result if that adds information. */
import type { PageOperation } from './page-data.ts'

export function operationText({ f, value, result, outcome }: PageOperation): string {
  // The result of a transaction already includes its micro-operations.
  if (f === 'txn' && outcome === 'ok' && result !== '') return `${f} ${result}`
  const asked = value === '' ? f : `${f} ${value}`
  return result === '' || result === value ? asked : `${asked} → ${result}`
}
