/**
 * Answers the login commands of a real process's MongoDB driver in place of the server, so that neither the simulated
 * server nor the recording sees the credentials.
 */
import { createHash, randomBytes } from 'node:crypto'
import { AuthenticationError, type SaslExchange, NO_TOKEN } from '../../../../kafka/wire/sasl/exchange.ts'
import { scram } from '../../../../kafka/wire/sasl/scram.ts'
import { bson, type Document } from '../../../databases/mongodb/documents.ts'
import { decode, encode, failure, nameOf, withBody } from '../../../databases/mongodb/messages.ts'

/** The connection of a process that logs in. */
export interface LoginClient {
  /** The passwords that SCRAM accepts. */
  readonly passwords: readonly string[]
  readonly write: (bytes: Uint8Array) => void
  /** Adds a line to the output of the process. */
  tell(text: string): void
  end(): void
}

const AUTHENTICATION_FAILED = 18
/** MongoDB's driver for C insists on this length with SHA-256. */
const SHA256_SALT_LENGTH = 28
const ACCEPTING: SaslExchange = { answer: () => ({ token: NO_TOKEN, isComplete: true }) }

export class MongodbLogin {
  private readonly client: LoginClient
  private exchange: SaslExchange | undefined = undefined
  /** Older drivers end SCRAM with one more, empty message. */
  private endsWithEmptyMessage = false

  constructor(client: LoginClient) {
    this.client = client
  }

  /** @returns the bytes to forward to the server, or undefined if the message was answered here */
  filter(bytes: Buffer): Buffer | undefined {
    const message = ['sasl', 'uthenticate', 'logout'].some(word => bytes.includes(word)) ? decode(bytes) : undefined
    if (message === undefined) return bytes
    const response = this.responseTo(message.body)
    if (response !== undefined) return void this.client.write(encode(response, message))
    // A driver may begin its login in `hello`. That part is removed, and the driver then logs in separately.
    const { speculativeAuthenticate, saslSupportedMechs, ...rest } = message.body
    return (speculativeAuthenticate ?? saslSupportedMechs) === undefined ? bytes : withBody(bytes, rest)
  }

  private responseTo(command: Document): Document | undefined {
    const name = nameOf(command)
    if (name === 'authenticate' || name === 'logout') return { ok: 1 }
    if (name === 'saslStart') {
      const mechanism = String(command['mechanism'])
      this.exchange = this.exchangeFor(mechanism)
      this.endsWithEmptyMessage = mechanism.startsWith('SCRAM') && command['options']?.skipEmptyExchange !== true
    } else if (name !== 'saslContinue') return undefined
    if (this.exchange === undefined) return this.refuse('a trial does not have its mechanism')
    try {
      const { Binary } = bson()
      const { payload } = command
      const { token, isComplete } = this.exchange.answer(payload instanceof Binary ? payload.value() : NO_TOKEN)
      const done = isComplete && (!this.endsWithEmptyMessage || this.exchange === ACCEPTING)
      if (isComplete) this.exchange = ACCEPTING
      return { conversationId: 1, done, payload: new Binary(token), ok: 1 }
    } catch (error) {
      if (!(error instanceof AuthenticationError)) throw error
      return this.refuse('SCRAM needs a password that stands in `env`, or in a .env, compose or configuration file')
    }
  }

  private exchangeFor(mechanism: string): SaslExchange | undefined {
    const { passwords } = this.client
    const digestsFor = (user: string): readonly string[] =>
      passwords.map(password => createHash('md5').update(`${user}:mongo:${password}`).digest('hex'))
    if (mechanism === 'SCRAM-SHA-1') return scram('sha1', digestsFor, randomBytes)
    if (mechanism === 'SCRAM-SHA-256') return scram('sha256', () => passwords, randomBytes, SHA256_SALT_LENGTH)
    return mechanism === 'PLAIN' || mechanism === 'MONGODB-OIDC' ? ACCEPTING : undefined
  }

  private refuse(reason: string): Document {
    this.client.tell(`MongoDB refused to log the service in: ${reason}. {mongodb} in \`env\` is a URL without a login.`)
    return failure(AUTHENTICATION_FAILED, 'AuthenticationFailed', 'Authentication failed.')
  }
}
