/** Tests `trial check --input --output`. kcat 1.7.1 and Kafka 4.3.1's console consumer took `dumps/` from `trial serve`. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { afterAll, describe, expect, it } from 'vitest'
import type { CheckHistoryOptions } from '../../../checkers/recorded/check-options.ts'
import { settingsOf } from '../../../checkers/recorded/check-settings.ts'
import { checkDumps } from '../../../src/cli/check/check-dumps.ts'
import { LONG } from '../../long.ts'
import { emptyFolder, inShell, removeFolders, trial } from '../run-cli.ts'

afterAll(removeFolders)

const DUMPS = fileURLToPath(new URL('../dumps', import.meta.url))
const real = (name: string): string => readFileSync(join(DUMPS, name), 'utf8')
type Options = CheckHistoryOptions & { readonly id?: string; readonly outputId?: string }

function check(input: string | Buffer, output: string | Buffer, options: Options = {}) {
  const { id = 'value.id', outputId = id } = options
  const folder = emptyFolder()
  const files = { input: { path: join(folder, 'in'), id }, output: { path: join(folder, 'out'), id: outputId } }
  writeFileSync(files.input.path, input)
  writeFileSync(files.output.path, output)
  const request = { ...settingsOf(options), path: files.input.path, format: undefined, page: false }
  const { verdict, dumps, results } = checkDumps(request, files, () => {})
  const { counts, findings, reason } = results[0]!
  return { verdict, ...dumps, counts, findings, reason }
}

/** Each word is a partition, and each of its letters the id of a record. */
const kcat = (topic: string, words: string): string =>
  words
    .split(' ')
    .flatMap((ids, partition) =>
      [...ids].map((id, offset) => `${JSON.stringify({ topic, partition, offset, payload: `{"id":"${id}"}` })}\n`),
    )
    .join('')

