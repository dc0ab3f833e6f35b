/** Prepares the body of an HTTP response for a trace or a finding, which are masked when they leave the run. */
import { shortened } from '../../base/text/shortened.ts'
import { isText } from '../definition/feeds/encoded-ids.ts'

/** How many characters of a body are kept. */
export const MAX_BODY = 1_000

interface Response {
  readonly headers?: Readonly<Record<string, string>>
  readonly body: string | Uint8Array
  /** False if more of the body may follow. */
  readonly isComplete?: boolean
}

export function shownBody({ headers = {}, body, isComplete = true }: Response): string {
  // Secrets cannot be recognized in a compressed or binary body, so such a body is not shown.
  if ((headers['content-encoding'] ?? 'identity') !== 'identity') return '(compressed)'
  if (typeof body !== 'string' && !isText(body)) return `(${body.length} bytes)`
  const whole = typeof body === 'string' ? body : Buffer.from(body).toString()
  return isComplete || whole.length > MAX_BODY ? shortened(whole, MAX_BODY) : `${whole}…`
}
