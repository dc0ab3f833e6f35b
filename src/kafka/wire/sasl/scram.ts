/**
 * The server's side of SCRAM (RFC 5802, ScramSaslServer). Both sides prove that they know the password, so the server
 * must know it, too.
 */
import { createHash, createHmac, pbkdf2Sync, timingSafeEqual } from 'node:crypto'
import { AuthenticationError, type SaslExchange } from './exchange.ts'

export type ScramHash = 'sha1' | 'sha256' | 'sha512'

/** ScramMechanism#minIterations */
const ITERATIONS = 4_096
const REFUSED = 'Authentication failed during authentication due to invalid credentials with SASL mechanism'

interface FirstMessage {
  readonly name: string
  /** Without the header about channel binding. */
  readonly bare: string
  readonly nonce: string
}

export function scram(
  hash: ScramHash,
  passwordsOf: (name: string) => readonly string[],
  randomBytes: (length: number) => Buffer,
  saltLength = 16,
): SaslExchange {
  const refusal = `${REFUSED} SCRAM-${hash.toUpperCase().replace('SHA', 'SHA-')}`
  const salt = randomBytes(saltLength)
  let first: FirstMessage | undefined
  let serverFirst = ''
  return {
    answer(token) {
      const text = Buffer.from(token).toString('utf8')
      if (first === undefined) {
        first = firstMessage(text, refusal)
        const nonce = `${first.nonce}${randomBytes(18).toString('base64url')}`
        serverFirst = `r=${nonce},s=${salt.toString('base64')},i=${ITERATIONS}`
        return { token: Buffer.from(serverFirst), isComplete: false }
      }
      for (const password of passwordsOf(first.name)) {
        const signature = verify(text, { hash, salt, password, first, serverFirst })
        if (signature !== undefined) return { token: Buffer.from(`v=${signature}`), isComplete: true }
      }
      throw new AuthenticationError(refusal)
    },
  }
}

/** `n,[a=...],n=NAME,r=NONCE[,extensions]` */
function firstMessage(text: string, refusal: string): FirstMessage {
  const match = /^[ny],(?:a=[^,]*)?,(n=([^,]*),r=([^,]+).*)$/s.exec(text)
  if (match === null) throw new AuthenticationError(refusal)
  const [, bare = '', name = '', nonce = ''] = match
  return { bare, nonce, name: name.replaceAll('=2C', ',').replaceAll('=3D', '=') }
}

interface Proof {
  readonly hash: ScramHash
  readonly salt: Buffer
  readonly password: string
  readonly first: FirstMessage
  readonly serverFirst: string
}

/** Checks `c=...,r=NONCE,p=PROOF`. Returns the signature of the server, or undefined for a wrong proof. */
function verify(text: string, { hash, salt, password, first, serverFirst }: Proof): string | undefined {
  const match = /^(c=[^,]*,r=([^,]*).*),p=([^,]*)$/s.exec(text)
  if (match === null || !serverFirst.startsWith(`r=${match[2]},`)) return undefined
  const [, withoutProof, , proof = ''] = match
  const hmac = (key: Uint8Array, data: string): Buffer => createHmac(hash, key).update(data).digest()
  const salted = pbkdf2Sync(password.normalize('NFKC'), salt, ITERATIONS, createHash(hash).digest().length, hash)
  const signed = `${first.bare},${serverFirst},${withoutProof}`
  const storedKey = createHash(hash).update(hmac(salted, 'Client Key')).digest()
  const clientSignature = hmac(storedKey, signed)
  const given = Buffer.from(proof, 'base64')
  if (given.length !== clientSignature.length) return undefined
  const clientKey = given.map((byte, index) => byte ^ clientSignature[index]!)
  if (!timingSafeEqual(createHash(hash).update(clientKey).digest(), storedKey)) return undefined
  return hmac(hmac(salted, 'Server Key'), signed).toString('base64')
}
