/** Tests samples and OpenAPI files: how they are read, where the id goes, and what `trial init` makes of them. */
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { isUneditedDraft, removeDraft, writeConfig } from '../../src/init/draft-file.ts'
import { keepDraft } from '../../src/init/load-draft.ts'
import { configText } from '../../src/init/config-text.ts'
import { openApiRoutes } from '../../src/init/given/openapi.ts'
import { idFields, samplePlans, shapeOfSample } from '../../src/init/given/sample-plans.ts'
import { surmiseService } from '../../src/init/learn-service.ts'
import { FeedCode } from '../../src/init/records/feed-code.ts'
import type { Hints } from '../../src/init/records/hints.ts'
import { feedOf } from '../../src/init/records/record-plan.ts'
import { seededRows, StatementReader } from '../../src/init/records/rows.ts'
import { changed, pathOf, valueAt } from '../../src/init/records/shape.ts'
import type { ProbedTables } from '../../src/init/records/tables.ts'
import type { SamplesDefinition } from '../../src/service/definition/feeds/definition.ts'
import { parseSamples } from '../../src/formats/samples/read-samples.ts'
import { withId } from '../../src/service/definition/feeds/samples/sample-fields.ts'
import { withSamples } from '../../src/service/definition/feeds/samples/sampled-input.ts'
import { emptyFolder, removeFolders, sharedProcess } from '../cli/run-cli.ts'
import { LONG } from '../long.ts'
import { configIn, CONSUMER, installed, program, proposedIn, serviceOf } from './projects.ts'

afterAll(removeFolders)
const trial = sharedProcess()

const ID = 1_000_042
const kcat = (key: string | null, value: object | null, topic = 'parcels'): string => {
  const payload = value && JSON.stringify(value)
  return `${JSON.stringify({ topic, partition: 0, offset: 1, headers: ['tenant', 'north'], key, payload })}\n`
}

function recordsFrom(text: string, samples: Omit<SamplesDefinition, 'file'>) {
  const folder = emptyFolder()
  writeFileSync(join(folder, 'a.json'), text)
  const feeds = [{ name: 'parcels', samples: { file: 'a.json', ...samples } }]
  const { key, headers, value } = withSamples({ name: 'a', feeds }, folder).feeds![0]! as Record<string, any>
  return (id: number) => ({ key: key?.(id, 'k1'), headers: headers?.(id), value: value(id) })
}

it('reads JSON in a string as fields, and writes it back as a string', () => {
  const body = '{"user":{"id":"CTS042"},"big":12345678901234567890}'
  const signed = '{ "a": 1 }'
  const record = recordsFrom(JSON.stringify({ body, signed, note: '[no JSON' }), { ids: ['value.body.user.id'] })
  expect(record(ID).value).toEqual({ body: body.replace('042', String(ID)), signed, note: '[no JSON' })
})

it('proposes the ids in a string of JSON', () => {
  const [plan] = samplePlans(parseSamples(JSON.stringify({ body: '{"userId":"u7","name":"Ada"}' }), 'a.json'), 'a.json')
  expect(feedOf('parcels', plan!).fields['samples']).toContain("ids: ['value.body.userId']")
  expect(plan!.kinds[0]!.shape.get(pathOf('value', 'body'))).toMatchObject({ is: 'json' })
})

it.each([
  [4711, ID],
  ['4711', '1000042'],
  ['ORD-2024-0042', 'ORD-2024-1000042'],
  ['ada', 'ada-1000042'],
  ['ada7@example.com', 'ada1000042@example.com'],
  ['urn:3F2504E0-4F89-11D3-9A0C-0305E82C3301', 'urn:A1000042-A000-4000-8000-000000000000'],
  ['507f1f77bcf86cd799439011', '507f1f77bcf86cd7a1000042'],
  ['01ARZ3NDEKTSV4RRFFQ69G5FAV', '01ARZ3NDEKTSV4RRFFA1000042'],
])('keeps the format of %s', (field, expected) => {
  expect(withId(field, ID, [])).toBe(expected)
})

it("sends kcat's records of the topic in turn, with their keys and headers", () => {
  const text = kcat('P-1', { id: 'P-1', n: 1 }) + kcat('x', null) + kcat('y', {}, 'other') + kcat(null, { id: 'P-2' })
  const record = recordsFrom(text, { ids: ['value.id', 'key'] })
  expect([record(ID), record(ID + 1)]).toEqual([
    { key: 'P-1000042', headers: { tenant: 'north' }, value: { id: 'P-1000042', n: 1 } },
    { key: null, headers: { tenant: 'north' }, value: { id: 'P-1000043' } },
  ])
})

