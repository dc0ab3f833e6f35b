/**
 * SASL for clients that insist on it (SaslServerAuthenticator). It ends here: the cluster never sees these requests,
 * and the recorded session has no passwords. Clients that send no SaslHandshake need none.
 */
import type { Frame } from '../../../simulator/api/network.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { decodeRequest, encodeFrame, isRequest, type RequestFrame } from '../../protocol/frame-bytes.ts'
import { FrameSplitter } from '../frame-splitter.ts'
import { type SaslResponse, AuthenticationError, type SaslExchange, type Users } from './exchange.ts'
import { bearer, plain } from './plain.ts'
import { scram } from './scram.ts'

const LENGTH_SIZE = 4
/** For services. With SCRAM, the broker proves that it knows the password, so it cannot accept every one. */
export const SCRAM_PASSWORD = 'secret'

export interface AuthenticationOptions {
  readonly users: Users
  /** Without `users`: the passwords that SCRAM accepts for every user name. */
  readonly scramPasswords?: readonly string[]
  readonly randomBytes: (length: number) => Buffer
  readonly write: (bytes: Uint8Array) => void
  /** Closes the connection of a client that was refused. */
  readonly end: (reason: string) => void
}

export class Authentication {
  private readonly options: AuthenticationOptions
  private readonly splitter = new FrameSplitter()
  private exchange: SaslExchange | undefined = undefined
  /** After version 0 of SaslHandshake the tokens come without headers. */
  private isBare = false
  private hasEnded = false

  constructor(options: AuthenticationOptions) {
    this.options = options
  }

  /**
   * Returns the requests among the bytes that are for the cluster.
   * @throws RangeError for bytes that are no requests
   */
  push(chunk: Uint8Array): Uint8Array[] {
    return this.splitter.push(chunk).filter(bytes => !this.hasEnded && !this.isOurs(bytes))
  }

  private isOurs(bytes: Uint8Array): boolean {
    if (this.exchange !== undefined && this.isBare) {
      this.answerBare(this.exchange, bytes.subarray(LENGTH_SIZE))
      return true
    }
    const apiKey = new DataView(bytes.buffer, bytes.byteOffset).getInt16(LENGTH_SIZE)
    if (apiKey !== ApiKey.SaslHandshake && apiKey !== ApiKey.SaslAuthenticate) return false
    const request = decodeRequest(bytes)
    if (isRequest(request, ApiKey.SaslHandshake)) this.handshake(request)
    else if (isRequest(request, ApiKey.SaslAuthenticate)) this.authenticate(request)
    return true
  }

  private handshake(request: RequestFrame<typeof ApiKey.SaslHandshake>): void {
    const { mechanism } = request.body
    const known = this.mechanisms()
    this.exchange = known.get(mechanism)?.()
    this.isBare = request.apiVersion === 0
    const errorCode = this.exchange === undefined ? ErrorCode.UNSUPPORTED_SASL_MECHANISM : ErrorCode.NONE
    this.respond(request, { errorCode, mechanisms: [...known.keys()] })
    if (this.exchange === undefined) this.refuse(`SASL mechanism ${mechanism} is not supported`)
  }

  private authenticate(request: RequestFrame<typeof ApiKey.SaslAuthenticate>): void {
    if (this.exchange === undefined) {
      this.respond(request, {
        errorCode: ErrorCode.ILLEGAL_SASL_STATE,
        errorMessage: 'SaslAuthenticate request received without a SaslHandshake',
      })
      return
    }
    const answer = this.answerOf(this.exchange, request.body.authBytes)
    if (answer instanceof AuthenticationError) {
      this.respond(request, { errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED, errorMessage: answer.message })
      this.refuse(answer.message)
    } else this.respond(request, { authBytes: answer.token })
  }

  private answerBare(exchange: SaslExchange, token: Uint8Array): void {
    const answer = this.answerOf(exchange, token)
    if (answer instanceof AuthenticationError) return this.refuse(answer.message)
    const bytes = Buffer.alloc(LENGTH_SIZE + answer.token.length)
    bytes.writeInt32BE(answer.token.length)
    bytes.set(answer.token, LENGTH_SIZE)
    this.options.write(bytes)
  }

  private answerOf(exchange: SaslExchange, token: Uint8Array): SaslResponse | AuthenticationError {
    try {
      const answer = exchange.answer(token)
      if (answer.isComplete) this.exchange = undefined
      return answer
    } catch (error) {
      if (!(error instanceof AuthenticationError)) throw error
      const { users, scramPasswords } = this.options
      if (users === undefined && scramPasswords !== undefined && error.message.includes('SCRAM'))
        error.message += `: a trial takes SCRAM with the password '${SCRAM_PASSWORD}'`
      return error
    }
  }

  /** SCRAM needs known passwords, and a bearer token proves none. */
  private mechanisms(): ReadonlyMap<string, () => SaslExchange> {
    const { users, scramPasswords, randomBytes } = this.options
    const passwordsOf = (name: string): readonly string[] =>
      [(users === undefined ? scramPasswords : users.get(name)) ?? []].flat()
    const known = new Map<string, () => SaslExchange>([['PLAIN', () => plain(users)]])
    if (users === undefined) known.set('OAUTHBEARER', bearer)
    if (users !== undefined || scramPasswords !== undefined) {
      known.set('SCRAM-SHA-256', () => scram('sha256', passwordsOf, randomBytes))
      known.set('SCRAM-SHA-512', () => scram('sha512', passwordsOf, randomBytes))
    }
    return known
  }

  private respond({ apiKey, apiVersion, correlationId }: Frame, body: object): void {
    this.options.write(encodeFrame({ apiKey, apiVersion, isResponse: true, correlationId, clientId: null, body }))
  }

  private refuse(reason: string): void {
    this.hasEnded = true
    this.options.end(reason)
  }
}
