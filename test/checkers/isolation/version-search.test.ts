/**
 * Compares the verdicts on registers with brute force, in both directions and for each model with a complete test.
 * `ISOLATION_HISTORIES` sets the number of random histories.
 */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { Json, Operation } from '../../../src/history/operation.ts'
import { type Axiom, satisfies } from './axioms.ts'
import type { Order } from './brute-force.ts'
import { registerOperations, registers, t, together } from './transaction-fixture.ts'
import { GUARD } from '../../long.ts'

const RUNS = Number(process.env['ISOLATION_HISTORIES'] ?? 300)

const MODELS: Readonly<Record<string, readonly [Axiom, Order]>> = {
  'strict-serializable': ['serial', 'realtime'],
  'strong-session-serializable': ['serial', 'process'],
  serializable: ['serial', 'none'],
  'view-serializable': ['serial', 'none'],
  'repeatable-read': ['serial', 'none'],
  'strong-snapshot-isolation': ['snapshot', 'realtime'],
  'strong-session-snapshot-isolation': ['snapshot', 'process'],
  'snapshot-isolation': ['snapshot', 'none'],
  prefix: ['prefix', 'none'],
  'cursor-stability': ['cursor', 'none'],
  'strong-session-causal': ['causal', 'process'],
  'causal-cerone': ['causal', 'none'],
  'strong-session-read-atomic': ['atomic', 'process'],
  'read-atomic': ['atomic', 'none'],
  'monotonic-atomic-view': ['monotonic', 'none'],
  'strong-read-committed': ['committed', 'realtime'],
  'strong-session-read-committed': ['committed', 'process'],
  'read-committed': ['committed', 'none'],
}

const upTo = (max: number) => fc.noBias(fc.nat(max))
const drafts = fc.array(
  fc.record({
    client: upTo(2),
    /** For so many later invocations the transaction stays open, unless its client is needed. */
    lasts: upTo(4),
    fate: fc.noBias(fc.constantFrom(...(['ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'info', 'info', 'fail'] as const))),
    micros: fc.array(fc.record({ isWrite: fc.noBias(fc.boolean()), key: upTo(1), choice: upTo(59) }), {
      minLength: 1,
      maxLength: 3,
    }),
  }),
  { minLength: 3, maxLength: 6, size: 'max' },
)

/** A read returns the transaction's own write, or else any version of a transaction that was invoked by then. */
const histories = drafts.map(all => {
  const operations: Operation[] = []
  const add = (process: number, type: Operation['type'], value: Json): void => {
    operations.push({ index: operations.length, time: operations.length, process, type, f: 'txn', value })
  }
  const lastWrite = (transaction: number, key: number, end = Infinity): number[] => {
    const at = all[transaction]!.micros.map((one, i) => one.isWrite && one.key === key && i < end).lastIndexOf(true)
    return at === -1 ? [] : [10 * transaction + at]
  }
  const microsOf = (transaction: number, invoked: number): Json =>
    all[transaction]!.micros.map(({ isWrite, key, choice }, at) => {
      if (isWrite) return ['w', key, 10 * transaction + at]
      if (invoked === 0) return ['r', key, null]
      const others = all.flatMap((_, other) => (other === transaction || other >= invoked ? [] : lastWrite(other, key)))
      const versions = [null, ...others, ...others]
      return ['r', key, lastWrite(transaction, key, at)[0] ?? versions[choice % versions.length]!]
    })
  const processes = [0, 1, 2]
  const open = new Set<number>()
  const complete = (transaction: number, invoked: number): void => {
    const { client, fate } = all[transaction]!
    add(processes[client]!, fate, microsOf(transaction, fate === 'ok' ? invoked : 0))
    if (fate === 'info') processes[client]! += 3
    open.delete(transaction)
  }
  all.forEach(({ client }, next) => {
    for (const one of open) if (all[one]!.client === client || one + all[one]!.lasts < next) complete(one, next)
    add(processes[client]!, 'invoke', microsOf(next, 0))
    open.add(next)
  })
  for (const one of open) complete(one, all.length)
  return operations
})

describe('the verdict on registers', () => {
  it('is that of the axioms, and rules out only models that do not hold', GUARD, () => {
    const searched = new Set<string>()
    const valid = new Set<string>()
    fc.assert(
      fc.property(histories, operations => {
        const holding = Object.keys(MODELS).filter(model => satisfies(operations, ...MODELS[model]!))
        for (const model of Object.keys(MODELS)) {
          const { verdict, counts, ruledOut } = registerOperations(operations, { consistencyModel: model })
          expect(verdict, model).toBe(holding.includes(model) ? 'valid' : 'invalid')
          const excluded = [...(ruledOut?.not ?? []), ...(ruledOut?.alsoNot ?? [])]
          expect(excluded.filter(one => holding.includes(one))).toEqual([])
          if ('no-version-order' in counts) searched.add(MODELS[model]![0])
          if (verdict === 'valid') valid.add(model)
        }
      }),
      { numRuns: RUNS, seed: 1 },
    )
    expect(searched.size).toBe(7)
    expect(valid.size).toBe(Object.keys(MODELS).length)
  })

  // Each key has two writers, each with a reader. Readers also read from writers of other keys, so that no order of a
  // key is excluded by itself: only suppositions decide.
  it('is that of trying all orders, where the search must backtrack', GUARD, () => {
    const VERSIONS = 14
    const sights = fc.array(fc.tuple(upTo(VERSIONS - 1), upTo(VERSIONS - 1)), { minLength: 35, maxLength: 75 })
    const seen = { valid: 0, invalid: 0, unknown: 0 }
    fc.assert(
      fc.property(sights, drawn => {
        const pairs = drawn.filter(([writer, reader]) => writer >> 1 !== reader >> 1)
        const versions = Array.from({ length: VERSIONS }, (_, version) => version)
        const isAcyclic = (orders: number): boolean => {
          const isFirst = (version: number): boolean => ((orders >> (version >> 1)) & 1) === (version & 1)
          // The reader of a first version precedes the second writer, and that one the readers that saw it.
          let edges = pairs.filter(([w, r]) => !isFirst(w) && isFirst(r)).map(([w, r]) => [w >> 1, r >> 1])
          for (const _ of versions) edges = edges.filter(([from]) => edges.some(([, to]) => to === from))
          return edges.length === 0
        }
        const holds = Array.from({ length: 2 ** (VERSIONS / 2) }).some((_, orders) => isAcyclic(orders))
        const reader = (v: number): string =>
          [`r k${v >> 1} ${v}`, ...pairs.filter(([, r]) => r === v).map(([w]) => `r own${w} 1`)].join(', ')
        const transactions = versions.flatMap(v => [t('ok', `w k${v >> 1} ${v}, w own${v} 1`), t('ok', reader(v))])
        for (const consistencyModel of ['serializable', 'snapshot-isolation']) {
          const { verdict } = registers([together(...transactions)], { consistencyModel })
          expect(verdict).toBe(holds ? 'valid' : 'invalid')
          seen[verdict]++
        }
      }),
      { numRuns: RUNS / 4, seed: 1 },
    )
    expect(Math.min(seen.valid, seen.invalid)).toBeGreaterThan(RUNS / 40)
  })
})
