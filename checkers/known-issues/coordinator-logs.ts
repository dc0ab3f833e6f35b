/**
 * Detects that a known issue has cost a coordinator its state. The internal topics hold the state of transactions
 * and groups, so a loss there may explain findings about them (`LOSS_OF_COORDINATOR_STATE`).
 *
 * Most mechanisms are frequent and seldom lose a record, and a fix also changes the timing of a run. A mechanism
 * therefore counts for other partitions only after its own partition has really lost committed records.
 */
import type { KnownIssueId } from '../../src/config/known-issues/known-issues.ts'
import type { Observation } from '../../src/env/observation.ts'
import { canLoseCommitted } from './consequences.ts'
import { LOSS_OF_COORDINATOR_STATE } from './harms.ts'
import { type Detection, type Detectors, type InPartition, keyOf } from './detector.ts'

interface CoordinatorLog {
  /** The latest leader epoch, and the end of its leader's log at the election. */
  leaderEpoch: number
  epochStart: number
  /** The highest high watermark that a leader has reported. An election that loses records lowers it. */
  committedEnd: number
  /** The mechanisms since the last loss that can lose committed records, each as a clause with its node. */
  readonly causes: Map<KnownIssueId, { readonly cause: string; readonly since: number }>
}

export class CoordinatorLogs {
  private readonly logs = new Map<string, CoordinatorLog>()

  readonly detectors: Detectors = {
    'became-leader': event => {
      const log = this.logOf(event)
      // A broker that reads old metadata may still take over an epoch that has ended.
      if (log === undefined || event.leaderEpoch < log.leaderEpoch) return undefined
      log.leaderEpoch = event.leaderEpoch
      log.epochStart = event.logEndOffset
      if (event.logEndOffset >= log.committedEnd) return undefined
      log.committedEnd = event.logEndOffset
      return this.lost(event, log, `leads ${keyOf(event)} without the committed offset ${event.logEndOffset}`)
    },
    'high-watermark': event => {
      const log = event.asLeader ? this.logOf(event) : undefined
      if (log === undefined) return undefined
      if (event.leaderEpoch < log.leaderEpoch && event.offset > log.epochStart)
        return this.lost(
          event,
          log,
          `commits offset ${event.offset - 1} of ${keyOf(event)}, which the new leader lacks`,
        )
      log.committedEnd = Math.max(log.committedEnd, event.offset)
      return undefined
    },
    // The log of a new leader may be long enough, but hold other records.
    'log-truncate': event => {
      const log = this.logOf(event)
      if (log === undefined || event.endOffset >= event.highWatermark) return undefined
      return this.lost(event, log, `truncates ${keyOf(event)} to offset ${event.endOffset}, below its high watermark`)
    },
  }

  /** Remembers a mechanism that can lose committed records, if its observation is about a coordinator's log. */
  noteCause({ issue, text, ...detection }: Detection, event: Observation, node: string, time: number): void {
    if (detection.coordinatorTopic !== undefined || !canLoseCommitted(issue)) return
    if (!('topic' in event && 'partition' in event)) return
    const causes = this.logOf(event)?.causes
    const since = causes?.get(issue)?.since ?? detection.since ?? time
    causes?.set(issue, { cause: `${detection.node ?? node} ${text.replace(/,$/, '')}`, since })
  }

  private logOf(where: InPartition): CoordinatorLog | undefined {
    if (!LOSS_OF_COORDINATOR_STATE.has(where.topic)) return undefined
    const key = keyOf(where)
    let log = this.logs.get(key)
    if (log === undefined)
      this.logs.set(key, (log = { leaderEpoch: 0, epochStart: 0, committedEnd: 0, causes: new Map() }))
    return log
  }

  private lost(where: InPartition, { causes }: CoordinatorLog, loss: string): readonly Detection[] {
    const detections = [...causes].map(([issue, { cause, since }]): Detection => ({
      issue,
      keys: [keyOf(where)],
      since,
      affectsCoordinator: true,
      coordinatorTopic: where.topic,
      text: `${loss}: the coordinator loses state. Before that, ${cause}`,
    }))
    causes.clear()
    return detections
  }
}
