/**
 * This program runs a folder of migration modules with the project's TypeORM, Sequelize, MikroORM, Kysely or knex, or
 * in the style of migrate-mongo. It runs in the simulation, as a service does. Its arguments are the folder and the
 * database URL, which defaults to the trial's PostgreSQL.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

/** A value from one of the user's packages, whose types are not installed here. */
// oxlint-disable-next-line typescript/no-explicit-any
type Foreign = any

const DATABASE = process.argv[3] ?? 'postgres://postgres:postgres@postgres:5432/postgres'
const IS_MYSQL = DATABASE.startsWith('mysql:')

const folder = process.argv[2]!
const load: (name: string) => Foreign = createRequire(join(folder, 'package.json'))
const files = readdirSync(folder)
  .filter(name => !name.startsWith('.') && /(?<!^index|\.d|\.test|\.spec)\.[cm]?[jt]s$/.test(name))
  .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
  .map(name => join(folder, name))

const classesIn = (modules: readonly Foreign[]): Foreign[] =>
  [...new Set<Foreign>(modules.flatMap(module => Object.values(module)))].filter(
    one => one?.prototype?.up !== undefined,
  )

async function upWith(modules: readonly Foreign[], ...given: readonly unknown[]): Promise<void> {
  for (const module of modules) await (module.up === undefined ? module.default : module).up(...given)
}

function installed(name: string, otherwise: string): string {
  try {
    load(name)
    return name
  } catch {
    return otherwise
  }
}

async function upInMongodb(modules: readonly Foreign[]): Promise<void> {
  const driver = load(installed('mongodb', 'mongoose'))
  const client = await (driver.mongo ?? driver).MongoClient.connect(DATABASE)
  await upWith(modules, client.db(), client)
}

/** Each entry has a pattern that detects a migration tool from the source text, and a function that runs the tool. */
const TOOLS: readonly (readonly [RegExp, (modules: readonly Foreign[]) => Promise<unknown>])[] = [
  [
    /queryRunner|MigrationInterface/,
    async modules => {
      const source = new (load('typeorm').DataSource)({
        type: IS_MYSQL ? 'mysql' : 'postgres',
        url: DATABASE,
        migrations: classesIn(modules),
      })
      await (await source.initialize()).runMigrations({ transaction: 'each' })
    },
  ],
  [
    /queryInterface/i,
    modules => {
      const { Sequelize } = load('sequelize')
      return upWith(modules, new Sequelize(DATABASE, { logging: false }).getQueryInterface(), Sequelize)
    },
  ],
  [
    /@mikro-orm\/migrations/,
    async modules => {
      const { MikroORM } = load(IS_MYSQL ? '@mikro-orm/mysql' : '@mikro-orm/postgresql')
      const orm = await MikroORM.init({ clientUrl: DATABASE, entities: [], discovery: { warnWhenNoEntities: false } })
      for (const Migration of classesIn(modules)) {
        const migration = new Migration(orm.em.getDriver(), orm.config)
        await migration.up()
        for (const query of migration.getQueries()) await orm.em.getConnection().execute(query)
      }
    },
  ],
  [
    /kysely/i,
    modules => {
      const { Kysely, MysqlDialect, PostgresDialect } = load('kysely')
      const dialect = IS_MYSQL
        ? new MysqlDialect({ pool: load('mysql2').createPool(DATABASE) })
        : new PostgresDialect({ pool: new (load('pg').Pool)({ connectionString: DATABASE }) })
      return upWith(modules, new Kysely({ dialect }))
    },
  ],
  [
    /knex/i,
    modules =>
      upWith(modules, load('knex')({ client: IS_MYSQL ? installed('mysql2', 'mysql') : 'pg', connection: DATABASE })),
  ],
]

const text = files.map(file => readFileSync(file, 'utf8')).join('\n')
const run = DATABASE.startsWith('mongodb:') ? upInMongodb : TOOLS.find(([pattern]) => pattern.test(text))?.[1]
if (run === undefined)
  throw new Error('these are no migrations of TypeORM, Sequelize, MikroORM, Kysely or knex: name their command')
const modules: Foreign[] = []
for (const file of files) modules.push(await import(pathToFileURL(file).href))
await run(modules)
process.exit(0)
