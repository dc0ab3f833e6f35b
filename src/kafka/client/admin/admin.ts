/**
 * The reference admin client (KafkaAdminClient): topics, partitions, offsets and the cluster; `groups` and
 * `transactions` hold the calls to coordinators. Every call is a task that returns one result for each item, in the
 * order of the items. A call about the whole cluster has one item with a fixed name, such as 'quorum'.
 */
import type { Task } from '../../../base/task.ts'
import type { AdminConfig } from '../../../config/client.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { ElectionType } from '../../protocol/election-type.ts'
import { AdminCaller } from './admin-call.ts'
import type { AdminResult } from './admin-call.ts'
import type { BrokerRpc } from '../broker-rpc.ts'
import { ClusterMetadata } from '../cluster-metadata.ts'
import {
  alterConfigsCall,
  alterReplicaLogDirsCall,
  describeLogDirsCall,
  describeQuorumCall,
  describeTopicPartitionsCall,
  listConfigResourcesCall,
  unregisterBrokerCall,
} from './cluster-calls.ts'
import type {
  ConfigResource,
  EligibleLeaders,
  LogDirDescription,
  QuorumDescription,
  ReplicaMove,
  TopicConfigs,
} from './cluster-calls.ts'
import { connectBrokers } from '../connect.ts'
import { GroupAdmin } from './group-admin.ts'
import {
  createPartitionsCall,
  deleteRecordsCall,
  electLeadersCall,
  listReassignmentsCall,
  reassignmentCall,
} from './partition-calls.ts'
import type {
  NewPartitions,
  PartitionReference,
  Reassignment,
  ReassignmentInProgress,
  RecordsToDelete,
} from './partition-calls.ts'
import { alterClientQuotasCall, describeClientQuotasCall } from './quota-calls.ts'
import type { DescribedQuota, QuotaAlteration, QuotaFilter } from './quota-calls.ts'
import {
  createTopicsCall,
  deleteTopicsByIdCall,
  deleteTopicsCall,
  describeClusterCall,
  describeConfigsCall,
  describeTopicsCall,
  GROUP_RESOURCE,
  incrementalAlterConfigsCall,
  listOffsetsCall,
} from './topic-calls.ts'
import { TransactionAdmin } from './transaction-admin.ts'
import type {
  ClusterDescription,
  TopicConfigEntry,
  CreatedTopic,
  ListedOffset,
  NewTopic,
  OffsetSpec,
  TopicConfigChange,
  TopicDescription,
  UnknownTopics,
} from './topic-calls.ts'

/** Requests in flight on one connection, so that calls of several tasks do not wait for each other. */
const MAX_IN_FLIGHT = 100

export class Admin {
  /** Calls about consumer groups. */
  readonly groups: GroupAdmin
  /** Calls about transactions. */
  readonly transactions: TransactionAdmin

  private readonly rpc: BrokerRpc
  private readonly metadata: ClusterMetadata
  private readonly caller: AdminCaller

  constructor(env: Env, config: AdminConfig, rpc: BrokerRpc = connectBrokers(env, config, MAX_IN_FLIGHT)) {
    this.rpc = rpc
    this.metadata = new ClusterMetadata(env, this.rpc, config)
    this.caller = new AdminCaller(env, config, this.rpc, this.metadata)
    this.groups = new GroupAdmin(this.rpc, this.metadata, this.caller)
    this.transactions = new TransactionAdmin(config, this.rpc, this.metadata, this.caller)
    this.metadata.start()
  }

  *createTopics(topics: readonly NewTopic[]): Task<AdminResult<CreatedTopic>[]> {
    return yield* this.caller.run(createTopicsCall(this.metadata), topics)
  }

  *deleteTopics(names: readonly string[]): Task<AdminResult[]> {
    return yield* this.caller.run(deleteTopicsCall(this.metadata), names)
  }

  /** Adds partitions to topics. Records of a key may go to another partition from then on. */
  *createPartitions(topics: readonly NewPartitions[]): Task<AdminResult[]> {
    return yield* this.caller.run(createPartitionsCall(this.metadata), topics)
  }

  /** Returns the low watermark of each partition, once every live replica has moved its log start. */
  *deleteRecords(records: readonly RecordsToDelete[]): Task<AdminResult<number>[]> {
    for (const { topic } of records) this.metadata.add(topic)
    return yield* this.caller.run(deleteRecordsCall(this.metadata), records)
  }

  *electLeaders(type: ElectionType, partitions: readonly PartitionReference[]): Task<AdminResult[]> {
    return yield* this.caller.run(electLeadersCall(this.metadata, type), partitions)
  }

  /** Starts reassignments, or cancels them when replicas is null. The result does not wait for their completion. */
  *alterPartitionReassignments(reassignments: readonly Reassignment[]): Task<AdminResult[]> {
    return yield* this.caller.run(reassignmentCall(this.metadata), reassignments)
  }

