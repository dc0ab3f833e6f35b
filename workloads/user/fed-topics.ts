/**
 * Topics that reference producers fill, for workloads with users' clients. The final drain, which reads all records
 * back after the faults, does not depend on users' code, so that a failure of the cluster is not reported as one of
 * that code.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { Task } from '../../src/base/task.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import { DEFAULT_PRODUCER_CONFIG, type ProducerConfig } from '../../src/config/client.ts'
import { givenOnly, isIdempotent, producerConfigOf } from '../../src/config/client-problems.ts'
import type { GivenCluster } from '../../src/config/given-settings.ts'
import type { ClientSpec, OperationDraft, TopicSpec, WorkloadShape } from '../../src/config/workload.ts'
import type { DrainContext, DrainResult, UserCode } from '../contract.ts'
import { drainTopics, type IsolationLevel } from '../clients/drain.ts'
import { endTransactions } from '../clients/end-transactions.ts'
import { isOfPlan, type PayloadOf, type ReadRecord, valueOf } from '../clients/records.ts'
import { withCreated } from '../clients/requested-changes.ts'
import { recreatedTopics } from '../clients/topic-incarnations.ts'
import { clientHost, KEEPS_RECORDS, operationCount } from '../draft-parts.ts'
import { DrainedLog } from './scripts/finished-trial.ts'
import { isFiller } from '../../src/kafka/protocol/records/filler.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import { toFeed } from '../../src/config/input.ts'
import type { UserState } from './user-state.ts'

export interface UserTopic {
  readonly name: string
  /** @default 3 */
  readonly partitions?: number
  /**
   * The number of replicas, from 1 to 9.
   * @default what `cluster` says, or `default.replication.factor` of `brokerConfig`, or else what the trial generates
   */
  readonly replicationFactor?: number
  /** Settings of the topic under Kafka's names: `{ 'cleanup.policy': 'compact' }`. */
  readonly configs?: Readonly<Record<string, string>>
}

const KEYS = 20

/** Hosts of the reference producers. */
export const feederHosts = (count: number): string[] => Array.from({ length: count }, (_, index) => clientHost(index))

export const feederLabels = (count: number): UserCode['hosts'] =>
  Object.fromEntries(feederHosts(count).map((host, index) => [host, { label: `feeder-${index + 1}` }]))

/** What the definition leaves out is as the files of its cluster declare the topic, or else the brokers' default. */
export function topicOnCluster(
  topic: UserTopic,
  cluster: GivenCluster | undefined,
): UserTopic & Pick<TopicSpec, 'replicas'> {
  if (cluster === undefined) return topic
  const { numPartitions: partitions, defaultReplicationFactor: replicationFactor, minInsyncReplicas } = cluster.server
  const declared = cluster.topics.find(({ name }) => name === topic.name)
  return {
    ...(partitions && { partitions }),
    ...(replicationFactor && { replicationFactor }),
    ...declared,
    ...givenOnly(topic),
    configs: { 'min.insync.replicas': String(minInsyncReplicas), ...declared?.configs, ...topic.configs },
  }
}

export function userTopicSpec(shape: WorkloadShape, topic: UserTopic): TopicSpec {
  const { name, partitions = 3, replicationFactor, configs, replicas } = topicOnCluster(topic, shape.cluster)
  const generated = Math.min(shape.minInsyncReplicas, replicationFactor ?? Infinity)
  const minInsyncReplicas = Number(configs?.['min.insync.replicas'] ?? generated)
  return {
    name,
    partitions,
    replicationFactor: Math.min(
      shape.brokers.length,
      replicationFactor ?? Math.max(shape.replicationFactor, minInsyncReplicas),
    ),
    configs: {
      'unclean.leader.election.enable': String(shape.uncleanLeaderElection),
      // By default no record expires before a script has read it.
      ...KEEPS_RECORDS,
      ...configs,
      'min.insync.replicas': String(minInsyncReplicas),
    },
    ...(shape.cluster && replicas && { replicas }),
  }
}

export function feederSpec(shape: WorkloadShape, host: string, given: Partial<ProducerConfig> = {}): ClientSpec {
  const config = { ...shape.cluster?.producer, ...givenOnly(given) }
  const { deliveryTimeoutMs } = producerConfigOf({ ...DEFAULT_PRODUCER_CONFIG, ...shape.clientTimeouts }, config)
  return {
    host,
    kind: 'producer',
    config: {
      ...shape.clientTimeouts,
      deliveryTimeoutMs,
      maxBlockMs: shape.clientTimeouts.deliveryTimeoutMs,
      acks: shape.pinned.acks ?? -1,
      enableIdempotence: (shape.pinned.idempotence ?? true) && isIdempotent(config),
      ...config,
    },
  }
}

