/** Tests which databases and migrations `trial init` finds, and which it tries when a statement misses a table. */
import { describe, expect, it } from 'vitest'
import { configText } from '../../src/init/config-text.ts'
import { findMigrations } from '../../src/init/project/find-migrations.ts'
import { surmiseService } from '../../src/init/learn-service.ts'
import { TablesLearner } from '../../src/init/learners/tables-learner.ts'
import { CONSUMER, type Files, observed, serviceOf } from './projects.ts'

const main = (code = "import pg from 'pg'"): string => `${code}\n${CONSUMER}`
const TABLE = 'create table bills (id int)'

const written = (files: Files, scripts: object = {}): string =>
  configText(surmiseService(serviceOf({ 'package.json': JSON.stringify({ scripts }), ...files })).draft, './').replace(
    /\s+/g,
    ' ',
  )

describe('SQLite', () => {
  const better = (name: string): string => main(`import Database from 'better-sqlite3'; new Database(${name})`)

  it('gets its file, its migrations and one instance', () => {
    expect(written({ 'src/main.ts': better("process.env.DB ?? './data/a.db'"), 'db/1.sql': TABLE })).toMatch(
      /sqlite: { file: '.\/data\/a.db', migrations: '.\/db' }, .* instances: 1,/,
    )
    expect(written({ 'src/main.ts': better('process.argv[2]') })).toContain('sqlite: true,')
  })

  it('gets no migrations that the service runs itself', () => {
    const code = "import { DatabaseSync } from 'node:sqlite'; new DatabaseSync('/data/a.db').exec(read('db/1.sql'))"
    expect(written({ 'src/main.ts': main(code), 'db/1.sql': TABLE })).toContain("sqlite: { file: '/data/a.db' },")
  })

  it('is found behind an ORM', () => {
    const code = "import { Sequelize } from 'sequelize'; new Sequelize({ dialect: 'sqlite', storage: 'a.sqlite' })"
    expect(written({ 'src/main.ts': main(code) })).toContain("sqlite: { file: './a.sqlite' },")
  })
})

describe('migrations', () => {
  const files = { 'src/main.ts': main(), 'migrations/1-bills.js': 'exports.up = up', 'db/init.sql': TABLE }

  it.each([
    [{ migrate: 'knex migrate:latest' }, "{ entry: 'knex/bin/cli.js', args: ['migrate:latest'] }"],
    [
      { typeorm: 'typeorm-ts-node-commonjs', 'migration:run': 'npm run typeorm -- migration:run -d dist/data.js' },
      "{ entry: 'typeorm/cli.js', args: ['migration:run', '-d', 'src/data.ts'] }",
    ],
    [
      { 'migrate:undo': 'sequelize db:migrate:undo', 'db:migrate': 'npx sequelize-cli db:migrate' },
      "{ entry: 'sequelize-cli/lib/sequelize', args: ['db:migrate'] }",
    ],
    [{ migrate: 'node-pg-migrate' }, "{ entry: 'node-pg-migrate/bin/node-pg-migrate.js', args: ['up'] }"],
    [{ migrate: 'tsc && node dist/data.js up' }, "{ entry: './src/data.ts', args: ['up'] }"],
    [{}, "'./migrations'"],
  ])('are run by the command of the scripts %j', (scripts, command) => {
    expect(written({ ...files, 'src/data.ts': '' }, scripts)).toContain(`migrations: ${command}`)
  })

  it('get the variables that their settings read', () => {
    const knexfile = 'module.exports = { connection: process.env.MIGRATION_DATABASE_URL }'
    expect(written({ ...files, 'knexfile.js': knexfile })).toContain("MIGRATION_DATABASE_URL: '{postgres}'")
  })

  it('are left to a service that runs them when it starts', () => {
    const source = main("import pg from 'pg'; await migrate(db, { migrationsFolder: './drizzle' })")
    expect(written({ 'src/main.ts': source, 'drizzle/0.sql': TABLE })).toContain('postgres: true')
  })

  it('are those of the package, in whose folder the service starts', () => {
    const config = written({
      'apps/audit/migrations/1.sql': TABLE,
      'apps/bills/package.json': '{}',
      'apps/bills/src/main.ts': main(),
      'apps/bills/sql/1.sql': TABLE,
    })
    expect(config).toContain("cwd: './apps/bills'")
    expect(config).toContain("migrations: './apps/bills/sql'")
  })

  it("come from Prisma's schema if there are no others", () => {
    const schema = 'datasource db { provider = "postgresql" }'
    const own = { 'src/main.ts': main(), 'generated/schema.prisma': schema, 'prisma/schema.prisma': schema }
    expect(written(own)).toContain("migrations: './prisma/schema.prisma'")
    expect(written({ ...own, 'prisma/models/bill.prisma': '' })).toContain("migrations: './prisma'")
    expect(written({ ...own, 'prisma/migrations/1/migration.sql': TABLE })).toContain("'./prisma/migrations'")
  })

  it.each([
    [['migrations/1.sql', 'migrations/2.sql', 'seed.sql'], ['migrations']],
    [['db/1.up.sql', 'db/1.down.sql'], ['db']],
    [['prisma/migrations/1/migration.sql', 'prisma/migrations/2/migration.sql'], ['prisma/migrations']],
    [
      ['db/1.sql', 'db/1.undo.sql', 'db/2.sql'],
      ['db/1.sql', 'db/2.sql'],
    ],
  ])('come from %j without those that undo them', (names, wanted) => {
    const service = serviceOf({ 'index.ts': main(), ...Object.fromEntries(names.map(name => [name, TABLE])) })
    expect(findMigrations(service)[0]!.migrations).toEqual(wanted)
  })
})

