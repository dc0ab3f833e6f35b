/** Reads the errors of PostgreSQL and MySQL, and creates the schemas, roles and extensions that they miss. */
import type { Draft, DraftMigration, DraftProgram, Learner, Observed, Proposal } from '../draft.ts'
import { wordsOf } from '../progress.ts'
import { isMissingColumn, isMissingFunction, isMissingTable, isMissingType } from './error-codes.ts'

// The errors have no field for the name of what is missing, so it comes from the messages of the servers.
const MISSING_IN_POSTGRES = /(?:relation|table|schema|column) "?(?:[^" ]*\.)?(\w+)"?(?: of relation .*)? does not exist/
const MISSING_IN_MYSQL = /(?:Table (?='[^']*' doesn't)|Unknown column )'(?:[^']*\.)?(\w+)'/
const MISSING_EXTENSION = /extension "([\w-]+)" is not available/
/** What a server has before the first migration runs. */
const PREREQUISITE = /\b(schema|role) "([^"]+)" does not exist/g
const FUNCTIONS: readonly (readonly [RegExp, string])[] = [
  [/function uuid_generate_v\d/, 'uuid-ossp'],
  [/function (?:crypt|gen_salt|digest|gen_random_bytes)\(/, 'pgcrypto'],
  [/type "citext"/, 'citext'],
]

/** The table, column or schema that the message of a server misses. */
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

/** The statements that create what a try has missed. A migration that was refused has no error code. */
export function prerequisitesOf(observed: Observed): readonly string[] {
  const errors = [observed.refusal === undefined ? '' : wordsOf(observed), ...missingErrors(observed)].join('\n')
  const statements = [
    ...FUNCTIONS.flatMap(([pattern, name]) => (pattern.test(errors) ? `create extension if not exists "${name}"` : [])),
    ...[...errors.matchAll(PREREQUISITE)].map(([, kind, name]) => `create ${kind} "${name}"`),
  ]
  return [...new Set(statements)]
}

/** For real processes. Its statements stay when another learner replaces the migrations. */
export class PrerequisitesLearner implements Learner {
  /** For each statement, whether a migration needs it. Otherwise it runs last, as a migration may create the same. */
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
    const inOwn = <Program extends DraftProgram>(program: Program): Program => {
      const { database } = program
      if (database === undefined || seen.has(database.name)) return program
      seen.add(database.name)
      return { ...program, database: { ...database, migrations: this.around(database.migrations, false) } }
    }
    return {
      ...inOwn(draft),
      ...(programs && { programs: programs.map(inOwn) }),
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
