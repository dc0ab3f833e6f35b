/** Tests that the checker skips timed-out writes that no operation needs, and builds counterexamples on demand. */
import { inspect } from 'node:util'
import { describe, expect, it, vi } from 'vitest'
import { Random } from '../../../bench/checkers/simulated-clients.ts'
import { checkLinearizability } from '../../../checkers/linearizability/check-linearizability.ts'
import { casRegister } from '../../../checkers/linearizability/models/cas-register.ts'
import { counter } from '../../../checkers/linearizability/models/counter.ts'
import { register } from '../../../checkers/linearizability/models/register.ts'
import type { Json } from '../../../src/history/operation.ts'
import { GUARD } from '../../long.ts'
import { firstImpossible, intervalsOf, isLinearizable } from './brute-force.ts'
import { alone, historyOf, type Step } from './steps.ts'

const timedOut = (process: number, f: string, value: Json): readonly Step[] => [
  [process, 'invoke', f, value],
  [process, 'info', f, value],
]
const read = (value: Json): readonly Step[] => alone(0, 'read', null, value)
const check = (...steps: readonly Step[]) => checkLinearizability(historyOf(...steps), { model: casRegister })

describe('timed-out writes', () => {
  const values = Array.from({ length: 300 }, (_, i) => i + 1)

  it('take at most 5 000 steps if 300 of them are each read later', () => {
    const { verdict, explored } = check(
      ...values.flatMap(value => timedOut(value, 'write', value)),
      ...values.toReversed().flatMap(read),
    )
    expect(verdict).toBe('valid')
    expect(explored.steps).toBeLessThanOrEqual(5_000)
  })

  it('take at most 10 000 steps if one of them is read twice', () => {
    const { verdict, explored } = check(
      ...values.flatMap(value => timedOut(value, 'write', value)),
      ...[...values, 200].flatMap(read),
    )
    expect(verdict).toBe('invalid')
    expect(explored.steps).toBeLessThanOrEqual(10_000)
  })

  it('are placed if only a chain of timed-out compare-and-sets needs them', () => {
    const chain = values.flatMap(value => timedOut(value, 'cas', [value - 1, value]))
    expect(check(...chain, ...timedOut(301, 'write', 0), ...read(300)).verdict).toBe('valid')
    expect(check(...chain, ...read(300)).verdict).toBe('invalid')
  })

  it('give the verdict and the first impossible operation of the definition in random chains', () => {
    const seen = { valid: 0, invalid: 0, unknown: 0 }
    for (let seed = 0; seed < 200; seed++) {
      const random = new Random(seed)
      const value = (): number => random.below(3)
      const history = historyOf(
        ...timedOut(1, 'write', value()),
        ...[2, 3, 4].flatMap(process => timedOut(process, 'cas', [value(), value()])),
        ...read(value()),
        ...timedOut(5, 'cas', [value(), value()]),
        ...read(value()),
      )
      const intervals = intervalsOf(history)
      const { verdict, counterexamples } = checkLinearizability(history, { model: casRegister })
      expect([verdict, counterexamples[0]?.impossible.index], `seed ${seed}`).toEqual(
        isLinearizable(casRegister, intervals)
          ? ['valid', undefined]
          : ['invalid', firstImpossible(casRegister, intervals)],
      )
      seen[verdict]++
    }
    expect(Math.min(seen.valid, seen.invalid)).toBeGreaterThan(40)
  })

  it('are among the states of a counterexample, even if no open operation needs them', () => {
    const { counterexamples } = check(...timedOut(1, 'write', 1), ...timedOut(2, 'cas', [2, 3]), ...read(3), ...read(1))
    expect(counterexamples).toMatchObject([{ impossible: { index: 4 }, states: ['null', '1'] }])
  })
})

describe.each(['search', 'monitor'] as const)('a counterexample of the %s', engine => {
  const history = historyOf(
    [1, 'invoke', 'write', 1],
    [2, 'invoke', 'write', 2],
    [1, 'ok', 'write', 1],
    [2, 'ok', 'write', 2],
    ...read(1),
    ...read(2),
  )
  const options = { model: register, engine }
  const counterexamples = [{ impossible: { index: 6 }, prefix: [1, 0, 4], states: ['1'] }]

  it('is built when it is first read', () => {
    const describeState = vi.fn<(state: Json) => string>(String)
    const result = checkLinearizability(history, { engine, model: { ...register, describeState } })
    expect(result.verdict).toBe('invalid')
    expect(describeState).not.toHaveBeenCalled()
    expect(result.counterexamples).toMatchObject(counterexamples)
    expect(result.counterexamples).toBe(result.counterexamples)
    expect(describeState).toHaveBeenCalledTimes(1)
  })

  it('is in every copy of the result', () => {
    const unread = () => checkLinearizability(history, options)
    // Functions cannot be cloned.
    const cloned = structuredClone(Object.assign(unread(), { witness: null, explain: null }))
    for (const copy of [JSON.parse(JSON.stringify(unread())), { ...unread() }, cloned])
      expect(copy).toMatchObject({ counterexamples })
    expect(inspect(unread())).toContain('impossible')
  })

  it('is complete if it is read after the deadline', () => {
    let isLate = false
    const result = checkLinearizability(history, { ...options, deadline: () => isLate })
    isLate = true
    expect(result.counterexamples[0]!.against).not.toEqual([])
    expect(result.counterexamples).toEqual(checkLinearizability(history, options).counterexamples)
  })
})

describe('timed-out additions', () => {
  const amounts = Array.from({ length: 40 }, (_, i) => 2 + 2 * ((i * 37) % 50))
  const { neededWrites: _, ...withoutRule } = counter
  const total = (some: readonly number[]): number => some.reduce((sum, one) => sum + one, 0)
  const verdictAfter = (...sums: readonly number[]) =>
    checkLinearizability(
      historyOf(...amounts.flatMap(amount => timedOut(amount, 'add', amount)), ...sums.flatMap(read)),
      { model: counter, budget: 50_000 },
    ).verdict

  it('are decided in few steps', () => {
    expect(verdictAfter(total(amounts.filter((_, i) => i % 3 === 1)), total(amounts))).toBe('valid')
    expect([verdictAfter(total(amounts) + 2), verdictAfter(501)]).toEqual(['invalid', 'invalid'])
  })

  it.each([1, 100_003])('give the verdict of the search over all subsets, in multiples of %i', GUARD, unit => {
    const verdicts = new Set<string>()
    for (let seed = 0; seed < 200; seed++) {
      const random = new Random(seed)
      const value = (): number => (random.below(8) - 3) * unit
      const added = value()
      const history = historyOf(
        ...[1, 2, 3].flatMap(process => timedOut(process, 'add', value())),
        [4, 'invoke', 'add', added],
        ...read(value()),
        [6, 'invoke', 'read', null],
        [4, 'ok', 'add', added],
        ...timedOut(5, 'add', value()),
        [6, 'ok', 'read', value()],
      )
      const { verdict } = checkLinearizability(history, { model: counter, engine: 'search' })
      expect(verdict).toBe(checkLinearizability(history, { model: withoutRule, engine: 'search' }).verdict)
      verdicts.add(verdict)
    }
    expect(verdicts).toEqual(new Set(['valid', 'invalid']))
  })
})
