/**
 * Compares the list-append checker with a brute-force check of the definitions of isolation levels. The small random
 * histories come from simulated databases at every level. Both must always agree: the checker reports every impossible
 * history, and no possible history.
 */
// @module-tag guard
import { describe, expect } from 'vitest'
import type { CheckResult } from '../../../checkers/contract.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import { checkListAppend } from '../../../checkers/isolation/list-append-checker.ts'
import type { Operation } from '../../../src/history/operation.ts'
import { STRICT } from '../history-fixture.ts'
import { isSerializable, isSnapshotIsolated } from './brute-force.ts'
import { KeyedRandom } from './seeded.ts'
import { type Level, simulate } from './simulated-database.ts'
import { itScaled } from '../../long.ts'

const LEVELS: readonly Level[] = ['strict', 'serializable', 'snapshot', 'read-committed', 'broken']
const EACH = Number(process.env['ISOLATION_HISTORIES'] ?? 10_000) / LEVELS.length
const guarantees = guaranteesFor(STRICT)

function check(operations: readonly Operation[], consistencyModel: string): CheckResult {
  return checkListAppend(operations, { guarantees, drained: true, logStart: {}, consistencyModel })
}

describe.each(LEVELS)('a %s database', level => {
  itScaled('gets the verdict of the definitions', EACH, count => {
    const seen = { serializable: 0, strict: 0, not: 0 }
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
      const cases = [
        ['serializable', isSerializable(operations, 'none')],
        ['strong-session-serializable', isSerializable(operations, 'process')],
        ['strict-serializable', isSerializable(operations, 'realtime')],
        ...(seed % 8 === 0 ? [['snapshot-isolation', isSnapshotIsolated(operations)] as const] : []),
      ] as const
      for (const [model, holds] of cases) {
        const { verdict, counts } = check(operations, model)
        if ((verdict === 'valid') !== holds)
          expect.fail(
            `seed ${seed}: ${model} ${holds ? 'holds' : 'does not hold'}, but the checker says ${verdict}: ${JSON.stringify(counts)}\n${operations.map(one => JSON.stringify(one)).join('\n')}`,
          )
      }
      if (cases[2][1]) seen.strict++
      else if (cases[0][1]) seen.serializable++
      else seen.not++
    }
    expect(seen.strict).toBeGreaterThan(0)
    if (level === 'strict') expect(seen.strict).toBe(count)
    else if (level === 'serializable') expect(seen.serializable).toBeGreaterThan(0)
    else expect(seen.not).toBeGreaterThan(count / 50)
  })
})
