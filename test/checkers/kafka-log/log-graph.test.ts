/**
 * Compares the reduced graph of `outline()` with the graph of all dependencies: both must have the same transactions in
 * cycles, and agree or disagree with session orders in the same cases.
 */
import { expect, it } from 'vitest'
import { Budget } from '../../../checkers/isolation/budget.ts'
import { findComponents } from '../../../checkers/isolation/components.ts'
import { DATA, GraphBuilder, WR, WW } from '../../../checkers/isolation/dependency-graph.ts'
import { agreesWithSessions } from '../../../checkers/isolation/session-order.ts'
import { LogGraph } from '../../../checkers/kafka-log/log-graph.ts'
import { Scan } from '../../../checkers/kafka-log/scan.ts'
import type { Json, Operation } from '../../../src/history/operation.ts'
import { KeyedRandom } from '../isolation/seeded.ts'
import { LONG } from '../../long.ts'

/**
 * Random transactions that each send up to two records and poll any records of any partitions in any order, mostly
 * unlike a real consumer. Some offsets are left out and later used for another record.
 */
function randomHistory(random: KeyedRandom, transactions: number): Operation[] {
  const clients = 2 + random.below(3)
  const logs: (number | undefined)[][] = Array.from({ length: 1 + random.below(3) }, () => [])
  const open = new Map<number, { sends: [partition: number, value: number][] }>()
  const operations: Operation[] = []
  let value = 0
  const add = (process: number, type: Operation['type'], micros: Json): void => {
    operations.push({ index: operations.length, time: operations.length, process, type, f: 'txn', value: micros })
  }
  for (let left = transactions; left > 0 || open.size > 0;) {
    const process = random.below(clients)
    const begun = open.get(process)
    if (begun === undefined) {
      if (left-- <= 0) continue
      const sends = Array.from({ length: random.below(3) }, (): [number, number] => [
        random.below(logs.length),
        value++,
      ])
      open.set(process, { sends })
      add(process, 'invoke', [...sends.map(([partition, sent]): Json => ['send', `x-${partition}`, sent]), ['poll']])
      continue
    }
    open.delete(process)
    const micros = begun.sends.map(([partition, sent]): Json => {
      const log = logs[partition]!
      if (random.below(8) === 0) log.push(undefined)
      const left = random.below(2) === 0 ? log.indexOf(undefined) : -1
      const offset = left === -1 ? log.length : left
      log[offset] = sent
      return ['send', `x-${partition}`, [offset, sent]]
    })
    const polled: { [key: string]: Json[] } = {}
    for (const [partition, log] of logs.entries()) {
      const from = Math.max(0, log.length - 1 - random.below(6))
      const records = log
        .slice(from, from + 1 + random.below(4))
        .flatMap((sent, i): Json[] => (sent === undefined ? [] : [[from + i, sent]]))
      if (records.length > 0 && random.below(2) === 0)
        polled[`x-${partition}`] = random.below(3) === 0 ? records.reverse() : records
    }
    add(process, random.below(8) === 0 ? 'fail' : 'ok', [...micros, ['poll', polled]])
  }
  return operations
}

it('an outline says who is in a cycle, and whether clients saw another order', LONG, () => {
  const seen = new Map<string, number>()
  let shorter = 0
  for (let seed = 1; seed <= 3_000; seed++) {
    const random = new KeyedRandom(seed)
    const scan = Scan.of(randomHistory(random, 3 + random.below(10)))
    const log = new LogGraph(scan)
    const builder = new GraphBuilder(scan.transactions.table.count)
    log.link(builder)
    const outline = log.outline()
    const all = builder.build()
    const [one, other] = [outline, all].map(graph => findComponents(graph, DATA, new Budget()))
    for (let a = 0; a < all.nodes; a++)
      for (let b = 0; b < a; b++)
        if ((one!.of[a] === one!.of[b]) !== (other!.of[a] === other!.of[b])) expect.fail(`seed ${seed}: ${a} and ${b}`)
    const agrees = agreesWithSessions(all, WW | WR, scan.transactions.table)
    expect(agreesWithSessions(outline, WW | WR, scan.transactions.table), `seed ${seed}`).toBe(agrees)
    if (outline.targets.length < all.targets.length) shorter++
    const what = `${one!.count < all.nodes ? 'cyclic' : 'acyclic'}, ${agrees ? 'agrees' : 'contradicts'}`
    seen.set(what, (seen.get(what) ?? 0) + 1)
  }
  expect(shorter).toBeGreaterThan(1_000)
  for (const what of ['cyclic, agrees', 'acyclic, agrees', 'cyclic, contradicts'])
    expect(seen.get(what), what).toBeGreaterThan(30)
})
