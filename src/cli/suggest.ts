/** Checks the values of flags, and suggests a correction for each invalid value. */
import { closest } from '../base/text/closest.ts'
import { TrialError } from '../base/trial-error.ts'

export { closest }
export { duration, oneOf, wholeNumber } from '../base/setting-values.ts'

/** Parses a virtual time such as `2.4s`, `2400ms` or plain seconds into microseconds. @throws TrialError('usage') */
export function virtualTime(what: string, text: string): number {
  const match = /^(\d+(?:\.\d+)?)\s*(us|µs|ms|s|m)?$/.exec(text.trim())
  if (match === null) throw new TrialError('usage', `${what} takes a time such as 2.4s or 2400ms, not '${text}'`)
  return Math.round(Number(match[1]) * { us: 1, µs: 1, ms: 1_000, s: 1_000_000, m: 60_000_000 }[match[2] ?? 's']!)
}
