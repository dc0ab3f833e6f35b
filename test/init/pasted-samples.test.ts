/** Tests samples in the forms in which people paste them, down to the bytes of the records that they give. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { firstSamples, givenRecords, givenRoutes } from '../../src/init/given/given-input.ts'
import { samplesCode } from '../../src/init/records/record-plan.ts'
import type { SamplesDefinition } from '../../src/service/definition/feeds/definition.ts'
import { parseSamples, scanSamples } from '../../src/formats/samples/read-samples.ts'
import { binaryError, readSampleText } from '../../src/formats/samples/sample-text.ts'
import { withSamples } from '../../src/service/definition/feeds/samples/sampled-input.ts'
import { librariesOf } from '../../src/service/hosting/registry/codec.ts'
import { jsonCodec } from '../../src/service/hosting/registry/json-schema.ts'
import { requestOf } from '../../src/service/hosting/requests/http-messages.ts'
import { bytesOf } from '../../workloads/user/input/stored-data.ts'
import { emptyFolder, removeFolders } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'

afterAll(removeFolders)

const ID = 1_000_042
const VALUES = [{ id: 1, lines: [{ note: '}"\\' }] }, { id: 2 }]
const [A, B] = VALUES.map(value => JSON.stringify(value))
const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

function fileWith(content: string | Uint8Array): string {
  const file = join(emptyFolder(), 'a.json')
  writeFileSync(file, content)
  return file
}

const read = (content: string | Uint8Array) => firstSamples(readSampleText(fileWith(content), 'a.json'), 'a.json')

function sentValue(content: string, options: Partial<SamplesDefinition> = {}): unknown {
  const feeds = [{ name: 'orders', samples: { file: fileWith(content), ids: ['value.id'], ...options } }]
  return (withSamples({ name: 'a', feeds }, '.').feeds![0]!.value as (id: number) => unknown)(ID)
}

it.each([
  ['jq', VALUES.map(value => JSON.stringify(value, null, '\t')).join('\r\n'), []],
  ['a chat', JSON.stringify(VALUES, null, '\u00a0'), []],
  ['colours', `\u001b[1;39m${A}\u001b[0m\n${B}`, []],
  ['one line', `${A}${B}`, []],
  ['part of a list', `${A},\n${B},`, []],
  ['a fenced list', `\`\`\`json\n[${A},\n${B}]\n\`\`\``, [1, 4]],
  ['kcat', `[ada@host ~]$ kcat -C\n${A}\n% Reached end of topic orders [0] at offset 1\n${B}`, [1, 3]],
  ['logs', `[2025-01-31 10:00:00,1] WARN {orders=UNKNOWN}\n${A}\n${B}\n^CProcessed a total of 2 messages`, [1, 4]],
  ['curl with its status', `$ curl x\n200\n${A}\n${B}\n200`, [1, 2, 5]],
  ['a producer', `$ echo '{"id":3}'\n>${A}\n>${B}\n// {"id":4}`, [1, 4]],
])('finds the samples in %s', (_, text, lines) => {
  const { samples, skipped } = read(text)
  expect([samples.map(({ value }) => value), skipped]).toEqual([VALUES, lines])
})

it.each([
  ['k1\t', 'k1', {}],
  ['null\t', null, {}],
  ['order-1:', 'order-1', {}],
  ['4711 | ', '4711', {}],
  ['{"id":2}\t', { id: 2 }, {}],
  ['CreateTime:17\tPartition:0\tOffset:3\ttype:placed,url:a:b\tk1\t', 'k1', { type: 'placed', url: 'a:b' }],
  ['Offset:3\tNO_HEADERS\t', undefined, {}],
])('takes key and headers from the columns %j', (columns, key, headers) => {
  expect(parseSamples(columns + B, 'a.json')).toEqual([{ number: 1, key, headers, value: { id: 2 } }])
})

it.each([`{"lines": [\n${A}\n`, `${A}\n]\n}`, `"lines": [\n${A}`, `[${A},${B}`, `${A}\nk1\t{"id":`])(
  'takes no part of damaged JSON for a sample: %j',
  text => expect(() => read(text)).toThrow(expect.objectContaining({ code: 'input' })),
)

it('tells binary values from text in another encoding', () => {
  const kcat = (payload: string) => JSON.stringify({ topic: 'a', partition: 0, offset: 1, payload })
  for (const text of [kcat('\0\0\0\0\x07\xceI'), kcat('\0\0\0\0\x07I'), '\0\0\0\0\x07I'])
    expect(() => read(Buffer.from(text, 'latin1'))).toThrow(binaryError('a.json').message)
  expect(() => read(Buffer.from(kcat('Köln'), 'latin1'))).toThrow('UTF-8')
})

it('sends the value of an envelope with further fields, unless the ids name fields of the whole', () => {
  const envelope = { topic: 'orders', offset: 1, timestampType: 'CREATE_TIME', value: { id: 1 } }
  expect(sentValue(JSON.stringify(envelope))).toEqual({ id: ID })
  expect(sentValue(JSON.stringify(envelope), { ids: ['value.value.id'] })).toEqual({ ...envelope, value: { id: ID } })
})

it('takes a key beside a JSON value for a record, unless the ids name fields of the whole', () => {
  const record = { key: 'k1', value: { id: 1 } }
  expect(read(JSON.stringify(record)).samples).toMatchObject([record])
  expect(read(JSON.stringify({ key: 'k1', value: '{"id":1}' })).samples).toMatchObject([record])
  expect(read(JSON.stringify([record, { key: 'k1', value: null }])).tombstones).toMatchObject([{ number: 2 }])
  expect(sentValue(JSON.stringify(record))).toEqual({ id: ID })
  expect(sentValue(JSON.stringify(record), { ids: ['value.value.id'] })).toEqual({ key: 'k1', value: { id: ID } })
  const setting = { key: 'retries', value: 3 }
  expect(read(JSON.stringify(setting)).samples).toMatchObject([{ value: setting }])
})

it.each([{}, { topic: 'news' }, { offset: 1 }])('keeps a request with `key`, `value` and %j whole', more => {
  const body = { key: 'a', value: { id: 1 }, ...more }
  const file = fileWith(JSON.stringify(body))
  const notes: string[] = []
  const [route] = givenRoutes(`POST /kv=${file}`, String, note => notes.push(note))
  expect([notes, samplesCode(route!.plans[0]!)]).toEqual([[], expect.stringContaining('value.value.id')])
  const sent = (ids: string[]) => {
    const requests = [{ method: 'POST', path: '/kv/{id}', samples: { file, ids } }]
    return (withSamples({ name: 'a', requests }, '.').requests![0]!.body as (id: number) => unknown)(ID)
  }
  expect([sent([]), sent(['value.value.id'])]).toEqual([body, { ...body, value: { id: ID } }])
})

it('tells a value with the field `value: null` from a tombstone in an envelope', () => {
  const empty = { id: 1, topic: 'x', key: 'k', value: null }
  expect(read(JSON.stringify(empty)).samples).toMatchObject([{ value: empty }])
  const both = JSON.stringify([empty, { ...empty, value: { order: 1 } }])
  expect(read(both).samples).toMatchObject([{ number: 2 }])
  expect(sentValue(both, { ids: ['value.order'] })).toEqual({ order: ID })
  expect(sentValue(both)).toEqual({ ...empty, id: ID })
})

it('sends numbers as they are written, and gives checks ordinary numbers', () => {
  const rest = '"a":[1234567.123456789012345678,1E+3,-0.0],"b":"{\\"c\\":1.50}"}'
  const text = `{"id":1,"price":10.0,${rest}`
  const sent = `{"id":${ID},"price":9.0,${rest}`
  const value = sentValue(text, { amounts: ['value.price'] })
  const samples = { file: fileWith(text), ids: ['value.id'], amounts: ['value.price'] }
  const [request] = withSamples({ name: 'a', requests: [{ path: '/', samples }] }, '.').requests!
  const withSchema = jsonCodec('{}', [], librariesOf([])).encode(value, false)
  expect([bytesOf(value), withSchema, requestOf(request!, ID).body].map(textOf)).toEqual([sent, sent, sent])
  expect(value).toEqual(JSON.parse(sent))
})

it('drops trailing zeros that would look like an id', () => {
  expect(textOf(bytesOf(sentValue('{"id":1,"rate":0.1000000}')))).toBe(`{"id":${ID},"rate":0.1}`)
})

it.each([`${A}\n${B}\n${A}`, `[${A},${B},${A}`])('ignores the sample in which the size limit falls: %j', text => {
  for (let cut = 1; cut < A!.length; cut++) {
    const { samples } = scanSamples({ text: text.slice(0, -cut), isCut: true }, 'a.json')
    expect(samples.map(({ value }) => value)).toEqual(VALUES)
  }
})

it('reads only the start of a large file, and needs `only` for it', LONG, () => {
  const text = `${B}\n`.repeat(1_000_000)
  expect(samplesCode(givenRecords([fileWith(text)], () => 'a.json')[0]!.plans[0]!)).toContain('only: [1]')
  expect(sentValue(text, { only: [1] })).toEqual({ id: ID })
  expect(() => sentValue(text)).toThrow('file-size')
})
