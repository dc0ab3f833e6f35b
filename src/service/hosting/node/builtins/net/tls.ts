/**
 * Replaces `node:tls` for a simulated service. Nothing is encrypted, because the bytes never leave the simulation, but
 * the sockets report that they are encrypted and authorized.
 */
import * as net from 'node:net'
import * as realTls from 'node:tls'
import type { Incarnation } from '../../incarnation.ts'
import type { Timers } from '../../../../../simulator/api/node/timers.ts'
import type { NetModule } from './net.ts'
import { callable, oldStyle } from '../../../../../simulator/api/node/callable.ts'
import { simulated } from './server.ts'
import { ServiceSocket } from './socket.ts'

type Listener = (...given: readonly unknown[]) => void

interface ConnectOptions extends net.TcpSocketConnectOpts {
  readonly socket?: ServiceSocket
  readonly servername?: string
  readonly timeout?: number
}

/** Makes up the server certificate that a client sees. */
const certificateOf = (name: string) => ({
  subject: { CN: name },
  issuer: { CN: 'simulated' },
  subjectaltname: `DNS:${name}`,
  valid_from: 'Jan  1 00:00:00 2020 GMT',
  valid_to: 'Jan  1 00:00:00 2100 GMT',
  serialNumber: '01',
  fingerprint: '00',
  fingerprint256: '00',
})

type TLSSocketClass = new (inner?: ServiceSocket | null, options?: { readonly servername?: string }) => ServiceSocket

function socketClassOf(incarnation: Incarnation, timers: Timers): TLSSocketClass {
  return class TLSSocket extends ServiceSocket {
    readonly encrypted = true
    readonly authorized = true
    readonly authorizationError = null
    readonly alpnProtocol = false
    servername: string | false

    constructor(inner?: ServiceSocket | null, { servername, ...options }: { readonly servername?: string } = {}) {
      super(incarnation, timers, options)
      this.servername = servername ?? false
      const handle = inner?._handle
      if (handle === undefined || handle === null) return
      // This socket takes over the connection of the inner socket, as after STARTTLS.
      this.own(handle)
      this._handle = handle
      Object.assign(this, { connecting: inner!.connecting })
      this.once('close', () => inner!.destroy())
      inner!.once('close', () => this.destroy())
      if (!this.connecting) this.read(0)
    }

    getPeerCertificate = () => certificateOf(this.servername || 'localhost')
    getCipher = () => ({ name: 'TLS_AES_256_GCM_SHA384', standardName: 'TLS_AES_256_GCM_SHA384', version: 'TLSv1.3' })
    getProtocol = () => 'TLSv1.3'
    getCertificate = () => ({})
    getSession = () => undefined
    getTLSTicket = () => undefined
    getFinished = () => undefined
    getPeerFinished = () => undefined
    getEphemeralKeyInfo = () => ({})
    getSharedSigalgs = () => []
    isSessionReused = () => false
    setServername(name: string): void {
      this.servername = name
    }
    setMaxSendFragment = () => true
    disableRenegotiation(): void {}
    enableTrace(): void {}
  }
}

export function tlsOf(incarnation: Incarnation, timers: Timers): NetModule {
  const TLSSocket = socketClassOf(incarnation, timers)
  const connect = (...given: readonly unknown[]): ServiceSocket => {
    const done = given.find(one => typeof one === 'function') as Listener | undefined
    const [first, second] = given
    const places = typeof first === 'object' ? {} : { port: first, ...(typeof second === 'string' && { host: second }) }
    const options = Object.assign({}, places, ...given.filter(one => typeof one === 'object')) as ConnectOptions
    const { socket: inner, timeout, ...rest } = options
    const name = options.servername ?? options.host ?? 'localhost'
    const socket = new TLSSocket(inner, { servername: net.isIP(name) === 0 ? name : '' })
    if (done !== undefined) socket.once('secureConnect', done)
    const secured = (): void => {
      socket.emit('secure')
      socket.emit('secureConnect')
    }
    if (timeout !== undefined) socket.setTimeout(timeout)
    if (inner === undefined) socket.connect(rest)
    if (inner !== undefined && !inner.connecting) incarnation.later(secured)
    else socket.once('connect', secured)
    return socket
  }

  class PlainServer extends oldStyle(net.Server) {
    constructor(first?: unknown, second?: unknown) {
      super(typeof first === 'object' && first !== null ? first : {})
      const listener = [first, second].find(one => typeof one === 'function') as Listener | undefined
      if (listener !== undefined) this.on('secureConnection', listener)
      this.on('connection', (socket: ServiceSocket) => this.emit('secureConnection', new TLSSocket(socket)))
    }

    setSecureContext(): void {}
    addContext(): void {}
    getTicketKeys = () => Buffer.alloc(48)
    setTicketKeys(): void {}
  }
  const Server = simulated(incarnation, timers, PlainServer)
  const { DEFAULT_CIPHERS, DEFAULT_ECDH_CURVE, DEFAULT_MAX_VERSION, DEFAULT_MIN_VERSION } = realTls
  return {
    DEFAULT_CIPHERS,
    DEFAULT_ECDH_CURVE,
    DEFAULT_MAX_VERSION,
    DEFAULT_MIN_VERSION,
    checkServerIdentity: realTls.checkServerIdentity,
    getCiphers: realTls.getCiphers,
    rootCertificates: realTls.rootCertificates,
    getCACertificates: () => realTls.rootCertificates,
    setDefaultCACertificates() {},
    createSecureContext: () => ({ context: {} }),
    TLSSocket: callable(TLSSocket),
    SecureContext: callable(class SecureContext {}),
    Server,
    connect,
    createServer: (...given: readonly unknown[]) => new Server(...(given as [])),
  }
}
