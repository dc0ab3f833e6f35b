/** Which schemas the registry accepts, tells apart and finds compatible, and how their files are read. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { SchemaDefinition } from '../../../../src/service/definition/feeds/definition.ts'
import { openProject } from '../../../../src/init/project/project.ts'
import { declaredEncodings } from '../../../../src/init/records/schemas.ts'
import { librariesOf } from '../../../../src/service/hosting/registry/codec.ts'
import { registryResponse } from '../../../../src/service/hosting/registry/rest-api.ts'
import { parserOf, SchemaStore } from '../../../../src/service/hosting/registry/schema-store.ts'
import { TopicSchemas } from '../../../../src/service/hosting/registry/topic-schemas.ts'

const MAX_LONG = '9223372036854775807'
const VERSIONS = '/subjects/s/versions'

function registry(schemaType = 'AVRO') {
  const store = new SchemaStore(parserOf(librariesOf([])))
  return (path: string, schema: string, references?: object[]) => {
    const body = JSON.stringify({ schema, schemaType, references })
    return JSON.parse(registryResponse(store, 'POST', new URL(path, 'http://r'), body).body as string)
  }
}

/** The id or the error code of the second schema of a subject. */
function secondId(type: string, first: string, second: string, query = ''): number {
  const post = registry(type)
  expect(post(VERSIONS + query, first).id).toBe(1)
  const response = post(VERSIONS + query, second)
  return response.id ?? response.error_code
}

const record = (type: string, head = '"name":"R"') => `{"type":"record",${head},"fields":[{"name":"a","type":${type}}]}`
const decimal = (scale: number) => `{"type":"bytes","logicalType":"decimal","precision":9,"scale":${scale}}`
const symbols = (list: string) => `{"type":"enum","name":"E","symbols":${list}}`
const feedOf = (schema: SchemaDefinition, folder = '.') =>
  new TopicSchemas({ name: 'a', entry: 'a.js', feeds: [{ name: 't', schema }] }, folder)
const hexOf = (feed: TopicSchemas, data: object) => Buffer.from(feed.encode('t', 'value', data)!).toString('hex', 5)

describe('Avro, as in Apache Avro 1.12 for Java', () => {
  it.each([
    [decimal(2), decimal(4), 2],
    ['{"type":"long","logicalType":"timestamp-millis"}', '{"type":"long","logicalType":"timestamp-micros"}', 2],
    ['"string"', '{"type":"string","avro.java.string":"String"}', 2],
    [record('"int"'), record('"int","x":1'), 2],
    [record(`"long","default":${MAX_LONG}`), record('"long","default":9223372036854775806'), 2],
    [record('"int"'), record('{"type":"int"} /* a comment */,"order":"ascending"'), 1],
    [record('"int"', '"name":"n.R"'), record('"int"', '"namespace":"n","name":"R"'), 1],
    [record('"int"', '"name":"n.R"'), record('"int"', '"name":"my-shop.R"'), 2],
    [record('"int"'), record('"int"', '"name":"Q"'), 409],
    [record('"int"'), record('"int"', '"name":"Q","aliases":["R"]'), 2],
    [record('"string"'), record('"string","default":null'), 2],
    [record('["null","R"]'), record('["null","R","int"]'), 2],
    ['["int","long"]', '"double"', 2],
    ['["null","long"]', '"long"', 409],
    [symbols('["A","B"]'), symbols('["A"]'), 409],
    [symbols('["A","B"]'), symbols('["A"],"default":"A"'), 2],
    ['"int"', '{"type":"record","fields":[]}', 42_201],
  ])('after %s, %s gets %i', (first, second, id) => expect(secondId('AVRO', first, second)).toBe(id))

  it.each([
    ['["string","null"],"default":null', '02'],
    ['["null","string"],"default":"x"', '020278'],
    [`"long","default":${MAX_LONG}`, 'feffffffffffffffff01'],
  ])('serves and encodes the default of %s', (type, hex) => {
    expect(registry()(VERSIONS, record(type)).schema).toBe(record(type))
    expect(hexOf(feedOf({ avro: record(type) }), {})).toBe(hex)
  })

  it('puts only integers into the long branch of a union', () => {
    const feed = feedOf({ avro: record(`["long","string",${symbols('["A"]')}]`) })
    expect([1, 'x'].map(a => hexOf(feed, { a }))).toEqual(['0002', '020278'])
  })

  it('finds a schema whose references a client has written out', () => {
    const post = registry()
    post('/subjects/e/versions', symbols('["A"]'))
    const { id } = post(VERSIONS, record('"E"'), [{ name: 'E', subject: 'e', version: -1 }])
    expect(post('/subjects/s', record('"E"'), [{ name: 'E', subject: 'e', version: 1 }]).id).toBe(id)
    expect(post('/subjects/s', record(symbols('["A"]'))).id).toBe(id)
  })
})

