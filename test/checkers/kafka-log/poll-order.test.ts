/**
 * Tests that every change of a reader's position other than to the next offset is stored unchanged, whatever its
 * distance and poll.
 */
import { expect, it } from 'vitest'
import { NameTable } from '../../../checkers/kafka-log/name-table.ts'
import { type Move, PollOrder } from '../../../checkers/kafka-log/poll-order.ts'
import type { Records } from '../../../checkers/kafka-log/polled-records.ts'
import { GUARD } from '../../long.ts'
import { KeyedRandom } from '../isolation/seeded.ts'

const KEYS = ['orders-0', 'orders-1']
const STEPS = [1, 1, 1, 1, 2, 2, 3, 0, -1, 255, 256, 257, 1_000, 2 ** 33]

it('moves are those that a list of all offsets shows', GUARD, () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new KeyedRandom(seed)
    const names = new NameTable()
    const order = new PollOrder(names)
    const numbers = KEYS.map(key => names.number(key))
    const expected: Move[] = []
    const positions = new Map<string, { offset: number; at: number }>()
    for (let at = 0; at < 30; at++) {
      const reader = `reader-${random.below(2)}`
      const key = random.below(2)
      const lane = `${reader} ${key}`
      const known = positions.get(lane)
      let offset = known?.offset ?? random.below(5)
      const moves: Move[] = []
      const records: Records = Array.from({ length: 1 + random.below(5) }, (_, i) => {
        const last = positions.get(lane)
        if (last !== undefined) offset = Math.max(0, offset + STEPS[random.below(STEPS.length)]!)
        if (last !== undefined && offset !== last.offset + 1)
          moves.push({ key: KEYS[key]!, from: last.offset, fromAt: last.at, to: offset, at, internal: last.at === at })
        positions.set(lane, { offset, at })
        return [offset, i]
      })
      order.poll(reader, at, { keys: [numbers[key]!], records: [records], count: 1 })
      if (random.below(8) === 0) {
        // A reset explains the position changes of the previous poll.
        order.move(reader, 'reset', [KEYS[key]!])
        positions.delete(lane)
      } else expected.push(...moves)
    }
    const found: Move[] = []
    order.forEach((key, from, to, passage, isFirst) => {
      expect(names.text(key)).toBe(order.moveOf(from, to, passage, isFirst).key)
      found.push(order.moveOf(from, to, passage, isFirst))
    })
    expect(found, `seed ${seed}`).toEqual(expected)
    if (!order.mayReturn) expect(found.filter(({ from, to }) => to <= from)).toEqual([])
  }
})
