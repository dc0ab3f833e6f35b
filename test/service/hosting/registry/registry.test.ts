/** Tests the REST API of the schema registry, and the wire formats of its schemas. */
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import type { SchemaDefinition } from '../../../../src/service/definition/feeds/definition.ts'
import { librariesOf } from '../../../../src/service/hosting/registry/codec.ts'
import { registryResponse } from '../../../../src/service/hosting/registry/rest-api.ts'
import { TopicSchemas } from '../../../../src/service/hosting/registry/topic-schemas.ts'

const FOLDER = fileURLToPath(new URL('../../definition/feeds/schemas', import.meta.url))
const BREAK = { file: 'taxi/trip.proto', message: 'Shift.Break' }

function registryWith(schema: SchemaDefinition) {
  const schemas = new TopicSchemas({ name: 'a', entry: 'a.js', feeds: [{ name: 'trips', schema }] }, FOLDER)
  const store = schemas.initial.copy()
  const ask = (request: string, given?: object) => {
    const [method, path] = request.split(' ') as [string, string]
    const { status = 200, body } = registryResponse(store, method, new URL(path, 'http://r'), JSON.stringify(given))
    const result = JSON.parse(body as string)
    return status === 200 ? result : [status, result.error_code]
  }
  return { schemas, store, ask }
}

const fare = (...fields: readonly object[]) => ({
  schema: JSON.stringify({ type: 'record', name: 'Fare', fields: [{ name: 'id', type: 'int' }, ...fields] }, null, 1),
})

describe('the registry', () => {
  it('gives a schema one id, and a subject compatible versions', () => {
    const { ask, schemas } = registryWith({ avro: fare().schema })
    const tip = { name: 'tip', type: 'int' }
    expect(ask('POST /subjects/fares/versions', fare())).toMatchObject({ id: 1, version: 1 })
    expect(ask('POST /subjects/fares/versions', fare(tip))).toEqual([409, 409])
    expect(ask('POST /compatibility/subjects/fares/versions/latest', fare(tip))).toEqual({ is_compatible: false })
    expect(ask('PUT /config/fares', { compatibility: 'FORWARD' })).toEqual({ compatibility: 'FORWARD' })
    expect(ask('POST /subjects/fares/versions', fare(tip))).toMatchObject({ id: 2, version: 2 })
    expect(ask('POST /subjects/fares', fare())).toMatchObject({ subject: 'fares', id: 1, version: 1 })
    expect(ask('GET /apis/ccompat/v7/subjects')).toEqual(['fares', 'trips-value'])
    expect(ask('GET /subjects/fares/versions/latest/schema').fields).toHaveLength(2)
    expect(ask('DELETE /subjects/fares?permanent=true')).toEqual([404, 40_405])
    expect(ask('DELETE /subjects/fares')).toEqual([1, 2])
    expect(ask('GET /schemas/ids/1/versions')).toEqual([{ subject: 'trips-value', version: 1 }])
    expect(schemas.initial.byId(2)).toBeUndefined()
  })

  it.each<[string, number, number, object?]>([
    ['GET /subjects/none/versions', 404, 40_401],
    ['GET /subjects/trips-value/versions/2', 404, 40_402],
    ['GET /subjects/trips-value/versions/x', 422, 42_202],
    ['GET /schemas/ids/9', 404, 40_403],
    ['POST /subjects/trips-value', 404, 40_403, fare()],
    ['POST /subjects/a/versions', 422, 42_201, { schema: '{"type":"none"}' }],
    ['GET /config/trips-value', 404, 40_408],
    ['PUT /config', 422, 42_203, { compatibility: 'SOME' }],
    ['DELETE /subjects/taxi.Place', 422, 42_206],
    ['PUT /subjects', 405, 405],
    ['GET /associations/resources/-/trips', 404, 404],
  ])('responds to %s with %i and the code %i', (request, status, code, body) => {
    const { ask } = registryWith({ file: 'trip.avsc', references: ['place.avsc'] })
    expect(ask(request, body)).toEqual([status, code])
  })

  it('knows a protobuf schema again by its descriptor, and serves its imports', () => {
    const { ask } = registryWith(BREAK)
    const serialized = ask('GET /schemas/ids/2?format=serialized')
    expect(serialized.schema).toMatch(/^[\w+/=]+$/)
    expect(ask('POST /subjects/trips-value', serialized).id).toBe(2)
    expect(ask(`GET /subjects/${serialized.references[0].subject}/versions/1`).schema).toContain('message Place')
  })
})

it.each<[SchemaDefinition, object, string, object?]>([
  [{ avro: fare().schema }, { id: 1_000_001 }, '00 00000001 82897a'],
  [{ avro: fare().schema, registry: false }, { id: 1_000_001 }, '82897a'],
  ['taxi/trip.proto', { tripId: 1_000_001 }, '00 00000002 00 08c1843d'],
  [{ file: 'taxi/trip.proto', registry: false }, { tripId: 1_000_001 }, '08c1843d'],
  [BREAK, { tripId: 1_000_001 }, '00 00000002 040200 08c1843d', { trip_id: '1000001' }],
  [{ json: { type: 'object' } }, {}, '00 00000001 7b7d'],
])('encodes and decodes by %j', (schema, data, hex, decoded = data) => {
  const { schemas, store } = registryWith(schema)
  const bytes = Buffer.from(hex.replaceAll(' ', ''), 'hex')
  expect(schemas.encode('trips', 'value', data)).toEqual(bytes)
  expect(schemas.decode(store, 'trips', 'value', bytes)).toEqual({ data: decoded })
})

it('asks for a missing package by its name', () => {
  const refusal = { code: 'config', hint: expect.stringContaining('--save-dev no-such-codec') }
  expect(() => librariesOf([FOLDER])('no-such-codec/part')).toThrow(expect.objectContaining(refusal))
})
