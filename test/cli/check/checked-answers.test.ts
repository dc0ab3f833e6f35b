/**
 * Tests that a history without anything for a checker or model to check is never called valid: `trial check` reports
 * this and returns `unknown`.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { LINEARIZABLE } from '../../../checkers/linearizability/linearizability-checker.ts'
import { MODELS } from '../../../checkers/linearizability/models.ts'
import { checkFile } from '../../../src/cli/check/check-file.ts'
import type { CheckOutcome, CheckRequest } from '../../../src/cli/check/check-request.ts'
import { checkerNames } from '../../../checkers/recorded/select-checkers.ts'
import type { Json } from '../../../src/history/operation.ts'
import { STRICT } from '../../checkers/history-fixture.ts'
import { trialError } from '../../trial-error.ts'

/** For each checker and model, an operation that it checks, with the completion. */
const OPERATIONS: { readonly [checkerOrModel: string]: readonly [f: string, asked: Json, answer: Json] } = {
  kafka: ['send', [['send', 'a-0', 1]], [['send', 'a-0', [0, 1]]]],
  'kafka-log': ['txn', [['send', 'a-0', 1]], [['send', 'a-0', [0, 1]]]],
  'compacted-table': ['send', [['send', 'a-0', 1]], [['send', 'a-0', [0, 1]]]],
  'exactly-once': ['output', ['a', 1], null],
  'at-least-once': ['output', ['a', 1], null],
  'at-most-once': ['output', ['a', 1], null],
  groups: ['commit', { group: 'g', generation: 1, member: 'm', offsets: { a: 1 } }, null],
  members: ['assign', { group: 'g', member: 'm', partitions: ['a-0'] }, null],
  expiry: ['list-group-offsets', { group: 'g' }, null],
  'transactional-ids': ['init-transactions', { transactionalId: 't', producer: 'p', timeoutMs: 5 }, null],
  'share-group': [
    'acknowledge',
    { group: 'g', member: 'm', partition: 'a', limit: 5, records: [[1, 'accept', 1]] },
    null,
  ],
  'committed-offsets': ['commit', ['a', 1], ['a', 1]],
  probe: ['read-topics', null, { a: 'read' }],
  bank: ['transfer', { from: 'a', to: 'b', amount: 1 }, null],
  'list-append': ['txn', [['append', 'x', 1]], [['append', 'x', 1]]],
  'rw-register': ['txn', [['w', 'x', 1]], [['w', 'x', 1]]],
  set: ['add', 1, 1],
  'set-full': ['add', 1, 1],
  'total-queue': ['enqueue', 1, 1],
  'unique-ids': ['generate', null, 1],
  counter: ['add', 1, 1],
  register: ['write', 1, 1],
  'cas-register': ['cas', [1, 2], [1, 2]],
  'multi-register': ['txn', [['w', 'x', 1]], [['w', 'x', 1]]],
  'fifo-queue': ['enqueue', 1, 1],
  'unordered-queue': ['dequeue', null, 1],
  'session-lock': ['acquire', null, null],
  mutex: ['acquire', null, null],
  log: ['append', 1, [0, 1]],
  'committed-offset': ['commit', 1, 1],
}

const HISTORIES: { readonly [name: string]: (f: string, asked: Json) => readonly Json[] } = {
  'is empty': () => [],
  'has only faults': () => [{ process: 'nemesis', type: 'info', f: 'kill', value: null }],
  'has only operations that failed': (f, asked) => [
    { process: 0, type: 'invoke', f, value: asked },
    { process: 0, type: 'fail', f, value: asked },
  ],
  'has only operations of unknown fate': (f, asked) => [
    { process: 0, type: 'invoke', f, value: asked },
    { process: 0, type: 'info', f, value: asked },
  ],
  'has only operations without an answer': (f, asked) => [{ process: 0, type: 'invoke', f, value: asked }],
}

let folder = ''
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'checked-'))
})
afterAll(() => rmSync(folder, { recursive: true }))

function check(name: string, operations: readonly Json[], asked: Partial<CheckRequest> = {}): CheckOutcome {
  const path = join(folder, 'history.jsonl')
  writeFileSync(path, operations.map(operation => `${JSON.stringify(operation)}\n`).join(''))
  const isModel = !checkerNames().includes(name) || asked.model !== undefined
  return checkFile(
    {
      path,
      format: undefined,
      times: 'rising',
      checkers: [isModel ? LINEARIZABLE : name],
      model: isModel ? name : undefined,
      engine: undefined,
      steps: undefined,
      independent: undefined,
      guarantees: STRICT,
      consistencyModel: undefined,
      versionOrders: undefined,
      drained: undefined,
      logStart: {},
      linearizableSets: false,
      duplicates: 'forbidden',
      semantics: 'exactly-once',
      total: undefined,
      accounts: undefined,
      negativeBalances: false,
      page: false,
      ...asked,
    },
    () => false,
    () => undefined,
  )
}

