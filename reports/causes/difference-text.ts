/** Words the statements and results that a cause quotes. Long ones are shortened, because the story shows them. */
import { shownWithin } from '../trace/words/phrases.ts'
import { resultOf } from '../story/service/compare-runs.ts'
import { verbOf } from '../story/service/service-queries.ts'
import type { ServiceAttempt } from '../story/service/attempt-log.ts'
import { sinksWritten } from '../story/service/row-match.ts'

const LONGEST = 140

export const quoted = (text: string): string => `\`${shownWithin(text.replace(/\s+/g, ' '), LONGEST)}\``

/** Returns a phrase such as `the UPDATE of table stock (main.js:11)`. */
export function nameOfWrite(write: ServiceAttempt): string {
  const { kind, detail, query, event } = write
  const sinks = sinksWritten(write)
  const ofStatement =
    query && (sinks.length > 1 ? `write to ${sinks.join(' and ')}` : `${verbOf(query.data)} of ${sinks[0]}`)
  return `the ${ofStatement ?? `${kind} ${detail}`}${event.source ? ` (${event.source})` : ''}`
}

/** Formats a result for a sentence, and removes PostgreSQL's command tag `SELECT 1` before a single row. */
export function shownResult(attempt: ServiceAttempt): string {
  const result = resultOf(attempt).replace(/^SELECT 1 /, '')
  return result === 'SELECT 0' ? 'no row' : attempt.result === undefined || attempt.error ? result : quoted(result)
}
