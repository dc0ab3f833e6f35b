/** Tests that a recorded history returns all operations unchanged, both one by one and all at once. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { historyDigest } from '../../src/history/history-digest.ts'
import type { Json, Operation } from '../../src/history/operation.ts'
import { PackedHistory } from '../../src/history/packed-history.ts'
import { RecordedHistory } from '../../src/history/recorded-history.ts'
import { LONG } from '../long.ts'

const anyJson = fc.jsonValue({ maxDepth: 4 }).map(value => value as Json)
const anyNumber = fc.oneof(
  fc.integer(),
  fc.maxSafeInteger(),
  fc.constantFrom(-0, 2 ** 29 - 1, 2 ** 29, -(2 ** 29) + 1, -(2 ** 29), 0.5),
)
const anyOperation = fc.record({
  time: fc.maxSafeNat(),
  process: fc.oneof(fc.nat(), fc.constant('nemesis' as const)),
  type: fc.constantFrom('invoke', 'ok', 'fail', 'info'),
  f: fc.string(),
  value: fc.oneof(
    anyJson,
    anyNumber,
    anyJson.map(value => Object.freeze(value) as Json),
  ),
  node: fc.option(fc.string(), { nil: undefined }),
})
const others = fc.dictionary(
  fc.string().filter(name => !/^(index|time|process|type|f|value|node)$/.test(name)),
  anyJson,
  { maxKeys: 2 },
)

/** Long enough for two full packs and a rest, with a few operations that differ between runs. */
const LENGTH = 45_000

describe('a recorded history', () => {
  it('comes back as it was', LONG, () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(anyOperation, others), { minLength: 1, maxLength: 50 }), drawn => {
        const operations = Array.from({ length: LENGTH }, (_, index) => {
          const [operation, more] = drawn[index % drawn.length]!
          return { ...more, index, ...operation } as Operation
        })
        const history = new RecordedHistory()
        for (const operation of operations) history.add(operation)
        const samples = [0, 1, 19_999, 20_000, 39_999, 40_000, LENGTH - 1, ...drawn.map((_, n) => 20_000 + n)]
        const one = [...history]
        expect(one.length).toBe(LENGTH)
        expect(samples.map(n => one[n])).toEqual(samples.map(n => operations[n]))
        expect(history.digest).toBe(historyDigest(one))
        expect(samples.map(n => history.operations[n])).toEqual(samples.map(n => operations[n]))
      }),
      { numRuns: 15 },
    )
  })

  it('goes on after it was unpacked, with any index', () => {
    const history = new PackedHistory()
    const operationAt = (n: number): Operation => ({
      index: 3 * n + 7,
      time: n,
      process: 0,
      type: 'ok',
      f: 'f',
      value: n,
    })
    for (let n = 0; n < LENGTH; n++) {
      history.add(operationAt(n))
      if (n === 30_000) expect(history.operations.length).toBe(n + 1)
    }
    for (const n of [0, 19_999, 20_000, 30_001, 40_000, LENGTH - 1]) expect(history.at(n)).toEqual(operationAt(n))
    expect([...history].length).toBe(LENGTH)
  })

  it('takes values of any length', LONG, () => {
    const value = Array.from({ length: 200_000 }, (_, n) => (n % 3 === 0 ? `text ${n}` : -n))
    const history = new RecordedHistory()
    for (let index = 0; index < 20_000; index++)
      history.add({ index, time: 1, process: 0, type: 'ok', f: 'poll', value: index === 9 ? value : null })
    expect([...history][9]!.value).toEqual(value)
  })
})
