/** One connection to a broker of a user's cluster, with TLS and SASL. request-guard.ts checks every request. */
import { connect as connectTcp, isIP, type Socket } from 'node:net'
import { connect as connectTls, TLSSocket } from 'node:tls'
import { TrialError } from '../../base/trial-error.ts'
import { apiDescription, ApiKey, apiName, type RequestOf, type ResponseOf } from '../../kafka/protocol/api-keys.ts'
import { int16, int32 } from '../../kafka/protocol/big-endian.ts'
import type { Draft } from '../../kafka/protocol/codec.ts'
import { ErrorCode, errorName } from '../../kafka/protocol/errors.ts'
import { decodeResponse, encodeFrame, type Primitives } from '../../kafka/protocol/frame-bytes.ts'
import { FrameSplitter } from '../../kafka/wire/frame-splitter.ts'
import type { Frame } from '../../simulator/api/network.ts'
import { addressText, type BrokerAddress, type ClusterAccess, type SaslLogin } from './client-settings.ts'
import type { RequestGuard } from './request-guard.ts'
import { authenticate } from './sasl-client.ts'

/** Limits each request, and the whole login. It is the default of `socket.connection.setup.timeout.ms`. */
export const TIMEOUT_MS = 10_000
const CHECK_PROTOCOL = 'check that security.protocol in the file of --command-config is that of this listener'
const CHECK_REVOCATION_LISTS =
  'ssl.crl.location needs a current list from each authority of the chain, and the root authority must be trusted'
const CHECK_ALGORITHMS =
  'check that the broker supports ssl.enabled.protocols, ssl.protocol, ssl.cipher.suites, ssl.curves.list and ' +
  'ssl.sigalgs.list, and whether it requires a client certificate'

export type ConnectionProblem = 'unreachable' | 'tls' | 'login' | 'closed' | 'timeout' | 'unsupported' | 'unreadable'

export class BrokerError extends TrialError {
  readonly problem: ConnectionProblem

  constructor(problem: ConnectionProblem, sentence: string, hint: string) {
    super('input', sentence, hint)
    this.problem = problem
  }
}

export interface ConnectionOptions extends Omit<ClusterAccess, 'bootstrap'> {
  readonly guard: RequestGuard
  readonly primitives: Primitives
}

/** Kafka rejects an unsupported ApiVersions request with a v0 response. Of any other format, only the error is kept. */
function decodeRefusal(bytes: Uint8Array, request: Frame, primitives: Primitives): Frame {
  try {
    return decodeResponse(bytes, request.apiKey, 0, primitives)
  } catch {
    return { ...request, isResponse: true, body: { errorCode: ErrorCode.UNSUPPORTED_VERSION, apiKeys: [] } }
  }
}

export class BrokerConnection {
  /** The broker's ApiVersions response. It is set when `ready` resolves. */
  versions!: ResponseOf<typeof ApiKey.ApiVersions>
  /** Resolves after the login. @throws BrokerError */
  readonly ready: Promise<BrokerConnection>
  /** Resolves with the reason why the connection has ended. */
  readonly closed: Promise<BrokerError>
  private readonly name: string
  private readonly options: ConnectionOptions
  private readonly socket: Socket
  private readonly waiting = new Map<number, { request: Frame; answer: (response: Frame) => void }>()
  private nextId = 0

  constructor(address: BrokerAddress, options: ConnectionOptions) {
    const { tls } = options
    this.name = addressText(address)
    this.options = options
    this.socket =
      tls === undefined
        ? connectTcp(address)
        : connectTls({
            ...address,
            ...tls.context,
            // NODE_TLS_REJECT_UNAUTHORIZED could otherwise disable certificate verification.
            rejectUnauthorized: true,
            ...(isIP(address.host) === 0 && { servername: address.host }),
            ...(!tls.verifiesHost && { checkServerIdentity: () => undefined }),
          })
    const splitter = new FrameSplitter()
    this.socket.setNoDelay().on('data', chunk => {
      try {
        for (const bytes of splitter.push(chunk)) this.receive(bytes)
      } catch (error) {
        this.socket.destroy(error as Error)
      }
    })
    this.closed = new Promise(resolve => {
      this.socket.on('error', error => resolve(this.explain(error))).on('close', () => resolve(this.explain()))
    })
    this.ready = this.within(this.open())
    // This avoids an unhandled rejection if the caller waits only for `closed`.
    this.ready.catch(() => {})
  }