it('finds any schema compatible with the latest version of a new subject', () => {
  expect(registry()(`/compatibility${VERSIONS}/latest`, '"int"')).toEqual({ is_compatible: true })
  expect(registry()(`/compatibility${VERSIONS}/1`, '"int"').error_code).toBe(40_402)
})

describe('protobuf', () => {
  it.each([
    ['optional int32 a = 1 [default = 1];', 'optional int32 a = 1 [default = 2];', 2],
    ['optional bytes a = 1 [(meta) = { scale: 2 }];', 'optional bytes a = 1 [(meta) = { scale: 4 }];', 2],
    [
      'optional bytes a = 1 [(meta) = { p: [{ v: 2 }, { v: 9 }] }];',
      'optional bytes a = 1 [(meta) = { p: [{ v: 4 }, { v: 9 }] }];',
      2,
    ],
    ['repeated int32 a = 1;', 'repeated int32 a = 1 [packed = true];', 2],
    ['optional int32 a = 1;', 'optional int32 a = 1 [json_name = "b"];', 2],
    ['optional int32 a = 1;', 'optional int32 a = 1; reserved 2;', 2],
    ['optional M a = 1;', '/** a comment */ optional .M a=1 [json_name = "a"];', 1],
  ])('after %s, %s gets %i', (first, second, id) => {
    expect(secondId('PROTOBUF', `message M { ${first} }`, `message M { ${second} }`)).toBe(id)
  })

  it('keeps defaults in descriptors', () => {
    const [one, two] = [1, 2].map(value => `message M { optional int32 a = 1 [default = ${value}]; }`)
    const { schema } = registry('PROTOBUF')(`${VERSIONS}?format=serialized`, one!)
    expect([one, two].map(text => secondId('PROTOBUF', schema, text!))).toEqual([1, 2])
  })
})

it.each([
  [`{"maximum":${MAX_LONG}}`, '{"maximum":9223372036854775806}', '', 2],
  ['{"title":"a","type":"object"}', '{"type":"object","title":"a"}', '', 2],
  ['{"title":"a","type":"object"}', '{"type":"object","title":"a"}', '?normalize=True', 1],
  ['{}', '{ /* a comment */ }', '', 42_201],
])('JSON Schema: after %s, %s%s gets %i', (first, second, query, id) => {
  expect(secondId('JSON', first, second, query)).toBe(id)
})

it.each([
  ['r.avsc', record('"int","doc":"http://a/*"'), '02', 1],
  ['r.proto', 'syntax = "proto3"; option go_package = "a//b"; message R { int32 a = 1; }', '000801', 1],
  ['r.json', '{"type":"object"}', '7b2261223a317d', 0],
])('feeds and init read %s with comments, a byte order mark and in UTF-16', (file, schema, hex, proposals) => {
  const folder = mkdtempSync(join(tmpdir(), 'schemas-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const text = `\uFEFF// it's "new\r\n/* a\r\nb */ ${schema}`
  for (const bytes of [Buffer.from(text), Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()]) {
    writeFileSync(join(folder, file), bytes)
    expect(hexOf(feedOf(file, folder), { a: 1 })).toBe(hex)
    expect(declaredEncodings(openProject(folder), 't', true)).toHaveLength(proposals)
  }
})
