/**
 * Reads and validates the field `database`, with which a program of a service gets a separate database instead of
 * sharing one with the other programs.
 */
import type { Refuse } from '../../../workloads/user/scripts/definition-problems.ts'
import { shownValue as shown } from '../../base/shown-value.ts'
import type { OwnDatabase, ProgramDefinition, ServiceDefinition } from './definition.ts'
import { checkFields } from './unknown-fields.ts'

/** Such a name needs no escaping in a URL or a statement, and is within PostgreSQL's limit of 63 bytes. */
export const DATABASE_NAME = /^\w[\w-]{0,62}$/
export const NEEDS_SERVER = "install PostgreSQL, and write postgres: { server: 'postgres' }"

export const ownDatabaseOf = ({
  database,
}: {
  readonly database?: ProgramDefinition['database']
}): OwnDatabase | undefined => (typeof database === 'string' ? { name: database } : database)

export const withOwnDatabase = (definition: ProgramDefinition & Pick<ServiceDefinition, 'services'>) =>
  [definition, ...Object.values(definition.services ?? {})].flatMap(program => {
    const database = ownDatabaseOf(program)
    return database === undefined ? [] : { ...database, program }
  })

export const hasPglite = ({ postgres }: ServiceDefinition): boolean =>
  postgres === true || (postgres !== undefined && postgres.server === undefined)

export function checkOwnDatabases(definition: ServiceDefinition, refuse: Refuse): void {
  for (const { database, command } of [definition, ...Object.values(definition.services ?? {})]) {
    if (database === undefined) continue
    const own = typeof database === 'object' && database !== null ? database : { name: database }
    checkFields(own, ['name', 'migrations'], ' in `database`', refuse)
    if (typeof own.name !== 'string' || !DATABASE_NAME.test(own.name))
      refuse(
        `has database: ${shown(database)}`,
        "a name of letters, digits, _ and -, or { name: 'orders', migrations }",
      )
    if (command === undefined)
      refuse('has both `entry` and `database`', 'simulated programs share one database; use `command`')
    if (own.migrations !== undefined && (definition.postgres ?? definition.mysql) === undefined)
      refuse(
        'has `migrations` in `database`, but neither `postgres` nor `mysql`',
        'those of other stores belong into their own field',
      )
  }
  const names = [...new Set(withOwnDatabase(definition).map(({ name }) => name))]
  if (names.length > 0 && hasPglite(definition))
    refuse(`needs separate databases (${names.join(', ')}), but PGlite has only one`, NEEDS_SERVER)
}
