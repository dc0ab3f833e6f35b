/**
 * Generates a service's cryptographic keys from the trial's seed, so that what it signs or sends is the same in each
 * replay. OpenSSL cannot be seeded, so private keys are built from seeded numbers and then imported.
 */
import * as realCrypto from 'node:crypto'
import type { Incarnation } from '../incarnation.ts'
import type { RandomSource } from '../../../../simulator/api/node/random.ts'
import { withNamedValues } from '../../../../simulator/api/node/callable.ts'
import { refuse } from './refuse.ts'

type Done = (error: unknown, ...values: readonly unknown[]) => void
type Later = (done: Done, code: () => unknown) => void

interface KeyPairOptions {
  readonly modulusLength?: number
  readonly publicExponent?: number
  readonly namedCurve?: string
  readonly publicKeyEncoding?: realCrypto.KeyExportOptions<'pem'>
  readonly privateKeyEncoding?: realCrypto.KeyExportOptions<'pem'>
}

/** For each key type, the PKCS #8 bytes that precede the private key (RFC 8410), and the size of the key. */
const PREFIXES: Readonly<Record<string, readonly [prefix: string, size: number]>> = {
  ed25519: ['302e020100300506032b657004220420', 32],
  x25519: ['302e020100300506032b656e04220420', 32],
  ed448: ['3047020100300506032b6571043b0439', 57],
  x448: ['3046020100300506032b656f043a0438', 56],
}

export const CURVES: Readonly<Record<string, readonly [name: string, jwk: string, size: number]>> = {
  'P-256': ['prime256v1', 'P-256', 32],
  prime256v1: ['prime256v1', 'P-256', 32],
  'P-384': ['secp384r1', 'P-384', 48],
  secp384r1: ['secp384r1', 'P-384', 48],
  'P-521': ['secp521r1', 'P-521', 66],
  secp521r1: ['secp521r1', 'P-521', 66],
  secp256k1: ['secp256k1', 'secp256k1', 32],
}

export function keysOf(incarnation: Incarnation, randomSource: RandomSource, later: Later) {
  const pair = (type: string, options: KeyPairOptions = {}): readonly [unknown, unknown] => {
    const privateKey = privateKeyOf(incarnation, randomSource, type, options)
    const { publicKeyEncoding: forPublic, privateKeyEncoding: forPrivate } = options
    const publicKey = realCrypto.createPublicKey(privateKey)
    return [
      forPublic === undefined ? publicKey : publicKey.export(forPublic),
      forPrivate === undefined ? privateKey : privateKey.export(forPrivate),
    ]
  }
  const secret = (type: string, { length }: { readonly length: number }) =>
    realCrypto.createSecretKey(randomSource.bytes(Math.floor(length / 8)))
  const prime = (size: number, { bigint = false } = {}) => {
    const found = primeOf(randomSource, size)
    return bigint ? found : new Uint8Array(bytesOf(found, Math.ceil(size / 8))).buffer
  }
  const generateKeyPair = (type: string, options: KeyPairOptions, done: Done): void =>
    later(
      (error, keys) => (error === null ? done(null, ...(keys as readonly unknown[])) : done(error)),
      () => pair(type, options),
    )
  return {
    generateKeyPairSync(type: string, options?: KeyPairOptions) {
      const [publicKey, privateKey] = pair(type, options)
      return { publicKey, privateKey }
    },
    generateKeyPair: withNamedValues(realCrypto.generateKeyPair, generateKeyPair),
    generateKeySync: secret,
    generateKey: (type: string, options: { readonly length: number }, done: Done) =>
      later(done, () => secret(type, options)),
    generatePrimeSync: prime,
    generatePrime: (size: number, ...given: readonly unknown[]) =>
      later(given.at(-1) as Done, () => prime(size, given.length > 1 ? (given[0] as object) : {})),
    createECDH(curve: string) {
      const ecdh = realCrypto.createECDH(curve)
      const size = CURVES[curve]?.[2] ?? 32
      ecdh.generateKeys = ((encoding?: 'hex', format?: 'compressed') => {
        ecdh.setPrivateKey(scalarOf(randomSource, size))
        return ecdh.getPublicKey(encoding!, format)
      }) as typeof ecdh.generateKeys
      return ecdh
    },
  }
}

export function privateKeyOf(
  incarnation: Incarnation,
  randomSource: RandomSource,
  type: string,
  options: KeyPairOptions,
): realCrypto.KeyObject {
  const simple = PREFIXES[type]
  if (simple !== undefined) {
    const der = Buffer.concat([Buffer.from(simple[0], 'hex'), randomSource.bytes(simple[1])])
    return realCrypto.createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })
  }
  const curve = CURVES[options.namedCurve ?? '']
  if (type === 'ec' && curve !== undefined) return curveKey(randomSource, curve)
  if (type === 'rsa')
    return rsaKey(randomSource, options.modulusLength ?? 2048, BigInt(options.publicExponent ?? 65_537))
  return refuse(incarnation, `a key of the type ${type}`, 'read a key from a file')
}

function curveKey(
  randomSource: RandomSource,
  [name, crv, size]: readonly [string, string, number],
): realCrypto.KeyObject {
  const ecdh = realCrypto.createECDH(name)
  const d = scalarOf(randomSource, size)
  ecdh.setPrivateKey(d)
  const point = ecdh.getPublicKey()
  const x = point.subarray(1, 1 + size)
  const y = point.subarray(1 + size)
  const key = { kty: 'EC', crv, d: text(d), x: text(x), y: text(y) }
  return realCrypto.createPrivateKey({ key, format: 'jwk' })
}

/** Draws a number that is below the order of every supported curve with keys of this size. */
export function scalarOf({ bytes }: RandomSource, size: number): Buffer {
  const drawn = bytes(size)
  drawn[0] = size === 66 ? 0 : drawn[0]! & 0x7f
  return drawn
}

function rsaKey(randomSource: RandomSource, size: number, e: bigint): realCrypto.KeyObject {
  const half = Math.ceil(size / 2)
  for (;;) {
    const p = primeOf(randomSource, half)
    const q = primeOf(randomSource, size - half)
    const order = (p - 1n) * (q - 1n)
    if (p === q || order % e === 0n) continue
    const d = inverse(e, order)
    const parts = { n: p * q, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: inverse(q, p) }
    const key = Object.fromEntries(Object.entries(parts).map(([name, value]) => [name, text(bytesOf(value))]))
    return realCrypto.createPrivateKey({ key: { kty: 'RSA', ...key }, format: 'jwk' })
  }
}

/** Draws a number with its two highest bits set, and returns the next prime. */
function primeOf({ bytes }: RandomSource, size: number): bigint {
  const drawn = BigInt(`0x${bytes(Math.ceil(size / 8)).toString('hex')}`) >> BigInt((8 - (size % 8)) % 8)
  let candidate = drawn | (3n << BigInt(size - 2)) | 1n
  while (!realCrypto.checkPrimeSync(candidate)) candidate += 2n
  return candidate
}

export function inverse(value: bigint, modulus: bigint): bigint {
  let a = modulus
  let b = value
  let x = 0n
  let y = 1n
  while (b !== 0n) {
    const quotient = a / b
    ;[a, b, x, y] = [b, a - quotient * b, y, x - quotient * y]
  }
  return ((x % modulus) + modulus) % modulus
}

export function bytesOf(value: bigint, size = 0): Buffer {
  const hex = value.toString(16)
  const bytes = Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex')
  return bytes.length >= size ? bytes : Buffer.concat([Buffer.alloc(size - bytes.length), bytes])
}

const text = (bytes: Buffer): string => bytes.toString('base64url')
