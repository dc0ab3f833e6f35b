/** Tests that a recorded history which could not have failed is unknown, for each checker and model with reads. */
// @module-tag guard
import { describe, expect, it } from 'vitest'
import { LINEARIZABLE } from '../../../checkers/linearizability/linearizability-checker.ts'
import { MODELS } from '../../../checkers/linearizability/models.ts'
import { checkHistory, type HistoryEvent } from '../../../checkers/recorded/check-history.ts'
import type { CheckHistoryOptions } from '../../../checkers/recorded/check-options.ts'
import { OPERATION_ROLES } from '../../../checkers/recorded/operation-roles.ts'
import { checkerNames } from '../../../checkers/recorded/select-checkers.ts'
import type { Json, OperationType } from '../../../src/history/operation.ts'

let processes = 0
function call(f: string, value: unknown, type: OperationType = 'ok', result = value): HistoryEvent[] {
  const process = processes++
  return [
    { process, type: 'invoke', f, value: value as Json },
    { process, type, f, value: result as Json },
  ]
}
const read = (result: unknown, f = 'read') => call(f, null, 'ok', result)
const txn = (...parts: unknown[]) => call('txn', parts)
const check = (options: CheckHistoryOptions, ...calls: HistoryEvent[][]) => checkHistory(calls.flat(), options)
const unknown = (reason: string) => ({ verdict: 'unknown', reason: expect.stringContaining(reason) })

type Write = readonly [f: string, argument: Json, result?: Json]
/** A read, with its results after the write and without it. */
type Read = readonly [f: string, argument: Json, after: Json, without: Json]

const REGISTER: [Write, Read] = [
  ['write', 1],
  ['read', null, 1, null],
]
const REGISTERS: [Write, Read] = [
  ['txn', [['w', 'x', 1]]],
  ['txn', [['r', 'x', null]], [['r', 'x', 1]], [['r', 'x', null]]],
]
const COUNTER: [Write, Read] = [
  ['add', 1],
  ['read', null, 1, 0],
]
const SET: [Write, Read] = [
  ['add', 1],
  ['read', null, [1], []],
]
const QUEUE: [Write, Read] = [
  ['enqueue', 1],
  ['dequeue', null, 1, null],
]
const PIPELINE: [Write, Read] = [
  ['input', ['a', 0]],
  ['read-outputs', null, [['a', 0]], []],
]

const SAMPLES: readonly (readonly [CheckHistoryOptions, Write, Read])[] = [
  [{ model: 'register' }, ...REGISTER],
  [{ model: 'cas-register' }, ...REGISTER],
  [{ model: 'register' }, ['write', ['k', 1]], ['read', ['k', null], ['k', 1], ['k', null]]],
  [{ model: 'multi-register' }, ...REGISTERS],
  [{ model: 'counter' }, ...COUNTER],
  [{ model: 'set' }, ...SET],
  [{ model: 'fifo-queue' }, ...QUEUE],
  [{ model: 'unordered-queue' }, ...QUEUE],
  [{ model: 'log' }, ['append', 'a', [0, 'a']], ['end', null, 1, 0]],
  [{ model: 'committed-offset' }, ['commit', 1], ['fetch', null, 1, null]],
  [{ checkers: ['rw-register'] }, ...REGISTERS],
  [
    { checkers: ['list-append'] },
    ['txn', [['append', 'x', 1]]],
    ['txn', [['r', 'x', null]], [['r', 'x', [1]]], [['r', 'x', []]]],
  ],
  [{ checkers: ['counter'] }, ...COUNTER],
  [{ checkers: ['set'] }, ...SET],
  [{ checkers: ['set-full'] }, ...SET],
  [{ checkers: ['total-queue'], drained: false }, ['enqueue', 1], ['drain', null, [1], []]],
  [
    { checkers: ['bank'], total: 1 },
    ['transfer', { from: 'a', to: 'b', amount: 1 }],
    ['read', null, { a: 0, b: 1 }, { a: 1, b: 0 }],
  ],
  [{ checkers: ['exactly-once'] }, ...PIPELINE],
  [{ checkers: ['at-most-once'] }, ...PIPELINE],
  [
    { acks: 1 },
    ['send', [['send', 'a-0', 1]], [['send', 'a-0', [0, 1]]]],
    ['poll', [['poll']], [['poll', { 'a-0': [[0, 1]] }]], [['poll', {}]]],
  ],
]

describe.each(SAMPLES)('%j with %j', (options, [write, argument, result = argument], [f, asked, after, without]) => {
  const written = call(write, argument, 'ok', result)
  const verdictOf = (...calls: HistoryEvent[][]) => check(options, ...calls).verdict

  it('is valid with one read of one write, beside others that failed', () => {
    expect(verdictOf(written, call(f, asked, 'fail'), call(f, asked, 'ok', after))).toBe('valid')
  })
  it('is valid with a read of a write that timed out', () => {
    expect(verdictOf(call(write, argument, 'info'), call(f, asked, 'ok', after))).toBe('valid')
  })
  it.each(['fail', 'info'] as const)('is unknown if every read ends with %s', type => {
    expect(verdictOf(written, call(f, asked, type))).toBe('unknown')
  })
  it('is unknown if every write fails', () => {
    expect(verdictOf(call(write, argument, 'fail'), call(f, asked, 'ok', without))).toBe('unknown')
  })
})

it('knows the roles for every checker and model', () => {
  const names = [...checkerNames(), ...Object.keys(MODELS)].filter(name => name !== 'kafka' && name !== LINEARIZABLE)
  expect(Object.keys(OPERATION_ROLES).sort()).toEqual([...new Set(names)].sort())
})

