/** Requests of clients, for tests of served sessions. */
import { encodeUtf8 } from '../../../src/base/text/utf8.ts'
import { encodeAssignment } from '../../../src/kafka/protocol/consumer-protocol.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import type {
  AddPartitionsToTxnResponse,
  CreateTopicsResponse,
  EndTxnResponse,
  FetchResponse,
  FindCoordinatorResponse,
  InitProducerIdResponse,
  JoinGroupResponse,
  OffsetCommitResponse,
  OffsetFetchResponse,
  ProduceResponse,
  ProduceResponsePartitionProduceResponse,
} from '../../../src/kafka/protocol/generated/types.ts'
import { type BatchInput, buildBatch } from '../../../src/kafka/protocol/records/record-batch.ts'
import type { Session, WireClient } from './served-session.ts'

/** The time in a session's plan. */
const TIMESTAMP = 1_790_000_000_000

export function createTopic(
  session: Session,
  name: string,
  { partitions = 1, replicas = 3, configs = {} }: { partitions?: number; replicas?: number; configs?: object } = {},
): void {
  const admin = session.connect('broker-1', 'admin')
  const { topics } = admin.request<CreateTopicsResponse>(ApiKey.CreateTopics, 5, {
    topics: [
      {
        name,
        numPartitions: partitions,
        replicationFactor: replicas,
        assignments: [],
        configs: Object.entries(configs).map(([key, value]) => ({ name: key, value: String(value) })),
      },
    ],
    timeoutMs: 10_000,
    validateOnly: false,
  })
  if (topics[0]!.errorCode !== 0) throw new Error(`no topic: ${topics[0]!.errorCode}`)
  admin.close()
  session.until(() =>
    Array.from({ length: partitions }, (_, index) => session.trial.view.leaderOf(name, index)).every(Boolean),
  )
  // The leaders learn of it a little later.
  session.pass(100_000)
}

export interface Sent extends Partial<BatchInput> {
  readonly acks?: number
  readonly transactionalId?: string
}

export function batchOf(values: readonly (string | null)[], batch: Partial<BatchInput> = {}): Uint8Array {
  return buildBatch({
    records: values.map(value => ({
      timestamp: TIMESTAMP,
      key: null,
      value: value === null ? null : encodeUtf8(value),
    })),
    ...batch,
  })
}

/** Sends a batch to partition 0. Returns the number of its response. */
export function sendBatch(
  client: WireClient,
  topic: string,
  values: readonly (string | null)[],
  { acks = -1, transactionalId, ...batch }: Sent = {},
): number {
  return client.send(ApiKey.Produce, 9, {
    transactionalId: transactionalId ?? null,
    acks,
    timeoutMs: 10_000,
    topicData: [{ name: topic, partitionData: [{ index: 0, records: batchOf(values, batch) }] }],
  })
}

function produced(client: WireClient, answer: number): ProduceResponsePartitionProduceResponse {
  return client.answer<ProduceResponse>(answer).responses[0]!.partitionResponses[0]!
}

export const produce = (
  client: WireClient,
  topic: string,
  values: readonly (string | null)[],
  sent?: Sent,
): ProduceResponsePartitionProduceResponse => produced(client, sendBatch(client, topic, values, sent))

/** Reads partition 0 once. */
export function fetch(
  client: WireClient,
  topic: string,
  fetchOffset: number,
  { isolationLevel = 0 } = {},
): FetchResponse['responses'][number]['partitions'][number] | undefined {
  const { responses } = client.request<FetchResponse>(ApiKey.Fetch, 11, {
    replicaId: -1,
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes: 1_000_000,
    isolationLevel,
    sessionId: 0,
    sessionEpoch: -1,
    topics: [
      { topic, partitions: [{ partition: 0, currentLeaderEpoch: -1, fetchOffset, partitionMaxBytes: 1_000_000 }] },
    ],
    forgottenTopicsData: [],
    rackId: '',
  })
  return responses[0]?.partitions[0]
}

const GROUP = 0
const TRANSACTION = 1

/** A transactional producer, at its coordinator. */
export class TransactionalProducer {
  readonly id: string
  private readonly client: WireClient
  private readonly producer: InitProducerIdResponse
  /** By topic: the sequence number of its next record. */
  private readonly sequences = new Map<string, number>()

