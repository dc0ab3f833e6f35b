/** Tells a logged error from other output. A record that works is logged too, so a comparison of tries cannot. */

/** The level `error` of loggers, the names of JavaScript's error classes, and the words of a line without a level. */
const LOGGED_ERROR = /\b(?:\w*error|exception|invalid|failed)\b/i
/** kafkajs logs errors from which it recovers, as when it creates a topic. */
const OF_CLIENT = /"logger":"kafkajs"|\[Connection\] Response/

export const isErrorLine = (line: string): boolean => LOGGED_ERROR.test(line.slice(0, 120)) && !OF_CLIENT.test(line)
