/**
 * Detects a livelock, in which a process fetches the same records without a pause. That would make its trial take
 * minutes. A "round" is one more fetch of the same records.
 */
import { type Micros, msToUs } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { Livelock } from '../../record/traffic-record.ts'

/** No fault makes a process fetch records that it has itself committed this many times in a row. */
const MAX_ROUNDS_BEHIND_COMMIT = 50
/** Other loops may be retries, so they count only after the faults have ended, and must reach both of these limits. */
const MAX_ROUNDS = 200
const MAX_LOOP_US = msToUs(10_000)

interface Reading {
  readonly offset: number
  committed: number
  /** The id in the first record at the latest position. */
  id: number | undefined
  /**
   * `rounds` counts responses with records at the latest position, `roundsBehindCommit` those after a commit past it.
   */
  rounds: number
  roundsBehindCommit: number
  /** Counts the rounds since the end of the faults in which the service wrote the record's id again. */
  loop: { rounds: number; readonly since: Micros } | undefined
}

export class Rereads {
  livelock: Livelock | undefined = undefined
  areFaultsOver = false
  /** A heartbeat got UNKNOWN_MEMBER_ID, so the member's session had ended. */
  wasExpelled = false
  /** When a process last got the same records for the third time or more. */
  retriedAt: Micros = 0
  private readonly readings = new Map<string, Map<Env, Reading>>()
  /** Ids that were written since they were last fetched. */
  private readonly written = new Set<number>()

  fetches(env: Env, partition: string, offset: number): void {
    const all = this.readings.get(partition) ?? new Map<Env, Reading>()
    this.readings.set(partition, all)
    const known = all.get(env)
    if (known?.offset === offset) return
    const committed = known?.committed ?? -1
    all.set(env, { offset, committed, id: undefined, rounds: 0, roundsBehindCommit: 0, loop: undefined })
  }

  /** @param ids the ids in the records of a Fetch response */
  got(env: Env, partition: string, ids: readonly number[]): void {
    const reading = this.readings.get(partition)?.get(env)
    if (reading === undefined || ids.length === 0) return
    const { offset } = reading
    const now = env.now()
    if (++reading.rounds >= 3) this.retriedAt = now
    // Each such round needs a new commit, because a correct consumer may seek back once and wait there.
    if (reading.committed > offset) reading.roundsBehindCommit++
    const wasWritten = this.written.delete((reading.id ??= ids[0]!))
    if (wasWritten && this.areFaultsOver) (reading.loop ??= { rounds: 0, since: now }).rounds++
    const { loop, rounds, roundsBehindCommit, committed } = reading
    const isEndless = loop !== undefined && loop.rounds >= MAX_ROUNDS && now - loop.since >= MAX_LOOP_US
    if (isEndless || roundsBehindCommit >= MAX_ROUNDS_BEHIND_COMMIT)
      this.livelock ??= { host: env.node, partition, offset, rounds, committed: committed > offset ? committed : null }
    reading.committed = -1
  }

  committed(env: Env, partition: string, offset: number): void {
    const reading = this.readings.get(partition)?.get(env)
    if (reading !== undefined) reading.committed = offset
  }

  wrote(id: number): void {
    this.written.add(id)
  }
}
