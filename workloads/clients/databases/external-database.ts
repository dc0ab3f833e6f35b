/**
 * A key-value database outside the cluster, for users' consumer code. RemoteTransactions describes the failures
 * between client and database.
 */
import { copyValue } from '../../../src/base/copy-value.ts'
import { shownValue } from '../../../src/base/text/shown-value.ts'
import type { Future } from '../../../src/base/task.ts'
import type { Env } from '../../../src/simulator/api/env.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { RemoteTransactions, transactionIsOver } from './remote-transactions.ts'

/** Operations of a transaction. Reads see its own writes. When the client's function throws, nothing is written. */
export interface DatabaseTransaction {
  get(key: string): unknown
  put(key: string, value: unknown): void
  delete(key: string): void
}

interface Write {
  readonly value: unknown
  /** False: the row is deleted. */
  readonly isPut: boolean
  readonly source: string | null
}

type ReadRow = ObservationOf<'database-read'>['rows'][number]

export class ExternalDatabase {
  readonly rows = new Map<string, unknown>()
  private readonly remote = new RemoteTransactions()

  /**
   * Runs `work` when the request arrives at the database. The future completes with its result or error when the
   * response is back. `currentLine` returns the line of the client's code that is writing.
   */
  transaction<T>(env: Env, work: (tx: DatabaseTransaction) => T, currentLine: () => string | null): Future<T> {
    return this.remote.run(env, () => this.apply(env, work, currentLine))
  }

  private apply<T>(env: Env, work: (tx: DatabaseTransaction) => T, currentLine: () => string | null): T {
    const writes = new Map<string, Write>()
    const reads = new Map<string, ReadRow>()
    let isOver = false
    const write = (key: string, change: Omit<Write, 'source'>): void => {
      if (isOver) throw transactionIsOver()
      writes.set(key, { ...change, source: currentLine() })
    }
    let isDone = false
    try {
      const value = work({
        // Like a real database it keeps and returns copies: changes that the client makes in memory are no writes.
        get: key => {
          if (isOver) throw transactionIsOver()
          if (writes.has(key)) return copyValue(writes.get(key)!.value)
          if (env.isTraced && !reads.has(key)) reads.set(key, { key, value: this.shownRow(key), source: currentLine() })
          return copyValue(this.rows.get(key))
        },
        put: (key, written) => write(key, { value: copyValue(written), isPut: true }),
        delete: key => write(key, { value: undefined, isPut: false }),
      })
      isDone = true
      return value
    } finally {
      isOver = true
      if (!isDone) writes.clear()
      if (env.isTraced) this.observe(env, reads, writes)
      for (const [key, { isPut, value }] of writes) {
        if (isPut) this.rows.set(key, value)
        else this.rows.delete(key)
      }
    }
  }

  private observe(env: Env, reads: ReadonlyMap<string, ReadRow>, writes: ReadonlyMap<string, Write>): void {
    const read = [...reads.values()].filter(({ key }) => !writes.has(key))
    if (read.length > 0) env.observe({ kind: 'database-read', rows: read, statements: [], source: read[0]!.source })
    const written = [...writes]
      .map(([key, { isPut, value, source }]) => {
        return { key, previous: this.shownRow(key), value: isPut ? shownValue(value) : null, source }
      })
      // There was no such row to delete.
      .filter(({ previous, value }) => previous !== null || value !== null)
    if (written.length > 0) env.observe({ kind: 'database-written', rows: written, source: written[0]!.source })
  }

  private shownRow(key: string): string | null {
    return this.rows.has(key) ? shownValue(this.rows.get(key)) : null
  }
}
