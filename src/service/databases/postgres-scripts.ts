/**
 * Runs SQL migrations in PGlite, including scripts written for psql and a whole server, such as the output of pg_dump
 * or a container's init script. These are adapted, because PGlite serves one database under every name, and at first
 * has only the role `postgres`.
 */
import { TrialError } from '../../base/trial-error.ts'
import { EXTENSIONS } from '../definition/definition.ts'
import { withoutServerStatements } from './migrations.ts'
import type { PostgresDatabase } from './postgres/database.ts'
import { isBlank, type MetaCommand, outlineOf, splitScript, type Statement } from '../../base/sql/psql-script.ts'
import { PostgresError } from './postgres/rows.ts'
import { quotedName } from './sqlite/connection.ts'

/** These psql meta-commands have no effect on the single database. */
export const IGNORED_COMMANDS: ReadonlySet<string> = new Set(
  'c connect restrict unrestrict encoding set unset echo qecho warn pset timing'.split(' '),
)
const NAME = String.raw`(?:(?:"[^"]*")+|\S+)`
const SETS_FOR_DATABASE = new RegExp(`^alter (?:(?:role|user) ${NAME} in )?database ${NAME} (?:re)?set `)
const ON_DATABASE = /^(?:create|drop|alter|comment on|(?:grant|revoke) [a-z, ]* on) database (?!to |from |[.,])/
export const ON_SUPERUSER = /^(?:create|drop) role (?:if exists )?"?postgres"? ;/
/** Such statements are dropped, because the script is always sent as UTF-8. */
export const SETS_ENCODING = /^set client_encoding /

class MissingRole extends TrialError {
  role = ''
}

/**
 * Runs the migrations, and starts them over with each role that PostgreSQL reports as missing: a dump names owners and
 * grantees without creating them. Such a role cannot log in, so a service that uses its name is still the superuser.
 */
export async function withMissingRoles(
  database: PostgresDatabase,
  migrate: (database: PostgresDatabase) => Promise<void>,
): Promise<void> {
  const roles = new Set<string>()
  for (;;) {
    try {
      return await migrate(database)
    } catch (error) {
      if (!(error instanceof MissingRole) || roles.has(error.role)) throw error
      database.reset()
      for (const role of roles.add(error.role)) createRole(database, quotedName(role))
    }
  }
}

function createRole(database: PostgresDatabase, role: string): void {
  applyScript(database, `the role ${role}`, `create role ${role}`)
  // With SET SESSION AUTHORIZATION, a dump lets each owner create its objects itself.
  database.execute(`grant create on database postgres to ${role}; grant create on schema public to ${role}`)
}

/** @throws TrialError('config') */
export function applyScript(database: PostgresDatabase, name: string, text: string): void {
  const { sql, copied } = readScript(name, text)
  try {
    database.executeScript(sql, copied)
  } catch (error) {
    if (!(error instanceof PostgresError)) throw error
    const sentence = `PostgreSQL refused ${name}: ${error.message}`
    const hint = /^extension .* is not available/.test(error.message)
      ? `a trial has these extensions: ${EXTENSIONS.join(', ')}`
      : 'see `migrations` of `postgres`'
    // PostgreSQL's error has no field for the role, so the name is parsed from the message.
    const role = /^role "(.*)" does not exist$/s.exec(error.message)?.[1]
    if (role === undefined) throw new TrialError('config', sentence, hint)
    throw Object.assign(new MissingRole('config', sentence, hint), { role })
  }
}

export const unknownCommand = (name: string, command: string): TrialError =>
  new TrialError(
    'config',
    `${name} has psql's \\${command}, which a trial cannot run`,
    'use SQL, and list each file in `migrations`',
  )

/** @throws TrialError('config') for a file that is cut off */
export function readableParts(name: string, text: string): readonly (Statement | MetaCommand)[] {
  const refusal = (what: string, hint: string): TrialError => new TrialError('config', `${name} ${what}`, hint)
  const parts = [...splitScript(text)]
  const statements = parts.filter((part): part is Statement => !('command' in part))
  if (statements.some(({ rows }) => rows === null))
    throw refusal('ends within the rows of a COPY', 'they must end with a line that has only \\.')
  return parts
}

/** @returns the statements as one query, and the rows of each COPY in it @throws TrialError('config') */
export function readScript(name: string, text: string): { readonly sql: string; readonly copied: readonly string[] } {
  let sql = ''
  const copied: string[] = []
  for (const part of readableParts(name, text)) {
    if ('command' in part) {
      if (isIgnored(part)) continue
      throw unknownCommand(name, part.command)
    }
    if (typeof part.rows === 'string') copied.push(part.rows)
    const outline = outlineOf(part.tokens)
    if (!SETS_ENCODING.test(outline)) sql += forOneDatabase(part.tokens, outline)
  }
  return { sql, copied }
}

const isIgnored = ({ command, tokens }: MetaCommand): boolean =>
  IGNORED_COMMANDS.has(command) || (command === 'gexec' && outlineOf(tokens).startsWith("select 'create database"))

function forOneDatabase(tokens: readonly string[], outline: string): string {
  if (SETS_FOR_DATABASE.test(outline)) {
    const keyword = tokens.findIndex(token => token.toLowerCase() === 'database')
    const name = tokens.findIndex((token, at) => at > keyword && !isBlank(token))
    return tokens.with(name, 'postgres').join('')
  }
  if (ON_DATABASE.test(outline) || ON_SUPERUSER.test(outline)) return ''
  // The body of a block or a routine is one token, but it may grant rights on a database, too.
  const hasBody = /^(?:do|create (?:or replace )?(?:function|procedure)) /.test(outline)
  return hasBody ? withoutServerStatements(tokens.join('')) : tokens.join('')
}
