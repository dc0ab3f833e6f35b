/** Reads the numbers that Kafka's serializers for Long, Integer, Short, Double and Float write. All are big-endian. */
import { isText } from './encoded-ids.ts'

/** Beyond these magnitudes, the bytes are more likely to be a hash or a structure than a floating-point number. */
const isUsual = (number: number): boolean => Math.abs(number) >= 1e-6 && Math.abs(number) < 1e15

/** @returns the number as text, or undefined if the key or value does not look like one */
export function serializedNumber(bytes: Uint8Array): string | undefined {
  const { length } = bytes
  if (![2, 4, 8].includes(length) || isText(bytes)) return undefined
  const buffer = Buffer.from(bytes)
  if (length === 2) return String(buffer.readInt16BE())
  const float = length === 8 ? buffer.readDoubleBE() : buffer.readFloatBE()
  if (length === 8 && isUsual(float)) return String(float)
  if (length === 8) return buffer[0] === 0 || buffer[0] === 0xff ? String(buffer.readBigInt64BE()) : undefined
  if (!isUsual(float)) return String(buffer.readInt32BE())
  // Java prints the fewest digits that identify a Float.
  return String([6, 7, 8, 9].map(digits => Number(float.toPrecision(digits))).find(one => Math.fround(one) === float))
}
