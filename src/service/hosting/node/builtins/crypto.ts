/**
 * Replaces `node:crypto` for a simulated service, so that its random values come from the trial's seed. Work that Node
 * would do in its thread pool is done synchronously, and the callback runs in a later event.
 */
import * as realCrypto from 'node:crypto'
import {
  callbacksOf,
  type Done,
  randomFunctionsOf,
  type RandomSource,
  randomUUID,
  randomValues,
} from '../../../../simulator/api/node/random.ts'
import type { Incarnation } from '../incarnation.ts'
import { keysOf } from './keys.ts'
import { signaturesOf, webSignature } from './signatures.ts'
import { webKeyOf } from './web-keys.ts'

type Given = readonly unknown[]
type Method = (...given: never[]) => unknown
type WebCrypto = realCrypto.webcrypto.Crypto

/** These asynchronous functions are deterministic, so their synchronous forms can compute the results. */
const COMPUTED = ['argon2', 'hkdf', 'pbkdf2', 'scrypt', 'checkPrime'] as const

export function mathOf({ random }: RandomSource): Math {
  const math = Object.create(Object.getPrototypeOf(Math) as object, Object.getOwnPropertyDescriptors(Math)) as Math
  Object.defineProperty(math, 'random', { value: random, writable: true, configurable: true })
  return math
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
    getRandomValues: { value: (target: ArrayBufferView) => randomValues(randomSource, target), enumerable: true },
    randomUUID: { value: () => randomUUID(randomSource), enumerable: true },
    subtle: { value: subtle, enumerable: true },
  }) as WebCrypto
}

export function cryptoOf(incarnation: Incarnation, randomSource: RandomSource, webcrypto: WebCrypto) {
  const { later, either } = callbacksOf(incarnation)
  const computed = COMPUTED.filter(name => name in realCrypto).map(name => {
    const sync = Reflect.get(realCrypto, `${name}Sync`) as Method
    return [name, (...given: Given) => later(given.at(-1) as Done, () => sync(...(given.slice(0, -1) as never[])))]
  })
  const { sign, ...signers } = signaturesOf(randomSource)
  const signing = Object.entries({ sign, verify: realCrypto.verify }).map(([name, method]: [string, Method]) => {
    const arity = name === 'sign' ? 3 : 4
    return [name, (...given: Given) => either(given[arity], () => method(...(given.slice(0, arity) as never[])))]
  })
  return {
    ...realCrypto,
    ...Object.fromEntries([...computed, ...signing]),
    ...signers,
    ...keysOf(incarnation, randomSource, later),
    ...randomFunctionsOf(incarnation, randomSource),
    webcrypto,
    subtle: webcrypto.subtle,
  }
}
