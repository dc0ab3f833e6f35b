/** Tests what `trial init` finds in small projects of the usual kinds. */
import { describe, expect, it } from 'vitest'
import { draftConfig } from '../../../src/service/init/draft-config.ts'
import { projectOf } from '../../../src/service/init/project.ts'
import { environmentOf } from '../../../src/service/init/service-environment.ts'
import { findServices } from '../../../src/service/init/survey.ts'
import { assumptionsOf, doubtsOf } from '../../../src/cli/init/tell-assumptions.ts'
import { nameOf } from '../../../src/service/init/write-service-config.ts'

type Files = Readonly<Record<string, string>>

const manifest = (parts: object): string => JSON.stringify(parts, undefined, 2)

/** The most likely service, as far as tests compare it. */
function found(files: Files) {
  const [service, ...others] = findServices(projectOf(files))
  if (service === undefined) return undefined
  const environment = environmentOf(service)
  const config = draftConfig(service, environment, { name: 'service', root: './' })
  return {
    entry: service.entry.file,
    because: service.entry.because,
    client: service.client.name,
    reads: service.traffic.reads.map(({ text }) => text),
    writes: service.traffic.writes.map(({ text }) => text),
    groups: service.traffic.groups.map(({ text }) => text),
    env: Object.fromEntries(environment.map(({ name, value }) => [name, value])),
    migrations: service.database?.migrations,
    value: /value: id =>\s*(JSON\.stringify\([\s\S]*?\}\))/.exec(config)?.[1]?.replace(/\s+/g, ' '),
    others: others.map(({ entry }) => entry.file),
  }
}

const CONSUMER = `
  const { Kafka } = require('kafkajs')
  const kafka = new Kafka({ brokers: process.env.KAFKA_BROKERS.split(',') })
  const consumer = kafka.consumer({ groupId: 'billing' })
  consumer.subscribe({ topic: 'orders' })
`

describe('the program', () => {
  const entryOf = (scripts: object, files: Files = {}) => {
    const service = found({ 'package.json': manifest({ scripts }), 'src/main.ts': CONSUMER, ...files })
    return service?.entry
  }

  it('is what a script starts, with the source of built files', () => {
    for (const start of [
      'node dist/main.js',
      'node --enable-source-maps --env-file=.env ./dist/main',
      'NODE_ENV=production node -r dotenv/config dist/main.js --port 3000',
      'cross-env NODE_ENV=production tsx watch src/main.ts',
      'nodemon --watch src --exec "ts-node src/main.ts"',
      'npm run build && node dist/main.js',
      'dotenv -e .env -- ts-node -r tsconfig-paths/register src/main.ts',
      'nest start --watch',
      'npm run serve',
    ])
      expect(entryOf({ start, serve: 'node dist/main.js', build: 'tsc' }), start).toBe('src/main.ts')
  })

  it('is what a Dockerfile, a Procfile or docker-compose.yml starts', () => {
    const worker = { 'src/main.ts': 'export {}', 'src/jobs/run.ts': CONSUMER }
    for (const [file, text] of [
      ['Dockerfile', 'FROM node:22\nCMD ["node", "dist/jobs/run.js"]\n'],
      ['Procfile', 'web: node dist/main.js\nworker: node dist/jobs/run.js\n'],
      ['docker-compose.yml', 'services:\n  worker:\n    build: .\n    command: node dist/jobs/run.js\n'],
    ] as const)
      expect(found({ 'package.json': '{}', ...worker, [file]: text }), file).toMatchObject({
        entry: 'src/jobs/run.ts',
        because: `${file} starts it`,
      })
  })

  it('is the one that reads topics, if there are several; the others are named', () => {
    const scripts = { start: 'node src/api.js', worker: 'node src/worker.js', mailer: 'node src/mailer.js' }
    expect(
      found({
        'package.json': manifest({ scripts, dependencies: { pg: '8' } }),
        'src/api.js': "require('kafkajs'); producer.send({ topic: 'orders', messages })",
        'src/worker.js': `${CONSUMER}\nrequire('pg')`,
        'src/mailer.js': CONSUMER,
      }),
    ).toMatchObject({ entry: 'src/worker.js', others: ['src/mailer.js', 'src/api.js'] })
  })

  it('is found in the packages of a monorepo, with the topics of another package', () => {
    expect(
      found({
        'package.json': manifest({ workspaces: ['packages/*'] }),
        'packages/topics/package.json': manifest({ name: '@shop/topics' }),
        'packages/topics/src/index.ts': "export enum Topic { Orders = 'shop.orders' }",
        'packages/billing/package.json': manifest({ name: '@shop/billing', scripts: { start: 'node dist/index.js' } }),
        'packages/billing/src/index.ts': `
          import { Kafka } from 'kafkajs'
          import { Topic } from '@shop/topics'
          await consumer.subscribe({ topics: [Topic.Orders] })`,
        'packages/billing/.env': 'GROUP=ours',
      }),
    ).toMatchObject({ entry: 'packages/billing/src/index.ts', reads: ['shop.orders'] })
  })

  it('may be started by no script', () => {
    expect(found({ 'package.json': '{}', 'lib/consume-orders.js': CONSUMER })).toMatchObject({
      entry: 'lib/consume-orders.js',
    })
  })

  it('is none without a client for Kafka', () => {
    expect(found({ 'package.json': manifest({ scripts: { start: 'node a.js' } }), 'a.js': 'x.subscribe(y)' })).toBe(
      undefined,
    )
    expect(found({})).toBe(undefined)
  })
})

