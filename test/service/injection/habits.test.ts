/** What is learned from the rounds without faults. */
import { expect, it } from 'vitest'
import { habitsOf } from '../../../src/service/injection/habits.ts'
import { Ways } from '../../../src/service/injection/ways.ts'

it('holds a write for the whole period of automatic commits, whenever the record came', () => {
  let now = 0
  const ways = new Ways(() => now * 1_000)
  for (const [id, fetchedAt, committedAt] of [
    [1, 4_500, 5_000],
    [2, 8_000, 10_000],
  ] as const) {
    ways.add(id, 'orders')
    ways.liesAt(id, 'orders-0', id)
    now = fetchedAt
    ways.pass(id, { moment: 'after Fetch orders', kind: 'fetch', acks: undefined, host: 'client-3' })
    now = committedAt
    const offsets = [{ topic: 'orders', partition: 0, offset: id + 1 }]
    ways.observe({ kind: 'offset-committed', groupId: 'g', memberId: '', producerId: -1, offsets })
  }
  expect(habitsOf(ways, [2], 0).commitMs).toBe(5_000)
})
