/** Tests what is read from validators, statements and schemas. The errors are as their libraries give them. */
import { expect, it } from 'vitest'
import type { Draft } from '../../../src/init/draft.ts'
import { projectOf } from '../../../src/init/project/project.ts'
import { complaintsIn, namedInText, ofClassValidator } from '../../../src/init/records/complaints.ts'
import { encodingsOf, subjectsLearner } from '../../../src/init/records/schemas.ts'
import { pathOf, valueAt } from '../../../src/init/records/shape.ts'
import { assignmentsOf, conditionsOf } from '../../../src/init/records/sql.ts'
import { observed } from '../projects.ts'

const zod = (issue: object) => ({ success: false, error: { issues: [{ path: ['lines', 3, 'a'], ...issue }] } })
const joi = (type: string, context = {}) => ({ error: { details: [{ path: ['lines', 3, 'a'], type, context }] } })

it.each([
  ['Zod', zod({ code: 'invalid_type', expected: 'number' }), { type: 'number' }],
  ['Zod 3', zod({ code: 'invalid_type', expected: "'s' | 'm'" }), { options: ['s', 'm'] }],
  ['Zod 3', zod({ code: 'invalid_string', validation: 'uuid' }), { type: 'uuid' }],
  ['Zod 3', zod({ code: 'invalid_string', validation: 'regex', pattern: '/^a$/' }), { pattern: /^a$/ }],
  ['Zod 4', zod({ code: 'invalid_value', values: ['s'] }), { options: ['s'] }],
  ['Zod 4', zod({ code: 'invalid_union', errors: [[{ code: 'too_small', path: [], minimum: 5 }]] }), { min: 5 }],
  ['Joi', joi('string.guid'), { type: 'guid' }],
  ['Joi', joi('number.max', { limit: 5 }), { max: 5 }],
  ['Joi', joi('object.unknown'), { isForbidden: true }],
  ['Yup', { inner: [{ path: 'lines[3].a', type: 'typeError', params: { type: 'number' } }] }, { type: 'number' }],
])('reads a complaint of %s (%#)', (_, said, demand) => {
  expect(complaintsIn(said, 'value')).toMatchObject([{ path: pathOf('value', 'lines', 0, 'a'), ...demand }])
})

it('takes the options of class-validator from its rules, since messages may not name them', () => {
  const children = [{ property: 'mode', target: {}, constraints: { isEnum: 'no' } }]
  const rules = [{ propertyName: 'mode', name: 'isEnum', constraints: [{ FAST: 'fast' }] }]
  expect(ofClassValidator([{ property: 'box', children }], 'value', () => rules)).toMatchObject([
    { path: pathOf('value', 'box', 'mode'), options: ['fast'] },
  ])
})

it.each([
  ['Argument `total` is missing.', { name: 'total', isMissing: true }],
  ['Argument `total`: Invalid value provided. Expected Int, provided String.', { name: 'total', type: 'Int' }],
  ['notNull Violation: Order.total cannot be null', { name: 'total', isMissing: true }],
  ['orderId must be a valid UUID', { name: 'orderId', type: 'UUID' }],
])('finds the field in "%s"', (message, named) => {
  expect(namedInText(message)).toEqual([named])
})

it('finds the row that a statement looks for, and the values that it writes', () => {
  const select = `SELECT "U"."id" FROM "app"."users" "U" JOIN teams t ON t.id = "U"."team"
    WHERE (("U"."eMail" = 'o''neil') AND t.size IN (3))`
  expect(conditionsOf(select)).toEqual([
    { table: '"app"."users"', column: 'eMail', value: "o'neil" },
    { table: 'teams', column: 'size', value: '3' },
  ])
  expect(conditionsOf("UPDATE loans SET state = 'back' WHERE id = 7")).toEqual([
    { table: 'loans', column: 'id', value: '7' },
  ])
  expect(assignmentsOf(`INSERT INTO a (x, "Y", z) VALUES (coalesce(NULL, now()), 'p, (q', 12)`)).toEqual([
    { table: 'a', column: 'Y', value: 'p, (q' },
    { table: 'a', column: 'z', value: '12' },
  ])
})

it('takes a column for one of the nearest query', () => {
  const select = `SELECT extract(year FROM at) FROM a WHERE n = 1 AND id IN (SELECT a_id FROM b WHERE kind = 'x')`
  expect(conditionsOf(select)).toEqual([
    { table: 'a', column: 'n', value: '1' },
    { table: 'b', column: 'kind', value: 'x' },
  ])
})

it('finds each of several rows that a statement looks for', () => {
  const values = (where: string) => conditionsOf(`SELECT * FROM a WHERE ${where}`).map(({ value }) => value)
  expect(values("id IN ('x'::uuid, 'y'::uuid) AND n = 1 ORDER BY 2, 3")).toEqual(['x', 'y', '1'])
  expect(values(`id = ANY('{"x","y"}')`)).toEqual(['x', 'y'])
})

it('registers a subject that the service looks up, with a schema of that name or else with any JSON', async () => {
  const learner = subjectsLearner(projectOf({ 'b/trip.avsc': '{ "type": "record", "name": "Trip", "fields": [] }' }))
  const registryFor = async (subject: string) => {
    const seen = observed({ log: [`Subject '${subject}' not found.`] })
    return (await learner.propose({ fields: {} } as Draft, seen, async () => seen))?.draft.fields['registry']
  }
  expect(await registryFor('taxi.Trip')).toBe("{ subjects: { 'taxi.Trip': '{root}b/trip.avsc' } }")
  expect(await registryFor('fares-value')).toContain("'fares-value': { json: { type: 'object' } }")
  expect(await registryFor('taxi.Trip')).toBeUndefined()
})

const encodings = (main: string, files: Readonly<Record<string, string>>) =>
  encodingsOf(projectOf({ 'main.js': main, ...files }), ['main.js'], 'trips').map(({ schema, fixed }) => ({
    schema,
    value: fixed && valueAt(fixed, 'value', 1_000_042),
  }))

it('takes the Avro schema that is named like the topic, and then any JSON from the registry', () => {
  const record = (name: string, fields: object) => JSON.stringify({ type: 'record', name, fields })
  const kind = { type: 'array', items: { type: 'enum', name: 'Kind', symbols: ['TAXI'] } }
  const files = {
    'fare.avsc': record('Fare', []),
    'trip.avsc': record('Trip', [
      { name: 'tripId', type: ['null', 'long'] },
      { name: 'kinds', type: kind },
    ]),
  }
  expect(encodings("require('@kafkajs/confluent-schema-registry')", files)).toEqual([
    { schema: "'{root}trip.avsc'", value: { tripId: 1_000_042, kinds: ['TAXI'] } },
    { schema: "{ json: { type: 'object' } }", value: undefined },
  ])
  expect(encodings('', files)).toEqual([])
})

it('takes a message of protobuf, with one branch of a oneof', () => {
  const proto = `syntax = "proto3"; message Stop { string stop_id = 1; }
    message Trip { enum Kind { NONE = 0; TAXI = 1; } Kind kind = 1; // a comment {
      oneof end { Stop last = 2; bool open = 3; } repeated uint32 metres = 4; }`
  expect(encodings("require('protobufjs')", { 'a.proto': proto })[0]).toEqual({
    schema: "{ file: '{root}a.proto', message: 'Trip', registry: false }",
    value: { kind: 'TAXI', last: { stop_id: 'stop-1000042' }, metres: [12] },
  })
})
