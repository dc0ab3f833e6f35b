/** Sessions of one database, for tests: each runs statements in a process of its own. */
import { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import { loadPglite } from '../../../../src/service/databases/postgres/pglite/pglite-package.ts'
import type { Outside } from '../../../../src/service/databases/postgres/pglite/process.ts'
import { queryMessage } from '../../../../src/service/databases/postgres/protocol.ts'
import { PostgresError, type PostgresRow, rowsOf } from '../../../../src/service/databases/postgres/rows.ts'
import type { Signal } from '../../../../src/service/databases/postgres/statements.ts'

const START_MS = 1_800_000_000_000

export async function createDatabase(sql: string): Promise<PostgresDatabase> {
  const pglite = await loadPglite(new URL('.', import.meta.url).pathname)
  return PostgresDatabase.create(pglite, async database => database.execute(sql))
}

/** Rows, the code of an error, or `waits`. */
export type Answer = readonly PostgresRow[] | string

export class Sessions {
  readonly database: PostgresDatabase
  /** Answers of statements that have waited, in order: number of the session, and answer. */
  readonly later: (readonly [number, Answer])[] = []
  private now = START_MS
  private readonly outside: Outside = {
    clock: () => (this.now += 0.001),
    byte: () => 7,
    sleep: ms => void (this.now += ms),
    alarm() {},
  }

  constructor(database: PostgresDatabase) {
    this.database = database
    database.reset()
  }

  run(session: number, sql: string): Answer {
    const { statements, processes } = this.database
    const answer = this.read(
      statements.begin(processes.all[session]!, { messages: queryMessage(sql), mayWait: true }, this.outside),
    )
    this.wake()
    return answer
  }

  signal(session: number, signal: Signal): Answer {
    const { statements, processes } = this.database
    if (signal === 'alarm') this.now += 1_000
    const answer = this.read(statements.resume(processes.all[session]!, this.outside, signal))
    this.wake()
    return answer
  }

  private wake(): void {
    const { statements, processes } = this.database
    const woken = processes.all.findIndex(process => statements.isWoken(process))
    if (woken < 0) return
    this.later.push([woken, this.read(statements.resume(processes.all[woken]!, this.outside))])
    this.wake()
  }

  private read(answer: Uint8Array | undefined): Answer {
    if (answer === undefined) return 'waits'
    try {
      return rowsOf(answer)
    } catch (error) {
      if (error instanceof PostgresError) return error.code
      throw error
    }
  }
}
