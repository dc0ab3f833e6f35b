/** Implements `Math.random` and the random functions of `node:crypto` with numbers from the trial's seed. */
import { types } from 'node:util'
import { invalidType, outOfRange, validateNumber } from './validate.ts'

const UUID_BYTES = 16
const WIDEST_RANGE = 2 ** 48 - 1
const MOST_RANDOM_VALUES = 2 ** 16
/** Version 4 and variant 1 of RFC 9562, as masks and bits of bytes 6 and 8. */
const VERSION = [0x0f, 0x40] as const
const VARIANT = [0x3f, 0x80] as const

export type Done = (error: unknown, ...values: readonly unknown[]) => void
type Given = readonly unknown[]

interface CallbackOwner {
  /** Runs a callback of the process in a later event. */
  later(code: () => void): void
}

export interface RandomSource {
  /** Returns a number from 0 (inclusive) to 1 (exclusive). */
  random(): number
  fill<T extends ArrayBufferView | ArrayBuffer>(target: T): T
  bytes(size: number): Buffer
  readonly onUuid?: ((uuid: string) => void) | undefined
}

export function randomSourceOf(owner: { draw(): number }): RandomSource {
  const fill = <T extends ArrayBufferView | ArrayBuffer>(target: T): T => {
    const bytes = ArrayBuffer.isView(target)
      ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength)
      : new Uint8Array(target)
    for (let at = 0; at < bytes.length; at++) bytes[at] = owner.draw() & 0xff
    return target
  }
  return {
    random: () => ((owner.draw() >>> 5) * 2 ** 26 + (owner.draw() >>> 6)) / 2 ** 53,
    fill,
    bytes: size => fill(Buffer.alloc(size)),
  }
}

export function randomUUID({ bytes, onUuid }: RandomSource): string {
  const drawn = bytes(UUID_BYTES)
  drawn[6] = (drawn[6]! & VERSION[0]) | VERSION[1]
  drawn[8] = (drawn[8]! & VARIANT[0]) | VARIANT[1]
  const hex = drawn.toString('hex')
  const uuid = [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join('-')
  onUuid?.(uuid)
  return uuid
}

/** Implements `crypto.getRandomValues`. */
export function randomValues<T extends ArrayBufferView>({ fill }: RandomSource, target: T): T {
  if (!types.isTypedArray(target) || target[Symbol.toStringTag].startsWith('Float'))
    throw new DOMException('The data argument must be an integer-type TypedArray', 'TypeMismatchError')
  if (target.byteLength > MOST_RANDOM_VALUES)
    throw new DOMException('The requested length exceeds 65,536 bytes', 'QuotaExceededError')
  return fill(target)
}

export function callbacksOf(owner: CallbackOwner) {
  /** Calls back with what the function returns or throws. */
  const later = (done: Done, code: () => unknown): void => {
    let outcome: Given
    try {
      outcome = [null, code()]
    } catch (error) {
      outcome = [error]
    }
    owner.later(() => done(...(outcome as [unknown])))
  }
  /** Returns the result, or passes it to the callback if there is one, as functions of `node:crypto` do. */
  const either = <T>(done: unknown, code: () => T): T | undefined => {
    if (typeof done !== 'function') return code()
    later(done as Done, code)
    return undefined
  }
  return { later, either }
}

export function randomFunctionsOf(owner: CallbackOwner, randomSource: RandomSource) {
  const { fill, bytes, random } = randomSource
  const { later, either } = callbacksOf(owner)
  const randomInt = (first: number, second?: unknown, done?: unknown) => {
    const [low, high] = typeof second === 'number' ? [first, second] : [0, first]
    if (!Number.isSafeInteger(low)) throw invalidType('min', 'a safe integer', low)
    if (!Number.isSafeInteger(high)) throw invalidType('max', 'a safe integer', high)
    if (high <= low) throw outOfRange('max', `greater than the value of "min" (${low})`, high)
    validateNumber(high - low, 'max - min', 1, WIDEST_RANGE)
    return either(typeof second === 'function' ? second : done, () => low + Math.floor(random() * (high - low)))
  }
  const part = (target: ArrayBufferView | ArrayBuffer, given: Given): void => {
    const [start = 0, size = target.byteLength - (start as number)] = given.filter(one => typeof one === 'number')
    validateNumber(start, 'offset', 0, target.byteLength)
    validateNumber(size, 'size', 0, target.byteLength - (start as number))
    const { buffer, byteOffset } = ArrayBuffer.isView(target) ? target : { buffer: target, byteOffset: 0 }
    fill(new Uint8Array(buffer, byteOffset + (start as number), size as number))
  }
  return {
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
    getRandomValues: (target: ArrayBufferView) => randomValues(randomSource, target),
  }
}
