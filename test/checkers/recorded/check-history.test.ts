/** Tests that `checkHistory` agrees with `trial check`, and refuses what it cannot check. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { checkHistory, type CheckHistoryOptions, type Json, type HistoryEvent } from '../../../src/index.ts'
import { emptyFolder, removeFolders, trial } from '../../cli/run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

const call = (process: number, f: string, argument: Json, result = argument): HistoryEvent[] => [
  { process, type: 'invoke', f, value: argument },
  { process, type: 'ok', f, value: result },
]

const INPUT = ['in-0', 0]
const PIPELINE = [...call(0, 'input', INPUT), ...call(1, 'output', INPUT)]
const outputs = (...inputs: Json[]) => [...PIPELINE, ...call(2, 'read-outputs', null, inputs)]

const send = (offset: number, value: string) =>
  call(0, 'send', [['send', 't-0', value]], [['send', 't-0', [offset, value]]])
const polled = (...records: Json[]) => [
  ...send(0, 'a'),
  ...send(1, 'b'),
  ...call(1, 'poll', [['poll']], [['poll', { 't-0': records }]]),
]
const LOST = polled([1, 'b'])

/** Each of two concurrent transactions misses the append of the other. */
const [FIRST, SECOND] = ['xy', 'yx'].map(([read, written], process) =>
  call(
    process,
    'txn',
    [
      ['r', read!, null],
      ['append', written!, 1],
    ],
    [
      ['r', read!, []],
      ['append', written!, 1],
    ],
  ),
)
const WRITE_SKEW = [
  FIRST![0]!,
  SECOND![0]!,
  FIRST![1]!,
  SECOND![1]!,
  ...call(
    2,
    'txn',
    [
      ['r', 'x', null],
      ['r', 'y', null],
    ],
    [
      ['r', 'x', [1]],
      ['r', 'y', [1]],
    ],
  ),
]

const PIPE = { checkers: ['exactly-once'] }
const level = (consistencyModel: string) => ({ checkers: ['list-append'], consistencyModel })

const CASES: readonly (readonly [verdict: string, flags: string, CheckHistoryOptions, HistoryEvent[]])[] = [
  ['valid', '--checkers exactly-once', PIPE, outputs(INPUT)],
  ['invalid', '--checkers exactly-once', PIPE, outputs(INPUT, INPUT)],
  ['unknown', '--checkers exactly-once', PIPE, PIPELINE],
  [
    'valid',
    '--checkers exactly-once --semantics at-least-once',
    { ...PIPE, semantics: 'at-least-once' },
    outputs(INPUT, INPUT),
  ],
  ['valid', '--drained', { drained: true }, polled([0, 'a'], [1, 'b'])],
  ['invalid', '--drained', { drained: true }, LOST],
  ['valid', '--drained --acks 1', { drained: true, acks: 1 }, LOST],
  ['unknown', '--drained', { drained: true }, send(0, 'a').slice(0, 1)],
  ['valid', '--checkers list-append --consistency-model snapshot-isolation', level('snapshot-isolation'), WRITE_SKEW],
  ['invalid', '--checkers list-append --consistency-model serializable', level('serializable'), WRITE_SKEW],
  ['unknown', '--checkers list-append --consistency-model serializable', level('serializable'), []],
  ['invalid', '--model register --initial 1', { model: 'register', initial: 1 }, call(0, 'read', null, 2)],
  ['invalid', '--checkers bank --total 9', { checkers: ['bank'], total: 9n }, call(0, 'read', null, { a: 5, b: 5 })],
]

it.each(CASES)('is %s, as is trial check %s', LONG, async (verdict, flags, options, history) => {
  const cwd = emptyFolder()
  writeFileSync(join(cwd, 'history.jsonl'), history.map(one => `${JSON.stringify(one)}\n`).join(''))
  const command = JSON.parse(
    (await trial(cwd, 'check', 'history.jsonl', '--reporter', 'json', ...flags.split(' '))).stdout,
  )
  const checked = checkHistory(history, options)
  expect([command.verdict, checked.verdict]).toEqual([verdict, verdict])
  expect(checked.results).toEqual(command.results)
  expect(checked).toMatchObject({ operations: command.operations, findings: command.results[0].findings, warnings: [] })
  expect(checked.findings.some(({ status }) => status === 'bad')).toBe(verdict === 'invalid')
  expect(checked.reason !== undefined).toBe(verdict === 'unknown')
})

const [INVOKE, OK] = call(0, 'write', 1)
const CYCLE: unknown[] = []
CYCLE.push(CYCLE)

it.each<readonly [string, unknown, string]>([
  ['a completion without an invocation', [INVOKE, OK, OK], 'history[2]'],
  ['a completion of another operation', [INVOKE, { ...OK, f: 'read' }], 'history[1]'],
  ['an unknown type', [{ ...INVOKE, type: 'done' }], 'history[0]'],
  ['a list in place of an operation', [[INVOKE, OK]], 'history[0]'],
  ['NaN', [INVOKE, { ...OK, value: [Number.NaN] }], 'history[1]'],
  ['a Map', [INVOKE, { ...OK, value: new Map([[1, 2]]) }], 'history[1]'],
  ['a bigint', [{ ...INVOKE, value: 1n }], 'history[0]'],
  ['a value that contains itself', [{ ...INVOKE, value: CYCLE }], 'history[0]'],
  ['a path', 'history.jsonl', 'history'],
])('refuses %s', (_, history, place) => {
  const error = { code: 'input', message: expect.stringContaining(place), hint: expect.any(String) }
  expect(() => checkHistory(history as HistoryEvent[], { model: 'register' })).toThrow(expect.objectContaining(error))
})

it.each<unknown>([
  { checker: ['bank'] },
  { checkers: 'bank' },
  { checkers: ['exactly-one'] },
  { checkers: ['linearizable'] },
  { acks: 2 },
  { consistencyModel: 'serial' },
  { initial: 0 },
  null,
])('refuses the options %j', options => {
  const error = { code: 'usage', hint: expect.not.stringContaining('--') }
  expect(() => checkHistory(LOST, options as CheckHistoryOptions)).toThrow(expect.objectContaining(error))
})

it('warns of an option that no chosen checker reads', () => {
  expect(checkHistory(LOST, { semantics: 'exactly-once' }).warnings).toEqual([expect.stringContaining('semantics')])
})

it('is unknown after its deadline', () => {
  const checked = checkHistory(outputs(INPUT), { ...PIPE, deadline: () => true })
  expect(checked).toMatchObject({ verdict: 'unknown', reason: expect.any(String) })
})
