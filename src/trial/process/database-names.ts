/**
 * Detects programs of one service that log in to different PostgreSQL databases. PGlite serves the same database under
 * every name, so these programs would share tables that are separate in production.
 */
import { NEEDS_SERVER } from '../../service/definition/own-databases.ts'

/** PostgreSQL's startup message has its length, this major version, and then the names and values of parameters. */
const PROTOCOL_MAJOR = 3
const PARAMETERS_OFFSET = 8

export class DatabaseNames {
  /** Maps each database to the first program that has logged in to it. */
  private readonly programsByDatabase = new Map<string, string>()

  /**
   * Notes the database that a program logs in to, if these bytes are a startup message.
   * @param bytes a message of the program to PostgreSQL
   */
  read(program: string, bytes: Uint8Array): void {
    const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    if (
      view.length <= PARAMETERS_OFFSET ||
      view.readInt32BE(0) !== view.length ||
      view.readInt16BE(4) !== PROTOCOL_MAJOR
    )
      return
    const namesAndValues = view.toString('utf8', PARAMETERS_OFFSET).split('\0')
    const valueOf = (name: string): string | undefined =>
      namesAndValues.find((_, at) => at % 2 === 1 && namesAndValues[at - 1] === name)
    // PostgreSQL uses the name of the user if the client names no database.
    const name = valueOf('database') || valueOf('user')
    if (name !== undefined && !this.programsByDatabase.has(name)) this.programsByDatabase.set(name, program)
  }

  /** Describes the conflict, or is undefined unless different programs use different databases. */
  get problem(): string | undefined {
    if (new Set(this.programsByDatabase.values()).size < 2) return undefined
    const uses = [...this.programsByDatabase].map(([name, program]) => `${name} (${program})`).sort()
    return `the programs use the databases ${uses.join(', ')}, but PGlite has one for all names: ${NEEDS_SERVER}`
  }
}
