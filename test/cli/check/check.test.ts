/**
 * Tests `trial check` from the command line: exit codes, models and checkers by name, Jepsen's histories, and hostile
 * input. Hostile input must give an error or a verdict, never a crash or a wrong verdict.
 */
// @module-tag guard
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { CYCLE, did, jsonl, KNOSSOS, STALE } from '../histories.ts'
import { emptyFolder, type Outcome, removeFolders, trials } from '../run-cli.ts'

afterAll(removeFolders)

const GOOD = jsonl(...did(0, 'write', 1, 1), ...did(1, 'read', null, 1))
const OPEN_READ = '{"process":1,"type":"invoke","f":"read","value":null}\n'
const TUPLES = (read: number): string => `{:process 0, :type :invoke, :f :write, :value [:x 1]}
{:process 0, :type :ok, :f :write, :value [:x 1]}
{:process 1, :type :invoke, :f :write, :value ["x" 2]}
{:process 1, :type :ok, :f :write, :value ["x" 2]}
{:process 0, :type :invoke, :f :read, :value [:x nil]}
{:process 0, :type :ok, :f :read, :value [:x ${read}]}`
/** Two acknowledged records, and a reader that received none. */
const UNREAD = jsonl(
  ...[1, 2].flatMap((value, offset) => did(0, 'send', [['send', 'x-0', value]], [['send', 'x-0', [offset, value]]])),
  ...did(1, 'poll', [['poll']], [['poll', {}]]),
)
const BIG = 2n ** 64n
const BIG_READ = (plus: bigint): string =>
  `{"process":0,"type":"invoke","f":"write","value":${BIG}}\n{"process":0,"type":"ok","f":"write","value":${BIG}}\n{"process":1,"type":"invoke","f":"read","value":null}\n{"process":1,"type":"ok","f":"read","value":${BIG + plus}}\n`
const DEEP = (open: string, close: string): string =>
  `{"process":0,"type":"invoke","f":"write","value":${open.repeat(100_000)}${close.repeat(100_000)}}\n`
const MANY = (last: number): string =>
  `${Array.from({ length: 60_000 }, (_, process) => `{"process":${process * 1_000},"type":"invoke","f":"write","value":${process}}\n`).join('')}{"process":7,"type":"invoke","f":"read","value":null}\n{"process":7,"type":"ok","f":"read","value":${last}}\n`
const PROTO = (read: string): string =>
  jsonl(
    ...did(0, 'write', ['__proto__', 1], ['__proto__', 1]),
    ...did(0, 'write', ['constructor', 2], ['constructor', 2]),
    ...did(1, 'read', ['__proto__', null], ['__proto__', JSON.parse(read)]),
  )

interface Case {
  readonly file: string | Buffer
  readonly args: readonly string[]
  readonly code: 0 | 1 | 2 | 64
  readonly says?: RegExp
}

