/**
 * Replaces `node:crypto` for a simulated service, so that its random values come from the trial's seed. Work that Node
 * would do in its thread pool is done synchronously, and the callback runs in a later event.
 */
import * as realCrypto from 'node:crypto'
import type { Incarnation } from '../incarnation.ts'
import { keysOf } from './keys.ts'
import { signaturesOf, webSignature } from './signatures.ts'
import { webKeyOf } from './web-keys.ts'

const UUID_BYTES = 16
/** Version 4 and variant 1 of RFC 9562, as masks and bits of bytes 6 and 8. */
const VERSION = [0x0f, 0x40] as const
const VARIANT = [0x3f, 0x80] as const

type Done = (error: unknown, ...values: readonly unknown[]) => void
type Given = readonly unknown[]
type Method = (...given: never[]) => unknown
type WebCrypto = realCrypto.webcrypto.Crypto

/** These asynchronous functions are deterministic, so their synchronous forms can compute the results. */
const COMPUTED = ['argon2', 'hkdf', 'pbkdf2', 'scrypt', 'checkPrime'] as const

export interface RandomSource {
  /** Returns a number from 0 (inclusive) to 1 (exclusive). */
  random(): number
  fill<T extends ArrayBufferView | ArrayBuffer>(target: T): T
  bytes(size: number): Buffer
}

export function randomSourceOf(incarnation: Incarnation): RandomSource {
  const fill = <T extends ArrayBufferView | ArrayBuffer>(target: T): T => {
    const bytes = ArrayBuffer.isView(target)
      ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength)
      : new Uint8Array(target)
    for (let at = 0; at < bytes.length; at++) bytes[at] = incarnation.draw() & 0xff
    return target
  }
  return {
    random: () => ((incarnation.draw() >>> 5) * 2 ** 26 + (incarnation.draw() >>> 6)) / 2 ** 53,
    fill,
    bytes: size => fill(Buffer.alloc(size)),
  }
}

export function mathOf({ random }: RandomSource): Math {
  const math = Object.create(Object.getPrototypeOf(Math) as object, Object.getOwnPropertyDescriptors(Math)) as Math
  Object.defineProperty(math, 'random', { value: random, writable: true, configurable: true })
  return math
}

function randomUUID({ bytes }: RandomSource): string {
  const drawn = bytes(UUID_BYTES)
  drawn[6] = (drawn[6]! & VERSION[0]) | VERSION[1]
  drawn[8] = (drawn[8]! & VARIANT[0]) | VARIANT[1]
  const hex = drawn.toString('hex')
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-')
}

/** Builds the global `crypto` object (Web Crypto). */
export function webcryptoOf(incarnation: Incarnation, randomSource: RandomSource): WebCrypto {
  const { webcrypto } = realCrypto
  const subtle = new Proxy(webcrypto.subtle, {
    get(target, name) {
      const method: unknown = Reflect.get(target, name)
      if (typeof method !== 'function') return method
      return (...args: Given) => {
        const drawn =
          name === 'generateKey'
            ? webKeyOf(incarnation, randomSource, args)
            : name === 'sign'
              ? webSignature(randomSource, args)
              : undefined
        return incarnation.hold(Promise.resolve(drawn ?? method.apply(target, args)))
      }
    },
  })
  return Object.create(webcrypto, {
    getRandomValues: { value: randomSource.fill, enumerable: true },
    randomUUID: { value: () => randomUUID(randomSource), enumerable: true },
    subtle: { value: subtle, enumerable: true },
  }) as WebCrypto
}

export function cryptoOf(incarnation: Incarnation, randomSource: RandomSource, webcrypto: WebCrypto) {
  const { fill, bytes, random } = randomSource
  /** Calls back with what the function returns or throws. */
  const later = (done: Done, code: () => unknown): void => {
    let outcome: Given
    try {
      outcome = [null, code()]
    } catch (error) {
      outcome = [error]
    }
    incarnation.later(() => done(...(outcome as [unknown])))
  }
  /** Returns the result, or passes it to the callback if there is one, as functions of `node:crypto` do. */
  const either = <T>(done: unknown, code: () => T): T | undefined => {
    if (typeof done !== 'function') return code()
    later(done as Done, code)
    return undefined
  }
  const computed = COMPUTED.filter(name => name in realCrypto).map(name => {
    const sync = Reflect.get(realCrypto, `${name}Sync`) as Method
    return [name, (...given: Given) => later(given.at(-1) as Done, () => sync(...(given.slice(0, -1) as never[])))]
  })
  const { sign, ...signers } = signaturesOf(randomSource)
  const signing = Object.entries({ sign, verify: realCrypto.verify }).map(([name, method]: [string, Method]) => {
    const arity = name === 'sign' ? 3 : 4
    return [name, (...given: Given) => either(given[arity], () => method(...(given.slice(0, arity) as never[])))]
  })
  const randomInt = (first: number, second?: unknown, done?: unknown) => {
    const [low, high] = typeof second === 'number' ? [first, second] : [0, first]
    if (!(high > low)) throw new RangeError(`The value of "max" is out of range. It must be greater than ${low}`)
    return either(typeof second === 'function' ? second : done, () => low + Math.floor(random() * (high - low)))
  }
  const part = (target: ArrayBufferView | ArrayBuffer, given: Given): void => {
    const [start = 0, size = target.byteLength - (start as number)] = given.filter(one => typeof one === 'number')
    const { buffer, byteOffset } = ArrayBuffer.isView(target) ? target : { buffer: target, byteOffset: 0 }
    fill(new Uint8Array(buffer, byteOffset + (start as number), size as number))
  }
  return {
    ...realCrypto,
    ...Object.fromEntries([...computed, ...signing]),
    ...signers,
    ...keysOf(incarnation, randomSource, later),
    randomBytes: (size: number, done?: unknown) => either(done, () => bytes(size)),
    pseudoRandomBytes: (size: number, done?: unknown) => either(done, () => bytes(size)),
    randomFillSync(target: Buffer, ...given: Given) {
      part(target, given)
      return target
    },
    randomFill: (target: Buffer, ...given: Given) =>
      later(given.at(-1) as Done, () => {
        part(target, given)
        return target
      }),
    randomUUID: () => randomUUID(randomSource),
    randomInt,
    getRandomValues: fill,
    webcrypto,
    subtle: webcrypto.subtle,
  }
}