describe.each(['kcat-%.jsonl', 'console-%.txt'])('the real dumps %s', name => {
  const of = (topic: string): string => real(name.replace('%', topic))
  const options = { outputId: 'value.orderId' }

  it('are valid for a correct pipeline', () => {
    const expected = { verdict: 'valid', input: { records: 8, tombstones: 1 }, output: { records: 8 } }
    expect(check(of('orders'), of('invoices'), options)).toMatchObject(expected)
  })

  it.each<[string, (text: string) => string | Buffer]>([
    ['as they are', text => text],
    ['from PowerShell', text => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')],
    ['with spaces and carriage returns', text => text.replaceAll('\n', '  \r')],
    ['in gzip', text => gzipSync(text)],
    ['reversed, without a last line break', text => text.trimEnd().split('\n').reverse().join('\n')],
    ['with messages', text => `% Reached end of topic a [0] at offset 4\n${text}Processed a total of 9 messages\n`],
  ])('show a loss and a duplicate among ids above 2^53, %s', (_, change) => {
    expect(check(change(of('orders')), of('faulty'), options).findings).toMatchObject([
      { anomaly: 'missing-output', evidence: { id: '9007199254740992', inputRecords: [{ partition: 0, offset: 1 }] } },
      { anomaly: 'duplicate-output', evidence: { outputRecords: [2, 3].map(offset => ({ partition: 1, offset })) } },
    ])
  })

  it('may have line breaks in values', () => {
    expect(check(of('pretty'), '{"id":1}\n{\n"id":"2"\n}\n').verdict).toBe('valid')
  })

  it('may have ids in keys and headers', () => {
    const lostTombstone = [{ anomaly: 'missing-output', offset: 4 }]
    expect(check(of('orders'), of('invoices'), { id: 'key', drained: true }).findings).toMatchObject(lostTombstone)
    const traces = '{"id":"t0"}\n{"id":"t1"}\n'.repeat(4)
    expect(check(of('orders'), traces, { id: 'headers.trace', outputId: 'value.id' }).counts).toEqual({})
  })

  it('are refused if the last line is cut off', () => {
    expect(() => check(of('orders'), of('invoices').slice(0, -9), { id: 'key' })).toThrow(/line 8 /)
  })
})

describe('the verdict on two dumps', () => {
  it.each<[string, string, Options, string, Record<string, number>, number]>([
    ['abc', 'a', {}, 'unknown', {}, 2],
    ['abc', 'a', { drained: true }, 'invalid', { 'missing-output': 2 }, 0],
    ['abc de', 'b d', {}, 'invalid', { 'missing-output': 1 }, 2],
    ['ab', 'abx', {}, 'invalid', { 'unexpected-output': 1 }, 0],
    ['aba', 'aab', {}, 'valid', {}, 0],
    ['aba', 'aaab', {}, 'invalid', { 'duplicate-output': 1 }, 0],
    ['aab', 'ab', {}, 'invalid', { 'missing-output': 1 }, 0],
    ['bca a', 'a', {}, 'unknown', {}, 3],
    ['aba', 'aa', {}, 'invalid', { 'missing-output': 1 }, 0],
    ['aba', 'aa', { semantics: 'at-least-once' }, 'unknown', {}, 1],
    ['ab', 'aab', { semantics: 'at-least-once' }, 'valid', { 'duplicate-output': 1 }, 0],
    ['a', '', { semantics: 'at-most-once', drained: true }, 'unknown', { 'missing-output': 1 }, 0],
    ['a', '', { drained: true }, 'invalid', { 'missing-output': 1 }, 0],
    ['', '', { drained: true }, 'unknown', {}, 0],
    ['', 'a', {}, 'unknown', {}, 0],
  ])('%j to %j with %j is %s', (input, output, options, verdict, counts, inFlight) => {
    const result = check(kcat('in', input), kcat('out', output), options)
    expect([result.verdict, result.counts, result.inFlight]).toEqual([verdict, counts, inFlight])
  })

  it('counts all findings of long dumps', () => {
    const { counts, findings } = check(kcat('in', 'a'.repeat(1200)), kcat('out', 'a'), { drained: true })
    expect([counts, findings.length]).toEqual([{ 'missing-output': 1199 }, 8])
  })

  it('is unknown for one topic that was dumped twice, and for a loss without partitions', () => {
    expect(check(kcat('in', 'ab'), kcat('in', 'ab')).verdict).toBe('unknown')
    expect(check('{"id":1}\n{"id":2}\n', '{"id":2}\n').verdict).toBe('unknown')
  })

  it('counts an offset once in each topic', () => {
    expect(check(kcat('in', 'ab'), kcat('out', 'ab').repeat(2)).verdict).toBe('valid')
    expect(check(kcat('in', 'a'), kcat('out', 'a') + kcat('dead', 'a')).verdict).toBe('invalid')
  })

  it('tells apart ids that differ only in a byte, a late digit or a late character', () => {
    const binary = (byte: string): Buffer => Buffer.from(`{"id":"${byte}"}\n`, 'latin1')
    expect(check(binary('\xff'), binary('\xfe')).verdict).toBe('invalid')
    const a = '9007199254740992'
    const b = '9007199254740993'
    expect(check(`{"n":${a},"id":${b}}\n`, `{"id":${a}}\n`).verdict).toBe('invalid')
    expect(check(`{"id":{"n":${a}}}\n`, `{"id":{"n":${b}}}\n`).verdict).toBe('invalid')
    expect(check(`{"id":"${'x'.repeat(99)}a"}\n`, `{"id":"${'x'.repeat(99)}b"}\n`).verdict).toBe('invalid')
  })

  it.each([
    ['{"id":1}\n{"id":null}\n', /line 2 /],
    [`${kcat('in', 'a')}% ERROR: Broker transport failure\n`, /line 2 /],
    ['Partition:0\tOffset:0\t{"id":1}\nWARN lost the connection\n', /line 2 /],
    ['Partition:0\tOffset:0\t{"id":1}\n'.repeat(2), /lines 1 and 2 /],
    [kcat('in', 'a') + kcat('in', 'b'), /lines 1 and 2 /],
    ['{"id":1}\nProcessed a total of 2 messages\n', /counted 2/],
  ])('is refused for %j', (input, message) => {
    expect(() => check(input, '')).toThrow(message)
  })
})

describe('the id of a record', () => {
  const printed = (rest: string): string => `Partition:0\tOffset:0\t${rest}\n`

  it.each([
    ['key', 'NO_HEADERS\ta\t1\tx'],
    ['key', '\0\0\t\x01\tx'],
    ['key', 'NO_HEADERS\ta\t\t{"id":1}'],
    ['headers.h', 'h:a\t1\tk\tx'],
  ])('is refused if a tab may cut off the %s in %j', (id, rest) => {
    expect(() => check(printed(rest), printed(rest), { id })).toThrow(/line 1 .* tab/)
  })

  it.each([
    ['key', 'NO_HEADERS\ta\t{\t"id":1}'],
    ['value', 'NO_HEADERS\tnull\t1\tx'],
    ['value.length', 'NO_HEADERS\ta\t{"length":1}'],
    ['value.0', 'NO_HEADERS\ta\t[1]'],
  ])('is the %s in %j', (id, rest) => {
    expect(check(printed(rest), printed(rest), { id }).verdict).toBe('valid')
  })

  it('is not the length of an array', () => {
    expect(() => check(printed('[1]'), printed('[2]'), { id: 'value.length' })).toThrow(/no value.length/)
  })
})

/** A line for each character of `ids`, which replaces `%`. The number of the line replaces `@`. */
const lines = (format: string, ids = '123'): string =>
  [...ids].map((id, at) => `${format.replaceAll('%', id).replaceAll('@', String(at))}\n`).join('')

describe('columns that were guessed', () => {
  it.each([
    ['key', 'Partition:0\tOffset:@\ttype:Order\t{"id":%}', '133', 'print.key=true'],
    ['key', 'Partition:0\tOffset:@\ttrace:%\t{"id":1}', '456', 'print.key=true'],
    ['key', 'Partition:0;Offset:@;type:Order;{"id":%}', '133', '";"'],
    ['key', '0|%|k@|{"id":1}', '456', '"|"'],
    ['value', 'Offset:%,text @', '456', 'key.separator'],
  ])('make the verdict on the %s of %j unknown', (id, format, outputs, named) => {
    const result = check(lines(format), lines(format, outputs), { id, drained: true })
    expect(result).toMatchObject({ verdict: 'unknown', findings: [], reason: expect.stringContaining(named) })
  })

  it.each([
    ['key', 'order:%\t{}', '133', 'invalid'],
    ['key', 'order:%\t{}', '', 'invalid'],
    ['key', 'k%\t{}', '456', 'invalid'],
    ['key', 'type:Order\torder:%\t{}', '456', 'invalid'],
    ['key', 'NO_HEADERS\torder:1\t{"id":%}', '123', 'valid'],
    ['value.id', 'type:Order\t{"id":%}', '456', 'invalid'],
    ['key', 'Partition:0,Offset:@,k%,{}', '321', 'valid'],
    ['key', 'Partition:0:Offset:@:k%:{}', '321', 'valid'],
    ['key', 'Partition:0||Offset:@||k%||{}', '321', 'valid'],
    ['key', 'Partition:0::Offset:@::k%::{}', '321', 'valid'],
    ['key', 'Partition:0-|-Offset:@-|-k%-|-{}', '321', 'valid'],
    ['key', 'Partition:0||Offset:@||k%||{}', '133', 'invalid'],
    ['key', 'Partition:0,Offset:@,k%,{}', '133', 'invalid'],
  ])('leave the verdict on the %s of %j with the outputs %j %s', (id, format, outputs, verdict) => {
    expect(check(lines(format), lines(format, outputs), { id, drained: true }).verdict).toBe(verdict)
  })
})

describe('inputs that share an id', () => {
  const verdictOf = (id: string, input: string, output: string, options: Options = {}) =>
    check(input, output, { id, drained: true, ...options }).verdict

  it.each([
    ['value', 'Partition:0\tOffset:@\torder%\tPAID'],
    ['value', 'Partition:0\tOffset:@\torder:%\teu\tPAID'],
    ['headers.id', 'Partition:0\tOffset:@\tid:eu,order:%\tk\t{}'],
    ['key', 'Partition:0\tOffset:@\tsrc:eu\tk%'],
    ['key', 'NULL-eu\t{"id":%}'],
    ['key', 'eu\t{"id":900719925474099200%}'],
    ['key', '{"topic":"t","partition":0,"offset":@,"key":"eu","payload":"%"}'],
  ])('and differ need their copies in the output: the %s of %j', (id, format) => {
    const other = lines(format.replace('@', '9').replace('eu', 'us').replace('PAID', 'NEW'), '9')
    const [input, faulty, copied] = ['123', '133', '213'].map(ids => lines(format, ids) + other)
    expect([verdictOf(id, input!, faulty!), verdictOf(id, input!, copied!)]).toEqual(['unknown', 'valid'])
  })

  it.each<[string, string, Options, string]>([
    ['112', '122', {}, 'unknown'],
    ['12', '34', {}, 'unknown'],
    ['12', '1', {}, 'invalid'],
    ['11', '34', {}, 'valid'],
    ['12', '122', { semantics: 'at-least-once' }, 'valid'],
    ['12', '222', { semantics: 'at-least-once' }, 'unknown'],
  ])('with the values %s and the outputs %s are, with %j, %s', (input, output, options, verdict) => {
    const format = 'CreateTime:@\tPartition:0\tOffset:@\ttrace:@\tk\t{"n":%}'
    expect(verdictOf('key', lines(format, input), lines(format, output), options)).toBe(verdict)
  })

  it('may differ in the bytes that a tool has replaced', () => {
    const dump = (topic: string) => lines(`{"topic":"${topic}","key":"\\ufffd","value":"x","partition":0,"offset":@}`)
    expect(verdictOf('key', dump('in'), dump('out'))).toBe('unknown')
  })
})

describe('a separator that is not read', () => {
  it('gives no false alarm between headers', () => {
    const dump = (topic: string) => lines(`Partition:0\tOffset:@\tid:%;src:${topic}\tk\t{}`)
    const expected = { verdict: 'unknown', reason: expect.stringContaining('headers.separator') }
    expect(check(dump('in'), dump('out'), { id: 'headers.id', drained: true })).toMatchObject(expected)
  })

  it.each(['key', 'value.id', 'headers.id'])('is named if the %s is not found', id => {
    const error = expect.objectContaining({ hint: expect.stringContaining('" | "') })
    expect(() => check(lines('Partition:0 | Offset:@ | k% | {"id":%}'), '', { id })).toThrow(error)
  })
})

describe('the output of ordinary tools', () => {
  const values = lines('{"id":%}')

  it.each(['property', 'consumer.config'])('may say that --%s is deprecated', option => {
    const warning = `Option --${option} is deprecated and will be removed in a future version. Use --other instead.\n`
    expect(check(warning + lines('Partition:0\tOffset:@\t{"id":%}'), values).verdict).toBe('valid')
  })

  it('may omit the value of a tombstone, as rpk does', () => {
    const record = { topic: 'in', key: 'k', timestamp: 1, partition: 0, offset: 0 }
    const dump = [record, { ...record, offset: 1, value: '{"id":1}' }].map(one => JSON.stringify(one, null, 2))
    expect(check(dump.join('\n'), '{"id":1}\n')).toMatchObject({ verdict: 'valid', input: { tombstones: 1 } })
  })

  it.each([2, 9, 10, 123, 200, 0xc3a4, 100_001])('may have JSON after the prefix of schema %i', schema => {
    const prefix = Buffer.alloc(5)
    prefix.writeInt32BE(schema, 1)
    const payload = `${prefix.toString('latin1')}{"n":9007199254740992,"id":9007199254740993}`
    for (const line of [JSON.stringify({ topic: 'in', partition: 0, offset: 0, payload }), `Offset:0\tk\t${payload}`])
      expect(check(Buffer.from(`${line}\n`, 'latin1'), '{"id":9007199254740993}\n').verdict).toBe('valid')
  })

  it.each([
    [String.raw`[{"Value":"{\"id\":%}","Offset":@}]`, 'value.Value.id'],
    ['{"before":{"id":null},"after":{"ID":%}}', 'value.after.ID'],
    ['{"id":%}\t{"total":1}', 'key.id'],
    ['Offset:@\t\0\0\0\0\x02\x06abc', 'schema registry'],
    ['0 @ k% {"id":%}', '-J'],
    ['Topic in [0] at offset @: key k%: {"id":%}', '-J'],
    ['in\t0\t@\tk%\t{"id":%}', '-J'],
    ['Key: k%\nValue: {"id":%}', '-J'],
    ['{"key":k%,"value":{"id":%}}', '-J'],
  ])('gets a hint for %j that names %s', (format, named) => {
    const error = expect.objectContaining({ hint: expect.stringContaining(named) })
    expect(() => check(lines(format), values)).toThrow(error)
  })
})

describe('the command', () => {
  const dumps = ['--input', 'kcat-orders.jsonl', '--output', 'kcat-faulty.jsonl']

  it('reports findings as JSON and HTML', LONG, async () => {
    const page = join(emptyFolder(), 'page.html')
    const { code, stdout } = await trial(DUMPS, 'check', ...dumps, '--id', 'key', '--reporter', `json,html=${page}`)
    expect([code, JSON.parse(stdout).results[0].findings[0].key]).toEqual([1, 'orders-0'])
    expect(readFileSync(page, 'utf8')).toContain('offset 1 of orders-0')
  })

  it('refuses wrong arguments', LONG, async () => {
    const twoFiles = await trial(DUMPS, 'check', 'a', 'b')
    expect([twoFiles.code, twoFiles.stderr.includes('--input a --output b --id')]).toEqual([64, true])
    const same = ['--input', 'kcat-orders.jsonl', '--output', './kcat-orders.jsonl', '--id', 'key']
    for (const args of [dumps, [...dumps, '--id', 'id'], same])
      expect((await trial(DUMPS, 'check', ...args)).code).toBe(64)
  })
})

describe('inputs that share an id, in a file or a pipe', () => {
  const records = (topic: string, ...amounts: number[]): string =>
    amounts
      .map((amount, offset) => `${JSON.stringify({ topic, partition: 0, offset, payload: { id: 'a', amount } })}\n`)
      .join('')

  it.each(['--input in', '--input - < in'])('are told apart by their content, with %s', LONG, async input => {
    const cwd = emptyFolder()
    const codeOf = async (inputs: number[], outputs: number[]) => {
      writeFileSync(join(cwd, 'in'), records('orders', ...inputs))
      writeFileSync(join(cwd, 'out'), records('invoices', ...outputs))
      return (await inShell(cwd, `trial check ${input} --output out --id value.id`)).code
    }
    expect([await codeOf([1, 1], [3, 4]), await codeOf([1, 2], [1, 1]), await codeOf([1, 2], [2, 1])]).toEqual([
      0, 2, 0,
    ])
  })
})
