/** Reads what the lone controller appends to its metadata log. */
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { FetchResponse, FetchResponsePartitionData } from '../../../src/kafka/protocol/generated/types.ts'
import { decodeMetadataRecord, type MetadataRecord } from '../../../src/kafka/protocol/metadata-records.ts'
import {
  baseOffsetOf,
  batchPositions,
  isControlOf,
  lastOffsetOf,
  leaderEpochOf,
  readRecords,
} from '../../../src/kafka/protocol/records/record-batch.ts'
import { METADATA_TOPIC_ID } from '../../../src/kafka/protocol/uuid.ts'
import { type Cluster, CONTROLLER } from '../cluster.ts'
import { Connection, type Request } from '../connection.ts'
import type { Position } from './controller-memory.ts'

export interface Batch {
  readonly baseOffset: number
  readonly lastOffset: number
  readonly epoch: number
  /** None in a control batch. */
  readonly records: readonly MetadataRecord[]
}

export function metadataBatchesOf(bytes: Uint8Array): Batch[] {
  return batchPositions(bytes).map(at => ({
    baseOffset: baseOffsetOf(bytes, at),
    lastOffset: lastOffsetOf(bytes, at),
    epoch: leaderEpochOf(bytes, at),
    records: isControlOf(bytes, at) ? [] : readRecords(bytes, at).map(({ value }) => decodeMetadataRecord(value!)),
  }))
}

const FIRST_PAUSE_MS = 2
const LONGEST_PAUSE_MS = 100
/** Two minutes, in which a JVM starts on a busy machine, too. */
const ATTEMPTS = 1_200

export class MetadataFollower {
  readonly position: Position = { offset: 0, epoch: 0, nextProducerId: 0 }
  private readonly cluster: Cluster
  private connection: Connection | undefined = undefined
  private lastFetchedEpoch = 0

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  /** Waits until the controller is active, and returns the batches since the last call. */
  catchUp(): Promise<Batch[]> {
    return this.repeat(async () => ((await this.isActive()) ? this.readOn() : undefined))
  }

  /** Reads on until a controller that has just started has registered. */
  async awaitRegistration(): Promise<void> {
    await this.repeat(async () =>
      (await this.catchUp()).flatMap(({ records }) => records).find(({ type }) => type === 'RegisterControllerRecord'),
    )
  }

  async awaitSnapshot(): Promise<void> {
    await this.repeat(async () => ((await this.fetch(0, 0))?.snapshotId.endOffset ?? 0) > 0 || undefined)
  }

  async ask(request: Request): Promise<unknown> {
    if (this.connection?.isFree !== true) this.connection = new Connection(this.cluster, CONTROLLER, 'conform')
    return (await this.connection.send(request)).answer
  }

  close(): void {
    this.connection?.close()
  }

  /** An election that finds no topic. It waits in the controller's queue behind every earlier change of the leader. */
  private async isActive(): Promise<boolean> {
    const body = { topicPartitions: [{ topic: 'none', partitions: [0] }], timeoutMs: 30_000 }
    const answer = await this.ask({ apiKey: ApiKey.ElectLeaders, apiVersion: 2, body })
    return (answer as { errorCode?: number }).errorCode === ErrorCode.NONE
  }

  private async readOn(): Promise<Batch[] | undefined> {
    const { position } = this
    const partition = await this.fetch(position.offset, this.lastFetchedEpoch)
    if (partition === undefined) return undefined
    position.epoch = partition.currentLeader.leaderEpoch
    if (partition.errorCode !== ErrorCode.NONE) return undefined
    const batches = metadataBatchesOf(partition.records!)
    for (const { lastOffset, epoch, records } of batches) {
      position.offset = lastOffset + 1
      this.lastFetchedEpoch = epoch
      for (const { type, data } of records)
        if (type === 'ProducerIdsRecord') position.nextProducerId = data.nextProducerId
    }
    return batches
  }

  /** Without a replica id, so that the leader does not count an observer. */
  private async fetch(fetchOffset: number, lastFetchedEpoch: number): Promise<FetchResponsePartitionData | undefined> {
    const partitions = [{ partition: 0, currentLeaderEpoch: this.position.epoch, fetchOffset, lastFetchedEpoch }]
    const body = { maxWaitMs: 0, topics: [{ topicId: METADATA_TOPIC_ID, partitions }] }
    const answer = await this.ask({ apiKey: ApiKey.Fetch, apiVersion: 17, body })
    return (answer as Partial<FetchResponse>).responses?.[0]?.partitions[0]
  }

  private async repeat<T>(attempt: () => Promise<T | undefined>): Promise<T> {
    for (let count = 0; count < ATTEMPTS; count++) {
      const result = await attempt()
      if (result !== undefined) return result
      await this.cluster.wait(Math.min(FIRST_PAUSE_MS + count, LONGEST_PAUSE_MS))
    }
    throw new Error('the lone controller did not become ready')
  }
}
