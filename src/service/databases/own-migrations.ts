/** Collects the migrations of those programs of a service that have a separate database instead of the shared one. */
import { TrialError } from '../../base/trial-error.ts'
import type { ProgramDefinition, ServiceDefinition } from '../definition/definition.ts'
import { withOwnDatabase } from '../definition/own-databases.ts'
import { type StartOptions, startOptions } from '../definition/programs.ts'
import { type Migration, readMigrations, RUNNER } from './migrations.ts'

/** A migration program runs with the folder and environment variables of the program that owns the database. */
export type OwnMigration = Migration & { readonly options?: StartOptions }

/** Separate databases are in MySQL only if the definition has no PostgreSQL. @throws TrialError('config') */
export function ownMigrationsOfMysql(definition: ServiceDefinition, folder: string): readonly Migration[] {
  return (definition.postgres === undefined ? withOwnDatabase(definition) : []).flatMap(({ name, migrations }) =>
    readMigrations(folder, migrations).map(one => {
      // The server creates a database that a script uses.
      if ('sql' in one) return { ...one, sql: `use \`${name}\`;\n${one.sql}` }
      const hint = 'give files with SQL, or let the program create its tables when it starts'
      throw new TrialError('config', `the program ${one.name} cannot migrate the database ${name} of MySQL`, hint)
    }),
  )
}

export function ownMigrations(definition: ProgramDefinition, folder: string): readonly OwnMigration[] {
  return withOwnDatabase(definition).flatMap(({ name, migrations, program }) => {
    const options = startOptions(program, folder, ['broker-1'], true)
    // The server creates a database that a script connects to.
    const connect = `\\connect "${name}"\n`
    const own = readMigrations(folder, migrations, options.folder, sql => sql).map(one => {
      if ('sql' in one) return { ...one, sql: connect + one.sql }
      const url = one.program === RUNNER ? [options.environment['DATABASE_URL']!] : []
      return { ...one, args: [...(one.args ?? []), ...url], options }
    })
    return [{ name: `the database ${name}`, sql: connect }, ...own]
  })
}
