/** What a trace keeps of the body of an HTTP response. */
import { declaredCredentialsIn } from '../base/secrets/credentials.ts'
import { masked } from '../base/secrets/secrets.ts'
import { isText } from './feeds/encoded-ids.ts'

/** Characters of a body that traces keep. */
export const MAX_BODY = 1_000

interface Response {
  readonly headers?: Readonly<Record<string, string>>
  readonly body: string | Uint8Array
  /** False: more of the body may follow. */
  readonly isComplete?: boolean
}

/** A response may hand out a credential that no setting has, such as the token of a login. Its field shows that. */
export function shownBody({ headers = {}, body, isComplete = true }: Response): string {
  // No mask would find a secret in these.
  if ((headers['content-encoding'] ?? 'identity') !== 'identity') return '(compressed)'
  if (typeof body !== 'string' && !isText(body)) return `(${body.length} bytes)`
  const whole = typeof body === 'string' ? body : Buffer.from(body).toString()
  // The ellipsis also lets a mask recognize the beginning of a secret.
  const text = masked(whole.length > MAX_BODY || !isComplete ? `${whole.slice(0, MAX_BODY)}…` : whole)
  return declaredCredentialsIn('', text)
    .filter(credential => !/^\[[\w.:~-]+\]$/.test(credential))
    .toSorted((a, b) => b.length - a.length)
    .reduce((shown, credential) => shown.replaceAll(credential, '[masked]'), text)
}
