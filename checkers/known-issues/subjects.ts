/**
 * What a finding is about, and since when it holds. A known issue of Kafka can explain a finding only if its mechanism
 * touched one of these subjects before that time.
 */
import { partitionName } from '../../src/base/partition-name.ts'
import type { TopicSpec } from '../../src/config/workload.ts'
import type { Json } from '../../src/history/operation.ts'
import type { Finding } from '../contract.ts'

export interface Subjects {
  /** Each `topic-partition`. */
  readonly partitions?: readonly string[]
  readonly groups?: readonly string[]
  readonly transactionalIds?: readonly string[]
}

/** Keys for the subjects that are no partitions. The name of a topic cannot contain a blank. */
export const groupKey = (groupId: string): string => `group ${groupId}`
export const transactionKey = (transactionalId: string): string => `transaction ${transactionalId}`
export const isPartitionKey = (key: string): boolean => !key.includes(' ')

export function keysOf({ partitions = [], groups = [], transactionalIds = [] }: Subjects): readonly string[] {
  return [...partitions.map(withoutTopicId), ...groups.map(groupKey), ...transactionalIds.map(transactionKey)]
}

/** Histories name a topic that is created again with its id, `orders@ID-0`; brokers report it as `orders-0`. */
const withoutTopicId = (key: string): string => key.replace(/@.*(?=-\d+$)/, '')

export function partitionsOf(topic: string, topics: readonly TopicSpec[]): readonly string[] {
  const count = topics.find(({ name }) => name === topic)?.partitions ?? 0
  return Array.from({ length: count }, (_, partition) => partitionName(topic, partition))
}

export function joinSubjects(all: readonly Subjects[]): Required<Subjects> {
  return {
    partitions: all.flatMap(({ partitions = [] }) => partitions),
    groups: all.flatMap(({ groups = [] }) => groups),
    transactionalIds: all.flatMap(({ transactionalIds = [] }) => transactionalIds),
  }
}

/** The subjects that the finding itself names, by its key and by the usual fields of its evidence. */
export function subjectsOf(finding: Finding): Required<Subjects> {
  const { topic, partition, partitions, unread, group, groupId, transactionalId } = evidenceOf(finding)
  const named = typeof topic === 'string' && typeof partition === 'number' ? partitionName(topic, partition) : partition
  return {
    partitions: textsIn([finding.key, named, partitions, unread]),
    groups: textsIn([group, groupId]),
    transactionalIds: textsIn([transactionalId]),
  }
}

/** The time by which the anomaly had happened: that of its last step. Infinity if no step has a time. */
export function timeOf({ steps }: Finding): number {
  const times = steps.flatMap(({ time }) => time ?? [])
  return times.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...times)
}

export function offsetsOf(finding: Finding): readonly number[] {
  return [evidenceOf(finding)['offsets'], finding.offset].flat().filter(one => typeof one === 'number')
}

export function evidenceOf({ evidence }: Finding): { readonly [key: string]: Json | undefined } {
  return typeof evidence === 'object' && evidence !== null && !Array.isArray(evidence)
    ? (evidence as { readonly [key: string]: Json })
    : {}
}

function textsIn(fields: readonly unknown[]): readonly string[] {
  return fields.flat().filter(one => typeof one === 'string')
}
