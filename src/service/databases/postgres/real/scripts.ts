/** Runs SQL migrations on a real PostgreSQL as psql would: statement by statement, and following `\connect`. */
import { TrialError } from '../../../../base/trial-error.ts'
import { IGNORED_COMMANDS, ON_SUPERUSER, readableParts, SETS_ENCODING, unknownCommand } from '../../postgres-scripts.ts'
import { quotedName } from '../../sqlite/connection.ts'
import type { RealServer } from '../../stores/real-server.ts'
import { type MetaCommand, outlineOf } from '../../../../base/sql/psql-script.ts'
import { PostgresError } from '../rows.ts'
import { ControlConnection } from './connection.ts'

const MISSING = /^(role|database) "(.*)" does not exist$/s
/** Matches statements on `postgres` and the templates, as pg_dumpall writes them. These databases already exist. */
const ON_FIRST_DATABASE = /^(?:create|drop) database (?:if exists )?"?(?:postgres|template[01])"? /
const CONNECT = /^\\c(?:onnect)?\s+(?:-reuse-previous=\w+\s+)?(?:"dbname='(.*)'"|"([^"]*)"|'([^']*)'|([^\s;]+))/

/**
 * A script needs a role or database that it does not create, such as an owner in a dump, or the database that a
 * container image provides.
 */
export class MissingObject extends TrialError {
  /** The SQL that creates the missing object. */
  statement = ''
}

/** A semicolon within the body of a routine or among the actions of a rule does not end the statement. */
function isUnfinished(tokens: readonly string[], outline: string): boolean {
  const count = (wanted: string): number => tokens.filter(token => token === wanted).length
  return count('(') > count(')') || (/^create .* begin atomic /s.test(outline) && !/(?:;|atomic) end ;$/.test(outline))
}

class Script {
  private readonly server: RealServer
  private readonly name: string
  private connection: ControlConnection

  constructor(server: RealServer, name: string) {
    this.server = server
    this.name = name
    this.connection = new ControlConnection(server, 'postgres', { user: 'postgres' })
  }

  run(text: string): void {
    let tokens: readonly string[] = []
    for (const part of readableParts(this.name, text)) {
      if ('command' in part) {
        this.carryOut(part)
        continue
      }
      tokens = [...tokens, ...part.tokens]
      const outline = outlineOf(tokens)
      if (isUnfinished(tokens, outline)) continue
      if (![SETS_ENCODING, ON_SUPERUSER, ON_FIRST_DATABASE].some(skipped => skipped.test(outline)))
        this.connection.execute(tokens.join(''), part.rows ?? undefined)
      tokens = []
    }
    this.connection.execute(tokens.join(''))
    this.connection.close()
  }

  private carryOut({ command, tokens, line }: MetaCommand): void {
    const database = CONNECT.exec(line)?.slice(1).find(Boolean)
    if (database !== undefined && database !== '-') {
      this.connection.close()
      this.connection = new ControlConnection(this.server, database, { user: 'postgres' })
    } else if (command === 'gexec')
      for (const sql of this.connection.execute(tokens.join('')).flatMap(row => Object.values(row)))
        this.connection.execute(String(sql ?? ''))
    else if (!IGNORED_COMMANDS.has(command)) throw unknownCommand(this.name, command)
  }
}

/** @throws TrialError('config') */
export function runScript(server: RealServer, name: string, text: string): void {
  try {
    new Script(server, name).run(text)
  } catch (error) {
    if (!(error instanceof PostgresError)) throw error
    const sentence = `PostgreSQL refused ${name}: ${error.message}`
    const hint = 'see `migrations` of `postgres`'
    // PostgreSQL's error has no field for the missing name, so the name is parsed from the message.
    const [, kind, missing] = MISSING.exec(error.message) ?? []
    if (missing === undefined) throw new TrialError('config', sentence, hint)
    const statement = `create ${kind} ${quotedName(missing)}${kind === 'role' ? ' superuser' : ''}`
    throw Object.assign(new MissingObject('config', sentence, hint), { statement })
  }
}
