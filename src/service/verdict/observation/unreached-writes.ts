/** Lists the writes in the code of a simulated service that a run has not reached, although no error is needed for them. */
import { basename } from 'node:path'
import { sinkName } from '../../../base/names/sink-name.ts'
import { KnownWrites } from '../../hosting/coverage/known-writes.ts'
import type { CoverageRecord } from '../../record/service-record.ts'

export interface UnreachedWrite {
  /** Such as `INSERT bills (main.js:12)`. */
  readonly text: string
  /** The kind of its sink, and the table, as far as the code shows them. */
  readonly kind: 'table' | 'topic' | undefined
  readonly table: string | undefined
}

const KAFKA_SEND = /\bsend(?:Batch)?\(\)$/

export function unreachedWrites({ files, calls }: CoverageRecord): readonly UnreachedWrite[] {
  const known = new KnownWrites(calls)
  return files.flatMap(({ outline, counts }) =>
    outline.calls.flatMap(call => {
      const write = counts[call.counter] === 0 && !call.isInCatch ? known.textOf(call) : undefined
      if (write === undefined) return []
      const table = /^[A-Z ]+ (\S+)$/.exec(write)?.[1]
      const kind = table !== undefined ? 'table' : KAFKA_SEND.test(call.writes ?? '') ? 'topic' : undefined
      const text = `${write} (${basename(outline.file)}:${call.line})`
      return { text, kind, table: table && sinkName('table', table) }
    }),
  )
}
