/**
 * Decides whether bugs of client libraries explain why services have made no progress. They do only if every partition
 * with unread records, and every program that is down, is blocked by such a bug.
 */
import type { SilentConnection } from '../../../../checkers/contract.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import { FailedOffsetFetches } from './failed-offset-fetches.ts'

/** A consumer that works fetches each of its partitions more often than this. */
const FETCH_WITHIN_US = msToUs(5_000)

/** A client bug that blocks a program. `sight` is its symptom, and a "log" is a partition. */
export type Blockage =
  | {
      readonly sight: 'silent connection'
      readonly program: string
      /** The logs whose fetches wait on the connection. Undefined if other requests wait too, which blocks all logs. */
      readonly logs: ReadonlySet<string> | undefined
      readonly connection: SilentConnection
    }
  /** Here `logs` are the logs that the program was fetching when its client failed. */
  | { readonly sight: 'abort marker'; readonly program: string; readonly logs: ReadonlySet<string> }
  | { readonly sight: 'offsets not fetched again'; readonly program: string; readonly logs: ReadonlySet<string> }

export interface UnreadPartition {
  readonly log: string
  /** The programs that have read only a part of the partition. Empty if no program has ever fetched it. */
  readonly programs: readonly string[]
  /** The offset from which they have fetched last. */
  readonly at?: { readonly partition: string; readonly offset: number }
  /** Describes the partition for the user, as in `orders-0 (at offset 3 of 7)`. */
  readonly text: string
}

export interface StuckServices {
  readonly unread: readonly UnreadPartition[]
  readonly failedPrograms: readonly string[]
  readonly wasRebalancing: boolean
}

interface Reading {
  offset: number
  askedAt: Micros
  /** When the client last failed at an abort marker while reading this log. Undefined if it has advanced since. */
  failedAt: Micros | undefined
}

export class Blockages {
  readonly offsetFetches = new FailedOffsetFetches()
  private readonly silent: Blockage[] = []
  /** The progress of fetching, by program and log. */
  private readonly readings = new Map<string, Map<string, Reading>>()

  get all(): readonly Blockage[] {
    const atMarkers = [...this.readings].flatMap(([program, readings]): Blockage[] => {
      const logs = [...readings].flatMap(([log, { failedAt }]) => (failedAt === undefined ? [] : [log]))
      return logs.length === 0 ? [] : [{ sight: 'abort marker', program, logs: new Set(logs) }]
    })
    const withoutOffsets = [...this.offsetFetches.lasting].map(([program, logs]): Blockage => ({
      sight: 'offsets not fetched again',
      program,
      logs,
    }))
    return [...this.silent, ...atMarkers, ...withoutOffsets]
  }

  fetches(program: string, log: string, offset: number, now: Micros): void {
    let readings = this.readings.get(program)
    if (readings === undefined) this.readings.set(program, (readings = new Map()))
    let reading = readings.get(log)
    if (reading === undefined) readings.set(log, (reading = { offset, askedAt: now, failedAt: undefined }))
    reading.askedAt = now
    if (offset <= reading.offset) return
    reading.offset = offset
    // Fetches that were in flight when the client failed still complete, so only later progress shows a recovery.
    if (now - (reading.failedAt ?? now) > FETCH_WITHIN_US) reading.failedAt = undefined
  }

  /** Marks only the logs that the program was still fetching. The others have stalled for another reason. */
  failsAtAbortMarker(program: string, now: Micros): void {
    for (const reading of this.readings.get(program)?.values() ?? [])
      if (now - reading.askedAt <= FETCH_WITHIN_US) reading.failedAt = now
  }

  isSilent(program: string, logs: ReadonlySet<string> | undefined, connection: SilentConnection): void {
    this.silent.push({ sight: 'silent connection', program, logs, connection })
  }
}

/** Returns the blockages that together explain the whole stall, or undefined if a part of it has another cause. */
export function blockagesBehind<B extends Blockage>(
  stall: StuckServices,
  blockages: readonly B[],
): readonly B[] | undefined {
  const of = (program: string): B[] => blockages.filter(one => one.program === program)
  const parts = [
    ...stall.unread.flatMap(({ log, programs }) =>
      programs.length === 0
        ? [blockages.filter(({ logs }) => logs?.has(log) ?? true)]
        : programs.map(program => of(program).filter(({ logs }) => logs?.has(log) ?? true)),
    ),
    ...stall.failedPrograms.map(of),
    ...(stall.wasRebalancing ? [blockages] : []),
  ]
  return parts.length === 0 || parts.some(part => part.length === 0) ? undefined : [...new Set(parts.flat())]
}
