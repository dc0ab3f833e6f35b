/**
 * Compares producer sequence numbers, which wrap around to 0 after 2^31 - 1. The arithmetic is in
 * src/kafka/protocol/records.
 */
import { decrementSequence } from '../../protocol/records/record-batch.ts'

export const NO_SEQUENCE = -1
const MAX_SEQUENCE = 0x7fffffff

/** True when `next` directly follows `last`. 0 follows both NO_SEQUENCE and the largest sequence. */
export function followsSequence(last: number, next: number): boolean {
  return next === last + 1 || (next === 0 && last === MAX_SEQUENCE)
}

/** True when `sequence` comes before `other`, in the direction of the shorter distance. */
export function precedesSequence(sequence: number, other: number): boolean {
  const distance = decrementSequence(other, sequence)
  return distance > 0 && distance <= MAX_SEQUENCE / 2
}
