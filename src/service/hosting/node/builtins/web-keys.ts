/** Implements `subtle.generateKey` for a simulated service, by importing keys built from the trial's seed. */
import { createPublicKey, type KeyObject, webcrypto } from 'node:crypto'
import type { Incarnation } from '../incarnation.ts'
import type { RandomSource } from '../../../../simulator/api/node/random.ts'
import { CURVES, privateKeyOf } from './keys.ts'

type Usage = webcrypto.KeyUsage

interface Algorithm {
  readonly name: string
  readonly length?: number
  readonly hash?: string | { readonly name: string }
  readonly namedCurve?: string
  readonly modulusLength?: number
  readonly publicExponent?: Uint8Array
}

const BLOCK_BITS: Readonly<Record<string, number>> = { 'SHA-1': 512, 'SHA-256': 512, 'SHA-384': 1024, 'SHA-512': 1024 }
/** These usages belong to the public key of a pair, and all others to the private key. */
const PUBLIC: ReadonlySet<Usage> = new Set<Usage>(['verify', 'encrypt', 'wrapKey'])

/** Returns undefined for an unknown algorithm, so that the call goes to Node. */
export function webKeyOf(
  incarnation: Incarnation,
  randomSource: RandomSource,
  given: readonly unknown[],
): Promise<unknown> | undefined {
  const [first, extractable, usages] = given as [Algorithm | string, boolean, Usage[]]
  const algorithm = typeof first === 'string' ? { name: first } : first
  const { name = '', length, hash } = algorithm
  if (/^(?:HMAC|AES-)/i.test(name)) {
    const bits = length ?? BLOCK_BITS[typeof hash === 'object' ? hash.name : (hash ?? '')] ?? 512
    return webcrypto.subtle.importKey('raw', randomSource.bytes(bits / 8), algorithm, extractable, usages)
  }
  const type = /^RSA/i.test(name) ? 'rsa' : /^EC/i.test(name) ? 'ec' : name.toLowerCase()
  const { namedCurve = '', modulusLength = 2048, publicExponent = [1, 0, 1] } = algorithm
  if (type === 'ec' ? !(namedCurve in CURVES) : !/^(?:rsa|ed25519|ed448|x25519|x448)$/.test(type)) return undefined
  const exponent = Number(`0x${Buffer.from(publicExponent).toString('hex')}`)
  const key = privateKeyOf(incarnation, randomSource, type, { namedCurve, modulusLength, publicExponent: exponent })
  return pairOf(algorithm, [extractable, usages], key)
}

async function pairOf(
  algorithm: Algorithm,
  [extractable, usages]: readonly [boolean, readonly Usage[]],
  privateKey: KeyObject,
): Promise<webcrypto.CryptoKeyPair> {
  const imported = (key: KeyObject, canExport: boolean, isPublic: boolean): Promise<webcrypto.CryptoKey> => {
    const uses = usages.filter(usage => PUBLIC.has(usage) === isPublic)
    return webcrypto.subtle.importKey('jwk', key.export({ format: 'jwk' }), algorithm, canExport, uses)
  }
  return {
    publicKey: await imported(createPublicKey(privateKey), true, true),
    privateKey: await imported(privateKey, extractable, false),
  }
}
