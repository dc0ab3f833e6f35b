/** Partition 0 of a topic, through raw requests. `at` is the broker that is asked; by default the first replica. */
import { join } from 'node:path'
import { ErrorCode, errorName } from '../../../src/kafka/protocol/errors.ts'
import * as batch from '../../../src/kafka/protocol/records/record-batch.ts'
import { must, mustSucceed } from './must.ts'
import type { Response } from './requests.ts'
import type { Settings } from './shapes.ts'
import type { Stage } from './stage.ts'

const TIMEOUT_MS = 30_000
export const LATEST = -1
export const EARLIEST = -2

export interface ProduceOptions extends Pick<batch.BatchInput, 'producerId' | 'producerEpoch' | 'baseSequence'> {
  readonly at?: number
  readonly partition?: number
  readonly acks?: 1 | -1
  readonly timeoutMs?: number
  readonly timestamp?: number
  readonly transactionalId?: string
  /** By default 11, the last in which a transaction adds its partitions itself. */
  readonly version?: number
}

type Fetched = Response<'Fetch'>['responses'][number]['partitions'][number]
type PartitionState = Response<'Metadata'>['topics'][number]['partitions'][number]

function recordOf(text: string, timestamp: number): batch.RecordInput {
  const [value, key] = text.split('=').reverse()
  return { timestamp, key: key === undefined ? null : Buffer.from(key), value: value ? Buffer.from(value) : null }
}

function textOf({ key, value }: batch.LogRecord): string {
  return `${key === null ? '' : `${Buffer.from(key)}=`}${value === null ? '' : Buffer.from(value)}`
}

/** A record is written `value`, `key=value`, or `key=` for a tombstone. */
export class Topic {
  readonly name: string
  readonly replicas: readonly number[]
  private readonly stage: Stage
  private readonly first: number

  constructor(stage: Stage, name: string, replicas: readonly number[]) {
    this.stage = stage
    this.name = name
    this.replicas = replicas
    this.first = replicas[0]!
  }