const CASES: Readonly<Record<string, Case>> = {
  'a register': { file: GOOD, args: ['--model', 'register'], code: 0, says: /^valid: 2 operations, model register\n$/ },
  'a stale read': {
    file: STALE,
    args: ['--model', 'register'],
    code: 1,
    says: /nonlinearizable: read returned 1 .*; only .* is possible/,
  },
  'a stale read, by the search': { file: STALE, args: ['--model', 'register', '--engine', 'search'], code: 1 },
  'a budget of one step': {
    file: STALE,
    args: ['--model', 'cas-register', '--budget', '1'],
    code: 2,
    says: /^unknown:[\s\S]*limit of steps was reached after \d+ steps/,
  },
  'carriage returns and a byte order mark': {
    file: `\uFEFF${STALE.replaceAll('\n', '\r\n')}`,
    args: ['--model', 'register'],
    code: 1,
  },
  'a history of Knossos': { file: KNOSSOS.replace('READ', '4'), args: ['--model', 'cas-register'], code: 0 },
  'a history of Knossos that is wrong': {
    file: KNOSSOS.replace('READ', '3'),
    args: ['--model', 'cas-register'],
    code: 1,
  },
  'a write that definitely failed': {
    file: jsonl([0, 'invoke', 'write', 1], [0, 'fail', 'write', 1], ...did(1, 'read', null, 1)),
    args: ['--model', 'register'],
    code: 1,
  },
  'a write of unknown fate, seen late and then not': {
    file: jsonl(
      [0, 'invoke', 'write', 1],
      [0, 'info', 'write', 1],
      ...did(1, 'read', null, null),
      ...did(1, 'read', null, 1),
      ...did(1, 'read', null, null),
    ),
    args: ['--model', 'register'],
    code: 1,
  },
  'independent keys': { file: TUPLES(1), args: ['--model', 'register'], code: 0, says: /keys checked separately/ },
  'a stale read of one key': { file: TUPLES(2), args: ['--model', 'register'], code: 1 },
  'a set of EDN': {
    file: '{:process 0 :type :invoke :f :add :value 1}{:process 0 :type :ok :f :add :value 1}{:process 0 :type :invoke :f :read :value nil}{:process 0 :type :ok :f :read :value #{1}}',
    args: ['--model', 'set'],
    code: 0,
  },
  'the same set by its checker, lost': {
    file: '{:process 0 :type :invoke :f :add :value 1}{:process 0 :type :ok :f :add :value 1}{:process 0 :type :invoke :f :read :value nil}{:process 0 :type :ok :f :read :value #{}}',
    args: ['--checkers', 'set-full'],
    code: 1,
    says: /lost-element/,
  },
  'a write cycle': { file: CYCLE, args: ['--checkers', 'list-append'], code: 1, says: /G0/ },
  'a write cycle, which every level forbids': {
    file: CYCLE,
    args: ['--checkers', 'list-append', '--consistency-model', 'monotonic-atomic-view'],
    code: 1,
  },
  'integers beyond 2^53': { file: BIG_READ(0n), args: ['--model', 'register'], code: 0 },
  'integers beyond 2^53, off by one': { file: BIG_READ(1n), args: ['--model', 'register'], code: 1 },
  'deep lists': {
    file: DEEP('[', ']'),
    args: ['--model', 'register'],
    code: 64,
    says: /'h', line 1: nested more than 64 levels deep/,
  },
  'deep objects': {
    file: DEEP('{"a":', '}').replace(/:\}/, ':1}'),
    args: ['--model', 'register'],
    code: 64,
    says: /line 1: nested more than 64/,
  },
  'deep EDN': {
    file: `{:process 0 :type :invoke :f :write :value ${'#{'.repeat(50_000)}`,
    args: ['--model', 'register'],
    code: 64,
    says: /line 1: nested more than 64/,
  },
  'many processes': { file: `[${MANY(59_999)}]`, args: ['--model', 'register'], code: 0 },
  'many processes, and a value from nowhere': { file: MANY(60_000), args: ['--model', 'register'], code: 1 },
  'keys named like properties': {
    file: PROTO('1'),
    args: ['--model', 'register'],
    code: 0,
    says: /keys checked separately/,
  },
  'keys named like properties, a stale read': { file: PROTO('2'), args: ['--model', 'register'], code: 1 },
  'a field named __proto__': {
    file: GOOD.replaceAll('"index"', '"__proto__":{"type":"fail"},"index"'),
    args: ['--model', 'register'],
    code: 0,
  },
  'bytes that are no UTF-8': {
    file: Buffer.concat([
      Buffer.from(GOOD),
      Buffer.from('{"process":2,"type":"invoke","f":"write","value":"'),
      Buffer.from([0xff, 0xfe]),
      Buffer.from('"}\n'),
    ]),
    args: ['--model', 'register'],
    code: 64,
    says: /line 5: not UTF-8/,
  },
  'zero bytes': { file: Buffer.alloc(1000), args: ['--model', 'register'], code: 64, says: /not a text file/ },
  'acknowledged records that nobody read': {
    file: UNREAD,
    args: [],
    code: 2,
    says: /^unknown: 3 operations, guarantees required: [^\n]*no-loss[^\n]*\n {2}unknown: The checker cannot rule out the loss of 2 acknowledged records/,
  },
  'the same, where the last polls have read everything': {
    file: UNREAD,
    args: ['--drained'],
    code: 1,
    says: /^invalid: 3 operations[\s\S]* 2 unseen/,
  },
  'the same, where records may be lost': { file: UNREAD, args: ['--acks', '1'], code: 0 },
  'a register without its model': {
    file: GOOD,
    args: [],
    code: 2,
    says: /unknown: Nothing was checked: kafka-log knows none of the completed operations \(write, read\)/,
  },
  'operations that all failed': {
    file: jsonl([0, 'invoke', 'write', 1], [0, 'fail', 'write', 1]),
    args: ['--model', 'register'],
    code: 2,
    says: /unknown: .* \[nothing-checked\]$/m,
  },
  'a value that nobody wrote, after one that was': {
    file: jsonl(
      ...did(0, 'txn', [['w', 'x', 1]], [['w', 'x', 1]]),
      ...did(0, 'txn', [['r', 'x', null]], [['r', 'x', 777]]),
    ),
    args: ['--checkers', 'rw-register'],
    code: 1,
    says: /garbage-read: x = 777 was read, but no transaction wrote it/,
  },
  'a bank with its total': {
    file: jsonl(...did(0, 'read', null, { a: 40, b: 60 })),
    args: ['--checkers', 'bank', '--total', '100'],
    code: 0,
  },
  'an offset that is none': {
    file: UNREAD.replace('[1,2]', '[1.5,2]'),
    args: [],
    code: 64,
    says: /operation 3: 1\.5 is no offset of x-0/,
  },
  'an empty file': { file: '', args: ['--model', 'register'], code: 2, says: /no operations of clients/ },
  'an empty vector': { file: '[]', args: ['--checkers', 'bank'], code: 2 },
  'a file cut off in the middle of a line': {
    file: STALE.slice(0, -20),
    args: ['--model', 'register'],
    code: 2,
    says: /^unknown: 3 operations[^\n]*\n {2}note: Line 6 holds only the beginning of an operation, as in a file that is still/,
  },
  'a file cut off between two lines': {
    file: GOOD.slice(0, GOOD.lastIndexOf('{')),
    args: ['--model', 'register'],
    code: 2,
    says: /No read succeeded/,
  },
  'a file cut off before the result of its second read': {
    file: GOOD + OPEN_READ,
    args: ['--model', 'register'],
    code: 2,
    says: /ends before process 1 completes its read \(index 4\)[^]*incomplete-history/,
  },
  'an open invocation in a whole list': { file: `[${GOOD}${OPEN_READ}]`, args: ['--model', 'register'], code: 0 },
  'a violation before an open invocation': {
    file: STALE + OPEN_READ,
    args: ['--model', 'register'],
    code: 1,
  },
  'an open invocation that the checker ignores': {
    file: jsonl(
      ...did(0, 'send', [['send', 'a-0', 1]], [['send', 'a-0', [0, 1]]]),
      ...did(1, 'poll', [['poll']], [['poll', { 'a-0': [[0, 1]] }]]),
      [2, 'invoke', 'debug-topic-partitions', null],
    ),
    args: ['--drained'],
    code: 0,
  },
  'EDN cut off': {
    file: KNOSSOS.replace('READ', '4').slice(0, -5),
    args: ['--model', 'cas-register'],
    code: 2,
    says: /note: Line 7 holds only the beginning[^]*The file is cut off[^]*incomplete-history/,
  },
  ...Object.fromEntries(
    ['0 :o', '0 :ok ', '0 :ok :re', '0 :ok :read '].map(end => [
      `a log cut off after '${end}'`,
      {
        file: `0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read 1\n0 :invoke :read nil\n${end}`,
        args: ['--model', 'register'],
        code: 2,
        says: /note: The last line holds only the beginning[^]*The file is cut off/,
      },
    ]),
  ),
  'an operation that the model does not know': {
    file: jsonl(...did(0, 'frobnicate', 1, 1)),
    args: ['--model', 'register'],
    code: 64,
    says: /frobnicate/,
  },
  'a history of transactions without invocations, as a list': {
    file: `[
      {"type": "ok", "process": 0, "value": [["append", "x", 1], ["r", "y", [1]]]},
      {"type": "ok", "process": 1, "value": [["append", "x", 2], ["append", "y", 1]]},
      {"type": "ok", "process": 2, "value": [["r", "x", [1, 2]]]}
    ]`,
    args: ['--checkers', 'list-append'],
    code: 1,
    says: /^invalid: 3 operations[\s\S]*1 G1c/,
  },
  'the order that explains a valid history': {
    file: jsonl(
      [1, 'invoke', 'write', 5],
      [1, 'info', 'write', 5],
      ...did(0, 'read', null, 0),
      ...did(0, 'read', null, 5),
    ),
    args: ['--model', 'register', '--initial', '0', '--explain'],
    code: 0,
    says: /An order that explains every response:\n {2}1\. at the start: write 0\n {2}2\. process 0: read -> 0[^\n]*\n {2}3\. process 1: write 5 \(outcome unknown\)/,
  },
  'the order of a short history with an unknown outcome, unasked': {
    file: jsonl([1, 'invoke', 'write', 5], [1, 'info', 'write', 5], ...did(0, 'read', null, 5)),
    args: ['--model', 'register'],
    code: 0,
    says: /An order that explains every response:\n {2}1\. process 1: write 5 \(outcome unknown\)/,
  },
  'the write that replaced a stale value, which returns only later': {
    file: jsonl(
      ...did(0, 'write', 10, 10),
      [1, 'invoke', 'write', 20],
      ...did(2, 'read', null, 20),
      [1, 'ok', 'write', 20],
      ...did(3, 'read', null, 10),
    ),
    args: ['--model', 'register'],
    code: 1,
    says: /2\. Process 1: write 20\./,
  },
  'the serial order of transactions': {
    file: CYCLE.replace('[2 1]', '[1 2]'),
    args: ['--checkers', 'list-append', '--explain'],
    code: 0,
    says: /An order that explains every response:\n {2}1\. \[\["append","~:x",1\]/,
  },
  "names of Elle's": {
    file: jsonl(
      ...did(
        0,
        'txn',
        [
          ['append', 'x', 1],
          ['append', 'y', 1],
        ],
        [
          ['append', 'x', 1],
          ['append', 'y', 1],
        ],
      ),
      ...did(
        1,
        'txn',
        [
          ['r', 'x', null],
          ['r', 'y', null],
        ],
        [
          ['r', 'x', [1]],
          ['r', 'y', []],
        ],
      ),
    ),
    args: ['--checkers', 'list-append'],
    code: 1,
    says: /1 G-single, in Elle G-single-item/,
  },
  'a value for a model that is not named': { file: GOOD, args: ['--initial', '0'], code: 64, says: /needs a model/ },
  'an unknown model': { file: GOOD, args: ['--model', 'regster'], code: 64, says: /did you mean 'register'\?/ },
  'a checker that needs a model': { file: GOOD, args: ['--checkers', 'linearizable'], code: 64, says: /needs a model/ },
  'an unknown checker': { file: GOOD, args: ['--checkers', 'bnak'], code: 64, says: /did you mean 'bank'\?/ },
}

describe('trial check', () => {
  const names = Object.keys(CASES)
  let outcomes: readonly Outcome[] = []
  beforeAll(async () => {
    const lines = names.map(name => {
      const cwd = emptyFolder()
      writeFileSync(join(cwd, 'h'), CASES[name]!.file)
      return { cwd, args: ['check', 'h', ...CASES[name]!.args] }
    })
    // Run two halves in parallel, so that a slow start delays only half of the commands.
    const half = Math.ceil(lines.length / 2)
    outcomes = (await Promise.all([trials(lines.slice(0, half)), trials(lines.slice(half))])).flat()
  })

  it.each(names.map((name, index) => [name, index] as const))('%s', (name, index) => {
    const { code, says } = CASES[name]!
    const outcome = outcomes[index]!
    expect({ code: outcome.code, text: `${outcome.stdout}${outcome.stderr}` }).toEqual({
      code,
      text: says === undefined ? expect.any(String) : expect.stringMatching(says),
    })
    expect(outcome.stderr).not.toMatch(/internal error|\n\s+at /)
    if (code !== 64) expect(outcome.stdout).toMatch(/^(valid|invalid|unknown): \d+ operations?\b/)
  })
})