it('varies amounts, shares entities, and keeps long integers', () => {
  const record = recordsFrom('{"id":1,"price":"2.50","to":"a-1","tenant":9007199254740993}', {
    ids: ['value.id'],
    amounts: ['value.price'],
    shared: ['value.to'],
  })
  const values = Array.from({ length: 12 }, (_, at) => record(ID + at).value as string)
  expect(values[0]).toContain('"tenant":9007199254740993}')
  const distinct = (name: string) => [...new Set(values.map(value => JSON.parse(value)[name]))].sort()
  expect([distinct('id').length, distinct('to').length, distinct('price')]).toEqual([12, 3, ['1.50', '2.50']])
})

it.each<[string, Omit<SamplesDefinition, 'file'>]>([
  ['', { ids: [] }],
  ['{"id":1}\n{"token":hunter2}', { ids: ['value.id'] }],
  ['{"id":1}', { ids: ['id'] }],
  ['{"id":1}', { ids: ['value.id'], only: [2] }],
  ['{"id":1,"other":1000007}', { ids: ['value.id'] }],
])('refuses samples that cannot be used, without quoting them (%#)', (text, samples) => {
  const error = { code: 'config', message: expect.not.stringContaining('hunter2') }
  expect(() => recordsFrom(text, samples)).toThrow(expect.objectContaining(error))
})

it.each([
  [kcat('P-1', { parcelId: 'P-1', depotId: 3, lines: [{ sku: 'a' }] }), "['value.parcelId', 'value.depotId', 'key']"],
  [kcat('order', { orderId: 7 }), "['value.orderId']"],
  ['{"total":3,"to":"ada"}', "['value.to']"],
])('gives the id to all identities, or else to one field, and tries no other form (%#)', (text, ids) => {
  const plans = samplePlans(parseSamples(text, 'a.json'), 'a.json')
  const forms = plans.map(plan => /ids: (\[.*?\])/.exec(feedOf('a', plan).fields['samples']!)![1])
  expect(new Set(forms)).toEqual(new Set([ids]))
})

it('finds the identities of a value that is a list of one item', () => {
  const value = [{ name: 'Ada', userId: 'u1', lines: [{ lineId: 1 }] }]
  expect([...idFields([{ value, key: undefined, headers: {} }])]).toEqual(['value\t0\tuserId'])
})

it('refers to a sample beside the config without leaving its folder', () => {
  const { draft } = surmiseService(serviceOf({ 'main.js': CONSUMER }))
  const feeds = [feedOf('a', samplePlans(parseSamples('{"id":1}', 'a.json'), 'consumer/a.json')[0]!)]
  expect(configText({ ...draft, feeds }, '../', 'consumer')).toContain("file: './a.json'")
})

it('seeds a document that a value of the record refers to, also from JSON in a string', () => {
  const [sample] = parseSamples(JSON.stringify({ id: 1, body: '{"skills":["SK001"]}' }), 'a.json')
  const shape = shapeOfSample(sample!, new Set(['value\tid']))
  const reader = new StatementReader(shape, ID, { hasDocuments: true } as ProbedTables, {} as Hints)
  const finds = ['find skills {skillId: {$in: ["SK001"]}}', 'find jobs {state: "open"}']
  reader.read(
    finds.map(sql => ({ sql, rows: 0, error: undefined })),
    [],
  )
  const seeded = changed(shape, reader.missed.flat())
  expect(new FeedCode(seeded).rowCodes(seededRows(seeded, undefined))).toEqual([
    { table: 'skills', code: "{ skillId: 'SK001' }" },
  ])
})

it('makes requests from the schemas of an OpenAPI file', () => {
  const api = `
openapi: 3.0.0
servers: [{ url: 'https://shop.example/v1/' }]
paths:
  /orders:
    get: {}
    post:
      requestBody: { content: { application/json: { schema: { $ref: '#/components/schemas/Order' } } } }
components:
  schemas:
    Order:
      properties:
        orderId: { type: integer }
        total: { type: number, readOnly: true }
        mode: { type: string, enum: [fast, slow] }
        lines: { type: array, items: { properties: { count: { type: integer, minimum: 5 } } } }`
  const [route, ...others] = openApiRoutes(api, 'api.yml')!
  expect([route, others]).toMatchObject([{ method: 'POST', path: '/v1/orders' }, []])
  const body = valueAt(route!.plans[0]!.kinds[0]!.shape, 'value', ID)
  expect(body).toEqual({ orderId: ID, mode: 'fast', lines: [{ count: 6 }] })
  expect(openApiRoutes('{"id":1}\n{"id":2}', 'a.jsonl')).toBeUndefined()
})

