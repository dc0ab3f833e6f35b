/**
 * Masks the credentials that a service returns in API responses, such as the token of a login, so that they do not
 * reach the history of calls that is checked and reported.
 */
import type { Json } from '../../../history/operation.ts'
import { declaredCredentialsIn } from '../../../base/secrets/credentials.ts'

export class IssuedCredentials {
  /** Each credential has its own mask, so that a model can still tell two results apart. */
  private readonly masks = new Map<string, string>()
  private written = ''

  /** Exempts a generated argument from masking: it is no secret, and a read must return it as it was written. */
  keep(argument: Json): void {
    this.written += JSON.stringify(argument)
  }

  /** @param body the response body, whose field names show which values are credentials */
  hide(result: Json, body: string): Json {
    for (const credential of declaredCredentialsIn('', body))
      if (!this.written.includes(credential) && !this.masks.has(credential))
        this.masks.set(credential, `[credential ${this.masks.size + 1}]`)
    const hidden = (text: string): string =>
      [...this.masks].reduce((shown, [credential, mask]) => shown.replaceAll(credential, mask), text)
    return JSON.parse(JSON.stringify(result), (_, one) => (typeof one === 'string' ? hidden(one) : one)) as Json
  }
}