describe('the topics', () => {
  const traffic = (code: string, files: Files = {}) => {
    const service = found({ 'package.json': '{}', 'index.ts': `import { Kafka } from 'kafkajs'\n${code}`, ...files })
    return { reads: service?.reads, writes: service?.writes, groups: service?.groups }
  }

  it('are followed through constants, imports, variables and parameters', () => {
    for (const [code, files] of [
      ["const TOPIC = 'orders'; consumer.subscribe({ topic: TOPIC })"],
      ["const topics = { in: 'orders' } as const; consumer.subscribe({ topics: [topics.in] })"],
      ["consumer.subscribe({ topic: process.env.TOPIC ?? 'orders' })"],
      ["const { TOPIC = 'orders' } = process.env; consumer.subscribe({ topic: TOPIC })"],
      ['consumer.subscribe({ topic: process.env.TOPIC! })', { '.env.example': 'TOPIC="orders" # what we read' }],
      ["consumer.subscribe({ topics: process.env.TOPICS.split(',') })", { '.env': 'export TOPICS=orders' }],
      ["for (const topic of ['orders']) await consumer.subscribe({ topic })"],
      ["await Promise.all(['orders'].map(topic => consumer.subscribe({ topic })))"],
      ["function read(topic: string) { consumer.subscribe({ topic }) }\nread('orders')"],
      ["class A { private readonly topic = 'orders'; run() { this.consumer.subscribe({ topic: this.topic }) } }"],
      [
        'import { ORDERS } from "./topics.js"; consumer.subscribe({ topic: ORDERS })',
        { 'topics.ts': "export const ORDERS = `${'ord'}ers`" },
      ],
      [
        "import topics from './topics'; consumer.subscribe({ topic: topics.ORDERS })",
        { 'topics.js': "module.exports = { ORDERS: 'orders' }" },
      ],
      [
        "import * as t from './topics'; consumer.subscribe({ topic: t.ORDERS })",
        { 'topics.ts': "export * from './all'", 'all.ts': "export const ORDERS = 'orders'" },
      ],
      [
        "import { config } from '@/config'; consumer.subscribe({ topic: config.kafka.topic })",
        {
          'tsconfig.json': '{ "compilerOptions": { "paths": { "@/*": ["./src/*"] }, /* here */ } }',
          'src/config.ts': "export const config = Object.freeze({ kafka: { topic: 'orders' } })",
        },
      ],
      [
        "const env = z.object({ TOPIC: z.string().default('orders') }).parse(process.env); consumer.subscribe({ topic: env.TOPIC })",
      ],
    ] as readonly (readonly [string, Files?])[])
      expect(traffic(code, files), code).toMatchObject({ reads: ['orders'] })
  })

  it('are found for each client', () => {
    expect(
      traffic(`
        const consumer = kafka.consumer({ groupId: 'g' })
        consumer.subscribe({ topics: ['orders', 'refunds'] })
        producer.send({ topic: 'bills', messages })
        producer.sendBatch({ topicMessages: [{ topic: 'audit', messages }] })`),
    ).toEqual({ reads: ['orders', 'refunds'], writes: ['bills', 'audit'], groups: ['g'] })
    expect(
      traffic(`
        import { Consumer } from '@platformatic/kafka'
        const consumer = new Consumer({ groupId: 'g' })
        consumer.consume({ topics: ['orders'] })
        const messages = orders.map(value => ({ topic: 'bills', value }))
        producer.send({ messages })`),
    ).toEqual({ reads: ['orders'], writes: ['bills'], groups: ['g'] })
  })

  it('are those of the handlers of NestJS', () => {
    expect(
      found({
        'package.json': manifest({ scripts: { 'start:prod': 'node dist/main' } }),
        'src/main.ts': `
          import { NestFactory } from '@nestjs/core'
          import { Transport } from '@nestjs/microservices'
          import { AppModule } from './app.module'
          NestFactory.createMicroservice(AppModule, {
            transport: Transport.KAFKA,
            options: { client: { brokers: [process.env.KAFKA_BROKER] }, consumer: { groupId: 'nest' } },
          })`,
        'src/app.module.ts': `
          import { OrdersController } from './orders.controller'
          @Module({ controllers: [OrdersController] }) export class AppModule {}`,
        'src/orders.controller.ts': `
          import { EventPattern, Payload } from '@nestjs/microservices'
          @Controller()
          export class OrdersController {
            constructor(@Inject('KAFKA') private readonly client: ClientKafka) {}
            @EventPattern('orders')
            async handle(@Ctx() context: KafkaContext, @Payload() order: OrderDto) {
              this.client.emit('bills', { id: order.id })
            }
          }
          class OrderDto { id: number; total: number; note?: string }`,
      }),
    ).toMatchObject({
      entry: 'src/main.ts',
      client: '@nestjs/microservices',
      reads: ['orders'],
      writes: ['bills'],
      groups: ['nest'],
      env: { KAFKA_BROKER: 'broker-1:9092' },
      value: 'JSON.stringify({ id, total: 12 })',
    })
  })
})

