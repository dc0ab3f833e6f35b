/** Tests which earlier reads a counterexample of the search names. */
import { describe, expect, it } from 'vitest'
import { checkLinearizability } from '../../../checkers/linearizability/check-linearizability.ts'
import { expiringOffset } from '../../../checkers/linearizability/models/expiring-offset.ts'
import { GUARD } from '../../long.ts'
import { cutAt, intervalsOf, isLinearizable } from './brute-force.ts'
import { FAMILIES, smallHistory } from './small-histories.ts'
import { alone, historyOf, type Step } from './steps.ts'

const CONCURRENT_COMMITS: readonly Step[] = [
  [0, 'invoke', 'commit', 1],
  [1, 'invoke', 'commit', 2],
  [0, 'ok', 'commit', 1],
  [1, 'ok', 'commit', 2],
]
const fetches = (...offsets: number[]): Step[] => offsets.flatMap(offset => alone(2, 'fetch', null, offset))
const check = (steps: readonly Step[], budget = 1_000) =>
  checkLinearizability(historyOf(...steps), { model: expiringOffset, budget })

describe('a counterexample of the search', () => {
  it('names the latest read that decided the order of concurrent writes', () => {
    expect(check([...CONCURRENT_COMMITS, ...fetches(1, 1, 1, 2, 2)]).counterexamples).toMatchObject([
      { impossible: { index: 10 }, against: [{ index: 8 }] },
    ])
  })

  it('names several reads if only all of them together contradict the result', () => {
    const steps: Step[] = [[0, 'invoke', 'commit', 1], [1, 'invoke', 'commit', 2], ...fetches(1, 1, 2, 2, 1)]
    expect(check(steps).counterexamples).toMatchObject([
      { impossible: { index: 10 }, against: [{ index: 4 }, { index: 8 }] },
    ])
  })

  it('names the fetch that took an offset for expired, if a later fetch finds it', () => {
    const steps = [...alone(0, 'commit', 1), ...alone(1, 'lapse', [1]), ...fetches(1)]
    expect(check(steps).counterexamples).toMatchObject([{ impossible: { index: 4 }, against: [{ index: 2 }] }])
  })

  it('names no read if the writes contradict the result', () => {
    expect(check([...alone(0, 'commit', 1), ...alone(0, 'commit', 2), ...fetches(2, 1)]).counterexamples).toMatchObject(
      [{ impossible: { index: 6 }, against: [] }],
    )
  })

  it('names them even if the verdict has used up the budget', () => {
    const steps = [...CONCURRENT_COMMITS, ...fetches(1, 2)]
    expect(check(steps, check(steps).explored.steps + 1)).toMatchObject({
      verdict: 'invalid',
      counterexamples: [{ impossible: { index: 6 }, against: [{ index: 4 }] }],
    })
  })

  it('names reads that are sufficient, and each necessary, by the definition of linearizability', GUARD, () => {
    let named = 0
    for (const family of FAMILIES) {
      const { model } = family
      for (let seed = 0; seed < 200; seed++) {
        const history = smallHistory(family, seed)
        const [found] = checkLinearizability(history, { model, engine: 'search' }).counterexamples
        if (found === undefined) continue
        const intervals = intervalsOf(history)
        const { index, until } = intervals.find(one => one.index === found.impossible.index)!
        const isValidWith = (reads: readonly number[]): boolean =>
          isLinearizable(
            model,
            cutAt(intervals, until).filter(
              one => model.changes?.(one) !== false || one.index === index || reads.includes(one.index),
            ),
          )
        const reads = found.against.map(one => one.index)
        expect(isValidWith(reads), `${family.name} ${seed}`).toBe(false)
        for (const read of reads) expect(isValidWith(reads.filter(other => other !== read))).toBe(true)
        named += reads.length
      }
    }
    expect(named).toBeGreaterThan(0)
  })
})
