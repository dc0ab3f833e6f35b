/** SASL PLAIN (RFC 4616) and OAUTHBEARER (RFC 7628): the client sends one token. */
import { AuthenticationError, type SaslExchange, NO_TOKEN, type Users } from './exchange.ts'

/** `[authorization id] NUL name NUL password`, as PlainSaslServer reads it. */
export function plain(users: Users): SaslExchange {
  return {
    answer(token) {
      const parts = Buffer.from(token).toString('utf8').split('\0')
      if (parts.length !== 3)
        throw new AuthenticationError(`Invalid SASL/PLAIN response: expected 3 tokens, got ${parts.length}`)
      const [, name = '', password] = parts
      if (users !== undefined && users.get(name) !== password)
        throw new AuthenticationError('Authentication failed: Invalid username or password')
      return { token: NO_TOKEN, isComplete: true }
    },
  }
}

/** Accepts any bearer token: this cluster knows no issuer. */
export function bearer(): SaslExchange {
  return {
    answer(token) {
      // Fields are separated by the character 1.
      const fields = Buffer.from(token).toString('utf8').split('\u0001')
      if (!fields.some(field => /^auth=Bearer /i.test(field)))
        throw new AuthenticationError('Authentication failed: no bearer token')
      return { token: NO_TOKEN, isComplete: true }
    },
  }
}
