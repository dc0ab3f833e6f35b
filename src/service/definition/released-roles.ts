/**
 * Guesses the roles of sinks from their names, only for a definition without `sinks`. Correct services with such a
 * definition rely on these names, so the lists are fixed. Nothing else in the verdict reads a meaning into a name.
 */
import { parseSink } from '../../base/sink-name.ts'

const DEAD_LETTER_TABLE = /^\S*(?:dead|dlq|fail|error|reject|poison|quarantin|parked)/i
/** Secret masking also leaves these words visible in the recordings of earlier releases. */
export const FAILURE_WORD = /dead|dlq|dlt|fail|error|reject|poison|quarantin|park|un(?:deliver|process|handled|sent)/i
const UNMISTAKABLE = /dlq|dlt|dead[-_. ]?letter/i
const ATTEMPTS = /idempoten|dedup|audit|attempt|(?:\b|_)(?:logs?|locks?|claims?|requests?_?(?:keys?|ids?))\b/i

/** Such a sink is treated as a dead-letter sink if it is empty in the baseline. */
export function suggestsDeadLetters(sink: string): boolean {
  const { kind, name } = parseSink(sink)
  return kind !== 'call' && (kind === 'topic' ? FAILURE_WORD : DEAD_LETTER_TABLE).test(name)
}

export const isNamedDeadLetterTopic = (topic: string): boolean => UNMISTAKABLE.test(topic)

/** Whether the name suggests a table of attempts, in which a request may leave a row before its work begins. */
export const suggestsAttempts = (sink: string): boolean => ATTEMPTS.test(sink)