const CHECKERS = checkerNames().filter(name => name !== LINEARIZABLE)

describe.each(Object.keys(HISTORIES))('a history that %s', kind => {
  it.each([
    ...CHECKERS.map(name => [`checker ${name}`, name, undefined] as const),
    ...Object.keys(MODELS).map(name => [`model ${name}`, name, name] as const),
  ])('is unknown: %s', (_, name, model) => {
    const [f, asked] = OPERATIONS[name]!
    const { verdict, results } = check(name, HISTORIES[kind]!(f, asked), model === undefined ? {} : { model })
    expect({ verdict, reason: results[0]!.reason }).toEqual({ verdict: 'unknown', reason: expect.stringMatching(/./) })
  })
})

describe('a history of other operations', () => {
  const other = (f: string, value: Json): readonly Json[] => [
    { process: 0, type: 'invoke', f, value },
    { process: 0, type: 'ok', f, value },
  ]

  it.each([
    ['kafka', other('write', 1), /^Nothing was checked: kafka-log knows none of the completed operations \(write\)/],
    ['kafka', other('txn', [['append', 'x', 1]]), /\(txn\)/],
    ['kafka', other('create-topic', { topic: 'a' }), /\(create-topic\)/],
    ['kafka', other('poll', [['poll', {}]]), /\(poll\)/],
    ['compacted-table', other('send', [['send', 'a-0', [0, 1]]]), /no data for compacted-table/],
    ['transactional-ids', other('txn', []), /transactional-ids knows none/],
    ['list-append', other('txn', []), /No read succeeded/],
    ['rw-register', [...other('read', 1), ...other('txn', [])], /\(read, txn\)/],
    ['total-queue', other('dequeue', null), /no data for total-queue/],
  ])('is unknown to %s', (name, operations, reason) => {
    expect(check(name, operations)).toMatchObject({
      verdict: 'unknown',
      results: [{ reason: expect.stringMatching(reason) }],
    })
  })

  it('does not hide what another checker finds', () => {
    const { verdict, results } = check(
      '',
      [
        ...other('txn', [['append', 'x', 1]]),
        { process: 1, type: 'invoke', f: 'txn', value: [['r', 'x', null]] },
        { process: 1, type: 'ok', f: 'txn', value: [['r', 'x', []]] },
      ],
      { checkers: ['kafka', 'list-append'], model: undefined },
    )
    expect({ verdict, each: results.map(result => result.verdict) }).toEqual({
      verdict: 'invalid',
      each: ['unknown', 'invalid'],
    })
  })
})

it('one answer is enough', () => {
  expect(
    check('register', [
      { process: 0, type: 'invoke', f: 'write', value: 1 },
      { process: 0, type: 'ok', f: 'write', value: 1 },
      { process: 0, type: 'invoke', f: 'read', value: null },
      { process: 0, type: 'fail', f: 'read', value: null },
      { process: 0, type: 'invoke', f: 'read', value: null },
      { process: 0, type: 'ok', f: 'read', value: 1 },
    ]),
  ).toMatchObject({ verdict: 'valid' })
  expect(
    check('unique-ids', [
      { process: 0, type: 'invoke', f: 'generate', value: null },
      { process: 0, type: 'ok', f: 'generate', value: 1 },
    ]),
  ).toMatchObject({ verdict: 'valid' })
})

it('a bank adds up to the total that was given, a counter is exact at any size', () => {
  const read = (f: string, value: Json): readonly Json[] => [
    { process: 1, type: 'invoke', f, value: null },
    { process: 1, type: 'ok', f, value },
  ]
  const add = (value: Json): readonly Json[] => [
    { process: 0, type: 'invoke', f: 'add', value },
    { process: 0, type: 'ok', f: 'add', value },
  ]
  const accounts = read('read', { a: 40, b: 60 })
  expect(check('bank', accounts, { total: '100' }).verdict).toBe('valid')
  expect(check('bank', accounts, { total: '101' }).verdict).toBe('invalid')
  expect(check('bank', read('read', { a: 2 ** 53 - 1, b: 2 }), { total: '9007199254740993' }).verdict).toBe('valid')
  const counted = (last: Json, engine: CheckRequest['engine']) =>
    check('counter', [...add(2 ** 53 - 1), ...add(1), ...add(1), ...read('read', last)], { model: 'counter', engine })
      .verdict
  for (const engine of ['auto', 'search'] as const) {
    // Written as text, because no double has this value.
    expect(counted('~n9007199254740993', engine)).toBe('valid')
    expect(counted(2 ** 53, engine)).toBe('invalid')
  }
  expect(() => check('counter', add(1.5), { model: 'counter' })).toThrow(
    trialError('input', 'Operation 0', 'add', '1.5'),
  )
})