  constructor(session: Session, id: string) {
    this.id = id
    this.client = coordinatorOf(session, id, TRANSACTION)
    const body = { transactionalId: id, transactionTimeoutMs: 60_000 }
    this.producer = retried(session, () => this.client.request<InitProducerIdResponse>(ApiKey.InitProducerId, 2, body))
  }

  send(session: Session, leader: WireClient, topic: string, values: readonly string[]): void {
    const { producerId, producerEpoch } = this.producer
    const body = { v3AndBelowTransactionalId: this.id, v3AndBelowProducerId: producerId }
    const topics = [{ name: topic, partitions: [0] }]
    retried(session, () => {
      const { resultsByTopicV3AndBelow: results } = this.client.request<AddPartitionsToTxnResponse>(
        ApiKey.AddPartitionsToTxn,
        3,
        { ...body, v3AndBelowProducerEpoch: producerEpoch, v3AndBelowTopics: topics },
      )
      return { errorCode: results[0]!.resultsByPartition[0]!.partitionErrorCode }
    })
    const baseSequence = this.sequences.get(topic) ?? 0
    this.sequences.set(topic, baseSequence + values.length)
    const batch = { isTransactional: true, producerId, producerEpoch, baseSequence }
    const { errorCode } = produce(leader, topic, values, { transactionalId: this.id, ...batch })
    if (errorCode !== 0) throw new Error(`not written: ${errorCode}`)
  }

  end(session: Session, committed: boolean): void {
    const { producerId, producerEpoch } = this.producer
    const body = { transactionalId: this.id, producerId, producerEpoch, committed }
    retried(session, () => this.client.request<EndTxnResponse>(ApiKey.EndTxn, 2, body))
    // The markers follow a little later.
    session.pass(100_000)
  }
}

/** A member of a classic group with one partition, which its leader assigns. */
export class GroupMember {
  readonly client: WireClient
  private readonly groupId: string
  private memberId = ''
  private generationId = -1

  constructor(session: Session, groupId: string) {
    this.groupId = groupId
    this.client = coordinatorOf(session, groupId, GROUP)
  }

  join(topic: string): void {
    const { groupId, client } = this
    // The first response only gives the member its id.
    for (let attempt = 0; attempt < 2; attempt++) {
      const joined = client.request<JoinGroupResponse>(ApiKey.JoinGroup, 5, {
        groupId,
        sessionTimeoutMs: 30_000,
        rebalanceTimeoutMs: 30_000,
        memberId: this.memberId,
        protocolType: 'consumer',
        protocols: [{ name: 'range', metadata: new Uint8Array(2) }],
      })
      this.memberId = joined.memberId
      this.generationId = joined.generationId
    }
    const assignment = encodeAssignment([{ topic, partition: 0 }])
    const { memberId, generationId } = this
    const assignments = [{ memberId, assignment }]
    client.request(ApiKey.SyncGroup, 3, { groupId, generationId, memberId, assignments })
  }

  commit(topic: string, committedOffset: number): number {
    const { groupId, generationId: generationIdOrMemberEpoch, memberId } = this
    const topics = [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset }] }]
    const body = { groupId, generationIdOrMemberEpoch, memberId, topics }
    const answer = this.client.request<OffsetCommitResponse>(ApiKey.OffsetCommit, 7, body)
    return answer.topics[0]!.partitions[0]!.errorCode
  }

  committed(topic: string): number {
    const topics = [{ name: topic, partitionIndexes: [0] }]
    const answer = this.client.request<OffsetFetchResponse>(ApiKey.OffsetFetch, 5, { groupId: this.groupId, topics })
    return answer.topics[0]!.partitions[0]!.committedOffset
  }
}

function coordinatorOf(session: Session, key: string, keyType: number): WireClient {
  const any = session.connect('broker-1')
  const { nodeId } = retried(session, () =>
    any.request<FindCoordinatorResponse>(ApiKey.FindCoordinator, 3, { key, keyType }),
  )
  any.close()
  return session.connect(`broker-${nodeId}`)
}

function retried<T extends { readonly errorCode: number }>(session: Session, attempt: () => T): T {
  for (let count = 0; count < 100; count++) {
    const answer = attempt()
    if (answer.errorCode === 0) return answer
    session.pass(100_000)
  }
  throw new Error('the request fails for good')
}
