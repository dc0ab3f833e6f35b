/**
 * Which partitions of the internal topics hold the state behind a group, a transactional id or a partition. A mechanism
 * in an internal topic concerns only the subjects whose coordinator has its log there.
 */
import { partitionForId } from '../../src/base/java-hash.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import { type Detectors, type InPartition, keyOf } from './detector.ts'
import type { Subjects } from './subjects.ts'

const GROUP_TOPIC = '__consumer_offsets'
const TRANSACTION_TOPIC = '__transaction_state'
const SHARE_GROUP_TOPIC = '__share_group_state'

export class CoordinatorMap {
  /** All partitions outside the internal topics. */
  readonly dataPartitions = new Set<string>()
  /** By internal topic. */
  private readonly partitionCounts = new Map<string, number>()
  /** By partition: the transactional ids whose transactions have included it. */
  private readonly transactions = new Map<string, Set<string>>()
  /** By partition: the keys under which the share coordinator stores its state (SharePartitionKey). */
  private readonly shareKeys = new Map<string, Set<string>>()
  /** By host of a client. */
  private readonly groupsOfClients = new Map<string, Set<string>>()
  private readonly transactionsOfClients = new Map<string, Set<string>>()

  readonly detectors: Detectors = {
    'partition-registered': event => this.addPartition(event),
    // The controller never registers such a partition, but clients wait for it.
    'partition-creation-met-own-write': event => this.addPartition(event),
    'transaction-state': ({ transactionalId, partitions }) => {
      for (const key of partitions) add(this.transactions, key, transactionalId)
    },
    'share-records': event => add(this.shareKeys, keyOf(event), `${event.groupId}:${event.topicId}:${event.partition}`),
    'client-rebalance': ({ groupId }, host) => add(this.groupsOfClients, host, groupId),
    'client-transaction': ({ transactionalId }, host) => add(this.transactionsOfClients, host, transactionalId),
  }

  /** The groups that a client has joined, and the transactional ids that it has used. */
  usedBy(host: string): Subjects {
    return {
      groups: [...(this.groupsOfClients.get(host) ?? [])],
      transactionalIds: [...(this.transactionsOfClients.get(host) ?? [])],
    }
  }

  /** `withTransactions`: the finding depends on the outcome of transactions in its partitions. */
  logsBehind(subjects: Required<Subjects>, withTransactions: boolean): ReadonlySet<string> {
    const { partitions, groups, transactionalIds } = subjects
    const of = (ids: ReadonlyMap<string, Set<string>>): string[] => partitions.flatMap(key => [...(ids.get(key) ?? [])])
    return new Set([
      ...this.logsOf(GROUP_TOPIC, groups),
      ...this.logsOf(TRANSACTION_TOPIC, [...transactionalIds, ...(withTransactions ? of(this.transactions) : [])]),
      ...this.logsOf(SHARE_GROUP_TOPIC, of(this.shareKeys)),
    ])
  }

  private addPartition({ topic, partition }: InPartition): void {
    if (topic.startsWith('__'))
      this.partitionCounts.set(topic, Math.max(partition + 1, this.partitionCounts.get(topic) ?? 0))
    else this.dataPartitions.add(partitionName(topic, partition))
  }

  private logsOf(topic: string, ids: readonly string[]): readonly string[] {
    const count = this.partitionCounts.get(topic)
    return count === undefined ? [] : ids.map(id => partitionName(topic, partitionForId(id, count)))
  }
}

function add(sets: Map<string, Set<string>>, key: string, value: string): void {
  const set = sets.get(key)
  if (set === undefined) sets.set(key, new Set([value]))
  else set.add(value)
}
