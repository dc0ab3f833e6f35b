/** What the mechanisms of SASL have in common: the client sends tokens until the server accepts or refuses it. */

export interface SaslExchange {
  /** @throws AuthenticationError when the client is refused */
  answer(token: Uint8Array): SaslResponse
}

export interface SaslResponse {
  readonly token: Uint8Array
  readonly isComplete: boolean
}

/** Names with their passwords. Undefined: any name and password are accepted. */
export type Users = ReadonlyMap<string, string> | undefined

/** Its message goes to the client. */
export class AuthenticationError extends Error {
  override readonly name = 'AuthenticationError'
}

export const NO_TOKEN = new Uint8Array(0)
