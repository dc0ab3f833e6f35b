/**
 * Batches as text, for events that tests build by hand: `offset:content` or `first-last:content`. The same text and
 * epoch on two nodes means the same batch.
 */
import type { BatchSummary } from '../../src/simulator/api/observation.ts'

export interface Writer {
  readonly producerId: number
  readonly producerEpoch: number
  readonly lastSequence: number
}

export const NOBODY: Writer = { producerId: -1, producerEpoch: -1, lastSequence: -1 }

export function parse(text: string): { baseOffset: number; lastOffset: number; crc: number }[] {
  return text
    .split(' ')
    .filter(one => one !== '')
    .map(one => {
      const [offsets, content] = one.split(':') as [string, string]
      const [first, last = first] = offsets.split('-') as [string, string?]
      let crc = 7
      for (const letter of content) crc = Math.imul(crc, 31) + letter.charCodeAt(0)
      return { baseOffset: Number(first), lastOffset: Number(last), crc }
    })
}

export function summaries(text: string, leaderEpoch: number, writer: Writer): BatchSummary[] {
  return parse(text).map(batch => ({
    ...batch,
    ...writer,
    leaderEpoch,
    baseSequence: writer.lastSequence,
    isControl: false,
    recordCount: batch.lastOffset - batch.baseOffset + 1,
    maxTimestamp: 0,
    sizeInBytes: 100,
  }))
}