  *listPartitionReassignments(): Task<AdminResult<readonly ReassignmentInProgress[]>> {
    return (yield* this.caller.run(listReassignmentsCall(this.metadata), ['reassignments']))[0]!
  }

  /** Deletes topics by id, so that a late duplicate of the request cannot delete a newer topic with the same name. */
  *deleteTopicsById(topicIds: readonly string[]): Task<AdminResult[]> {
    return yield* this.caller.run(deleteTopicsByIdCall(this.metadata), topicIds)
  }

  /** Effective configuration of each topic; the broker returns null for values that it hides. */
  *describeConfigs(topics: readonly string[]): Task<AdminResult<ReadonlyMap<string, TopicConfigEntry>>[]> {
    return yield* this.caller.run(describeConfigsCall(this.metadata), topics)
  }

  *incrementalAlterConfigs(changes: readonly TopicConfigChange[]): Task<AdminResult[]> {
    return yield* this.caller.run(incrementalAlterConfigsCall(this.metadata), changes)
  }

  *alterGroupConfigs(groupId: string, entries: TopicConfigChange['entries']): Task<AdminResult> {
    const call = incrementalAlterConfigsCall(this.metadata, GROUP_RESOURCE)
    return (yield* this.caller.run(call, [{ topic: groupId, entries }]))[0]!
  }

  /** Under read_committed `latest` is the last stable offset. */
  *listOffsets(
    specs: readonly OffsetSpec[],
    isolationLevel: 'read_uncommitted' | 'read_committed' = 'read_uncommitted',
    unknownTopics: UnknownTopics = 'fail',
  ): Task<AdminResult<ListedOffset>[]> {
    for (const { topic } of specs) this.metadata.add(topic)
    const call = listOffsetsCall(this.metadata, isolationLevel, unknownTopics)
    // A request contains each partition only once, because the response does not contain the requested timestamp.
    const results: AdminResult<ListedOffset>[] = []
    let rest = specs.map((spec, index) => ({ spec, index }))
    while (rest.length > 0) {
      const seen = new Set<string>()
      const now = rest.filter(({ spec }) => !seen.has(call.nameOf(spec)) && seen.add(call.nameOf(spec)))
      rest = rest.filter(entry => !now.includes(entry))
      const attempted = yield* this.caller.run(
        call,
        now.map(({ spec }) => spec),
      )
      for (const [i, { index }] of now.entries()) results[index] = attempted[i]!
    }
    return results
  }

  *describeTopics(names: readonly string[]): Task<AdminResult<TopicDescription>[]> {
    return yield* this.caller.run(describeTopicsCall(this.metadata), names)
  }

  /** Brokers, controller and all topics, from the metadata of one broker. */
  *describeCluster(): Task<AdminResult<ClusterDescription>> {
    return (yield* this.caller.run(describeClusterCall(this.metadata), ['cluster']))[0]!
  }

  *describeQuorum(): Task<AdminResult<QuorumDescription>> {
    return (yield* this.caller.run(describeQuorumCall(this.metadata), ['quorum']))[0]!
  }

  /** Includes the replicas that may become leader when the ISR is empty (KIP-966). */
  *describeTopicPartitions(topics: readonly string[]): Task<AdminResult<readonly EligibleLeaders[]>[]> {
    return yield* this.caller.run(describeTopicPartitionsCall(this.metadata), topics)
  }

  *describeLogDirs(brokerIds: readonly number[]): Task<AdminResult<readonly LogDirDescription[]>[]> {
    return yield* this.caller.run(describeLogDirsCall(this.metadata), brokerIds)
  }

  /** Moves replicas between the log directories of their brokers. Returns when the moves have begun. */
  *alterReplicaLogDirs(moves: readonly ReplicaMove[]): Task<AdminResult[]> {
    return yield* this.caller.run(alterReplicaLogDirsCall(this.metadata), moves)
  }

  *listConfigResources(): Task<AdminResult<readonly ConfigResource[]>> {
    return (yield* this.caller.run(listConfigResourcesCall(this.metadata), ['resources']))[0]!
  }

  /** Removes the registration of a broker that is shut down permanently. */
  *unregisterBroker(brokerId: number): Task<AdminResult> {
    return (yield* this.caller.run(unregisterBrokerCall(this.metadata), [brokerId]))[0]!
  }

  /** Replaces all configuration entries of the topics. Prefer `incrementalAlterConfigs`. */
  *alterConfigs(topics: readonly TopicConfigs[]): Task<AdminResult[]> {
    return yield* this.caller.run(alterConfigsCall(this.metadata), topics)
  }

  *alterClientQuotas(alterations: readonly QuotaAlteration[]): Task<AdminResult[]> {
    return yield* this.caller.run(alterClientQuotasCall(this.metadata), alterations)
  }

  *describeClientQuotas(filter: QuotaFilter): Task<AdminResult<readonly DescribedQuota[]>> {
    return (yield* this.caller.run(describeClientQuotasCall(this.metadata), [filter]))[0]!
  }

  close(): void {
    this.metadata.close()
    this.rpc.close()
  }
}
