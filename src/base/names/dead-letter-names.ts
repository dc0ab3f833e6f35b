/** Guesses from its name whether a sink holds dead letters. A guess only leads to a question, and gives no sink a role. */
import { parseSink } from './sink-name.ts'
import { wordsIn } from '../text/identifier-words.ts'

const UNMISTAKABLE = /\b(?:dl[qt]s?|dead ?letter(?:s|ed|queue)?)\b/
const SUGGESTIVE =
  /\b(?:dead|failed|failures?|errors?|invalid|reject(?:s|ed|ions?)|poison|quarantined?|parked|undeliverable|unprocessed)\b/

export const namesDeadLetters = (name: string): boolean => UNMISTAKABLE.test(wordsIn(name).join(' '))

/** This test is looser than `namesDeadLetters`: it also accepts `payment.failed`, which may be a regular result. */
export const suggestsDeadLetters = (name: string): boolean =>
  namesDeadLetters(name) || SUGGESTIVE.test(wordsIn(name).join(' '))

/** Whether a topic, table or collection has such a name. The file of a table, or a column after it, does not count. */
export function mayHoldRefusals(sink: string): boolean {
  const { kind, name } = parseSink(sink)
  return ['topic', 'table', 'collection'].includes(kind) && suggestsDeadLetters(name.replace(/ (?:in |\().*/, ''))
}