describe('the environment', () => {
  const envOf = (code: string, files: Files = {}) =>
    found({
      'package.json': '{}',
      'index.ts': `import 'kafkajs'; consumer.subscribe({ topic: 'a' })\n${code}`,
      ...files,
    })?.env

  it('has the addresses of brokers, one or all', () => {
    expect(envOf("f(process.env.KAFKA_BROKERS!.split(','))")).toEqual({ KAFKA_BROKERS: '{kafka}' })
    expect(envOf("f({ brokers: [process.env.KAFKA_URL || 'localhost:9092'] })")).toEqual({ KAFKA_URL: 'broker-1:9092' })
    expect(envOf('f(`${process.env.KAFKA_HOST}:${process.env.KAFKA_PORT}`)')).toEqual({
      KAFKA_HOST: 'broker-1',
      KAFKA_PORT: '9092',
    })
  })

  it('has the address of the database, whole or in parts', () => {
    expect(envOf("import pg from 'pg'; new pg.Pool({ connectionString: process.env.DATABASE_URL })")).toEqual({
      DATABASE_URL: '{postgres}',
    })
    expect(
      envOf("import pg from 'pg'; new pg.Pool({ host: process.env.DB_HOST, password: process.env.DB_PASSWORD })"),
    ).toMatchObject({ DB_HOST: 'postgres' })
    expect(envOf("import pg from 'pg'; new pg.Pool()")).toMatchObject({ PGHOST: 'postgres' })
  })

  it('has what files say, but no secrets, and what the program needs', () => {
    expect(
      envOf(
        `process.env.REGION; process.env.API_TOKEN; process.env.SIZE ?? 3
        const all = z.object({ MAIL_URL: z.string(), LEVEL: z.string().optional() }).parse(process.env)`,
        {
          '.env': 'API_TOKEN=abc123',
          'docker-compose.yml': 'services:\n  app:\n    environment:\n      - REGION=${REGION:-eu}\n',
        },
      ),
    ).toEqual({ REGION: 'eu', API_TOKEN: 'secret', MAIL_URL: 'http://localhost:3000' })
  })
})

describe('what a trial has or lacks', () => {
  it('includes Kafka and PostgreSQL at the addresses in the code', () => {
    const [service] = findServices(
      projectOf({
        'index.js': `${CONSUMER.replace("process.env.KAFKA_BROKERS.split(',')", "['kafka:29092']")}
          const { Pool } = require('pg')
          new Pool({ host: 'db', user: 'me' })`,
      }),
    )
    expect(service!.addresses.fixed.map(({ system, address }) => [system, address])).toEqual([
      ['kafka', 'kafka:29092'],
      ['postgres', 'db:5432'],
    ])
    expect(environmentOf(service!)).toEqual([])
    expect(assumptionsOf(service!, [])).toContainEqual(
      "  brokers   kafka:29092 (index.js:3), which leads to the trial's own",
    )
  })

  it('names what needs a stub', () => {
    const [service] = findServices(projectOf({ 'index.js': `${CONSUMER}\nrequire('ioredis')` }))
    expect(doubtsOf(service!, [])).toEqual([
      'ioredis (index.js:7) needs Redis, which a trial does not have: replace it by `standIns`',
    ])
  })
})

it('asks for the file that runs migrations which are programs', () => {
  const files = { 'index.js': `${CONSUMER}\nrequire('pg')`, 'db/migrations/1_first.js': 'exports.up = knex => {}' }
  const [service] = findServices(projectOf(files))
  expect(doubtsOf(service!, [])).toEqual([expect.stringMatching(/^the migrations in db\/migrations are programs/)])
})

