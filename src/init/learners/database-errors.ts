/**
 * Reads from the errors of PostgreSQL and MySQL what a service misses in its database. `trial init` then adds the
 * statements that create missing schemas, roles and extensions to the migrations.
 */
import type { Draft, DraftMigration, DraftProgram, Learner, Observed, Proposal } from '../draft.ts'
import { wordsOf } from '../progress.ts'
import { isMissingColumn, isMissingFunction, isMissingTable, isMissingType } from './error-codes.ts'

// The errors have no field for the name of what is missing, so it comes from the messages of the servers.
const MISSING_IN_POSTGRES = /(?:relation|table|schema|column) "?(?:[^" ]*\.)?(\w+)"?(?: of relation .*)? does not exist/
const MISSING_IN_MYSQL = /(?:Table (?='[^']*' doesn't)|Unknown column )'(?:[^']*\.)?(\w+)'/
const MISSING_EXTENSION = /extension "([\w-]+)" is not available/
/** Matches errors about a schema or role, which a real server has before the first migration runs. */
const PREREQUISITE = /\b(schema|role) "([^"]+)" does not exist/g
const FUNCTIONS: readonly (readonly [RegExp, string])[] = [
  [/function uuid_generate_v\d/, 'uuid-ossp'],
  [/function (?:crypt|gen_salt|digest|gen_random_bytes)\(/, 'pgcrypto'],
  [/type "citext"/, 'citext'],
]

/** Returns the table, column or schema that an error message reports as missing. */
export const missingNameIn = (message: string): string | undefined =>
  (MISSING_IN_POSTGRES.exec(message) ?? MISSING_IN_MYSQL.exec(message))?.[1]

export const missingExtensionIn = (message: string): string | undefined => MISSING_EXTENSION.exec(message)?.[1]

export const missingName = (code: string | undefined, message = ''): string | undefined =>
  isMissingTable(code) || isMissingColumn(code) ? missingNameIn(message) : undefined

export const missingErrors = ({ failedStatements }: Observed): readonly string[] =>
  failedStatements.flatMap(({ fields }) =>
    [isMissingTable, isMissingColumn, isMissingType, isMissingFunction].some(is => is(fields.get('C')))
      ? (fields.get('M') ?? '')
      : [],
  )

/**
 * Returns the statements that create what a run has missed. A failed migration has no error code, so its text is read.
 */
export function prerequisitesOf(observed: Observed): readonly string[] {
  const errors = [observed.refusal === undefined ? '' : wordsOf(observed), ...missingErrors(observed)].join('\n')
  const statements = [
    ...FUNCTIONS.flatMap(([pattern, name]) => (pattern.test(errors) ? `create extension if not exists "${name}"` : [])),
    ...[...errors.matchAll(PREREQUISITE)].map(([, kind, name]) => `create ${kind} "${name}"`),
  ]
  return [...new Set(statements)]
}

/** Adds the prerequisites for a real process. They stay when another learner replaces the migrations. */
export class PrerequisitesLearner implements Learner {
  /**
   * Tells for each statement whether a migration needs it. If not, it runs last, as a migration may create the same.
   */
  private readonly statements = new Map<string, boolean>()

  propose(draft: Draft, observed: Observed): Proposal | undefined {
    if (draft.postgres === undefined || observed.process?.verdict === 'valid') return undefined
    const added = prerequisitesOf(observed).filter(one => !this.statements.has(one))
    for (const one of added) this.statements.set(one, observed.refusal !== undefined)
    return added.length === 0 ? undefined : { draft, because: `after ${added.join(', ')}` }
  }

  /** An error does not name its database, so each database gets the schemas. Roles belong to the whole server. */
  prepare(draft: Draft): Draft {
    const { postgres, programs } = draft
    if (postgres === undefined || this.statements.size === 0) return draft
    const seen = new Set<string>()
    const withSchemas = <Program extends DraftProgram>(program: Program): Program => {
      const { database } = program
      if (database === undefined || seen.has(database.name)) return program
      seen.add(database.name)
      return { ...program, database: { ...database, migrations: this.around(database.migrations, false) } }
    }
    return {
      ...withSchemas(draft),
      ...(programs && { programs: programs.map(withSchemas) }),
      postgres: { ...postgres, migrations: this.around(postgres.migrations, true) },
    }
  }

  private around<Migration extends DraftMigration>(migrations: readonly Migration[], hasRoles: boolean) {
    const added = (isFirst: boolean): readonly string[] =>
      [...this.statements]
        .filter(([one, isNeeded]) => isNeeded === isFirst && (hasRoles || !one.startsWith('create role')))
        .map(([one]) => one.replace('create schema', 'create schema if not exists'))
        .filter(one => !migrations.some(other => other === one))
    return [...added(true), ...migrations, ...added(false)]
  }
}
