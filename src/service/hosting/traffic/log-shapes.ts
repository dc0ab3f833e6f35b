/**
 * Tracks where each partition begins, and which of its fetched offsets give a consumer no record: transaction markers,
 * aborted records and gaps. A trial needs this to see that a consumer has caught up although such offsets remain.
 */
import { batchPositions, batchSizeOf, nextOffsetOf } from '../../../kafka/protocol/records/record-batch.ts'
import { abortedBatches, type AbortedTransaction } from './aborted-records.ts'
import { dataIn } from './seen-records.ts'
import type { HostContext } from '../service-state.ts'

/** All methods name a partition as `topic-partition`. */
export class LogShapes {
  /** Gaps are tracked only if the plan asks for them, so that other stored plans still replay exactly as before. */
  readonly hasGaps: boolean
  private readonly starts: ReadonlyMap<string, number>
  private readonly gaps = new Map<string, Set<number>>()

  constructor({ facts, runState }: Pick<HostContext, 'facts' | 'runState'>) {
    const { transactionMarkers, offsetGaps, abortedRecords } = facts.conditions
    this.hasGaps = (transactionMarkers ?? offsetGaps ?? abortedRecords) !== undefined
    this.starts = runState.logStarts
  }

  readonly startOf = (partition: string): number => this.starts.get(partition) ?? 0

  fetched(partition: string, from: number, records: Uint8Array, aborted: readonly AbortedTransaction[] | null): void {
    if (!this.hasGaps) return
    const gaps = this.gaps.get(partition) ?? new Set()
    this.gaps.set(partition, gaps)
    const skipped = new Set(abortedBatches(records, aborted ?? []))
    let next = from
    for (const at of batchPositions(records)) {
      while (next < nextOffsetOf(records, at)) gaps.add(next++)
      if (skipped.has(at)) continue
      for (const { offset } of dataIn(records.subarray(at, at + batchSizeOf(records, at)))) gaps.delete(offset)
    }
  }

  /** The first offset from this one on that may have a record. */
  nextRecord(partition: string, offset: number): number {
    return this.skip(partition, Math.max(offset, this.starts.get(partition) ?? offset), 1)
  }

  /** The last offset up to this one that may have a record. */
  lastRecord(partition: string, offset: number): number {
    return this.skip(partition, offset, -1)
  }

  private skip(partition: string, from: number, step: 1 | -1): number {
    const gaps = this.gaps.get(partition)
    let offset = from
    while (gaps?.has(offset)) offset += step
    return offset
  }
}
