/** Tests that feeds, schemas, seeds and responses that cannot work are refused with the name of their field. */
import { expect, it } from 'vitest'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'

const define = (feed: object, rest: object = {}) =>
  defineService({ name: 'fares', entry: '../../programs/fares.cjs', feeds: [{ name: 'trips', ...feed }], ...rest })
const AVRO = { file: 'schemas/trip.avsc', references: ['schemas/place.avsc'] }
const PROTO = 'schemas/taxi/trip.proto'

it.each<[string, object, object?]>([
  ['without the id', { value: () => Uint8Array.of(0xff) }],
  ['without the id', { value: (id: number) => ({ id: `7${id}` }) }],
  ['a promise', { value: async (id: number) => id }],
  ['another text', { key: () => Math.random() }],
  ['headers', { headers: () => ({ nested: {} }) }],
  ['tripId', { schema: AVRO, value: () => ({ tripId: 'x' }) }],
  ['taxi.Place', { schema: AVRO.file }],
  ['no field trip', { schema: PROTO, value: (trip: number) => ({ trip }) }],
  ['tripId', { schema: PROTO, value: (id: number) => ({ tripId: `t${id}` }) }],
  ['tripId', { schema: { file: 'schemas/trip.json', references: ['schemas/place.json'] } }],
  ['does not exist', { schema: 'none.avsc' }],
  ['unknown format', { schema: 'trip.avdl' }],
  ['exactly one', { schema: { message: 'Trip' } }],
  ['no database', { seed: (id: number) => ({ trips: { id } }) }],
  ['seed of topic', { seed: () => ({ trips: { id: 1 } }) }, { postgres: true }],
  ['seed: 7', {}, { postgres: true, seed: 7 }],
  ['no feed that is checked', { checked: false }],
  ['no address', {}, { responses: { '/rates': {} } }],
  ['no URL', {}, { registry: { url: 'localhost:8085' } }],
])('names %s', (part, feed, rest) => {
  const refusal = { code: 'config', message: expect.stringContaining(part), hint: expect.any(String) }
  expect(() => define(feed, rest)).toThrow(expect.objectContaining(refusal))
})

it('accepts the id in the key or a header alone', () => {
  expect(define({ value: () => 'a trip', key: (id: number) => id }).name).toBe('fares')
  expect(define({ value: () => ({}), headers: (id: number) => ({ trip: `u${id}@example.com` }) }).name).toBe('fares')
})
