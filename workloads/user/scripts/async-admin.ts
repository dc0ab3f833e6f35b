/**
 * The reference admin client for users' `async` code, with promises. A call about several items rejects with the error
 * of the first that failed; the others may have succeeded.
 */
import { partitionName, type TopicPartition } from '../../../src/base/names/partition-name.ts'
import { shownValue } from '../../../src/base/text/shown-value.ts'
import type { Task } from '../../../src/base/task.ts'
import { Admin } from '../../../src/kafka/client/admin/admin.ts'
import type { AdminResult } from '../../../src/kafka/client/admin/admin-call.ts'
import type { GroupDescription } from '../../../src/kafka/client/admin/group-admin.ts'
import type { OffsetToCommit } from '../../../src/kafka/client/group/group-metadata.ts'
import type {
  ListedOffset,
  OffsetSpec,
  TopicDescription,
  UnknownTopics,
} from '../../../src/kafka/client/admin/topic-calls.ts'
import type { AdminConfig } from '../../../src/config/client.ts'
import { finish } from '../../clients/finish-operation.ts'
import type { OpenOperation } from '../../contract.ts'
import type { UserTopic } from '../fed-topics.ts'
import { offsetsText, partitionsText } from './call-texts.ts'
import { KafkaError } from './kafka-errors.ts'
import { checkConfigs, type TopicChanges } from './topic-changes.ts'
import type { MethodCall, UserCalls } from './user-calls.ts'

/** The admin client of `context.admin()`. Its calls reject with `KafkaError`. */
export class AsyncAdmin {
  private readonly calls: UserCalls
  private readonly admin: Admin
  private readonly changes: TopicChanges
  private readonly unknownTopics: UnknownTopics

  constructor(calls: UserCalls, config: AdminConfig, changes: TopicChanges, unknownTopics: UnknownTopics = 'fail') {
    this.unknownTopics = unknownTopics
    this.calls = calls
    this.admin = new Admin(calls.env, config)
    this.changes = changes
  }

  /** `given`: the arguments, in short. Rejects with KafkaError. */
  private async values<T>(name: string, given: string, task: Task<readonly AdminResult<T>[]>): Promise<readonly T[]> {
    const call: MethodCall<readonly AdminResult<T>[]> = {
      name,
      given: () => given,
      failure: found => found.find(({ ok }) => !ok) ?? {},
      result: found => {
        const values = found.flatMap(one => (one.ok && one.value !== null ? [one.value] : []))
        return values.length === 0 ? '' : shownValue(values)
      },
    }
    const results = await this.calls.run(call, task)
    return results.map(result => {
      if (!result.ok) throw new KafkaError(result.error, result.definite)
      return result.value
    })
  }

  /** Records the changes in the history, with their outcomes. */
  private changed<T>(
    name: string,
    given: string,
    operations: readonly (OpenOperation | undefined)[],
    task: Task<readonly AdminResult<T>[]>,
  ): Promise<readonly T[]> {
    return this.values(
      name,
      given,
      (function* (): Task<readonly AdminResult<T>[]> {
        const results = yield* task
        operations.forEach((operation, index) => operation !== undefined && finish(operation, results[index]))
        return results
      })(),
    )
  }

  /** Like `topics` of a workload: by default with the replicas and the durability of the plan's topics. */
  async createTopics(topics: readonly UserTopic[]): Promise<void> {
    const specs = topics.map(topic => this.changes.specOf(topic))
    const operations = specs.map(spec => this.changes.begin({ f: 'create-topic', spec }))
    const created = specs.map(({ partitions: numPartitions, ...spec }) => ({ ...spec, numPartitions }))
    await this.changed('createTopics', namesOf(specs), operations, this.admin.createTopics(created))
  }

  async deleteTopics(names: readonly string[]): Promise<void> {
    const operations = names.map(topic => this.changes.begin({ f: 'delete-topic', topic }))
    await this.changed('deleteTopics', names.join(', '), operations, this.admin.deleteTopics(names))
  }

  /** `count`: the new total number of partitions. */
  async createPartitions(topics: readonly { readonly topic: string; readonly count: number }[]): Promise<void> {
    const operations = topics.map(({ topic, count }) => this.changes.begin({ f: 'create-partitions', topic, count }))
    const given = topics.map(({ topic, count }) => `${topic}: ${count}`).join(', ')
    const wanted = topics.map(({ topic, count }) => ({ topic, totalCount: count }))
    await this.changed('createPartitions', given, operations, this.admin.createPartitions(wanted))
  }