const register = { model: 'register' }
const pipeline = { checkers: ['exactly-once'] }
const lists = { checkers: ['list-append'], consistencyModel: 'snapshot-isolation' }
const misspelled = (events: HistoryEvent[]) => events.map(({ value, ...rest }) => ({ ...rest, val: value }))
const INPUT = ['orders-0', 1]

it.each<[string, string, CheckHistoryOptions, ...HistoryEvent[][]]>([
  ['every read fails', 'No read succeeded', register, call('write', 1), call('read', null, 'fail')],
  ['nothing is read', 'No read succeeded', register, call('write', 1)],
  ['every write fails', 'Every write failed', register, call('write', 1, 'fail'), read(null)],
  ['every input fails', 'Every write failed', pipeline, call('input', INPUT, 'fail'), read([], 'read-outputs')],
  [
    'every output fails',
    'Every write failed',
    { ...pipeline, semantics: 'at-most-once' },
    call('input', INPUT),
    call('output', INPUT, 'fail'),
    read([], 'read-outputs'),
  ],
  [
    'a stale read has val for value',
    'all writes',
    register,
    ...[call('write', 1), call('write', 2), read(1)].map(misspelled),
  ],
  ['keys have no values', 'all writes', register, call('write', ['k', undefined]), call('read', ['k', undefined])],
  ['every list is undefined', 'all reads', lists, txn(['append', 'x', 1]), txn(['r', 'x', undefined])],
  [
    'the outputs have val for value',
    'all reads',
    { ...pipeline, semantics: 'at-most-once' },
    call('input', INPUT),
    misspelled(read([INPUT, INPUT], 'read-outputs')),
  ],
])('is unknown if %s', (_, reason, options, ...calls) => {
  expect(check(options, ...calls)).toMatchObject(unknown(reason))
})

const concurrent = ([a, b]: HistoryEvent[], [c, d]: HistoryEvent[]) => [a!, c!, b!, d!]

it.each<[string, CheckHistoryOptions, ...HistoryEvent[][]]>([
  ['a lock', { model: 'mutex' }, call('acquire', null), call('release', null)],
  ['increments without a value', { model: 'counter' }, call('increment', null), read(1)],
  ['a register that is only read as null', register, read(null), call('write', 1)],
  [
    'registers that are only read as null',
    { ...lists, checkers: ['rw-register'] },
    txn(['w', 'x', 1]),
    txn(['r', 'x', null]),
  ],
  ['reads of the initial value', { ...register, initial: 1 }, read(1)],
  ['compare-and-sets without reads', { model: 'cas-register' }, call('write', 1), call('cas', [1, 2])],
  ['a stale list that is empty', lists, txn(['append', 'x', 1]), txn(['r', 'x', []])],
  [
    'write skew with null for the empty list',
    lists,
    concurrent(txn(['r', 'x', null], ['append', 'y', 1]), txn(['r', 'y', null], ['append', 'x', 1])),
  ],
])('stays valid: %s', (_, options, ...calls) => {
  expect(check(options, ...calls).verdict).toBe('valid')
})

it('stays invalid if a failed write is read', () => {
  expect(check(register, call('write', 1, 'fail'), read(1)).verdict).toBe('invalid')
})

it.each<[string, CheckHistoryOptions, ...HistoryEvent[][]]>([
  ['has no input', pipeline],
  ['has an input that timed out', pipeline, call('input', INPUT, 'info')],
  ['was not drained', { ...pipeline, drained: false }, call('input', INPUT)],
  ['may lose outputs', { ...pipeline, semantics: 'at-most-once' }, call('input', INPUT)],
])('is unknown for a pipeline without outputs that %s', (_, options, ...calls) => {
  expect(check(options, ...calls, read([], 'read-outputs'))).toMatchObject(unknown('found no output'))
})

describe('a history of Kafka', () => {
  const send = (f: string, part: string, n: number, type: OperationType = 'ok') =>
    call(f, [[part, 'a', n]], type, [[part, 'a', type === 'ok' ? [n, n] : n]])
  const poll = (records: Json) => call('poll', [['poll']], 'ok', [['poll', records]])
  const beside = (other: HistoryEvent[]) => check({}, send('send', 'send', 0), other, poll({ a: [[0, 0]] }))

  it.each([
    ['produce', 'send', 'produce'],
    ['send', 'sned', 'sned'],
    ['txn', 'sned', 'sned'],
  ])('is unknown with the function %s and the micro-operation %s', (f, part, name) => {
    expect(beside(send(f, part, 1))).toMatchObject({ ...unknown(name), warnings: [expect.stringContaining(name)] })
  })
  it.each(['crash', 'debug-topic-partitions'])('stays valid with %s, and names it', f => {
    expect(beside(call(f, ['a']))).toMatchObject({ verdict: 'valid', warnings: [expect.stringContaining(f)] })
  })
  it('stays valid with the transactions of another checker', () => {
    expect(beside(txn(['append', 'x', 1])).verdict).toBe('valid')
  })
  it('says why known operations were not enough', () => {
    expect(check({}, send('send', 'send', 0, 'fail'), poll({}))).toMatchObject(unknown('Every write failed'))
    expect(check({}, send('send', 'send', 0, 'info'), poll({}))).toMatchObject(unknown('hold no data'))
    expect(check({}, poll({}))).toMatchObject(unknown('hold no data'))
  })
})