  /** The newest version of an API that both sides know. */
  versionOf(apiKey: number): number | undefined {
    const ours = apiDescription(apiKey)
    const theirs = this.versions.apiKeys.find(one => one.apiKey === apiKey)
    const version = Math.min(ours.max, theirs?.maxVersion ?? -1)
    return version < Math.max(ours.min, theirs?.minVersion ?? 0) ? undefined : version
  }

  /** Sends a request unchanged. The promise stays pending without a response. @throws if `RequestGuard` forbids it */
  send(request: Frame): Promise<Frame> {
    this.options.guard.check(request)
    const correlationId = this.nextId++
    this.socket.write(encodeFrame({ ...request, correlationId }, this.options.primitives))
    return new Promise(answer => this.waiting.set(correlationId, { request, answer }))
  }

  /** @throws BrokerError */
  async ask<Key extends ApiKey>(
    apiKey: Key,
    body: Draft<RequestOf<Key>>,
    apiVersion = this.versionOf(apiKey),
  ): Promise<ResponseOf<Key>> {
    if (apiVersion === undefined)
      throw new BrokerError('unsupported', `${this.name} does not support ${apiName(apiKey)}`, 'use a newer broker')
    const request = { apiKey, apiVersion, isResponse: false, correlationId: 0, clientId: 'kafka-trial' }
    return (await this.within(this.send({ ...request, body: body as object }))).body as ResponseOf<Key>
  }

  /** Closes the connection after all buffered requests have been written. */
  end(): void {
    this.socket.end()
  }

  destroy(): void {
    this.socket.destroy()
  }

  private async open(): Promise<BrokerConnection> {
    const software = { clientSoftwareName: 'kafka-trial', clientSoftwareVersion: '1' }
    for (let version = apiDescription(ApiKey.ApiVersions).max; ;) {
      this.versions = await this.ask(ApiKey.ApiVersions, software, version)
      if (this.versions.errorCode === ErrorCode.NONE) break
      if (this.versions.errorCode !== ErrorCode.UNSUPPORTED_VERSION || version === 0) {
        const sentence = `${this.name} has refused ApiVersions v${version} with ${errorName(this.versions.errorCode)}`
        throw new BrokerError('unsupported', sentence, CHECK_PROTOCOL)
      }
      // An older broker lists the ApiVersions versions that it supports (KIP-511). If it does not, v0 is tried.
      version = Math.min(version - 1, this.versionOf(ApiKey.ApiVersions) ?? 0)
    }
    if (this.options.sasl !== undefined) await this.logIn(this.options.sasl)
    return this
  }

  private async logIn(login: SaslLogin): Promise<void> {
    const refused = (what: string, hint: string): Error => new BrokerError('login', `${this.name} ${what}`, hint)
    const { errorCode, mechanisms } = await this.ask(ApiKey.SaslHandshake, { mechanism: login.mechanism })
    if (errorCode !== ErrorCode.NONE) {
      const hint = mechanisms.length === 0 ? CHECK_PROTOCOL : `set sasl.mechanism to ${mechanisms.join(' or ')}`
      throw refused(`does not accept SASL ${login.mechanism}`, hint)
    }
    const isMutual = await authenticate(login, async message => {
      // Some brokers close the connection instead of responding.
      const answer = await this.ask(ApiKey.SaslAuthenticate, { authBytes: Buffer.from(message) }).catch(error =>
        error instanceof BrokerError && error.problem === 'closed' ? undefined : Promise.reject(error),
      )
      if (answer?.errorCode === ErrorCode.NONE) return Buffer.from(answer.authBytes).toString()
      throw refused('has refused the login', 'check the username and the password')
    })
    if (!isMutual) throw refused('has not proved that it knows the password', 'check that the address is right')
  }

