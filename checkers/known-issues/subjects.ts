/**
 * What a finding is about, and since when it holds. A known issue of Kafka can explain a finding only if its mechanism
 * touched one of these subjects before that time.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { TopicSpec } from '../../src/config/workload.ts'
import type { Finding } from '../contract.ts'
import { evidenceOf } from '../evidence/evidence.ts'

export interface Subjects {
  /** Each `topic-partition`. */
  readonly partitions?: readonly string[]
  readonly groups?: readonly string[]
  readonly transactionalIds?: readonly string[]
  /** Paths in ZooKeeper. */
  readonly znodes?: readonly string[]
}

/** Keys for the subjects that are no partitions. The name of a topic cannot contain a blank. */
export const groupKey = (groupId: string): string => `group ${groupId}`
export const transactionKey = (transactionalId: string): string => `transaction ${transactionalId}`
export const znodeKey = (path: string): string => `znode ${path}`
/** The root znode stands for the ensemble itself. */
export const ENSEMBLE = '/'
export const isPartitionKey = (key: string): boolean => !key.includes(' ')

export function keysOf({
  partitions = [],
  groups = [],
  transactionalIds = [],
  znodes = [],
}: Subjects): readonly string[] {
  return [
    ...partitions.map(withoutTopicId),
    ...groups.map(groupKey),
    ...transactionalIds.map(transactionKey),
    ...znodes.map(znodeKey),
  ]
}

/** Histories name a topic that is created again with its id, `orders@ID-0`; brokers report it as `orders-0`. */
export const withoutTopicId = (key: string): string => key.replace(/@.*(?=-\d+$)/, '')

export function partitionsOf(topic: string, topics: readonly TopicSpec[]): readonly string[] {
  const count = topics.find(({ name }) => name === topic)?.partitions ?? 0
  return Array.from({ length: count }, (_, partition) => partitionName(topic, partition))
}

export function joinSubjects(all: readonly Subjects[]): Required<Subjects> {
  return {
    partitions: all.flatMap(({ partitions = [] }) => partitions),
    groups: all.flatMap(({ groups = [] }) => groups),
    transactionalIds: all.flatMap(({ transactionalIds = [] }) => transactionalIds),
    znodes: all.flatMap(({ znodes = [] }) => znodes),
  }
}

/** The subjects that the finding itself names, by its key and by the usual fields of its evidence. */
export function subjectsOf(finding: Finding): Required<Subjects> {
  const { topic, partition, partitions, unread, group, groupId, transactionalId, znode } = evidenceOf(finding)
  const named = typeof topic === 'string' && typeof partition === 'number' ? partitionName(topic, partition) : partition
  return {
    partitions: textsIn([finding.key, named, partitions, unread]),
    groups: textsIn([group, groupId]),
    transactionalIds: textsIn([transactionalId]),
    znodes: textsIn([znode, znodeOf(finding)]),
  }
}

/** Where ZooKeeper mode keeps what a finding is about, for findings that both modes have. */
function znodeOf(finding: Finding): string | undefined {
  const { anomaly, key } = finding
  const { topic, name } = evidenceOf(finding)
  if (anomaly === 'lost-metadata') return `/${name === undefined ? 'brokers' : 'config'}/topics/${String(topic)}`
  // Without a partition these are about the epochs of the controller or of brokers, which ZooKeeper hands out.
  return key === undefined && (anomaly === 'two-leaders-one-epoch' || anomaly === 'epoch-regression')
    ? ENSEMBLE
    : undefined
}

/** The time by which the anomaly had happened: that of its last step. Infinity if no step has a time. */
export function timeOf({ steps }: Finding): number {
  const times = steps.flatMap(({ time }) => time ?? [])
  return times.length === 0 ? Number.POSITIVE_INFINITY : Math.max(...times)
}

/** The time of the first step of a finding. Infinity if no step has a time. */
export function startOf({ steps }: Finding): number {
  return Math.min(...steps.flatMap(({ time }) => time ?? []))
}

/** The offsets that a finding names in this partition: as its own, or as the input of a pipeline. */
export function offsetsIn(finding: Finding, key: string): readonly number[] {
  const { input } = evidenceOf(finding)
  if (Array.isArray(input)) return withoutTopicId(String(input[0])) === key ? [Number(input[1])] : []
  return finding.key !== undefined && withoutTopicId(finding.key) === key ? offsetsOf(finding) : []
}

export function offsetsOf(finding: Finding): readonly number[] {
  return [evidenceOf(finding).offsets, finding.offset].flat().filter(one => typeof one === 'number')
}

function textsIn(fields: readonly unknown[]): readonly string[] {
  return fields.flat().filter(one => typeof one === 'string')
}
