/** Tests what `trial init` writes for services with an ORM, migrations that are programs, and validated records. */
import { describe, expect, it } from 'vitest'
import { draftConfig } from '../../../src/service/init/draft-config.ts'
import { projectOf } from '../../../src/service/init/project.ts'
import { environmentOf } from '../../../src/service/init/service-environment.ts'
import { findServices } from '../../../src/service/init/survey.ts'
import { doubtsOf } from '../../../src/cli/init/tell-assumptions.ts'

type Files = Readonly<Record<string, string>>

const main = (handler = '', before = ''): string => `
  import { Kafka } from 'kafkajs'
  import pg from 'pg'
  ${before}
  const consumer = new Kafka({ brokers: ['localhost:9092'] }).consumer({ groupId: settings().group })
  consumer.subscribe({ topic: 'orders' })
  consumer.run({ eachMessage({ message }) { ${handler} } })`

function written(files: Files, scripts: object = {}) {
  const all = { 'package.json': JSON.stringify({ scripts }), ...files }
  const service = findServices(projectOf(all))[0]!
  const config = draftConfig(service, environmentOf(service), { name: 'service', root: './' })
  return { config: config.replace(/\s+/g, ' '), doubts: doubtsOf(service, []) }
}

describe('SQLite', () => {
  const using = (code: string): string => main('', code).replace("import pg from 'pg'", '')
  const better = (name: string): string => using(`import Database from 'better-sqlite3'; new Database(${name})`)

  it('gets its file, its migrations and one instance', () => {
    const { config, doubts } = written({ 'src/main.ts': better("process.env.DB ?? './data/a.db'"), 'db/1.sql': '' })
    expect(config).toMatch(/sqlite: { file: '.\/data\/a.db', migrations: '.\/db' }, .* instances: 1,/)
    expect(doubts).toEqual([])
  })

  it('gets no migrations that the service runs itself', () => {
    const code = "import { DatabaseSync } from 'node:sqlite'; new DatabaseSync('/data/a.db').exec(read('db/1.sql'))"
    expect(written({ 'src/main.ts': using(code), 'db/1.sql': '' }).config).toContain("sqlite: { file: '/data/a.db' },")
  })

  it('does not take the making of a folder for the making of tables', () => {
    const { config } = written({ 'src/main.ts': better("'data/a.db'") + "; mkdirp.sync('data')", 'db/1.sql': '' })
    expect(config).toContain("migrations: './db'")
  })

  it('gets records with the fields that its statements name', () => {
    const code = `import Database from 'better-sqlite3'
      const db = new Database('a.db')
      const insert = db.prepare("INSERT INTO bills VALUES (@orderId, :cents, ':no')")
      const book = db.transaction(order => insert.run(order))`
    const source = main('book(JSON.parse(message.value))', code).replace("import pg from 'pg'", '')
    expect(written({ 'src/main.ts': source }).config).toMatch(/JSON.stringify\({ orderId: [^,]*id[^,]*, cents: \d+ }\)/)
  })

  it('is found behind an ORM', () => {
    const code = "import { Sequelize } from 'sequelize'; new Sequelize({ dialect: 'sqlite', storage: 'a.sqlite' })"
    expect(written({ 'src/main.ts': using(code) }).config).toContain("sqlite: { file: './a.sqlite' },")
  })

  it('asks for a file that is only known when the program runs', () => {
    const { config, doubts } = written({ 'src/main.ts': better('process.argv[2]'), 'db/1.sql': '' })
    expect(config).toContain('sqlite: true,')
    expect(doubts).toEqual(['the migrations of SQLite do not run yet: complete `sqlite: { file, migrations }`'])
  })
})

describe('migrations', () => {
  const files = { 'src/main.ts': main(), 'migrations/1-bills.js': '', 'db/init.sql': '', 'scripts/migrate.ts': '' }

  it.each([
    [{ migrate: 'knex migrate:latest' }, "'knex/bin/cli.js', args: ['migrate:latest']"],
    [
      { typeorm: 'typeorm-ts-node-commonjs', 'migration:run': 'npm run typeorm -- migration:run -d src/data.ts' },
      "'typeorm/cli.js', args: ['migration:run', '-d', 'src/data.ts']",
    ],
    [
      { 'migrate:undo': 'sequelize db:migrate:undo', 'db:migrate': 'npx sequelize-cli db:migrate' },
      "'sequelize-cli/lib/sequelize', args: ['db:migrate']",
    ],
    [{ migrate: 'node-pg-migrate' }, "'node-pg-migrate/bin/node-pg-migrate.js', args: ['up']"],
    [{ migrate: 'tsc && node dist/scripts/migrate.js up' }, "'./scripts/migrate.ts', args: ['up']"],
  ])('are run by the command of the scripts %j', (scripts, command) => {
    expect(written(files, scripts).config).toContain(`migrations: { entry: ${command} }`)
  })

  it('get the variables that their settings read, and the only environment that these know', () => {
    const knexfile = 'module.exports = { development: { connection: process.env.MIGRATION_DATABASE_URL } }'
    const { config } = written({ ...files, 'knexfile.js': knexfile })
    expect(config).toContain("env: { MIGRATION_DATABASE_URL: '{postgres}', NODE_ENV: 'development' }")
  })

  it('are left to a service that runs them when it starts', () => {
    const source = main('', "await migrate(db, { migrationsFolder: './drizzle' })")
    expect(written({ 'src/main.ts': source, 'drizzle/0.sql': '' }).config).toContain('postgres: true')
  })

  it('are those of the package, in whose folder the service starts', () => {
    const { config } = written({
      'apps/audit/migrations/1.sql': '',
      'apps/bills/package.json': '{}',
      'apps/bills/src/main.ts': main(),
      'apps/bills/sql/1.sql': '',
    })
    expect(config).toContain("cwd: './apps/bills'")
    expect(config).toContain("migrations: './apps/bills/sql'")
  })
})