describe('the value of a record', () => {
  const valueOf = (code: string, files: Files = {}) =>
    found({
      'package.json': '{}',
      'index.ts': `import { Kafka } from 'kafkajs'; import pg from 'pg'; consumer.subscribe({ topic: 'orders' })\n${code}`,
      ...files,
    })?.value

  it('has the fields that the program reads', () => {
    for (const code of [
      'const order = JSON.parse(message.value.toString()); f(order.orderId, order.amount * 2)',
      'const { orderId, amount } = JSON.parse(message.value)',
      'const order = JSON.parse(String(message.value)) as Order\ninterface Order { orderId: number; amount: number }',
      'const order: Order = JSON.parse(`${message.value}`)\ntype Order = { orderId: number } & { amount: number }',
      'function bill({ orderId, amount }) {}\nbill(JSON.parse(message.value!.toString()))',
      'const read = (message) => JSON.parse(message.value)\nconst order = read(message); f(order.orderId, order.amount)',
      'const Order = z.object({ orderId: z.number(), amount: z.number() })\nOrder.parse(JSON.parse(message.value))',
      'class A { async run() { this.save(JSON.parse(message.value)) } save(order: any) { f(order.orderId, order.amount) } }',
    ])
      expect(valueOf(code), code).toBe('JSON.stringify({ orderId: id, amount: 12 })')
  })

  it('has lists and objects inside', () => {
    expect(
      valueOf(`const event = JSON.parse(message.value)
        for (const line of event.data.lines) f(line.sku, line.quantity)
        f(event.data.id, event.type)`),
    ).toBe("JSON.stringify({ data: { lines: [{ sku: 'sku', quantity: 12 }], id }, type: 'type' })")
  })

  it('suits the columns that take it', () => {
    const insert = (columns: string) =>
      valueOf(
        `const order = JSON.parse(message.value)
         pool.query('INSERT INTO bills (no, at, paid) VALUES ($1, $2, $3)', [order.ref, order.time, order.paid])`,
        { 'migrations/1.sql': `create table if not exists bills (\n  ${columns}\n);` },
      )
    expect(insert('no bigint primary key, at timestamptz not null, paid boolean')).toBe(
      "JSON.stringify({ ref: id, time: '2026-01-01T00:00:00.000Z', paid: true })",
    )
    expect(insert('no uuid primary key, at int, paid text')).toBe(
      "JSON.stringify({ ref: `00000000-0000-4000-8000-f${id}ffff`, time: 1767225600000, paid: 'paid' })",
    )
  })

  it('is left to the default if the program reads no fields', () => {
    expect(valueOf('f(message.value.toString())')).toBe(undefined)
  })
})

describe('the tables', () => {
  const migrationsOf = (files: Files) =>
    found({ 'package.json': '{}', 'index.ts': `${CONSUMER}\nimport 'pg'`, ...files })?.migrations

  it('come from a folder or from files with SQL, without those that undo them', () => {
    expect(migrationsOf({ 'migrations/1.sql': '', 'migrations/2.sql': '', 'seed.sql': '' })).toEqual(['migrations'])
    expect(migrationsOf({ 'db/1.up.sql': '', 'db/1.down.sql': '', 'db/2.up.sql': '' })).toEqual(['db'])
    expect(migrationsOf({ 'prisma/migrations/1/migration.sql': '', 'prisma/migrations/2/migration.sql': '' })).toEqual([
      'prisma/migrations',
    ])
    expect(migrationsOf({ 'db/1.sql': '', 'db/1.undo.sql': '', 'db/2.sql': '' })).toEqual(['db/1.sql', 'db/2.sql'])
    expect(migrationsOf({ 'schema.sql': '' })).toEqual(['schema.sql'])
  })
})

it('names the workload as `defineService` accepts it', () => {
  const entry = { file: 'src/consumeOrders.js', args: [], variables: {}, because: '' }
  const names = ['order_service', 'OrderService', '@shop/billing', '2nd-billing', 'bank', ''].map(name =>
    nameOf({ name, entry }),
  )
  expect(names).toEqual(['order-service', 'order-service', 'billing', 'nd-billing', 'bank-service', 'consume-orders'])
})

it('copies no secrets, and sets no more of TLS and SASL than the program needs', () => {
  const env = found({
    'index.js': `${CONSUMER}
      const { KAFKA_USERNAME, KAFKA_PASSWORD, STRIPE_KEY, MAIL_URL } = process.env
      const store = process.env.REDIS_URL ? redis() : memory()`,
    '.env': 'STRIPE_KEY=sk_live_1\nMAIL_URL=smtp://me:pw@mail.example\nKAFKA_USERNAME=me\nKAFKA_PASSWORD=pw',
  })?.env
  expect(env).toEqual({
    KAFKA_BROKERS: '{kafka}',
    KAFKA_USERNAME: 'trial',
    KAFKA_PASSWORD: 'secret',
    STRIPE_KEY: 'secret',
    MAIL_URL: 'smtp://mail-url.example',
  })
})
