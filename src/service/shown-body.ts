/** Prepares the body of an HTTP response for recordings and reports, by shortening it and masking its secrets. */
import { withoutCredentials } from '../base/secrets/credentials.ts'
import { masked } from '../base/secrets/secrets.ts'
import { isText } from './feeds/encoded-ids.ts'

/** How many characters of a body are kept. */
export const MAX_BODY = 1_000

interface Response {
  readonly headers?: Readonly<Record<string, string>>
  readonly body: string | Uint8Array
  /** False if more of the body may follow. */
  readonly isComplete?: boolean
}

/**
 * Masks known secrets, and also credentials that only the name of their field reveals, such as the token of a login.
 */
export function shownBody({ headers = {}, body, isComplete = true }: Response): string {
  // Secrets cannot be recognized in a compressed or binary body, so such a body is not shown.
  if ((headers['content-encoding'] ?? 'identity') !== 'identity') return '(compressed)'
  if (typeof body !== 'string' && !isText(body)) return `(${body.length} bytes)`
  const whole = typeof body === 'string' ? body : Buffer.from(body).toString()
  // The ellipsis also lets `masked` recognize a secret that was cut off.
  const text = masked(whole.length > MAX_BODY || !isComplete ? `${whole.slice(0, MAX_BODY)}…` : whole)
  return withoutCredentials(text)
}
