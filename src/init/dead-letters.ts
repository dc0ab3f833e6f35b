/** Names that suggest a dead-letter sink. They only lead to a line in the config, which the user can change. */
import { sinkName } from '../base/sink-name.ts'

const UNMISTAKABLE = /\b(?:dl[qt]s?|dead ?letter(?:s|ed|queue)?)\b/
const SUGGESTIVE =
  /\b(?:dead|failed|failures?|errors?|invalid|reject(?:s|ed)|poison|quarantined?|parked|undeliverable|unprocessed)\b/

/** `ordersDLQ.v1` has the words `orders dlq v`. */
const wordsIn = (name: string): string => (name.match(/[A-Z]+(?![a-z])|[A-Z]?[a-z]+/g) ?? []).join(' ').toLowerCase()

export const namesDeadLetters = (name: string): boolean => UNMISTAKABLE.test(wordsIn(name))

/** Also true for `payment.failed`, which may be a regular result. */
export const suggestsDeadLetters = (name: string): boolean => namesDeadLetters(name) || SUGGESTIVE.test(wordsIn(name))

const TOPIC_NAME = /(?:topic|dlq|dlt|dead)\w*['"]?\s*(?::?=|:|\|\||\?\?)\s*['"]([\w.-]+)['"]/gi
const SUFFIX = /(?:\}|\+\s*['"])([._-][\w.-]+)['"`]/g
const TABLE_NAME = /\b(?:insert\s+into|create\s+table(?:\s+if\s+not\s+exists)?)\s+(?:["`\w]+\.)?["`]?(\w+)/gi
const COLLECTION_NAME = /collection\(\s*['"`]([\w.-]+)['"`]/gi

const found = (source: string, pattern: RegExp): readonly string[] =>
  [...source.matchAll(pattern)].map(([, name]) => name!)

/** Only faults lead to a dead-letter topic, so its name has to come from the source or from a variable. */
export function deadLetterTopicsIn(
  source: string,
  env: Readonly<Record<string, string>>,
  reads: readonly string[],
): readonly string[] {
  const values = Object.entries(env).flatMap(([name, value]) => (/TOPIC|DL[QT]$/.test(name) ? value : []))
  const derived = found(source, SUFFIX)
    .filter(namesDeadLetters)
    .flatMap(suffix => reads.filter(topic => !namesDeadLetters(topic)).map(topic => topic + suffix))
  return [...found(source, TOPIC_NAME), ...values, ...derived].filter(
    name => suggestsDeadLetters(name) && /^[a-z\d][\w.-]{0,248}$/i.test(name),
  )
}

/** The tables and collections, as sinks, that the source names and whose names suggest dead letters. */
export const deadLetterTablesIn = (source: string): readonly string[] =>
  [
    ...found(source, TABLE_NAME).map(name => sinkName('table', name)),
    ...found(source, COLLECTION_NAME).map(name => sinkName('collection', name)),
  ].filter(suggestsDeadLetters)
