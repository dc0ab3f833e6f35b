/** Names the input that a config of `trial init` lacks. A trial would pass without testing it, so `init` exits with 2. */
import { namesDeadLetters } from '../base/names/dead-letter-names.ts'
import type { Observed } from './draft.ts'

const LABEL = 'left out  '
const RETRIES = /retr(?:y|ies)/i

/** Returns the fact about these topics, routes or samples, or no fact if there are none. */
export const leftOut = (names: readonly string[], why: string): readonly string[] =>
  names.length === 0 ? [] : [`${LABEL}${names.join(', ')}: ${why}`]

/**
 * The service fills some of the topics that it reads by itself, if only after an error, so they are no input. A name
 * only suggests that, so the user is told.
 */
export function topicsLeftOut(topics: readonly string[], observed: Observed | undefined, why: string) {
  const unwritten = topics.filter(topic => !observed?.topics.writes.has(topic))
  const forErrors = unwritten.filter(topic => namesDeadLetters(topic) || RETRIES.test(topic))
  const input = unwritten.filter(topic => !forErrors.includes(topic))
  const guess = `unchecked ${forErrors.join(', ')}: gets no records, since the name suggests that only errors fill it`
  return [...leftOut(input, why), ...(forErrors.length > 0 ? [guess] : [])]
}

export const isLeftOut = (fact: string): boolean => fact.startsWith(LABEL)