/** A topic to fill. `feedIndex`: passed to the function that makes the values, which gets no name of a topic. */
export interface FedTopic {
  readonly name: string
  readonly feedIndex?: number
}

/** @param range least and largest number of records */
export function drawSends(
  shape: WorkloadShape,
  feeders: readonly string[],
  topics: readonly FedTopic[],
  range: readonly [number, number],
): Arbitrary<readonly OperationDraft[]> {
  if (feeders.length === 0) return fc.constant([])
  const send = fc
    .record({
      at: fc.integer({ min: 0, max: shape.chaosUs }),
      client: fc.constantFrom(...feeders),
      f: fc.constant('send' as const),
      topic: fc.constantFrom(...topics.map(({ name }) => name)),
      partition: fc.constant(null),
      key: fc.option(
        fc.integer({ min: 0, max: KEYS }).map(n => `k${n}`),
        { nil: null, freq: 4 },
      ),
    })
    .map(drawn => ({ ...drawn, ...toFeed(topics.find(({ name }) => name === drawn.topic)?.feedIndex ?? 0) }))
  return fc.array(send, operationCount(shape, { closeUp: range, full: range }))
}

export interface UserDrainOptions {
  /** False for records of clients, which may be copies of the producers' records with all headers. */
  isFed?(record: ReadRecord): boolean
  /** Default: read_committed if there are transactional ids. */
  readonly isolationLevel?: IsolationLevel
  /** Further topics to read. Only `onRecord` gets their records, so the user's check does not see them. */
  readonly furtherTopics?: DrainContext<UserState>['topics']
  /** Called with each record of all topics. */
  onRecord?(record: ConsumerRecord): void
}

/**
 * Reads all records back for the user's check. The history gets only records of the reference producers, because only
 * the user knows which records the user's clients should have sent.
 */
export function* drainForUser(
  context: DrainContext<UserState>,
  payload: PayloadOf,
  transactionalIds: ReadonlySet<string>,
  { isFed = () => true, onRecord, isolationLevel, furtherTopics = [] }: UserDrainOptions = {},
): Task<DrainResult> {
  const { runState, clients } = context
  const changes = runState.requestedChanges
  const operations = [...context.operations, ...changes]
  const topics = withCreated(context.topics, changes)
  // The drain takes its timeouts from the first client. Those of consumers fit the cluster, but `producerConfig` may
  // have changed those of the producers.
  const own = {
    ...context,
    topics: [...topics, ...furtherTopics],
    operations,
    clients: [...clients.filter(({ kind }) => kind === 'consumer'), ...clients],
  }
  yield* endTransactions(own, transactionalIds)
  const log = new DrainedLog([
    ...topics.map(({ name }) => name),
    ...operations.flatMap(operation => (operation.f === 'create-topic' ? [operation.spec.name] : [])),
  ])
  runState.drainedLog = log
  const recreated = recreatedTopics(operations)
  const repeated = runState.repeatedEvents
  const nameOf = (record: ReadRecord) => (isOfPlan(record) && isFed(record) ? valueOf(record, payload) : undefined)
  const isCopy = (record: ReadRecord) => repeated.exist && repeated.isCopy(nameOf(record) ?? null, record.offset)
  const additions = context.operations.filter(operation => operation.f === 'create-partitions')
  const inAddedPartitions: ConsumerRecord[] = []
  const take = (record: ConsumerRecord): void => {
    if (isFiller(record) || isCopy(record)) return
    if (additions.some(({ topic, count }) => topic === record.topic && record.partition === count - 1))
      inAddedPartitions.push(record)
    else if (!furtherTopics.some(({ name }) => name === record.topic)) log.take(record, payload, recreated)
    onRecord?.(record)
  }
  const expired = runState.expiredInput
  for (const records of expired.values()) records.forEach(take)
  const result = yield* drainTopics(
    own,
    record => (isCopy(record) ? undefined : nameOf(record)),
    isolationLevel ?? (transactionalIds.size > 0 ? 'read_committed' : 'read_uncommitted'),
    record => {
      // A fault may have prevented the deletion.
      if (record.offset > (expired.get(partitionName(record.topic, record.partition))?.at(-1)?.offset ?? -1))
        take(record)
    },
  )
  // A user's model may read one partition after the other, and a key that has moved has its newer records here.
  for (const record of inAddedPartitions) log.take(record, payload, recreated)
  return result
}