it('replaces and removes only a draft that nobody has edited', () => {
  const file = join(emptyFolder(), 'trial.config.ts')
  expect([writeConfig(file, 'first', false), writeConfig(file, 'second', false)]).toEqual([true, true])
  const edited = `${readFileSync(file, 'utf8')} and mine`
  writeFileSync(file, edited)
  removeDraft(file)
  expect([isUneditedDraft(file), writeConfig(file, 'third', true)]).toEqual([false, false])
  expect(readFileSync(file, 'utf8')).toBe(edited)
})

it('writes no config for a file of samples that is missing', LONG, async () => {
  const cwd = installed({ 'main.js': program({}) })
  expect((await trial(cwd, 'init', '--record', 'parcels=none.json')).stderr).toContain('none.json')
  expect(existsSync(join(cwd, 'trial.config.ts'))).toBe(false)
})

it('proposes to filter a step that the service ignores, and to leave out one that it rejects', LONG, async () => {
  const cwd = installed({
    'a.jsonl': ['sent', 'seen', 'lost', 'torn'].map(type => kcat('P-1', { parcelId: 'P-1', depot: 3, type })).join(''),
    'main.js': program({
      handler: `if (record.type === 'torn') console.error('ERROR: unknown type')
        else if (record.depot === 3 && record.type !== 'seen' && String(message.headers.tenant) === 'north')
        await fetch('http://labels.example/' + record.type, { method: 'POST', body: record.parcelId })`,
    }),
  })
  const { code } = await trial(cwd, 'init', '--record', 'a.jsonl')
  expect(proposedIn(cwd)).toEqual(['only: [1, 2, 3]', 'filtered: [2]'])
  expect(configIn(cwd)).toMatch(/sample: 1 .*sample: 2 .*sample: 3 /s)
  expect([code, isUneditedDraft(join(cwd, 'trial.config.ts'))]).toEqual([2, true])
})

const LABEL = "await fetch('http://labels.example/' + record.code, { method: 'POST', body: record.parcelId })"

it('learns a service that ignores the first step, and whose type of event is named like an id', LONG, async () => {
  const cwd = installed({
    'a.json': ['made', 'sent'].map(code => kcat('P-1', { parcelId: 'P-1', code })).join(''),
    'main.js': program({ handler: `if (record.code === 'sent') ${LABEL}` }),
  })
  const { code, stdout } = await trial(cwd, 'init', '--record', 'a.json')
  expect([code, configIn(cwd)], stdout).toEqual([2, expect.stringMatching(/\/\/ filtered: \[1\].*sinks: .*labels/s)])
  expect(configIn(cwd)).not.toContain('records: [')
})

it.each([
  ['ignores', 'return', '1,2'],
  ['rejects', "throw new Error('unknown parcel')", '1,2'],
  ['accepts', '{}', '1,2,3,4'],
])('chooses the steps for a service that %s an entity without its beginning', LONG, async (_, reaction, steps) => {
  const events = ['P-1 made', 'P-1 sent', 'P-2 sent', 'P-2 lost'].map(event => event.split(' '))
  const cwd = installed({
    'a.json': events.map(([parcelId, code]) => kcat(parcelId!, { parcelId, code })).join(''),
    'main.js': program({
      before: 'const known = new Set()',
      handler: `if (record.code === 'made') known.add(record.parcelId)
        if (!known.has(record.parcelId)) ${reaction}
        ${LABEL}`,
    }),
  })
  const { code, stdout } = await trial(cwd, 'init', '--record', 'a.json')
  expect([code, String(configIn(cwd).match(/(?<=sample: )\d/g))], stdout).toEqual([steps === '1,2' ? 2 : 0, steps])
  expect(configIn(cwd)).not.toContain('filtered')
})

const replying = (accepts: string) =>
  installed({
    'a.json': JSON.stringify({ topic: 'parcels', headers: { replyTo: 'receipts' }, value: { id: 1, depotId: 3 } }),
    'schema.sql': 'CREATE TABLE depots (id int PRIMARY KEY, name text NOT NULL)',
    'main.js': program({
      before: `const pool = new (require('pg').Pool)({ host: 'db', user: 'me' })
        const producer = kafka.producer(); await producer.connect()`,
      handler: `const { rowCount } = await pool.query('SELECT * FROM depots WHERE id = $1', [record.depotId])
        const isKnown = ${accepts}
        if (!isKnown) console.error('ERROR: no such depot')
        const messages = [{ value: record.id + ' ' + isKnown }]
        await producer.send({ topic: String(message.headers.replyTo), messages })`,
    }),
  })

