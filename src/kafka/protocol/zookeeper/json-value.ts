/** ZooKeeper's messages and files hold JSON values: their bytes, and their hash and size without encoding them. */
import { mix, mixNumber, mixString } from '../../../base/random.ts'
import { decodeUtf8, encodeUtf8 } from '../../../base/text/utf8.ts'

export const encodeValue = (value: object): Uint8Array => encodeUtf8(JSON.stringify(value))

export const decodeValue = <T extends object>(bytes: Uint8Array): T => JSON.parse(decodeUtf8(bytes)) as T

/** Set by `hashValue`: about the bytes that the value takes in Jute, ZooKeeper's own encoding. */
export const measured = { size: 0 }

/** Equal for a value and for what is decoded from its bytes. */
export function hashValue(value: object): number {
  measured.size = 0
  return mixValue(0, value)
}

function mixValue(state: number, value: unknown): number {
  if (typeof value === 'number') {
    measured.size += 8
    return mixNumber(state, value)
  }
  if (typeof value === 'string') {
    measured.size += 4 + value.length
    return mixString(state, value)
  }
  if (typeof value !== 'object' || value === null) {
    measured.size += 1
    return mix(state, value === null ? -1 : value === true ? -2 : -3)
  }
  let hash = state
  if (Array.isArray(value)) {
    measured.size += 4
    for (const element of value) hash = mixValue(hash, element)
    return mix(hash, value.length)
  }
  for (const name in value) {
    const field = (value as Record<string, unknown>)[name]
    if (field !== undefined) hash = mixValue(mixString(hash, name), field)
  }
  return hash
}
