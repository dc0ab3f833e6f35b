/**
 * Makes a service's ECDSA signatures repeatable. Each signature needs a secret nonce, which OpenSSL draws from real
 * randomness. Here it comes from the trial's seed, so that a signed record is the same in each replay.
 */
import * as realCrypto from 'node:crypto'
import { types } from 'node:util'
import type { RandomSource } from '../../../../simulator/api/node/random.ts'
import { bytesOf, CURVES, inverse, scalarOf } from './keys.ts'
import { withoutWarnings } from './without-warnings.ts'

const { KeyObject } = realCrypto

/** Number of points of each curve, by the name that Node gives it. */
const ORDERS: Readonly<Record<string, bigint>> = {
  prime256v1: 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n,
  secp384r1: 0xffffffffffffffffffffffffffffffffffffffffffffffffc7634d81f4372ddf581a0db248b0a77aecec196accc52973n,
  secp521r1: BigInt(`0x01ff${'f'.repeat(62)}fa51868783bf2f966b7fcc0148f709a5d03bb5c9b8899c47aebb6fb71e91386409`),
  secp256k1: 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n,
}

type Encoding = 'der' | 'ieee-p1363'
type Key = Parameters<typeof realCrypto.createPrivateKey>[0] | realCrypto.KeyObject | realCrypto.webcrypto.CryptoKey

/** Returns the key if it is a private key on a supported curve. Other keys, and invalid ones, are left to Node. */
function curveKeyOf(given: Key): realCrypto.KeyObject | undefined {
  try {
    const isWrapped = typeof given === 'object' && 'key' in given
    const inner = (isWrapped ? given.key : given) as Key
    // Node 24 warns if the service's key is not extractable.
    const key =
      inner instanceof KeyObject
        ? inner
        : types.isCryptoKey(inner)
          ? withoutWarnings(() => KeyObject.from(inner))
          : realCrypto.createPrivateKey(given as string)
    const curve = key.asymmetricKeyDetails?.namedCurve ?? ''
    return key.type === 'private' && key.asymmetricKeyType === 'ec' && curve in ORDERS ? key : undefined
  } catch {
    return undefined
  }
}

const numberOf = (bytes: Uint8Array): bigint => BigInt(`0x${Buffer.from(bytes).toString('hex')}`)

/** Signs a digest as described in FIPS 186-5, section 6.4.1. */
function signed(randomSource: RandomSource, key: realCrypto.KeyObject, digest: Buffer, encoding: Encoding): Buffer {
  const curve = key.asymmetricKeyDetails!.namedCurve!
  const order = ORDERS[curve]!
  const [name, , size] = CURVES[curve]!
  const d = numberOf(Buffer.from(key.export({ format: 'jwk' }).d!, 'base64url'))
  const surplus = Math.max(0, digest.length * 8 - order.toString(2).length)
  const z = numberOf(digest) >> BigInt(surplus)
  const ecdh = realCrypto.createECDH(name)
  const k = scalarOf(randomSource, size)
  ecdh.setPrivateKey(k)
  const r = numberOf(ecdh.getPublicKey().subarray(1, 1 + size)) % order
  const s = (inverse(numberOf(k), order) * (z + r * d)) % order
  return encoding === 'der' ? derOf([r, s]) : Buffer.concat([bytesOf(r, size), bytesOf(s, size)])
}

/** Encodes a DER sequence of integers. A leading zero byte keeps the highest bit from being read as a sign. */
function derOf(numbers: readonly bigint[]): Buffer {
  const parts = numbers.map(number => {
    const bytes = bytesOf(number)
    const whole = bytes[0]! >= 0x80 ? Buffer.concat([Buffer.alloc(1), bytes]) : bytes
    return Buffer.concat([Buffer.from([0x02, whole.length]), whole])
  })
  const body = Buffer.concat(parts)
  return Buffer.concat([Buffer.from(body.length >= 0x80 ? [0x30, 0x81, body.length] : [0x30, body.length]), body])
}

const encodingOf = (key: Key): Encoding =>
  (typeof key === 'object' && (Reflect.get(key, 'dsaEncoding') as Encoding | undefined)) || 'der'

/** Returns the replacements for `sign`, `createSign` and `Sign` of `node:crypto`. */
export function signaturesOf(randomSource: RandomSource) {
  const sign = (algorithm: string | null | undefined, data: Uint8Array, given: Key): Buffer => {
    const key = curveKeyOf(given)
    if (key === undefined) return realCrypto.sign(algorithm, data, given as realCrypto.KeyObject)
    const digest = realCrypto
      .createHash(algorithm ?? 'sha256')
      .update(data)
      .digest()
    return signed(randomSource, key, digest, encodingOf(given))
  }
  const createSign = (algorithm: string, options?: object): realCrypto.Sign => {
    const signer = realCrypto.createSign(algorithm, options)
    const hash = realCrypto.createHash(algorithm)
    const { update, _write: write, sign: signReally } = signer
    return Object.assign(signer, {
      update(data: string, encoding: BufferEncoding) {
        hash.update(data, encoding)
        return update.call(signer, data, encoding)
      },
      _write(data: string, encoding: BufferEncoding, done: () => void) {
        hash.update(data, encoding)
        write.call(signer, data, encoding, done)
      },
      sign(given: Key, encoding?: BufferEncoding) {
        const key = curveKeyOf(given)
        if (key === undefined) return signReally.call(signer, given as string, encoding as 'hex')
        const signature = signed(randomSource, key, hash.digest(), encodingOf(given))
        return encoding === undefined || encoding === null ? signature : signature.toString(encoding)
      },
    }) as realCrypto.Sign
  }
  const make = (_Sign: unknown, given: unknown[]) => createSign(...(given as [string]))
  const Sign = new Proxy((realCrypto as unknown as { Sign: Function }).Sign, {
    construct: make,
    apply: (_Sign, _this, given: unknown[]) => make(_Sign, given),
  })
  return { sign, createSign, Sign }
}

/** Implements `subtle.sign` for ECDSA. Returns undefined to leave other algorithms and invalid input to Node. */
export function webSignature(
  randomSource: RandomSource,
  [algorithm, key, data]: readonly unknown[],
): ArrayBuffer | undefined {
  const { name, hash } = (algorithm ?? {}) as { readonly name?: string; readonly hash?: string | { name: string } }
  const maySign = (key as realCrypto.webcrypto.CryptoKey | undefined)?.usages?.includes('sign') === true
  const curveKey = maySign && name?.toUpperCase() === 'ECDSA' ? curveKeyOf(key as Key) : undefined
  const hashName = typeof hash === 'object' ? hash.name : hash
  if (curveKey === undefined || hashName === undefined) return undefined
  const bytes = ArrayBuffer.isView(data)
    ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    : new Uint8Array(data as ArrayBuffer)
  const digest = realCrypto.createHash(hashName.replace('-', '')).update(bytes).digest()
  return new Uint8Array(signed(randomSource, curveKey, digest, 'ieee-p1363')).buffer
}