it.each([
  ['always', 'false'],
  [
    'after the first record that finds its row',
    'rowCount > 0 && (globalThis.found = (globalThis.found ?? 0) + 1) === 1',
  ],
])('does not accept a sample that gets an error reply %s', LONG, async (_, accepts) => {
  const cwd = replying(accepts)
  const { code, stdout } = await trial(cwd, 'init', '--record', 'a.json')
  expect([code, configIn(cwd).includes('seed:')], stdout).toEqual([2, accepts !== 'false'])
})

it('seeds the row without which a sample only gets an error reply', LONG, async () => {
  const cwd = replying('rowCount > 0')
  const { code, stdout } = await trial(cwd, 'init', '--record', 'a.json')
  expect([code, configIn(cwd)], stdout).toEqual([0, expect.stringMatching(/seed: [^}]*depots: \{ id/)])
})

const plansFor = (...samples: string[]) =>
  samplePlans(parseSamples(samples.join(''), 'a.json'), 'a.json').map(plan => feedOf('parcels', plan).fields['samples'])

it('puts the id into the key that samples share and into its copies, and does not vary their version', () => {
  const steps = [1, 2, 3].map(seq => kcat('u-17', { eventId: `e-${seq}`, user: 'u-17', seq }))
  const [first, fallback] = plansFor(...steps)
  expect(first).toMatch(/ids: \['value.eventId', 'value.user', 'key'\]/)
  expect(first).not.toContain('amounts')
  expect(fallback).toContain("ids: ['value.eventId']")
})

it('first leaves a shared key alone if it is a plain word', () => {
  const [first, second] = plansFor(...[1, 2].map(id => kcat('order', { id, type: 'order' })))
  expect(first).toContain("ids: ['value.id']")
  expect(second).toContain("'value.type', 'key'")
})

it('seeds the row that a later step looks up, but not the row that an earlier step creates', LONG, async () => {
  const cwd = installed({
    'a.json': [{ type: 'sent' }, { type: 'stored', depotId: 'd-40' }]
      .map(event => kcat('P-1', { parcelId: 'P-1', ...event }))
      .join(''),
    'schema.sql': 'CREATE TABLE depots (id text PRIMARY KEY); CREATE TABLE parcels (id text PRIMARY KEY, state text)',
    'main.js': program({
      before: "const pool = new (require('pg').Pool)({ host: 'db', user: 'me' })",
      handler: `if (record.type === 'sent')
        await pool.query('INSERT INTO parcels VALUES ($1) ON CONFLICT DO NOTHING', [record.parcelId])
        else if ((await pool.query('SELECT * FROM depots WHERE id = $1', [record.depotId])).rowCount > 0)
          await pool.query("UPDATE parcels SET state = 'stored' WHERE id = $1", [record.parcelId])`,
    }),
  })
  const { code, stdout } = await trial(cwd, 'init', '--record', 'a.json')
  expect([code, configIn(cwd)], stdout).toEqual([0, expect.stringMatching(/seed: [^}]*depots: .*sample: 2 /s)])
  expect(configIn(cwd)).not.toMatch(/filtered|parcels: \{/)
})

it('writes a working config for samples of one account whose totals are in Redis', LONG, async () => {
  const cwd = installed({
    'a.json': [3, 5].map(units => kcat('a-17', { usageId: `us-${units}`, accountId: 'a-17', units })).join(''),
    'main.js': program({
      before: "const redis = new (require('ioredis'))(process.env.REDIS_URL)",
      handler: "await redis.hset('usage:' + record.accountId, 'units', record.units)",
    }),
  })
  symlinkSync(join(cwd, 'node_modules/kafka-trial/node_modules/ioredis'), join(cwd, 'node_modules/ioredis'))
  const { code, stdout } = await trial(cwd, 'init', '--record', 'a.json')
  expect([code, configIn(cwd)], stdout).toEqual([0, expect.stringMatching(/samples: .* results: \['usage:a-\*'\]/)])
  expect(configIn(cwd)).not.toContain('checked')
})

it('writes a draft only if it loads', LONG, async () => {
  const cwd = installed({ 'main.js': CONSUMER })
  const place = { file: join(cwd, 'trial.config.ts'), root: './' }
  const { draft } = surmiseService(serviceOf({ 'package.json': '{}', 'main.js': CONSUMER }))
  await keepDraft({ ...draft, feeds: [{ topic: 'orders', fields: { checked: 'false' } }] }, place)
  expect(existsSync(place.file)).toBe(false)
  await keepDraft(draft, place)
  expect(existsSync(place.file)).toBe(true)
})