  /** Creates it, or moves it if it exists. Then all replicas are in sync, and the first one leads. */
  async create(settings: Settings = {}): Promise<this> {
    const { stage, name } = this
    const configs = Object.entries(settings).map(([name, value]) => ({ name, value: `${value}` }))
    const assignments = [{ partitionIndex: 0, brokerIds: [...this.replicas] }]
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }]
    const [created] = (await stage.ask(stage.informant, 'CreateTopics', { topics, timeoutMs: TIMEOUT_MS })).topics
    if (created?.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) await this.reassign(this.replicas)
    else mustSucceed(`creating ${name} (${created?.errorMessage})`, created)
    await this.elect()
    return this
  }

  async delete(): Promise<void> {
    const { stage, name } = this
    const deleted = await stage.ask(stage.informant, 'DeleteTopics', { topics: [{ name }], timeoutMs: TIMEOUT_MS })
    mustSucceed(`deleting ${name}`, deleted.responses[0])
  }

  configure(settings: Settings): Promise<void> {
    return this.stage.configure('topic', this.name, settings)
  }

  /** One batch. @returns its offset, or the name of the error */
  async tryProduce(records: readonly string[], options: ProduceOptions = {}): Promise<number | string> {
    const { at = this.first, partition = 0, acks = -1, timeoutMs = TIMEOUT_MS, transactionalId = null } = options
    const bytes = batch.buildBatch({
      ...options,
      isTransactional: transactionalId !== null,
      records: records.map(text => recordOf(text, options.timestamp ?? Date.now())),
    })
    const topicData = [{ name: this.name, partitionData: [{ index: partition, records: bytes }] }]
    const request = { transactionalId, acks, timeoutMs, topicData }
    const { responses } = await this.stage.ask(at, 'Produce', request, options.version ?? 11)
    const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
    return errorCode === 0 ? baseOffset : errorName(errorCode)
  }

  /** One batch, which must be acknowledged. */
  async produce(records: readonly string[], options: ProduceOptions = {}): Promise<number> {
    const result = await this.tryProduce(records, options)
    must(typeof result === 'number', `${records.join()} is acknowledged, but got ${result}`)
    return result
  }

  /** @returns the offset, or the name of the error */
  async listOffset(timestamp: number, at = this.first, partitionIndex = 0): Promise<number | string> {
    const topics = [{ name: this.name, partitions: [{ partitionIndex, timestamp }] }]
    const response = await this.stage.ask(at, 'ListOffsets', { replicaId: -1, topics }, 7)
    const { errorCode, offset } = response.topics[0]!.partitions[0]!
    return errorCode === 0 ? offset : errorName(errorCode)
  }

  async fetch(fetchOffset: number, at = this.first, isolationLevel: 0 | 1 = 0): Promise<Fetched> {
    const topics = [{ topic: this.name, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000_000 }] }]
    const { responses } = await this.stage.ask(at, 'Fetch', { maxWaitMs: 0, isolationLevel, topics }, 12)
    return responses[0]!.partitions[0]!
  }

  /** The records from the log start to the high watermark, also those of aborted transactions. */
  async read(at = this.first): Promise<string[]> {
    const all: string[] = []
    let from = await this.listOffset(EARLIEST, at)
    must(typeof from === 'number', `broker ${at} has a log start, but got ${from}`)
    for (;;) {
      const fetched = await this.fetch(from, at)
      mustSucceed(`reading ${this.name}`, fetched)
      const { records } = fetched
      if (records === null || records.length === 0) return all
      for (const position of batch.batchPositions(records)) {
        if (!batch.isControlOf(records, position)) all.push(...batch.readRecords(records, position).map(textOf))
        from = batch.nextOffsetOf(records, position)
      }
    }
  }

  async deleteRecords(offset: number, at = this.first): Promise<void> {
    const topics = [{ name: this.name, partitions: [{ partitionIndex: 0, offset }] }]
    const response = await this.stage.ask(at, 'DeleteRecords', { topics, timeoutMs: TIMEOUT_MS })
    mustSucceed('deleting records', response.topics[0]?.partitions[0])
  }

  /** Leader, ISR and replicas in the metadata of a broker. */
  async state(at = this.stage.informant): Promise<PartitionState | undefined> {
    const request = { topics: [{ name: this.name }], allowAutoTopicCreation: false }
    const { topics } = await this.stage.ask(at, 'Metadata', request, 9)
    return topics[0]?.partitions.find(({ partitionIndex }) => partitionIndex === 0)
  }

  async awaitIsr(ids: readonly number[], at = this.stage.informant): Promise<void> {
    const isReached = async () => (await this.state(at))?.isrNodes.toSorted().join() === ids.toSorted().join()
    await this.stage.until(`the ISR ${ids.join()} of ${this.name}`, isReached)
  }

  /** Waits until this broker acts as the leader, and knows the high watermark. */
  async awaitLeader(id: number): Promise<void> {
    await this.stage.until(`broker ${id} to lead ${this.name}`, () => this.isLedBy(id))
  }

  /** Waits until all replicas are in sync, and makes the first one the leader. */
  async elect(): Promise<void> {
    const { stage, name, first } = this
    const request = { topicPartitions: [{ topic: name, partitions: [0] }], timeoutMs: TIMEOUT_MS }
    await this.awaitIsr(this.replicas)
    await stage.until(`broker ${first} to be elected in ${name}`, async () => {
      if ((await this.state())?.leaderId === first) return this.isLedBy(first)
      await stage.ask(stage.informant, 'ElectLeaders', request)
      return false
    })
  }

  /** Begins a reassignment, or cancels one with null. */
  async reassign(replicas: readonly number[] | null): Promise<void> {
    const topics = [{ name: this.name, partitions: [{ partitionIndex: 0, replicas: replicas && [...replicas] }] }]
    const { responses } = await this.stage.ask(this.stage.informant, 'AlterPartitionReassignments', { topics }, 0)
    mustSucceed(`reassigning ${this.name}`, responses[0]?.partitions[0])
  }

  /** The path of the segment that begins at offset 0. */
  firstSegment(at = this.first): string {
    return join(this.stage.cluster.server(at).data, `${this.name}-0`, `${'0'.repeat(20)}.log`)
  }

  private async isLedBy(id: number): Promise<boolean> {
    return typeof (await this.listOffset(LATEST, id)) === 'number'
  }
}
