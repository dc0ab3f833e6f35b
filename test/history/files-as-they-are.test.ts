/**
 * Tests histories as people bring them: other encodings, packed, lists, logs, files that are still being written, clocks
 * that differ, and fields that a recorder left out. Each is read as it is meant, or refused with its cause.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, describe, expect, it } from 'vitest'
import { TrialError } from '../../src/base/trial-error.ts'
import { textSource } from '../../src/history/byte-source.ts'
import { withHistoryFile } from '../../src/history/history-file.ts'
import { HistoryReader, parseHistory, type ReadOptions } from '../../src/history/history-reader.ts'
import type { History } from '../../src/history/operation.ts'
import { trialError } from '../trial-error.ts'

const folder = mkdtempSync(join(tmpdir(), 'trial-history-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const OPERATIONS: History = [
  { index: 0, time: 10, process: 0, type: 'invoke', f: 'write', value: 'é' },
  { index: 1, time: 20, process: 1, type: 'invoke', f: 'read', value: null },
  { index: 2, time: 30, process: 0, type: 'ok', f: 'write', value: 'é' },
  { index: 3, time: 40, process: 1, type: 'ok', f: 'read', value: ['é', { deep: [1, [2]] }] },
]
const LINES = OPERATIONS.map(operation => JSON.stringify(operation))
const TEXT = `${LINES.join('\n')}\n`

interface Read {
  readonly history: History
  readonly notes: readonly string[]
}

function read(text: string | Uint8Array, options: ReadOptions = {}): Read {
  const reader = new HistoryReader(textSource(text), options)
  return { history: reader.all(), notes: reader.notes }
}

/** The error with its hint. */
function refusal(text: string | Uint8Array): string {
  try {
    parseHistory(text)
  } catch (error) {
    expect(error).toBeInstanceOf(TrialError)
    return `${(error as TrialError).message} ${(error as TrialError).hint ?? ''}`
  }
  return 'accepted'
}

const utf16be = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16()

