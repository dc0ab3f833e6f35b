/**
 * The interface of controller operations: functions of state, context and request that return records and a response
 * (Kafka: ControllerResult). They do not change the replicated state, only broker sessions and quotas. The event loop
 * appends and applies the records, publishes the observations, and sends the response when the records are committed.
 */
import type { Micros } from '../../base/time.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import type { Defects } from '../../catalogue/defects.ts'
import type { Fixes } from '../../catalogue/known-issues/known-issues.ts'
import type { Observation } from '../../simulator/api/observation.ts'
import { NO_LEADER_CHANGE } from '../metadata/partition-image.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import type { BrokerHeartbeats } from './broker-heartbeats.ts'
import type { LocatedPartition } from './controller-state.ts'
import type { PartitionChange } from './partition-change-builder.ts'

export interface ControllerContext {
  /** Id of this controller. */
  readonly nodeId: number
  /**
   * Voters from the configuration (controller.quorum.voters). Empty when the log stores the voters, or when controllers
   * do not register.
   */
  readonly configuredVoters: readonly number[]
  readonly server: ServerConfig
  readonly clusterId: string
  readonly defects: Defects
  readonly fixes: Fixes
  /** This controller's monotonic clock. */
  readonly now: Micros
  /** Offset of the first record of this decision. */
  readonly nextWriteOffset: number
  /** Whether a machine has this name. */
  resolves(host: string): boolean
  /** A uniform 32-bit draw for this decision. `n` numbers the draws for one purpose. */
  readonly draw: (purpose: string, n: number) => number
  /** Broker sessions: soft state of the active controller, which is lost with its leadership. */
  readonly heartbeats: BrokerHeartbeats
  /**
   * Counts created or deleted partitions against the client's quota
   * (ControllerRequestContext#applyPartitionChangeQuota).
   * @throws ApiError THROTTLING_QUOTA_EXCEEDED
   */
  readonly chargePartitions: (count: number) => void
}

export interface Decision<R> {
  /** One atomic batch; empty for a read-only operation. */
  readonly records: readonly MetadataRecord[]
  readonly response: R
  readonly observations?: readonly Observation[]
  /**
   * Called after the records were appended and applied, with the offset of the last record. Without records, this is
   * the last offset of the log.
   */
  readonly onAppended?: (lastOffset: number) => void
}

/** Collects the records of a decision and their observations. */
export class DecisionDraft {
  readonly records: MetadataRecord[] = []
  readonly observations: Observation[] = []

  addPartitionChange({ topic, index, partition }: LocatedPartition, change: PartitionChange): void {
    this.records.push(change.record)
    if (change.removedInElr.length > 0) {
      this.observations.push({
        kind: 'elr-kept-removed-replica',
        topicId: topic.id,
        topic: topic.name,
        partition: index,
        brokers: change.removedInElr,
      })
    }
    if (change.leader === NO_LEADER_CHANGE || change.reason === undefined) return
    this.observations.push({
      kind: 'leader-elected',
      topicId: topic.id,
      topic: topic.name,
      partition: index,
      leader: change.leader,
      previousLeader: partition.leader,
      leaderEpoch: partition.leaderEpoch + 1,
      reason: change.reason,
    })
  }

  decide<R>(response: R): Decision<R> {
    return { records: this.records, response, observations: this.observations }
  }
}
