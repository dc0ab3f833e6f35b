/**
 * Reads and validates the field `database`, with which a program of a service gets a separate database instead of
 * sharing one with the other programs.
 */
import type { OwnDatabase, ProgramDefinition, ServiceDefinition } from './definition.ts'
import type { Refuse } from '../../definition/refusal.ts'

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
    if (command === undefined)
      refuse('has both `entry` and `database`', 'simulated programs share one database; use `command`')
    if (
      ownDatabaseOf({ database })?.migrations !== undefined &&
      (definition.postgres ?? definition.mysql) === undefined
    )
      refuse(
        'has `migrations` in `database`, but neither `postgres` nor `mysql`',
        'those of other stores belong into their own field',
      )
  }
  const names = [...new Set(withOwnDatabase(definition).map(({ name }) => name))]
  if (names.length > 0 && hasPglite(definition))
    refuse(`needs separate databases (${names.join(', ')}), but PGlite has only one`, NEEDS_SERVER)
}