it.for([
  'npm run build && node up.js',
  'node up.js && npm test',
  'node up.js && npm start',
  'node up.js && npm --prefix clean run up',
  'node up.js && echo now use npm run clean',
  'node up.js && npm run broken',
  'sh -c "sleep 1 && node up.js"',
])('takes no other program than the migration from the script %j', migrate => {
  const others = { build: 'npm run clean && tsc', clean: 'node wipe.js', test: 'node wipe.js', broken: ['a'] }
  const manifest = JSON.stringify({ scripts: { migrate, start: 'node main.js', ...others } })
  const service = serviceOf({ 'package.json': manifest, 'main.js': main(), 'up.js': '', 'wipe.js': '' })
  expect(findMigrations(service).flatMap(({ migrations }) => migrations)).toMatchObject([{ entry: 'up.js' }])
})

describe('after a statement has failed', () => {
  async function next(files: Files, code: string, message: string) {
    const service = serviceOf({ 'src/main.ts': main(), ...files })
    const draft = { ...surmiseService(service).draft, postgres: { migrations: [], extensions: [] } }
    const failedStatements = [
      {
        sql: '',
        fields: new Map([
          ['C', code],
          ['M', message],
        ]),
      },
    ]
    const seen = observed({ failedStatements })
    return (await new TablesLearner(service, findMigrations(service)).propose(draft, seen, async () => seen))?.draft
      .postgres
  }

  it('the next try has the files that name the missing table, or else the entities', async () => {
    const files = {
      'migrations/1.sql': TABLE,
      'infra/init.sql': 'create table fines (id int)',
      'src/tax.entity.ts': '@Entity() class Tax {}',
    }
    expect((await next(files, '42P01', 'relation "public.fines" does not exist'))?.migrations).toEqual(['infra'])
    expect((await next(files, '42P01', 'relation "tax" does not exist'))?.migrations).toMatchObject([
      { entry: 'kafka-trial/synchronize', args: ['src/main.ts'] },
    ])
  })

  it("the next try has the tables from another service's code, or from the README", async () => {
    const files = {
      'api/db.js': "db.query(`CREATE TABLE fines (\n  id int, -- a key\n  state char(4) CHECK (state IN ('open')))`)",
      'README.md': 'Run\n```sql\ncreate table tax (id int);\n```',
    }
    expect((await next(files, '42P01', 'relation "fines" does not exist'))?.migrations).toEqual([
      "CREATE TABLE fines ( id int, state char(4) CHECK (state IN ('open')))",
    ])
    expect((await next(files, '42P01', 'relation "tax" does not exist'))?.migrations).toEqual([
      'create table tax (id int)',
    ])
  })

  it('the next try has the missing extension or schema', async () => {
    expect((await next({}, '0A000', 'extension "citext" is not available'))?.extensions).toEqual(['citext'])
    expect((await next({}, '3F000', 'schema "shop" does not exist'))?.migrations).toEqual(['create schema "shop"'])
  })
})

it('names the extensions that programs and entities need', () => {
  expect(
    written({
      'src/main.ts': main(`import pg from 'pg'; db.query('CREATE EXTENSION IF NOT EXISTS "pgcrypto"')`),
      'src/bill.entity.ts': "class Bill { @PrimaryGeneratedColumn('uuid') id: string }",
    }),
  ).toContain("extensions: ['pgcrypto', 'uuid-ossp']")
})

it('follows aliases of modules, and loads first what the start command loads, but compilers and agents', () => {
  const start =
    'node -r ts-node/register --require=module-alias/register -r ./hotel.js -r ./otel.js -r dd-trace/init src/main.ts'
  const manifest = { scripts: { start }, _moduleAliases: { '@lib': 'lib' }, imports: { '#db/*': './db/*.js' } }
  const config = written({
    'package.json': JSON.stringify(manifest),
    'src/main.ts': "require('@lib/consumer')",
    'lib/consumer.js': main("import pg from 'pg'; import '#db/pool'"),
    'db/pool.js': 'connect(process.env.BILLS_DATABASE_URL)',
  })
  expect(config).toContain("preload: ['module-alias/register', './hotel.js']")
  expect(config).toContain("BILLS_DATABASE_URL: '{postgres}'")
})

it.for<readonly [string, string | undefined, readonly string[] | undefined]>([
  ['only with its migrations', undefined, []],
  ['also without them', 'refused', undefined],
])('drops the migrations of a draft that is refused %s', async ([, control, migrations]) => {
  const service = serviceOf({ 'src/main.ts': main(), 'db/1.sql': TABLE })
  const refused = (message?: string) => observed({ refusal: message ? { message, hint: undefined } : undefined })
  const learner = new TablesLearner(service, findMigrations(service))
  const next = await learner.propose(surmiseService(service).draft, refused('refused'), async () => refused(control))
  expect(next?.draft.postgres!.migrations).toEqual(migrations)
})

it.for<readonly [string, boolean]>([
  ['some-orm', true],
  ['adapter/sub', true],
  ['health', false],
])('has the declared driver that %s loads: %s', ([name, expected]) => {
  const optional = (peer: string) => ({ peerDependenciesMeta: { [peer]: { optional: true } } })
  const packages = {
    'some-orm': optional('pg'),
    adapter: { peerDependencies: { 'some-orm': '*' } },
    health: optional('some-orm'),
  }
  const files = Object.entries(packages).map(([one, json]) => [
    `node_modules/${one}/package.json`,
    JSON.stringify(json),
  ])
  const dependencies = { pg: '8', 'some-orm': '1', adapter: '1', health: '1' }
  const own = { 'package.json': JSON.stringify({ dependencies }), 'src/main.ts': main(`import '${name}'`) }
  expect(surmiseService(serviceOf({ ...own, ...Object.fromEntries(files) })).draft.postgres !== undefined).toBe(
    expected,
  )
})