it('names the extensions that programs and entities need, and doubts only those that a trial lacks', () => {
  const { config, doubts } = written({
    'src/main.ts': main('', `db.query('CREATE EXTENSION IF NOT EXISTS "pgcrypto"; create extension postgis')`),
    'src/bill.entity.ts': "class Bill { @PrimaryGeneratedColumn('uuid') id: string }",
  })
  expect(config).toContain("extensions: ['pgcrypto', 'uuid-ossp']")
  expect(doubts).toEqual(['the service needs the extension postgis, which the PostgreSQL of a trial does not have'])
})

it('follows aliases of modules, and loads first what the start command loads first', () => {
  const start = 'node -r ts-node/register --require=module-alias/register --import ./tracing.js src/main.ts'
  const manifest = { scripts: { start }, _moduleAliases: { '@lib': 'lib' }, imports: { '#db/*': './db/*.js' } }
  const { config } = written({
    'package.json': JSON.stringify(manifest),
    'src/main.ts': "require('@lib/consumer')",
    'lib/consumer.js': main('', "import '#db/pool'"),
    'db/pool.js': 'connect(process.env.BILLS_DATABASE_URL)',
  })
  expect(config).toContain("preload: ['module-alias/register']")
  expect(config).toContain("BILLS_DATABASE_URL: '{postgres}'")
})

it('leaves out only those preloaded modules that observe a process', () => {
  const start = 'node -r ./hotel.js -r ./otel.js -r dd-trace/init -r @opentelemetry/register src/main.ts'
  const { config } = written({ 'package.json': JSON.stringify({ scripts: { start } }), 'src/main.ts': main('', '') })
  expect(config).toContain("preload: ['./hotel.js']")
})

it("sets the variables of a login and of Sequelize's settings, and takes no constant for a variable", () => {
  const before = `
    const Sequelize = require('sequelize')
    const sasl = { username: process.env.KAFKA_USERNAME, password: process.env.KAFKA_PASSWORD, type: Sequelize.UUID }`
  const settings = '{ "production": { "use_env_variable": "STOCK" } }'
  expect(written({ 'src/main.ts': main('', before), 'config/config.json': settings }).config).toContain(
    "env: { KAFKA_USERNAME: 'trial', KAFKA_PASSWORD: 'secret', STOCK: '{postgres}' }",
  )
})

it('says which addresses in the code lead nowhere', () => {
  const pools = "new pg.Pool({ host: 'localhost', port: 5433 }); new pg.Pool({ host: 'db', port: 7000 })"
  expect(written({ 'src/main.ts': main('', pools) }).doubts).toEqual([
    'db:7000 (src/main.ts:4) leads nowhere in a trial: take the address from a variable, or use port 5432',
  ])
})

it('knows a client of NestJS by its type', () => {
  const service = `class Bills {
    constructor(private events: ClientKafka, private bus: EventEmitter2) {}
    add() { this.events.emit('billed', {}); this.bus.emit('inner', {}) } }`
  expect(written({ 'src/main.ts': main('', service) }).config).toContain("writes: [{ name: 'billed' }],")
})

describe('a record', () => {
  const UUID = '`00000000-0000-4000-8000-f${id}ffff`'

  it('passes the rules of Zod, also those of an extended schema', () => {
    const schema = `
      const Base = z.object({ at: z.iso.datetime() })
      const Order = Base.extend({
        id: z.string().min(9), cents: z.number().min(100), to: z.email(), zip: z.string().length(5),
      })`
    expect(written({ 'src/main.ts': main('Order.parse(JSON.parse(message.value))', schema) }).config).toContain(
      "at: '2026-01-01T00:00:00.000Z', id: String(id).padEnd(9, 'x'), cents: 100, " +
        "to: 'someone@example.com', zip: 'zipxx'",
    )
  })

  it('passes the rules of class-validator, also those of an extended class', () => {
    const classes = `
      class Base { @IsUUID() orderId: string }
      class Order extends Base { @IsISO8601() placed: string; @Max(5) stars: number }`
    expect(
      written({ 'src/main.ts': main('const order: Order = JSON.parse(message.value)', classes) }).config,
    ).toContain(`orderId: ${UUID}, placed: '2026-01-01T00:00:00.000Z', stars: 5`)
  })

  it.each([
    ['migrations/1.sql', 'create table bills (id serial, order_id uuid);'],
    ['migrations/1.js', "table.uuid('order_id')"],
    ['src/bill.entity.ts', "class Bill { @Column({ type: 'uuid' }) orderId: string }"],
  ])('fits the column that an ORM fills, by %s', (file, text) => {
    const source = main('const order: { orderId: string } = JSON.parse(message.value); bills.save(order)')
    expect(written({ 'src/main.ts': source, [file]: text }).config).toContain(`orderId: ${UUID}`)
  })
})
