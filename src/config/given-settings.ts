/** The settings that a user's definition gives. No generated value, fault or shrinking step may replace them. */
import { TrialError } from '../base/trial-error.ts'
import type { ServerConfig } from './cluster.ts'
import { fieldOfSetting } from './server-settings.ts'
import { TOPIC_CONFIGS } from './topic.ts'
import type { TopicSpec } from './workload.ts'

export const MAX_BROKERS = 9

export interface GivenSettings {
  readonly server?: Partial<ServerConfig>
  readonly topics?: readonly (Pick<TopicSpec, 'name'> & Partial<Pick<TopicSpec, 'replicationFactor' | 'configs'>>)[]
  /** The settings of clients, by host. */
  readonly clients?: Readonly<Record<string, object>>
}

/** Whether a setting of a topic is given, for this topic or as the brokers' default. */
export function isGivenFor({ server = {}, topics = [] }: GivenSettings, topic: string, name: string): boolean {
  const field = fieldOfSetting(TOPIC_CONFIGS[name]?.broker ?? '')
  return (
    (field !== undefined && field in server) || topics.some(one => one.name === topic && name in (one.configs ?? {}))
  )
}

/** The smallest number of brokers that can hold the given replicas. It is 0 if none are given. */
export function brokersNeeded({ server = {}, topics = [] }: GivenSettings = {}): number {
  const counts = [
    server.defaultReplicationFactor,
    server.minInsyncReplicas,
    server.offsetsTopicReplicationFactor,
    server.transactionStateLogReplicationFactor,
    server.transactionStateLogMinIsr,
    server.share?.shareCoordinatorStateTopicReplicationFactor,
    server.share?.shareCoordinatorStateTopicMinIsr,
    ...topics.flatMap(({ replicationFactor, configs }) => [replicationFactor, configs?.['min.insync.replicas']]),
  ]
  return Math.max(...counts.map(count => Number(count ?? 0)))
}

/**
 * @param requested the number of brokers that the user has asked for, or 0
 * @throws TrialError('config') if the cluster cannot have the brokers that the settings need
 */
export function checkBrokersFor(workload: string, given: GivenSettings, requested = 0): void {
  const needed = brokersNeeded(given)
  if (needed <= (requested || MAX_BROKERS)) return
  throw new TrialError(
    'config',
    `a replication factor or min.insync.replicas of '${workload}' needs ${needed} brokers, and the cluster has ` +
      (requested || `at most ${MAX_BROKERS}`),
    needed > MAX_BROKERS ? 'lower that setting' : `leave out --nodes, or give --nodes ${needed}`,
  )
}
