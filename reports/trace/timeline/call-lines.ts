/**
 * Finds the line of the user's own code that led to an event: that of the last call before it in the chain of causes.
 * A response belongs to the call that sent its request.
 */
import type { TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'
import { NO_LINE, type OfLine } from '../../../src/simulator/api/observations/service.ts'

export class CallLines {
  /** Row -> its line in `lines`. */
  private readonly rows: Int32Array
  private readonly lines: OfLine[] = [NO_LINE]
  /** By host: the line of its last call of `initTransactions`. */
  private readonly initLines = new Map<string, OfLine>()

  constructor(rows: number) {
    this.rows = new Int32Array(rows)
  }

  /** @param cause row that led to this one; -1: none */
  add(event: TraceEvent, row: number, cause: number): void {
    const own = this.ownLine(event)
    if (own !== undefined) this.rows[row] = this.lines.push(own) - 1
    else if (cause >= 0) this.rows[row] = this.rows[cause]!
  }

  of(row: number): OfLine {
    return this.lines[this.rows[row]!]!
  }

  /** Undefined: the event does not name its line. */
  private ownLine(traced: TraceEvent): OfLine | undefined {
    if (traced.type !== 'observation') return undefined
    const { event, node } = traced
    if (event.kind === 'call-begun' && event.call === 'initTransactions')
      this.initLines.set(node, { source: event.source })
    // After a pause, the chain of causes may lead to another call of the process.
    if (event.kind === 'client-transaction' && event.phase === 'initialized') return this.initLines.get(node)
    if (!('source' in event) || event.source === undefined) return undefined
    return { source: event.source, ...('callers' in event && { callers: event.callers }) }
  }
}
