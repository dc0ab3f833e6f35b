/**
 * Follows one real server's copy of the metadata log. While that server leads the quorum, each record that it appends
 * is reported as a simulated controller reports it.
 */
import type { Observation, ObservationOf } from '../../../simulator/api/observation.ts'
import type { Replica } from '../../../simulator/api/observations/replica.ts'
import {
  mergePartition,
  NO_LEADER,
  partitionFromRecord,
  type PartitionImage,
  withoutElr,
} from '../../../kafka/metadata/partition-image.ts'
import { decodeMetadataRecord, type MetadataRecord } from '../../../kafka/protocol/metadata-records.ts'
import { readRaftControls } from '../../../kafka/protocol/records/raft-control-records.ts'
import { readRecords } from '../../../kafka/protocol/records/record-batch.ts'
import { changeOf, LogFiles, type StoredBatch, type LogOnDisk } from './log-files.ts'

export interface CopiedPartition {
  readonly replica: Replica
  readonly image: PartitionImage
}

export class MetadataCopy {
  /** The partitions, keyed by topic id and partition index. */
  readonly partitions = new Map<string, CopiedPartition>()
  /** The offset of this server's latest RegisterBrokerRecord, or -1 if there is none. */
  registeredAt = -1
  private readonly nodeId: number
  private readonly files: LogFiles
  private readonly observe: (event: Observation) => void
  private readonly topics = new Map<string, string>()
  private log: LogOnDisk = { batches: [], startOffset: 0, endOffset: 0 }
  private isActive = false

  /** Records that are already in the folder predate this start of the server, and are not reported. */
  constructor(nodeId: number, folder: string, observe: (event: Observation) => void) {
    this.nodeId = nodeId
    this.files = new LogFiles(folder)
    this.observe = observe
    this.log = this.files.read() ?? this.log
    this.replay(this.log.endOffset)
  }

  get endOffset(): number {
    return this.log.endOffset
  }

  /** @returns whether the log has changed */
  scan(): boolean {
    const after = this.files.read()
    if (after === undefined) return false
    const { truncatedTo, appended } = changeOf(this.log, after)
    this.log = after
    if (truncatedTo !== undefined) this.replay(truncatedTo)
    for (const batch of appended) {
      this.followLeader(batch)
      this.applyBatch(batch)
    }
    return true
  }

  private replay(endOffset: number): void {
    this.isActive = false
    this.registeredAt = -1
    this.partitions.clear()
    this.topics.clear()
    for (const batch of this.log.batches) if (batch.baseOffset < endOffset) this.applyBatch(batch)
  }

  private followLeader({ bytes, position, leaderEpoch: epoch, baseOffset }: StoredBatch): void {
    const change = readRaftControls(bytes, position).find(record => record.type === 'leader-change')
    if (change === undefined) return
    const leaderId = change.message.leaderId ?? -1
    const wasActive = this.isActive
    this.isActive = leaderId === this.nodeId
    if (wasActive) this.observe({ kind: 'controller-inactive', epoch })
    if (!this.isActive) return
    this.observe({ kind: 'raft-role', role: 'leader', epoch, leaderId, votedFor: leaderId, isVoter: true })
    this.observe({ kind: 'controller-active', epoch })
    for (const known of this.partitions.values()) this.register(known, baseOffset)
  }

  private applyBatch({ bytes, position, isControl }: StoredBatch): void {
    if (isControl) return
    for (const { value, offset } of readRecords(bytes, position)) {
      const record = value === null ? undefined : decodeKnown(value)
      if (record !== undefined) this.apply(record, offset)
    }
  }

  private apply(record: MetadataRecord, offset: number): void {
    switch (record.type) {
      case 'RegisterBrokerRecord': {
        const { brokerId, brokerEpoch } = record.data
        if (brokerId === this.nodeId) this.registeredAt = offset
        return this.report({ kind: 'broker-registered', brokerId, brokerEpoch, unclean: false })
      }
      case 'BrokerRegistrationChangeRecord': {
        const { brokerId, brokerEpoch, fenced } = record.data
        if (fenced !== 0)
          this.report({ kind: fenced === 1 ? 'broker-fenced' : 'broker-unfenced', brokerId, brokerEpoch })
        return
      }
      case 'TopicRecord':
        return void this.topics.set(record.data.topicId, record.data.name)
      case 'RemoveTopicRecord': {
        const { topicId } = record.data
        for (const [key, { replica }] of this.partitions) if (replica.topicId === topicId) this.partitions.delete(key)
        return this.report({ kind: 'topic-deleted', topic: this.topics.get(topicId) ?? '', topicId })
      }
      case 'PartitionRecord': {
        const { topicId, partitionId: partition } = record.data
        const replica = { topicId, topic: this.topics.get(topicId) ?? '', partition }
        return this.register({ replica, image: partitionFromRecord(record.data) }, offset)
      }
      case 'PartitionChangeRecord': {
        const old = this.partitions.get(`${record.data.topicId}-${record.data.partitionId}`)
        return old && this.change(old, mergePartition(old.image, record.data), offset)
      }
      case 'ClearElrRecord':
        for (const old of this.partitions.values())
          if (!record.data.topicName || record.data.topicName === old.replica.topic)
            this.change(old, withoutElr(old.image), offset)
        return
      default:
    }
  }

  private change({ replica, image: old }: CopiedPartition, image: PartitionImage, offset: number): void {
    if (image === old) return
    const { leader, leaderEpoch } = image
    if (leader !== old.leader) {
      const reason = electionOf(leader, old)
      this.report({ kind: 'leader-elected', ...replica, leader, previousLeader: old.leader, leaderEpoch, reason })
    }
    this.register({ replica, image }, offset)
  }

  private register(known: CopiedPartition, metadataOffset: number): void {
    const { replica, image } = known
    const { leader, leaderEpoch, partitionEpoch, replicas, isr, elr, lastKnownElr } = image
    this.partitions.set(`${replica.topicId}-${replica.partition}`, known)
    const state = { leader, leaderEpoch, partitionEpoch, replicas, isr, elr, lastKnownElr, inactive: [] }
    const recovering = image.leaderRecoveryState === 'RECOVERING'
    this.report({ kind: 'partition-registered', ...replica, ...state, recovering, metadataOffset })
  }

  private report(event: Observation): void {
    if (this.isActive) this.observe(event)
  }
}

/** A newer build of Kafka may write records that 4.3.1 does not have. */
function decodeKnown(value: Uint8Array): MetadataRecord | undefined {
  try {
    return decodeMetadataRecord(value)
  } catch {
    return undefined
  }
}

function electionOf(leader: number, old: PartitionImage): ObservationOf<'leader-elected'>['reason'] {
  if (leader === NO_LEADER) return 'none'
  if (old.isr.includes(leader)) return 'isr'
  if (old.elr.includes(leader)) return 'elr'
  return old.lastKnownElr[0] === leader ? 'last-known-leader' : 'unclean'
}
