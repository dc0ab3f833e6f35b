/** Records as users' `async` code gets them, with Buffers instead of Uint8Arrays. */
import type { ConsumerRecord } from '../../../src/kafka/client/completed-fetch.ts'

/** A record as a consumer gets it. */
export interface ConsumedRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly leaderEpoch: number
  /** Milliseconds. */
  readonly timestamp: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: Readonly<Record<string, Buffer | null>>
}

/** Without further fields: users' code may store whole records. */
export function consumed({ producerId: _, ...record }: ConsumerRecord): ConsumedRecord {
  return {
    ...record,
    key: buffer(record.key),
    value: buffer(record.value),
    headers: Object.fromEntries(record.headers.map(({ key, value }) => [key, buffer(value)])),
  }
}

function buffer(data: Uint8Array | null): Buffer | null {
  return data === null ? null : Buffer.from(data.buffer, data.byteOffset, data.byteLength)
}
