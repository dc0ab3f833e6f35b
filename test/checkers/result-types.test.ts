/** Tests the declared types of results, and that keys come from invocations alone. */
import { expect, it } from 'vitest'
import { checkHistory, type Json, linearizabilityChecker, MODELS, type NamedChecker } from '../../src/index.ts'
import { wrongResultsFor } from '../../workloads/user/scripts/result-mistakes.ts'
import { alone, historyOf } from './linearizability/steps.ts'

type Call = readonly [f: string, argument: Json, result: Json]

const calls = (...all: readonly Call[]) => historyOf(...all.flatMap(call => alone(0, ...call)))
const model = (name: string): NamedChecker => ({ name: 'linearizable', model: name })
const stored = (f: string): Call => [f, 1, 'OK']

it.each<[NamedChecker, readonly Call[], f: string, argument: Json, right: Json, wrong: Json]>([
  [model('register'), [stored('write')], 'read', null, 2, '1'],
  [model('register'), [['write', ['a', 1], 'OK']], 'read', ['a', null], ['a', null], 1],
  [model('register'), [['write', ['a', 1], 'OK']], 'read', ['a', null], ['a', 1], ['b', 1]],
  [model('cas-register'), [], 'cas', [1, 2], true, false],
  [model('cas-register'), [], 'cas', ['a', [1, 2]], 'OK', ['a', false]],
  [model('cas-register'), [stored('write'), ['cas', [1, 'x'], true]], 'read', null, 'x', true],
  [model('multi-register'), [['txn', [['w', 'a', 1]], 'OK']], 'txn', [['r', 'a', null]], [['r', 'a', 1]], 1],
  [model('counter'), [stored('add')], 'read', null, 7, '1'],
  [model('set'), [stored('add')], 'contains', 1, false, 1],
  [model('fifo-queue'), [stored('enqueue')], 'dequeue', null, null, '1'],
  [model('unordered-queue'), [stored('enqueue')], 'dequeue', null, 1, { value: 1 }],
  [model('mutex'), [], 'acquire', null, true, false],
  [model('session-lock'), [], 'release', null, null, false],
  [model('log'), [], 'append', 'a', [0, 'a'], 0],
  [model('unique-ids'), [], 'generate', null, 0, null],
  [model('committed-offset'), [stored('commit')], 'fetch', null, 1, '1'],
  [{ name: 'set' }, [stored('add')], 'read', null, [1, 2], ['1']],
  [{ name: 'set-full' }, [stored('add')], 'read', null, [], { rows: [1] }],
  [{ name: 'total-queue' }, [stored('enqueue')], 'drain', null, [1], 1],
  [{ name: 'counter' }, [stored('add')], 'read', null, 1, 0.5],
  [{ name: 'unique-ids' }, [], 'generate', null, 'a', null],
  [{ name: 'bank' }, [], 'read', null, { a: 1, b: null }, { a: '1' }],
])('%j after %j: %s %j may return %j, but not %j', (checker, before, f, argument, right, wrong) => {
  const history = calls(...before, [f, argument, right], [f, argument, wrong])
  expect(wrongResultsFor(checker, history).map(({ completion }) => completion)).toEqual([history.at(-1)])
})

it('an initial value may have another type than the written ones', () => {
  const history = calls(['read', null, 'none'], stored('write'))
  expect(wrongResultsFor({ ...model('register'), initial: 'none' }, history)).toEqual([])
  expect(wrongResultsFor(linearizabilityChecker(MODELS['register']!, { initial: 'none' }), history)).toEqual([])
  expect(wrongResultsFor(linearizabilityChecker(MODELS['register']!), history)).toHaveLength(1)
})

it.each([
  [{ model: 'register' }, 'write', 1, 2],
  [{ checkers: ['set'] }, 'add', [1], [2]],
])('%j keeps the keys apart, whatever a %s returns', (options, f, ofA, ofB) => {
  const check = (result: Json) =>
    checkHistory(
      calls([f, ['a', 1], 'OK'], [f, ['b', 2], null], ['read', ['a', null], result], ['read', ['b', null], ['b', ofB]]),
      options,
    )
  expect(check(['a', ofA])).toMatchObject({ verdict: 'valid', independent: true })
  expect(check(['a', ofB])).toMatchObject({ verdict: 'invalid', independent: true })
  expect(() => check(ofA)).toThrow(expect.objectContaining({ code: 'input' }))
})

it('a result with another key does not count as one of its own key', () => {
  const history = calls(['write', ['a', 1], 'OK'], ['read', ['a', null], ['b', 1]])
  expect(() => checkHistory(history, { model: 'register' })).toThrow(expect.objectContaining({ code: 'input' }))
})

it.each<[NamedChecker, readonly Call[], faulty: Call]>([
  [{ name: 'unique-ids' }, [['generate', ['eu', 1], 7]], ['generate', ['us', 1], 7]],
  [
    model('fifo-queue'),
    [
      ['enqueue', ['jobs', 1], 'OK'],
      ['dequeue', ['jobs', 500], ['jobs', 1]],
      ['dequeue', ['jobs', 500], null],
    ],
    ['dequeue', ['jobs', 500], ['jobs', 1]],
  ],
])('%j accepts arguments that are pairs without being keys, as earlier releases did', (checker, correct, faulty) => {
  const { name, ...options } = checker
  const check = (...all: readonly Call[]) => checkHistory(calls(...all), { ...options, checkers: [name] })
  expect(check(...correct)).toMatchObject({ verdict: 'valid', independent: false })
  expect(wrongResultsFor(checker, calls(...correct))).toEqual([])
  expect(() => check(...correct, faulty)).toThrow(expect.objectContaining({ code: 'input' }))
  expect(wrongResultsFor(checker, calls(...correct, faulty))).not.toEqual([])
})

it('the argument of a compare-and-set is not taken for a key and a value', () => {
  const history = calls(['cas', [null, 1], true], ['cas', [1, 2], [1, 2]])
  expect(checkHistory(history, { model: 'cas-register' })).toMatchObject({ verdict: 'valid', independent: false })
})

it('a multi-register ignores the result of an operation that only writes', () => {
  const writes: Call[] = [
    ['write', { a: 1 }, { a: 1 }],
    ['txn', [['w', 'b', 2]], 'OK'],
  ]
  const verdictOf = (result: Json) =>
    checkHistory(calls(...writes, ['read', { a: null, b: null }, result]), { model: 'multi-register' }).verdict
  expect([verdictOf({ a: 1, b: 2 }), verdictOf({ a: 1, b: null })]).toEqual(['valid', 'invalid'])
})

it.each(['mutex', 'session-lock'])('%s does not take the owner in a pair for the key of a separate lock', name => {
  const check = (...all: readonly Call[]) => checkHistory(calls(...all), { model: name })
  const first = ['acquire', ['alice', 500], true] as Call
  const second = ['acquire', ['bob', 500], true] as Call
  expect(check(first)).toMatchObject({ verdict: 'valid', independent: false })
  expect(() => check(first, second)).toThrow(expect.objectContaining({ code: 'input' }))
  expect(check(['acquire', ['a', null], true], ['acquire', ['b', null], true])).toMatchObject({ verdict: 'valid' })
})
