/** Tests whether `agreesWithSessions` matches a search for cycles in the graph of dependencies and session orders. */
import { describe, expect, it } from 'vitest'
import { Budget } from '../../../checkers/isolation/budget.ts'
import { findComponents } from '../../../checkers/isolation/components.ts'
import { GraphBuilder, PROCESS, REALTIME, RW, WR, WW } from '../../../checkers/isolation/dependency-graph.ts'
import { agreesWithSessions } from '../../../checkers/isolation/session-order.ts'
import { FAILED, TransactionTable } from '../../../checkers/isolation/transaction-table.ts'
import type { OperationType } from '../../../src/history/operation.ts'
import { KeyedRandom } from './seeded.ts'

function randomTable(random: KeyedRandom, transactions: number, clients: number): TransactionTable {
  const table = new TransactionTable()
  const open = new Set<number>()
  for (let index = 0; table.count < transactions || open.size > 0; index++) {
    const process = random.below(clients)
    const event = (type: OperationType) => ({ index, time: index, process, type, f: 'txn', value: null })
    if (open.delete(process)) {
      const fate = random.below(10)
      table.complete(event(fate < 8 ? 'ok' : fate === 8 ? 'fail' : 'info'))
    } else if (table.count < transactions) {
      open.add(process)
      table.invoke(event('invoke'))
    }
  }
  return table
}

describe('dependencies', () => {
  it('agree with what clients saw exactly where no cycle has both', () => {
    const seen = new Map([
      [true, 0],
      [false, 0],
    ])
    for (let seed = 1; seed <= 4_000; seed++) {
      const random = new KeyedRandom(seed)
      const count = 2 + random.below(12)
      const table = randomTable(random, count, 2 + random.below(4))
      const builder = new GraphBuilder(count)
      // Failed transactions have no edges.
      const alive = Array.from({ length: count }, (_, i) => i).filter(one => table.status(one) !== FAILED)
      for (let i = random.below(8); i > 0 && alive.length > 0; i--) {
        const a = alive[random.below(alive.length)]!
        const b = alive[random.below(alive.length)]!
        const forward = random.below(5) > 0
        builder.link(
          forward ? Math.min(a, b) : Math.max(a, b),
          forward ? Math.max(a, b) : Math.min(a, b),
          [WW, WR, RW][random.below(3)]!,
        )
      }
      const agrees = agreesWithSessions(builder.build(), WW | WR, table)
      table.linkSessions(builder)
      const graph = builder.build()
      const exists = findComponents(graph, WW | WR | PROCESS | REALTIME, new Budget()).count < graph.nodes
      if (agrees === exists) expect.fail(`seed ${seed}: there is ${exists ? 'a' : 'no'} cycle`)
      seen.set(agrees, seen.get(agrees)! + 1)
    }
    expect(Math.min(...seen.values())).toBeGreaterThan(400)
  })
})
