/** What a line of a service's log says. */

/** Levels as numbers, as some loggers write them. */
const LEVELS: Readonly<Record<string, string>> = {
  10: 'TRACE',
  20: 'DEBUG',
  30: 'INFO',
  40: 'WARN',
  50: 'ERROR',
  60: 'FATAL',
}

/** Many loggers write JSON, which begins with the time and the host. Only level, message and error tell something. */
export function messageOf(line: string): string {
  if (!line.startsWith('{')) return line
  let entry: Readonly<Record<string, unknown>>
  try {
    entry = JSON.parse(line) as Readonly<Record<string, unknown>>
  } catch {
    return line
  }
  const message = entry['message'] ?? entry['msg']
  if (typeof message !== 'string') return line
  const level = String(entry['level'] ?? '')
  const [thrown] = typeof entry['stack'] === 'string' ? entry['stack'].split('\n', 1) : []
  const reason = typeof entry['error'] === 'string' ? entry['error'] : thrown
  const error = reason === undefined || message.includes(reason) ? '' : `: ${reason}`
  return `${LEVELS[level] ?? level} ${message}${error}`.trim()
}

/** The level of an error as loggers write it, or the class of an error before its message. */
const ERROR_LEVEL = /\b(?:ERROR|FATAL|SEVERE)\b|\blevel=(?:error|fatal)\b|^\[?error\b|(?:Error|Exception): /

/** Whether a line is logged as an error. A field such as `error: null` or `errors=0` does not make it one. */
export const isLoggedError = (line: string): boolean =>
  /error|fatal|severe|exception|"level":[56]0/i.test(line) && ERROR_LEVEL.test(messageOf(line))

const LOWER = '(?:trace|debug|info|warn|warning)'
const LOWER_LEVEL = new RegExp(`(?:\\b${LOWER.toUpperCase()}|\\blevel=${LOWER}|^\\[?${LOWER})\\b`)
const LOWER_FIELD = new RegExp(`^\\{[^{]*"level":\\s*(?:"${LOWER}"|[1-4]0\\b)`, 'i')

/**
 * Whether a line is an error that a cause may rest on: one with a lower level only mentions an error. Verdicts use
 * `isLoggedError`, because a service that logs its failures as warnings must not pass for that reason.
 */
export function provesError(line: string): boolean {
  if (!isLoggedError(line) || LOWER_FIELD.test(line)) return false
  const [before] = messageOf(line)
    .replace(/\p{Cc}\[[\d;]*m/gu, '')
    .split(ERROR_LEVEL, 1)
  return !LOWER_LEVEL.test(before!)
}
