/**
 * Tests initial values and explaining orders: an object that holds something at the start is checked like one to which
 * a client had written it before, and the order of a valid history leads from there to every answer.
 */
import { describe, expect, it } from 'vitest'
import { checkLinearizability } from '../../../checkers/linearizability/check-linearizability.ts'
import { MODELS } from '../../../checkers/linearizability/models.ts'
import { initialValue } from '../../../src/cli/check/initial-value.ts'
import type { Json } from '../../../src/history/operation.ts'
import { alone, historyOf } from './steps.ts'

interface Start {
  readonly model: string
  readonly initial: Json
  /** What can be answered at the start, and what cannot. */
  readonly ask: readonly [f: string, value: Json]
  readonly right: Json
  readonly wrong: Json
}

const STARTS: readonly Start[] = [
  { model: 'register', initial: 5, ask: ['read', null], right: 5, wrong: null },
  { model: 'cas-register', initial: 5, ask: ['cas', [5, 6]], right: [5, 6], wrong: null },
  { model: 'committed-offset', initial: 9, ask: ['fetch', null], right: 9, wrong: 8 },
  { model: 'counter', initial: -3, ask: ['read', null], right: -3, wrong: 0 },
  { model: 'set', initial: [1, 2], ask: ['read', null], right: [2, 1], wrong: [1] },
  { model: 'fifo-queue', initial: ['a', 'b'], ask: ['dequeue', null], right: 'a', wrong: 'b' },
  { model: 'unordered-queue', initial: ['a', 'b'], ask: ['dequeue', null], right: 'b', wrong: 'c' },
  { model: 'log', initial: ['a', 'b'], ask: ['end', null], right: 2, wrong: 0 },
  {
    model: 'multi-register',
    initial: { x: 0, y: 1 },
    ask: [
      'txn',
      [
        ['r', '~:x', null],
        ['r', 'y', null],
      ],
    ],
    right: [
      ['r', '~:x', 0],
      ['r', 'y', 1],
    ],
    wrong: [
      ['r', '~:x', null],
      ['r', 'y', 1],
    ],
  },
]

describe('an object that holds something at the start', () => {
  it.each(STARTS)('$model', ({ model: name, initial, ask: [f, value], right, wrong }) => {
    const model = MODELS[name]!
    for (const engine of ['auto', 'search'] as const) {
      const verdict = (answer: Json, start: Json): string =>
        checkLinearizability(historyOf(...alone(0, f, value, answer)), { model, engine, initial: start }).verdict
      expect([verdict(right, initial), verdict(right, null)]).toEqual(['valid', 'invalid'])
      if (name !== 'cas-register') expect(verdict(wrong, initial)).toBe('invalid')
    }
  })

  it('a lock that is held', () => {
    const history = historyOf(...alone(0, 'release', null))
    const verdict = (initial: Json): string =>
      checkLinearizability(history, { model: MODELS['mutex']!, initial }).verdict
    expect([verdict(true), verdict(false)]).toEqual(['valid', 'invalid'])
  })

  it('for each key its own value, or one for all', () => {
    const model = MODELS['register']!
    const history = historyOf(
      ...alone(0, 'read', ['x', null], ['x', 1]),
      ...alone(0, 'read', ['~:y', null], ['~:y', 2]),
    )
    const verdict = (initial: Json): string =>
      checkLinearizability(history, { model, initial, independent: true }).verdict
    expect([verdict({ x: 1, y: 2 }), verdict({ x: 1 }), verdict(1)]).toEqual(['valid', 'invalid', 'invalid'])
  })

  it('is no operation of the history', () => {
    const history = historyOf(...alone(0, 'write', 1), ...alone(0, 'read', null, 0))
    const { counterexamples } = checkLinearizability(history, { model: MODELS['register']!, initial: 0 })
    expect(counterexamples[0]).toMatchObject({ impossible: { index: 2 }, prefix: [0] })
    expect(() => checkLinearizability(history, { model: MODELS['unique-ids']!, initial: 0 })).toThrow(
      'no initial value',
    )
  })

  it('is written as people write values', () => {
    expect(
      ['0', 'x', 'nil', '[1, 2]', '{:x 0 :y 1}', '{"x": 0}', 'x=0,y=a', '9007199254740993'].map(initialValue),
    ).toEqual([0, 'x', null, [1, 2], { '~:x': 0, '~:y': 1 }, { x: 0 }, { x: 0, y: 'a' }, '~n9007199254740993'])
    for (const text of ['', '[1', 'x=', '=1', '1 2'])
      expect(() => initialValue(text), text).toThrow('--initial takes a value')
  })
})

describe('the order that explains a valid history', () => {
  it.each(STARTS)('$model', ({ model: name, initial, ask: [f, value], right }) => {
    const { explain } = checkLinearizability(historyOf(...alone(3, f, value, right)), { model: MODELS[name]!, initial })
    const [{ order } = { order: null }] = explain()
    expect(order?.at(-1)).toMatchObject({ index: 0, process: 3, f })
    expect(order!.slice(0, -1).every(({ index }) => index === -1)).toBe(true)
  })
})