describe('one history', () => {
  it.each<[string, string | Uint8Array]>([
    ['a list', `[${LINES.join(',')}]`],
    ['a pretty-printed list', JSON.stringify(OPERATIONS, undefined, 2)],
    [
      'a pretty-printed list with tabs and carriage returns',
      JSON.stringify(OPERATIONS, undefined, '\t').replaceAll('\n', '\r\n'),
    ],
    ['pretty-printed objects, one after another', OPERATIONS.map(one => JSON.stringify(one, undefined, 2)).join('\n')],
    ['types as Java prints an enum', TEXT.replaceAll('invoke', 'INVOKE').replaceAll('"ok"', '"OK"')],
    ['lines that end with commas', LINES.join(',\n')],
    ['UTF-16 with its mark, as PowerShell writes', Buffer.from(`\uFEFF${TEXT}`.replaceAll('\n', '\r\n'), 'utf16le')],
    ['UTF-16, big-endian', utf16be(`\uFEFF${TEXT}`)],
    ['gzip', gzipSync(TEXT)],
    ['gzip in two members', Buffer.concat([gzipSync(LINES[0]! + '\n'), gzipSync(LINES.slice(1).join('\n'))])],
    ['a list in UTF-16 in gzip', gzipSync(Buffer.from(`\uFEFF[${LINES.join(',')}]`, 'utf16le'))],
  ])('is read from %s', (_, text) => {
    for (const chunk of [3, 100, 1 << 18]) expect(read(text, { chunk })).toEqual({ history: OPERATIONS, notes: [] })
  })

  it.each([
    ['a zip archive', 'PK\u0003\u0004\u0014\u0000rest', /^this is not a text file: .* packed file does\. Unpack it/],
    ['UTF-16 without a mark', Buffer.from(TEXT, 'utf16le'), /UTF-16 without a byte order mark.*save it as UTF-8/],
    ['joined files of JSON', `${LINES[0]}\n\uFEFF${LINES[1]}\n`, /^line 2: a byte order mark/],
    ['joined lists', `[${LINES[0]}]\n\uFEFF[${LINES[1]}]\n`, /^line 2: a byte order mark/],
    [
      'joined files of EDN',
      '{:process 0, :type :invoke, :f :read}\n\uFEFF{:process 0}\n',
      /^line 2: a byte order mark/,
    ],
    ['joined logs', '0\t:invoke\t:read\tnil\n\uFEFF0\t:ok\t:read\t1\n', /^line 2: a byte order mark/],
    ['UTF-16 that is damaged', Buffer.from(`\uFEFF${TEXT}\uD800x`, 'utf16le'), /^this is not UTF-16 text/],
    ['gzip that is cut off', gzipSync(TEXT.repeat(9)).subarray(0, 90), /gzip file is incomplete or damaged.*gzip -dc/],
    ['operations in a field', `{"seed": 1, "history": [${LINES[0]}]}`, /a list 'history'\. .*jq '\.history'/],
    ['a list and something after it', `[${LINES[0]}]\n${LINES[1]}`, /^line 2: '\{"index":1.* follows the end/],
    [
      'a number of 30 000 digits',
      TEXT.replace('"é"', '7'.repeat(30_000)),
      /^line 1: a number of more than 10000 digits/,
    ],
    [
      'the same in EDN',
      `{:process 0, :type :invoke, :f :write, :value ${'7'.repeat(30_000)}}`,
      /more than 10000 digits/,
    ],
    [
      'a client with a name',
      TEXT.replace('"process":0', '"process":"a"'),
      /process is neither an integer nor "nemesis"/,
    ],
  ] as const)('is not read from %s', (_, text, cause) => {
    expect(refusal(typeof text === 'string' ? text : Uint8Array.from(text))).toMatch(cause)
  })
})

describe('a file that is still being written', () => {
  it('is read up to its last whole operation', () => {
    for (const end of [1, 9, 30, 60]) {
      const { history, notes } = read(TEXT.slice(0, -1 - end))
      expect(history).toEqual(OPERATIONS.slice(0, 3))
      expect(notes).toEqual([expect.stringMatching(/^Line 4 holds only the beginning of an operation/)])
    }
    expect(read(`[${LINES.join(',\n')}`)).toEqual({
      history: OPERATIONS,
      notes: [expect.stringMatching(/^The closing ']' is missing/)],
    })
  })

  it('is refused when the unfinished operation swallows others', () => {
    const open = LINES.map((line, at) => (at === 1 ? line.replace('null', '[1') : line))
    expect(refusal(`[${open.join(',')}]`)).toMatch(/not JSON/)
    expect(refusal(open.join('\n'))).toMatch(/^line 2: not JSON/)
  })
})

describe('clocks', () => {
  const at = (...times: readonly number[]): string =>
    times.map((time, process) => `{"time":${time},"process":${process},"type":"invoke","f":"read"}\n`).join('')

  it('may go back by a few milliseconds, which is noted', () => {
    const { history, notes } = read(at(0, 5_000_000, 4_100_000, 4_200_000, 9_000_000, 8_999_999))
    expect(history).toHaveLength(6)
    expect(notes).toEqual([
      "Times go back by up to 900000 (nanoseconds in Jepsen's files), first in line 3: the order of the lines counts.",
    ])
  })

  it('that go back further mean that the lines are in a wrong order', () => {
    expect(refusal(at(0, 50_000_000, 39_999_999, 90_000_000))).toMatch(/^line 3: time goes backwards/)
    // One client after another, in milliseconds.
    expect(refusal(at(0, 40, 90, 5, 60, 80))).toMatch(/^line 4: time goes backwards, from 90 to 5.*--any-times/)
    expect(read(at(0, 40, 90, 5), { times: 'any' })).toMatchObject({ notes: [] })
  })
})

describe('what a recorder left out', () => {
  it('f of a completion is that of its invocation, and a list of micro-operations is a txn', () => {
    const text = `{"process":0,"type":"invoke","f":"read"}
{"process":1,"type":"invoke","value":[["append","x",1]]}
{"process":0,"type":"ok","value":3}
{"process":1,"type":"ok","value":[["append","x",1]]}`
    expect(read(text).history.map(({ f }) => f)).toEqual(['read', 'txn', 'read', 'txn'])
    expect(refusal('{"process":0,"type":"invoke","value":1}')).toMatch(/^line 1: f is missing\. It tells/)
  })

  it('without process there is one client', () => {
    const text = `{:type :invoke, :f :write, :value 1} {:type :info, :f :write, :value 1}
{:type :invoke, :f :read, :value nil} {:type :ok, :f :read, :value 1}`
    expect(read(text).history.map(({ process }) => process)).toEqual([0, 0, 1, 1])
    expect(refusal('{:type :invoke, :f :read}\n{:type :invoke, :f :read}')).toMatch(/^line 2: process is missing/)
    expect(refusal('{:process 1 :type :invoke, :f :read}\n{:type :ok, :f :read}')).toMatch(
      /^line 2: process is missing/,
    )
  })

  it('without invocations a transaction may have begun as early as its process allowed', () => {
    const text = `{:process 0, :type :ok, :value [[:append :x 1] [:r :y [1]]]}
{:process 0, :type :ok, :value [[:r :x [1 2]]]}
{:process 1, :type :ok, :value [[:append :x 2]]}`
    const { history, notes } = read(text)
    expect(history.map(({ index, process, type }) => `${process} ${type} ${index}`)).toEqual([
      '0 invoke 0',
      '1 invoke 2',
      '0 ok 0',
      '0 invoke 1',
      '0 ok 1',
      '1 ok 2',
    ])
    expect(history[0]!.value).toEqual([
      ['append', '~:x', 1],
      ['r', '~:y', null],
    ])
    expect(notes).toEqual([expect.stringMatching(/^No invocation was recorded/)])
    expect(read(text, { invocations: 'as-recorded' }).history).toHaveLength(3)
    // A model needs to know when an operation began; a history may also lack its beginning.
    expect(refusal('{:process 0, :type :ok, :f :read, :value 1}')).toMatch(/completes read that it never invoked/)
    expect(refusal(`${text}\n{:process 0, :type :invoke, :f :txn, :value []}`)).toMatch(/^line 1: .*never invoked/)
  })
})

describe("Jepsen's log", () => {
  const OPERATION = [
    { process: 0, type: 'invoke', f: 'read', value: null },
    { process: 4, type: 'invoke', f: 'cas', value: [1, 2] },
    { process: 0, type: 'ok', f: 'read', value: 3 },
    { process: 4, type: 'info', f: 'cas', value: '~:timed-out' },
  ]

  it.each([
    ['INFO  jepsen.util - ', '\t'],
    ['INFO jepsen.util - ', ' '],
    ['2017-03-02 10:12:13,123{GMT}\tINFO\t[jepsen worker 3] jepsen.util: ', '\t'],
    ['', '\t'],
  ])('has operations after "%s"', (before, tab) => {
    const lines = ['0 :invoke :read nil', '4 :invoke :cas [1_2]', '0 :ok :read 3', '4 :info :cas :timed-out'].map(
      line => before + line.replaceAll(' ', tab).replace('_', ' '),
    )
    const text = [...lines.slice(0, 2), 'INFO jepsen.core - Relax! [3 nodes', ...lines.slice(2)].join('\n')
    for (const chunk of [5, 1_000]) {
      const { history, notes } = read(text, { chunk })
      expect(history).toMatchObject(OPERATION)
      expect(notes).toEqual(['Lines of the log without an operation: 1.'])
    }
  })

  it('keeps errors and what the nemesis did as text, and names the line of a mistake', () => {
    const text =
      '0\t:invoke\t:read\tnil\n:nemesis\t:info\t:start\tcut off #{n1]\n0\t:fail\t:read\tnil\tread: timed out\n'
    expect(read(text).history).toMatchObject([{}, { value: 'cut off #{n1]' }, { error: 'read: timed out' }])
    expect(refusal('0\t:invoke\t:read\tnil\nWARN x\n0\t:ok\t:read\t[1}\n')).toMatch(/^line 3: not EDN/)
  })
})

describe('a folder', () => {
  it("of Jepsen's store is its history", () => {
    const store = join(folder, 'store')
    const test = join(folder, 'store', 'latest')
    mkdirSync(test, { recursive: true })
    writeFileSync(join(test, 'history.jsonl'), TEXT)
    expect(withHistoryFile(test, {}, reader => reader.all())).toEqual(OPERATIONS)
    expect(() => withHistoryFile(store, {}, reader => reader.all())).toThrow(trialError('input', "store'", 'folder'))
    expect(() => withHistoryFile(folder, {}, reader => reader.all())).toThrow(TrialError)
  })
})