  /** Deletes the records below each offset; -1: all committed records. */
  async deleteRecords(offsets: readonly OffsetToCommit[]): Promise<void> {
    const operations = offsets.map(({ topic, partition, offset }) =>
      this.changes.begin({ f: 'delete-records', topic, partition, before: offset }),
    )
    const records = offsets.map(({ topic, partition, offset }) => ({ topic, partition, beforeOffset: offset }))
    await this.changed('deleteRecords', offsetsText(offsets), operations, this.admin.deleteRecords(records))
  }

  /** Leaves other settings of the topic as they are; null restores a default. */
  async alterConfigs(topic: string, configs: Readonly<Record<string, string | null>>): Promise<void> {
    checkConfigs('alterConfigs', configs)
    const entries = Object.entries(configs).map(([name, value]) => ({ name, value }))
    for (const { name, value } of entries)
      this.changes.begin({ f: 'alter-config', topic, name, value: value ?? 'default' })
    const given = `${topic}: ${entries.map(({ name, value }) => `${name}=${value ?? 'default'}`).join(', ')}`
    await this.values('alterConfigs', given, this.admin.incrementalAlterConfigs([{ topic, entries }]))
  }

  /** All settings of the topic, with the defaults; null: a value that brokers hide. */
  async describeConfigs(topic: string): Promise<Readonly<Record<string, string | null>>> {
    const [configs] = await this.values('describeConfigs', topic, this.admin.describeConfigs([topic]))
    return Object.fromEntries([...configs!].map(([name, { value }]) => [name, value]))
  }

  async listTopics(): Promise<readonly string[]> {
    const [cluster] = await this.values('listTopics', '', one(this.admin.describeCluster()))
    return cluster!.topics.map(({ name }) => name).filter(name => !name.startsWith('__'))
  }

  /** Leaders, replicas and in-sync replicas of each partition. */
  describeTopics(names: readonly string[]): Promise<readonly TopicDescription[]> {
    return this.values('describeTopics', names.join(', '), this.admin.describeTopics(names))
  }

  /** Rejects with KafkaError when an offset cannot be fetched. */
  listOffsets(
    specs: readonly OffsetSpec[],
    isolationLevel?: 'read_uncommitted' | 'read_committed',
  ): Promise<readonly ListedOffset[]> {
    const given = specs.map(spec => `${partitionName(spec.topic, spec.partition)} ${spec.which}`).join(', ')
    return this.values('listOffsets', given, this.admin.listOffsets(specs, isolationLevel, this.unknownTopics))
  }

  /** Ids of all groups. */
  async listGroups(): Promise<readonly string[]> {
    const { admin } = this
    const [cluster] = await this.values('describeCluster', '', one(admin.describeCluster()))
    const groups = await this.values('listGroups', '', admin.groups.list(cluster!.brokers.map(({ id }) => id)))
    return groups.flat().map(({ groupId }) => groupId)
  }

  describeGroups(groupIds: readonly string[]): Promise<readonly GroupDescription[]> {
    return this.values('describeGroups', groupIds.join(', '), this.admin.groups.describe(groupIds))
  }

  /** Only groups without members can be deleted. */
  async deleteGroups(groupIds: readonly string[]): Promise<void> {
    await this.values('deleteGroups', groupIds.join(', '), this.admin.groups.delete(groupIds))
  }

  /** What the group has committed. */
  async listGroupOffsets(groupId: string): Promise<readonly OffsetToCommit[]> {
    const [offsets] = await this.values('listGroupOffsets', groupId, one(this.admin.groups.listOffsets(groupId)))
    return [...offsets!].map(([name, { offset }]) => {
      const end = name.lastIndexOf('-')
      return { topic: name.slice(0, end), partition: Number(name.slice(end + 1)), offset }
    })
  }

  /** Sets offsets of a group without members. */
  async alterGroupOffsets(groupId: string, offsets: readonly OffsetToCommit[]): Promise<void> {
    const given = `${groupId}, ${offsetsText(offsets)}`
    await this.values('alterGroupOffsets', given, this.admin.groups.alterOffsets(groupId, offsets))
  }

  async deleteGroupOffsets(groupId: string, partitions: readonly TopicPartition[]): Promise<void> {
    const given = `${groupId}, ${partitionsText(partitions)}`
    await this.values('deleteGroupOffsets', given, this.admin.groups.deleteOffsets(groupId, partitions))
  }

  close(): void {
    this.admin.close()
  }
}

const namesOf = (specs: readonly { readonly name: string }[]): string => specs.map(({ name }) => name).join(', ')

function* one<T>(task: Task<AdminResult<T>>): Task<readonly AdminResult<T>[]> {
  return [yield* task]
}
