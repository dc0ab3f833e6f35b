/**
 * Recognises the log lines of a service that report an error, while `trial init` probes it with records. New output
 * alone is no sign of an error, because services also log the records that they handle successfully.
 */

/**
 * Matches the log level `error`, the names of error classes, and words that mark an error in a line without a level.
 */
const LOGGED_ERROR = /\b(?:\w*error|exception|invalid|failed)\b/i
/** kafkajs logs errors from which it recovers, as when it creates a topic. */
const KAFKAJS_LOG = /"logger":"kafkajs"|\[Connection\] Response/

export const isErrorLine = (line: string): boolean => LOGGED_ERROR.test(line.slice(0, 120)) && !KAFKAJS_LOG.test(line)
