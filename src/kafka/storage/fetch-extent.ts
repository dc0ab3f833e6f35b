/** What a fetch learns from the positions of batches in the segments of a log, without reading their records. */
import type { File } from '../../simulator/api/disk.ts'
import type { AbortedTransaction } from './producers/abort-index.ts'
import type { Log } from './log.ts'

type FetchedLog = Pick<Log, 'segmentsBetween' | 'abortedTransactions' | 'logEndOffset'>

/** A read of the offsets [from, to) that is limited to `maxBytes`. */
export interface FetchRange {
  readonly from: number
  readonly to: number
  readonly maxBytes: number
}

/** Where the records of a read begin. */
export interface FileSlice {
  readonly file: File
  readonly position: number
}

export function sliceForFetch(log: FetchedLog, from: number): FileSlice | undefined {
  for (const segment of log.segmentsBetween(from, Number.MAX_SAFE_INTEGER)) {
    const position = segment.positionOf(from)
    if (position !== undefined) return { file: segment.log, position }
  }
  return undefined
}

/**
 * The aborted transactions for a read_committed fetch (LocalLog#addAbortedTransactions). The search ends at the first
 * entry of the offset index after the bytes that were read, or else at the end of their segment. `to` only limits these
 * bytes, so the result may name transactions that begin beyond it.
 */
export function abortedForFetch(log: FetchedLog, { from, to, maxBytes }: FetchRange): AbortedTransaction[] {
  const segments = log.segmentsBetween(from, Number.MAX_SAFE_INTEGER)
  for (const [index, segment] of segments.entries()) {
    const start = segment.positionOf(from)
    if (start === undefined) continue
    const end = Math.min(start + maxBytes, segment.positionOf(to) ?? segment.size)
    const bound = segment.offsetIndex.ceilingOffset(end) ?? segments[index + 1]?.baseOffset ?? log.logEndOffset
    return log.abortedTransactions(from, bound)
  }
  return []
}

/**
 * The bytes that count towards `fetch.min.bytes` of a waiting fetch (DelayedFetch#tryComplete). Infinity if `to` lies
 * in a later segment than `from`: a response comes from one segment, so waiting would add nothing to it.
 */
export function bytesForWaitingFetch(log: FetchedLog, { from, to, maxBytes }: FetchRange): number {
  const [segment, later] = log.segmentsBetween(from, to + 1)
  if (segment === undefined || later !== undefined) return Infinity
  return Math.min(maxBytes, (segment.positionOf(to) ?? segment.size) - (segment.positionOf(from) ?? segment.size))
}
