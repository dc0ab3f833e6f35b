/** An operation in a line: what was asked, and the response where it tells more. */
import type { PageOperation } from './page-data.ts'

export function operationText({ f, value, result, outcome }: PageOperation): string {
  // The response to a transaction repeats what was asked.
  if (f === 'txn' && outcome === 'ok' && result !== '') return `${f} ${result}`
  const asked = value === '' ? f : `${f} ${value}`
  return result === '' || result === value ? asked : `${asked} → ${result}`
}
