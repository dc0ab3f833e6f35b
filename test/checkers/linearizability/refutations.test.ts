/** Tests that the refutations raise no false alarm, and that they and the guess decide what the plain search cannot. */
import { describe, expect, it } from 'vitest'
import { HARD_SHAPES, hardHistory, type Shape } from '../../../bench/checkers/hard-histories.ts'
import { HISTORY_KINDS, type HistoryKind, optionsOf } from '../../../bench/checkers/history-kinds.ts'
import { Random } from '../../../bench/checkers/simulated-clients.ts'
import { checkLinearizability } from '../../../checkers/linearizability/check-linearizability.ts'
import { GUARD, itScaled, LONG } from '../../long.ts'
import { cutAt, intervalsOf, isLinearizable } from './brute-force.ts'
import { forcedRefutations } from './forced-refutations.ts'
import { FAMILIES, smallHistory } from './small-histories.ts'

/** For each kind. `LARGE_HISTORIES=50` tests 500 in all. */
const LARGE_HISTORIES = Number(process.env['LARGE_HISTORIES'] ?? 3)
const KINDS = Object.keys(HISTORY_KINDS) as HistoryKind[]

function largeShape(kind: HistoryKind, seed: number): Shape {
  const random = new Random(seed + 1_000 * KINDS.indexOf(kind))
  return {
    kind,
    seed,
    operations: 300 + random.below(1_700),
    clients: 2 + random.below(19),
    crashes: random.below(3) * random.below(30),
    values: kind === 'register' && seed % 4 === 0 ? 0 : 2 + random.below(20),
    keys: 1 + random.below(3),
  }
}

describe('forced refutations', () => {
  for (const family of FAMILIES)
    itScaled(`refute only what the definition does: ${family.name}`, 200, count => {
      let refuted = 0
      for (let seed = 0; seed < count; seed++) {
        const history = smallHistory(family, seed, 8)
        const intervals = intervalsOf(history)
        for (const index of new Set(forcedRefutations(history, family, Infinity).map(one => one.index))) {
          const { until } = intervals.find(one => one.index === index)!
          expect(isLinearizable(family.model, cutAt(intervals, until)), `seed ${seed}`).toBe(false)
          refuted++
        }
      }
      expect(refuted).toBeGreaterThan(0)
    })

  it.each(KINDS)('raise no alarm for large valid histories: %s', LONG, kind => {
    let valid = 0
    for (let seed = 0; seed < LARGE_HISTORIES; seed++) {
      const history = hardHistory(largeShape(kind, seed))
      expect(forcedRefutations(history, optionsOf(kind), 25), `seed ${seed}`).toEqual([])
      const { verdict } = checkLinearizability(history, { ...optionsOf(kind), engine: 'search', budget: 100_000 })
      expect(verdict, `seed ${seed}`).not.toBe('invalid')
      if (verdict === 'valid') valid++
    }
    expect(valid).toBeGreaterThan(0)
  })

  it.each([
    ['cas', 'leaves'],
    ['counter', 'leaves'],
    ['bank', 'leaves'],
    ['text', 'leaves'],
    ['set', 'element'],
    ['queue', 'element'],
    ['stack', 'element'],
  ] as const)('find the wrong result in a large history: %s, by %s', GUARD, (kind, by) => {
    const history = hardHistory({ kind, seed: 1, operations: 500, clients: 3, keys: 1, wrongAt: 0.8 })
    expect(forcedRefutations(history, optionsOf(kind), 5).map(one => one.by)).toContain(by)
  })
})

describe('the search', () => {
  it('decides a queue of 200 operations with crashes in few steps', () => {
    const history = hardHistory({ kind: 'queue', seed: 1, operations: 200, clients: 5, crashes: 4 })
    expect(checkLinearizability(history, { ...optionsOf('queue'), budget: 2_000 })).toMatchObject({
      verdict: 'valid',
      engines: { search: 1 },
    })
  })

  it('decides all but four of the wide and the crashed histories of the benchmark', LONG, () => {
    const undecided: string[] = []
    for (const [name, shape] of HARD_SHAPES) {
      if (name.includes('-long-')) continue
      const { verdict } = checkLinearizability(hardHistory(shape), { ...optionsOf(shape.kind), budget: 500_000 })
      if (verdict === 'unknown') undecided.push(name)
      else expect(verdict, name).toBe(shape.wrongAt === undefined ? 'valid' : 'invalid')
    }
    expect(undecided.length, undecided.join()).toBeLessThanOrEqual(4)
  })
})
