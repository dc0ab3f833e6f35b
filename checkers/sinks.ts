/** What the verdict on a service says about its sinks: the evidence of a wrong state, and what was checked. */
import type { VALUE_EXEMPTIONS } from './exemptions.ts'

/** The anomaly of a changed value, and of a row that no serial run writes. */
export const WRONG_STATE = 'wrong-state'

/**
 * A `result` is checked. A record in a `dead-letter` sink needs no result. `bookkeeping` is not checked, and does not
 * show that a record was handled.
 */
export type SinkRole = 'result' | 'dead-letter' | 'bookkeeping'

/** A record or a request that wrote a row in the serial run. Only a record has an offset. */
export type RowWriter = {
  readonly id: number
  readonly topic?: string
  readonly partition?: number
  readonly offset?: number
  /** How often the service got it in the trial. */
  readonly deliveries: number
}

export type ChangedValue = { readonly column: string; readonly expected: string | null; readonly actual: string | null }

/**
 * The evidence of a finding of the state comparison. A missing row is `never-handled`, a repeated one `handled-twice`,
 * and the others are `wrong-state`. The fields of `RowWriter` name the writer that was delivered most often.
 */
export type StateEvidence = Partial<RowWriter> & {
  /** The sink. */
  readonly place: string
  readonly difference: 'missing' | 'repeated' | 'unexpected' | 'changed'
  /** The columns that identify the row, such as `{ account: '7' }`. */
  readonly row: { readonly [column: string]: string | null }
  readonly values: readonly ChangedValue[]
  /** Whether a number shows more work than expected, or less. Absent if that is not known. */
  readonly drift?: 'surplus' | 'deficit'
  /** A lost write would explain the difference. */
  readonly mayBeStale?: true
  /** A changed value comes from the input, so ignoring its column would hide a loss. */
  readonly isFromInput?: true
  /** The repeated records of a topic are equal, so at-least-once delivery would accept them. */
  readonly areCopies?: true
  /** The fields in which the repeated records or calls differ. */
  readonly differsIn?: readonly string[]
  readonly writers: readonly RowWriter[]
  /** The row, with `- ` before each expected value and `+ ` before each actual one. */
  readonly diff: readonly string[]
  /** The topics between programs that have fewer records than in the reference run. Absent: there are none. */
  readonly shortTopics?: readonly { readonly place: string; readonly expected: number; readonly actual: number }[]
}

/** Further evidence that any built-in finding about a service may have. */
export type BaselineEvidence = {
  /** The service has committed offsets without faults, but none in this trial. */
  readonly onlyBaselineCommits?: boolean
  /** The entry of `sinks` that would accept the finding. Empty: none is offered, because it would hide a loss. */
  readonly accept?: string
  /** The field of its feed or route that would accept the finding, such as `filtered: [2]`. */
  readonly acceptInFeed?: string
  /** The step misses or repeats this result even if it is sent alone and without faults. */
  readonly isWithoutFaults?: boolean
  /** The errors of writes that also occur without faults. `code` is the database's own, or an HTTP status. */
  readonly baselineErrors?: readonly { readonly place: string; readonly code: string }[]
}

/** Why a record is not in a required sink. */
export type AbsenceReason =
  | 'dead-lettered'
  /** Its feed does not write there, or it took another branch, as it may without faults. */
  | 'not-expected'
  /** It arrives if the trial waits longer, or it was still to be processed. */
  | 'late'
  /** A request that got no response may have had no effect. */
  | 'unacknowledged'
  /** A finding reports it. */
  | 'lost'
  /** No reason is known, so the trial is not valid. */
  | 'unexplained'

/** Why values were not compared. */
export type UncomparedReason = keyof typeof VALUE_EXEMPTIONS

/** What the state comparison did with one sink. */
export interface SinkCoverage {
  readonly sink: string
  readonly role: SinkRole
  /**
   * What was compared: all rows, the rows that have the id of a record, the items of a list that have one, the latest
   * record of each key, or the sum of each column. Absent: nothing.
   */
  readonly method?: 'rows' | 'rows-with-ids' | 'items' | 'latest' | 'sums'
  /** Why a result sink has another method than `rows`, or none. */
  readonly reason?: UncomparedReason
  /** The sink has a total, or equal rows without an id, so a repeat may have hidden a loss. */
  readonly canHideLoss?: true
  readonly compared: readonly string[]
  readonly uncompared: readonly { readonly column: string; readonly reason?: UncomparedReason }[]
}

/** A kind of write that a run of a service has sent. */
export interface SentWrite {
  /** The injection point before it. */
  readonly point: string
  /** Its sink, if the definition does not name that. */
  readonly unnamedSink?: string
}

/** What the callers of a service's API have done. */
export interface ApiCounts {
  readonly consistency: readonly string[]
  /** With the final reads. */
  readonly calls: number
  /** By operation. */
  readonly succeeded: Readonly<Record<string, number>>
  /**
   * Only for registers and sets with unique values. A read is stale if it lacks a write that was acknowledged before it
   * began, and as stale as the oldest such write.
   */
  readonly staleness?: { readonly reads: number; readonly staleReads: number; readonly maxStaleUs: number }
}
