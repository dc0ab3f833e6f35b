/**
 * Maps large producer ids to aliases and back. A broker may choose ids of 63 bits, but the trial's clients store them
 * as JavaScript numbers, which are exact only up to 53 bits.
 */
import { putInt32 } from '../../kafka/protocol/big-endian.ts'
import type { Primitives } from '../../kafka/protocol/frame-bytes.ts'
import { batchSizeOf, computeCrc, isValidBatch, isWholeBatchAt } from '../../kafka/protocol/records/record-batch.ts'
import { Reader, Writer } from '../../kafka/protocol/wire.ts'

const FIRST_ALIAS = 2n ** 52n
const CRC_AT = 17
const PRODUCER_ID_AT = 43

const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView => new DataView(buffer, byteOffset, length)

export class ProducerIdAliases implements Primitives {
  private readonly originals: bigint[] = []

  readonly aliasOf = (id: bigint): bigint => {
    if (id < FIRST_ALIAS && id > -FIRST_ALIAS) return id
    if (!this.originals.includes(id)) this.originals.push(id)
    return FIRST_ALIAS + BigInt(this.originals.indexOf(id))
  }

  readonly originalOf = (alias: bigint): bigint => this.originals[Number(alias - FIRST_ALIAS)] ?? alias

  reader(bytes: Uint8Array): Reader {
    const reader = new Reader(bytes)
    reader.int64 = () => Number(this.aliasOf(viewOf(reader.raw(8)).getBigInt64(0)))
    return reader
  }

  writer(size: number): Writer {
    const writer = new Writer(size)
    writer.int64 = value => {
      viewOf(writer.bytes).setBigInt64(writer.position, this.originalOf(BigInt(value)))
      writer.position += 8
    }
    return writer
  }
}

/** A copy of record batches with other producer ids. A damaged batch stays as it is, so that its reader notices it. */
export function withProducerIds(records: Uint8Array, change: (id: bigint) => bigint): Uint8Array {
  const bytes = new Uint8Array(records)
  const view = viewOf(bytes)
  for (let at = 0; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) {
    const id = view.getBigInt64(at + PRODUCER_ID_AT)
    if (change(id) === id || !isValidBatch(bytes, at)) continue
    view.setBigInt64(at + PRODUCER_ID_AT, change(id))
    putInt32(bytes, at + CRC_AT, computeCrc(bytes, at))
  }
  return bytes
}
