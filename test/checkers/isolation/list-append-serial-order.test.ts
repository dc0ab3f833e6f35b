/**
 * Compares the fast proof of serializability with the definition on small histories, and tests that it suffices for
 * long histories.
 */
import { describe, expect, it } from 'vitest'
import { ListAppendHistory } from '../../../checkers/isolation/list-append-history.ts'
import { hasSerialOrder } from '../../../checkers/isolation/list-append-serial-order.ts'
import type { Json, Operation } from '../../../src/history/operation.ts'
import { isSerializable } from './brute-force.ts'
import { KeyedRandom } from './seeded.ts'
import { type Level, simulate } from './simulated-database.ts'
import { itScaled, LONG } from '../../long.ts'

function isProven(operations: readonly Operation[]): boolean {
  const history = new ListAppendHistory()
  for (const operation of operations) history.take(operation)
  history.finish()
  return hasSerialOrder(history)
}

const COUNT = Number(process.env['ISOLATION_HISTORIES'] ?? 10_000) / 5

describe('a serial order', () => {
  for (const level of ['strict', 'serializable', 'snapshot', 'read-committed', 'broken'] satisfies Level[]) {
    itScaled(`is found exactly where there is one: ${level}`, COUNT, count => {
      const seen = new Map([
        [true, 0],
        [false, 0],
      ])
      for (let seed = 1; seed <= count; seed++) {
        const random = new KeyedRandom(seed)
        const operations = simulate(
          {
            data: 'list',
            level,
            transactions: 2 + random.below(5),
            clients: 2 + random.below(2),
            keys: 1 + random.below(3),
            length: 3,
            failing: random.below(20),
            unknown: random.below(20),
          },
          random,
        )
        const exists = isSerializable(operations, 'realtime')
        if (isProven(operations) !== exists)
          expect.fail(
            `seed ${seed}: there is ${exists ? 'one' : 'none'}\n${operations.map(one => JSON.stringify(one)).join('\n')}`,
          )
        seen.set(exists, seen.get(exists)! + 1)
      }
      expect(seen.get(true)).toBeGreaterThan(count / 50)
      if (level !== 'strict') expect(seen.get(false)).toBeGreaterThan(count / 50)
    })
  }

  it('is found in long histories of many clients, some of whose transactions fail or get no answer', LONG, () => {
    for (let seed = 1; seed <= 10; seed++) {
      expect(
        isProven(
          simulate(
            {
              data: 'list',
              level: 'strict',
              transactions: 2_000,
              clients: 50,
              keys: 5,
              length: 6,
              failing: 5,
              unknown: 5,
            },
            new KeyedRandom(seed),
          ),
        ),
        `seed ${seed}`,
      ).toBe(true)
    }
  })

  it('is found in linear time where many read what many then appended to, and nobody read that', LONG, () => {
    const each = 50_000
    const answered = (process: number, invoked: Json, answer: Json): Operation[] =>
      [invoked, answer].map((value, i) => ({
        index: 2 * process + i,
        time: process,
        process,
        type: i === 0 ? 'invoke' : 'ok',
        f: 'txn',
        value,
      }))
    expect(
      isProven(
        Array.from({ length: 2 * each }, (_, i) =>
          i < each
            ? answered(i, [['r', 'x', null]], [['r', 'x', []]])
            : answered(i, [['append', 'x', i]], [['append', 'x', i]]),
        ).flat(),
      ),
    ).toBe(true)
  })
})
