/**
 * Compares the register checker with the definitions of isolation levels, on small random histories of simulated
 * databases. Both must always agree.
 */
// @module-tag guard
import { describe, expect } from 'vitest'
import { VERSION_ORDERS } from '../../../checkers/isolation/register-versions.ts'
import { isSerializable, isSnapshotIsolated } from './brute-force.ts'
import { KeyedRandom } from './seeded.ts'
import { type Level, simulate } from './simulated-database.ts'
import { registerOperations } from './transaction-fixture.ts'
import { itScaled } from '../../long.ts'

const LEVELS: readonly Level[] = ['strict', 'serializable', 'snapshot', 'read-committed', 'broken']
const EACH = Number(process.env['ISOLATION_HISTORIES'] ?? 5_000) / LEVELS.length

describe.each(LEVELS)('registers of a %s database', level => {
  itScaled('get the verdicts of the definitions', EACH, count => {
    let impossible = 0
    for (let seed = 1; seed <= count; seed++) {
      const random = new KeyedRandom(seed + 1_000_000)
      const operations = simulate(
        {
          data: 'register',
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
      const strict = isSerializable(operations, 'realtime')
      const cases = [
        ['strict-serializable', strict, []],
        // A strictly serializable history also satisfies every assumption about the order of versions.
        ['strict-serializable', strict, VERSION_ORDERS],
        ['strong-session-serializable', isSerializable(operations, 'process'), []],
        ['serializable', isSerializable(operations, 'none'), []],
        ...(seed % 8 === 0 ? [['snapshot-isolation', isSnapshotIsolated(operations), []] as const] : []),
      ] as const
      for (const [consistencyModel, holds, versionOrders] of cases) {
        const { verdict, counts } = registerOperations(operations, { consistencyModel, versionOrders })
        if (verdict !== (holds ? 'valid' : 'invalid'))
          expect.fail(
            `seed ${seed}: ${consistencyModel} [${versionOrders}] is ${verdict}: ${JSON.stringify(counts)}\n` +
              operations.map(one => JSON.stringify(one)).join('\n'),
          )
      }
      if (!strict) impossible++
    }
    expect(impossible > 0).toBe(level !== 'strict')
  })
})
