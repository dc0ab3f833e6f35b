/** Tests when a repeated record counts as sent to another partition. */
import { expect, it } from 'vitest'
import { buildBatch } from '../../../../src/kafka/protocol/records/record-batch.ts'
import { KeylessRetries } from '../../../../src/service/hosting/traffic/keyless-retries.ts'

interface Sends {
  readonly key?: Uint8Array | null
  readonly producerId?: number
  readonly second?: number
  readonly isConfirmed?: boolean
}

/** Sends a record to partition 0, and again to partition `second`. */
function isNoticed({ key = null, producerId = 7, second = 1, isConfirmed = false }: Sends): boolean {
  let hasMoved = false
  const retries = new KeylessRetries(() => (hasMoved = true))
  const batch = buildBatch({ producerId, records: [{ timestamp: 1, key, value: Uint8Array.of(1, 2) }] })
  const names = retries.sent('billing', 'bills', 0, batch)
  if (isConfirmed) retries.stored(names)
  retries.sent('billing', 'bills', second, batch)
  return hasMoved
}

it('notices only an unconfirmed record without a key, of an idempotent producer, in another partition', () => {
  expect(isNoticed({})).toBe(true)
  expect(isNoticed({ second: 0 })).toBe(false)
  expect(isNoticed({ isConfirmed: true })).toBe(false)
  expect(isNoticed({ key: Uint8Array.of(9) })).toBe(false)
  expect(isNoticed({ producerId: -1 })).toBe(false)
})
