/**
 * Creates a certificate authority for one run, so that the trial can answer the HTTPS calls of real processes in place
 * of any host. Only those processes trust the authority, and its key never leaves the memory of the harness.
 */
import { createHash, generateKeyPairSync, randomBytes, sign, X509Certificate } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { isIPv4, type Socket } from 'node:net'
import { join } from 'node:path'
import { createSecureContext, rootCertificates, type SecureContext, TLSSocket } from 'node:tls'

const AUTHORITY = 'Kafka Trial'
const DAY_MS = 86_400_000
const TLS_HANDSHAKE = 0x16
export const TRUST_STORE_PASSWORD = 'changeit'

/** Encodes one ASN.1 value in DER. */
function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts)
  const { length } = content
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
  return Buffer.concat([Uint8Array.of(tag, ...size), content])
}

const hex = (text: string): Buffer => Buffer.from(text, 'hex')
const sequence = (...parts: readonly Uint8Array[]): Buffer => der(0x30, ...parts)
const oid = (encoded: string): Buffer => der(0x06, hex(encoded))
const TRUE = der(0x01, hex('ff'))
const ECDSA_WITH_SHA256 = sequence(oid('2a8648ce3d040302'))
const nameOf = (common: string): Buffer => sequence(der(0x31, sequence(oid('550403'), der(0x0c, Buffer.from(common)))))
const timeIn = (days: number): Buffer =>
  der(0x17, Buffer.from(new Date(Date.now() + days * DAY_MS).toISOString().replace(/^\d\d|[-T:]|\.\d+/g, '')))

/** The X.509 extensions, each with the last byte of its OID. */
const EXTENSIONS = { keyId: '0e', keyUsage: '0f', names: '11', constraints: '13', issuerKeyId: '23', purpose: '25' }
const extension = (name: keyof typeof EXTENSIONS, value: Buffer, ...critical: readonly Buffer[]): Buffer =>
  sequence(oid(`551d${EXTENSIONS[name]}`), ...critical, der(0x04, value))

/** A socket from `unwrap` emits this event if its client has offered HTTP/2, but not HTTP/1.1. */
export const NEEDS_HTTP2 = 'needs-http2'

export class Authority {
  /** The path of a PEM file with the authority's certificate. */
  readonly file: string
  /** The path of a trust store with the same certificate, for the JVM. */
  readonly trustStore: string
  private readonly own = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  private readonly ofServers = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  private readonly keyId = randomBytes(20)
  private readonly contexts = new Map<string, SecureContext>()

  /** @param trustsPublicRoots whether the processes may also call real servers */
  constructor(folder: string, trustsPublicRoots = false) {
    const certificate = this.issue(AUTHORITY, this.own, [
      extension('constraints', sequence(TRUE), TRUE),
      extension('keyUsage', der(0x03, hex('0106')), TRUE),
      extension('keyId', der(0x04, this.keyId)),
    ])
    const trusted = [certificate, ...(trustsPublicRoots ? rootCertificates.map(pem => new X509Certificate(pem)) : [])]
    writeFileSync((this.file = join(folder, 'authority.pem')), trusted.join(''))
    writeFileSync((this.trustStore = join(folder, 'authority.jks')), trustStoreOf(trusted))
  }

  /**
   * Waits for the first bytes of a client, terminates TLS if they are a handshake, and passes on the plain stream.
   * @param host the name in the certificate if the client sends no server name (SNI)
   */
  unwrap(socket: Socket, host: string, use: (plain: Socket) => void): void {
    socket.on('error', () => {})
    socket.once('data', (first: Buffer) => {
      socket.pause().unshift(first)
      if (first[0] !== TLS_HANDSHAKE) {
        use(socket)
        return void socket.resume()
      }
      const plain: TLSSocket = new TLSSocket(socket, {
        isServer: true,
        secureContext: this.contextFor(host),
        SNICallback: (name, done) => done(null, this.contextFor(name)),
        ALPNCallback({ protocols }) {
          if (protocols.includes('http/1.1')) return 'http/1.1'
          // A gRPC client may give up before it sends a request, for example because it has its own trusted roots.
          if (protocols.includes('h2')) plain.emit(NEEDS_HTTP2)
          return protocols[0]
        },
      })
      use(plain.on('error', () => plain.destroy()))
    })
  }

  private contextFor(host: string): SecureContext {
    if (!this.contexts.has(host)) {
      const names = [host, 'localhost', '127.0.0.1'].map(name =>
        isIPv4(name) ? der(0x87, Uint8Array.from(name.split('.'), Number)) : der(0x82, Buffer.from(name)),
      )
      const certificate = this.issue('server', this.ofServers, [
        extension('names', sequence(...names)),
        extension('purpose', sequence(oid('2b06010505070301'))),
        extension('issuerKeyId', sequence(der(0x80, this.keyId))),
      ])
      const key = this.ofServers.privateKey.export({ type: 'pkcs8', format: 'pem' })
      this.contexts.set(host, createSecureContext({ key, cert: certificate.toString() }))
    }
    return this.contexts.get(host)!
  }

  private issue(subject: string, { publicKey }: Authority['own'], extensions: readonly Buffer[]): X509Certificate {
    const signed = sequence(
      der(0xa0, der(0x02, hex('02'))),
      der(0x02, hex('01'), randomBytes(8)),
      ECDSA_WITH_SHA256,
      nameOf(AUTHORITY),
      sequence(timeIn(-1), timeIn(30)),
      nameOf(subject),
      publicKey.export({ type: 'spki', format: 'der' }),
      der(0xa3, sequence(...extensions)),
    )
    const signature = der(0x03, hex('00'), sign('sha256', signed, this.own.privateKey))
    return new X509Certificate(sequence(signed, ECDSA_WITH_SHA256, signature))
  }
}

/** Builds a key store in the JKS format with these trusted certificates. */
function trustStoreOf(certificates: readonly X509Certificate[]): Buffer {
  const sized = (bytes: Buffer, width: number): Buffer =>
    Buffer.concat([hex(bytes.length.toString(16).padStart(2 * width, '0')), bytes])
  const head = hex(`feedfeed00000002${certificates.length.toString(16).padStart(8, '0')}`)
  const entries = certificates.flatMap(({ raw }, index) => [
    hex('00000002'),
    sized(Buffer.from(`trial-${index}`), 2),
    Buffer.alloc(8),
    sized(Buffer.from('X.509'), 2),
    sized(raw, 4),
  ])
  const content = Buffer.concat([head, ...entries])
  const password = Buffer.from(TRUST_STORE_PASSWORD, 'utf16le').swap16()
  return Buffer.concat([
    content,
    createHash('sha1').update(password).update('Mighty Aphrodite').update(content).digest(),
  ])
}