  /** Ends the connection if the work fails or takes too long. */
  private within<T>(work: Promise<T>): Promise<T> {
    const sentence = `${this.name} has not answered within ${TIMEOUT_MS / 1_000} s`
    const late = (): void => void this.socket.destroy(new BrokerError('timeout', sentence, 'check the address'))
    const timer = setTimeout(late, TIMEOUT_MS)
    // The rejection is deferred, so that a login error wins over the less informative error of a closed connection.
    const ended = this.closed.then(error => new Promise<never>((_, reject) => setImmediate(reject, error)))
    const result = Promise.race([work, ended])
    result.catch(() => this.socket.destroy())
    return result.finally(() => clearTimeout(timer))
  }

  private receive(bytes: Uint8Array): void {
    const id = int32(bytes, 4)
    const { request, answer } = this.waiting.get(id) ?? {}
    if (request === undefined) throw new RangeError('no request has this correlation id')
    this.waiting.delete(id)
    const { apiKey, apiVersion, correlationId } = request
    const { primitives } = this.options
    try {
      const response =
        apiKey === ApiKey.ApiVersions && int16(bytes, 8) === ErrorCode.UNSUPPORTED_VERSION
          ? decodeRefusal(bytes, request, primitives)
          : decodeResponse(bytes, apiKey, apiVersion, primitives)
      this.options.guard.learn(response)
      answer!({ ...response, correlationId })
    } catch (error) {
      const sentence = `${this.name} has sent an invalid response to ${apiName(apiKey)} v${apiVersion}`
      throw new BrokerError('unreadable', `${sentence} (${(error as Error).message})`, 'report this to its makers')
    }
  }

  private explain(error?: NodeJS.ErrnoException): BrokerError {
    const { name, socket } = this
    const code = error?.code ?? ''
    if (error instanceof BrokerError) return error
    if (socket instanceof TLSSocket && socket.authorizationError) {
      if (code === 'CERT_REVOKED') {
        const sentence = `the certificate of ${name}, or of its authority, is revoked according to ssl.crl.location`
        return new BrokerError('tls', sentence, 'the broker needs a new certificate')
      }
      if (code.includes('CRL')) {
        const sentence = `the certificate of ${name} cannot be checked against ssl.crl.location (${code})`
        return new BrokerError('tls', sentence, CHECK_REVOCATION_LISTS)
      }
      const isOfHost = code === 'ERR_TLS_CERT_ALTNAME_INVALID'
      const ofLists = this.options.tls?.context.crl === undefined ? '' : `; ${CHECK_REVOCATION_LISTS}`
      const hint = isOfHost
        ? 'connect by a name that it has'
        : `name its authority in ssl.truststore.location${ofLists}`
      const what = isOfHost ? 'is for another host' : `is not trusted (${code})`
      return new BrokerError('tls', `the certificate of ${name} ${what}`, hint)
    }
    if (/ALERT.*(?:CERTIFICATE|UNKNOWN_CA)/.test(code))
      return new BrokerError('tls', `${name} wants a client certificate that it trusts`, 'check ssl.keystore.location')
    // If a write is pending, the code is EPROTO, and only the message has OpenSSL's reason.
    if (/alert (?:protocol version|handshake failure)|unsupported protocol/.test(error?.message ?? ''))
      return new BrokerError('tls', `the TLS handshake with ${name} has failed`, CHECK_ALGORITHMS)
    if (error?.syscall === 'connect' || error?.syscall === 'getaddrinfo' || error instanceof AggregateError)
      return new BrokerError('unreachable', `cannot connect to ${name} (${code})`, 'check that a broker listens there')
    const what = error instanceof RangeError ? 'has not answered as a broker does' : 'has closed the connection'
    return new BrokerError('closed', `${name} ${what}`, CHECK_PROTOCOL)
  }
}
