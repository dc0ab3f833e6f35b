/** Tests that `trial init` goes by syntax: comments and messages do not count, and layout does not matter. */
import { columnsIn } from '../../../src/init/parsers/sql.ts'
import { describe, expect, it } from 'vitest'
import { findCommands } from '../../../src/init/command/find-commands.ts'
import { surroundingsOf } from '../../../src/init/command/surroundings.ts'
import { extensionsOf } from '../../../src/init/project/find-database.ts'
import { findMigrations } from '../../../src/init/project/find-migrations.ts'
import { storesIn } from '../../../src/init/project/find-stores.ts'
import { finalDraft, surmiseService } from '../../../src/init/learn-service.ts'
import { stringValue } from '../../../src/init/parsers/code/syntax.ts'
import { dockerVariablesIn } from '../../../src/init/parsers/dockerfile.ts'
import { projectOf } from '../../../src/init/project/project.ts'
import { hintsOf } from '../../../src/init/records/hints.ts'
import { declaredEncodings } from '../../../src/init/records/schemas.ts'
import { valueAt } from '../../../src/init/records/shape.ts'
import { takesRequests } from '../../../src/init/requests/complete-service.ts'
import { type Files, serviceOf } from '../projects.ts'

const service = (code: string, files: Files = {}) => serviceOf({ 'index.ts': `import 'kafkajs'\n${code}`, ...files })
const draft = (code: string, files: Files = {}) => finalDraft(surmiseService(service(code, files)))

describe('a service for Node', () => {
  it.for([
    ['// consumer.run({ eachMessage })', false],
    ["log('call consumer.subscribe() first')", false],
    ['consumer\n  .subscribe({ topic })', true],
  ] as const)('with %j is a consumer: %s', ([code, isConsumer]) => {
    expect(service(code).isConsumer).toBe(isConsumer)
  })

  it('has the topics of its calls', () => {
    const code = `/* consumer.subscribe({ topic: 'old' }) */
      consumer.subscribe({ retry: { count: 1 }, 'topics': ['orders', /* 'refunds', */ \`bills\`] })`
    expect(draft(code).feeds.map(({ topic }) => topic)).toEqual(['orders', 'bills'])
  })

  it.for<readonly [string, Files]>([
    ['// process.env.OLD_TOPIC', {}],
    ['const { IN_TOPIC, OUT_TOPIC = "out" } = process.env', { IN_TOPIC: 'in-topic' }],
    ['const IN_TOPIC = process.env.IN_TOPIC', { IN_TOPIC: 'in-topic' }],
    ["const list = process.env.KAFKA_BROKERS; f({ brokers: list.split(',') })", { KAFKA_BROKERS: '{kafka}' }],
    ["f([process.env.KAFKA_BROKER])\nname.split('/')", { KAFKA_BROKER: 'broker-1:9092' }],
  ])('with %j gets the variables %j', ([code, env]) => {
    expect(draft(code).env).toEqual(env)
  })

  it('gets the variables of its files that a client of PostgreSQL reads by itself', () => {
    expect(draft("import 'pg'", { '.env.example': 'PGHOST=db\nOTHER=1' }).env).toEqual({ PGHOST: 'postgres' })
  })

  it('has the dialect that its options name', () => {
    const stores = (code: string) => storesIn(service(code), ['index.ts'])
    expect([stores("// type: 'mysql'"), stores('f({ "dialect": `mysql` })')]).toEqual([[], ['mysql']])
  })

  it('needs no extension that only a comment names', () => {
    expect(extensionsOf(service("// create extension hstore\nquery('create extension citext')"))).toEqual(['citext'])
  })

  it('takes no requests at a route in a comment', () => {
    expect(["// app.post('/a', f)", "app.post(/* new */ '/a', f)"].map(code => takesRequests(service(code)))).toEqual([
      false,
      true,
    ])
  })

  it('has the dead-letter sinks of its code', () => {
    const code = `import 'pg'; // send({ topic: 'old.dlq' })
      const DLQ_TOPIC: string = 'orders.dlq'
      query(\`-- insert into failed_bills
        insert /* later */ into "shop"."failed_orders" values ($1)\`)`
    const { sinks, proposedSinks = {} } = draft(code)
    expect([sinks, Object.keys(proposedSinks)]).toEqual([
      { 'topic orders.dlq': 'dead-letter' },
      ['table failed_orders'],
    ])
  })

  it('has no Prisma schema for PostgreSQL by a comment', () => {
    const found = (lines: string) => findMigrations(service('', { 'schema.prisma': `datasource db {\n${lines}\n}` }))
    expect(found('// provider = "postgresql"\nprovider = "mysql"')).toEqual([])
    expect(found('provider = "postgresql"')).toHaveLength(1)
  })
})

it('gives a real process no database that only a message names', () => {
  const project = projectOf({
    'main.py': 'import kafka, os, redis\nprint("moved from MySQL")\nwhile True: kafka.KafkaConsumer("a")',
  })
  const [found] = findCommands({ root: '/nowhere', project })
  expect(surroundingsOf(found!).databases).toEqual(['redis'])
})

it('takes hints from types, objects and data, and none from comments', () => {
  const hints = hintsOf(
    projectOf({
      'a.ts': "// plan: 'old'\ninterface A { plan:\n  | 'gold'\n  | 'free' }",
      'a.json': '{ "size" : 3 }',
      'a.yml': '# tier: "old"\ntier: basic',
    }),
  )
  expect(['plan', 'size', 'tier'].map(hints)).toMatchObject([
    { type: 'string', samples: ['gold', 'free'] },
    { type: 'number', samples: [] },
    { type: 'string', samples: ['basic'] },
  ])
})

describe('a schema', () => {
  const valueOf = (files: Files) => valueAt(declaredEncodings(projectOf(files), 'trips', true)[0]!.fixed!, 'value', 7)

  it('of protobuf may have options, and types with the same name', () => {
    const proto = `syntax = "proto3"; package a;
      message Stop { enum Kind { NONE = 0; BUS = 1; } }
      message Trip {
        option (note) = "bool old = 9; }";
        enum Kind { option (weight) = 1; UNKNOWN = 0; TAXI = 1; }
        Kind kind = 1 [(meta) = { params: [{ value: "8" }] }];
        bool open = 2;
      }`
    expect(valueOf({ 'a.proto': proto })).toEqual({ kind: 'TAXI', open: true })
  })

  it('of Avro may be incomplete', () => {
    const fields = [{ name: 'open', type: 'boolean' }, { name: 'a' }, { name: 'b', type: { type: 'record' } }]
    const avsc = JSON.stringify({ type: 'record', name: 'Trip', fields })
    expect(valueOf({ 'a.avsc': avsc })).toEqual({ open: true, b: {} })
  })
})

it('reads the escapes of strings as Python does', () => {
  expect(stringValue(String.raw`"orders\.\d+ \x41\t\\"`)).toBe('orders\\.\\d+ A\t\\')
})

it('keeps a dollar sign that a Dockerfile escapes', () => {
  const variables = dockerVariablesIn('Dockerfile', String.raw`ENV A='a$B' B=a\$B C="it's \$B $NONE"`)
  expect(variables.map(({ value }) => value)).toEqual(['a$B', 'a$B', "it's $B "])
})

it('finds a table after the rows of a dump', () => {
  const dump = "COPY a (name) FROM stdin;\nO'Neil\n\\.\nCREATE TABLE b (id uuid);"
  expect(columnsIn(dump).map(({ name }) => name)).toEqual(['id'])
})
