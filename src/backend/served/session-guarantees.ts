/**
 * Derives the guarantees that the cluster of `trial serve` must provide. Real clients choose their own settings and
 * create their own topics, so each topic is checked according to its settings, the weakest producer that wrote to it,
 * and the faults that fired.
 */
import { type GuaranteeConfig, type GuaranteeSet, guaranteesFor } from '../../../checkers/guarantees.ts'
import type { OwedTopics } from '../../../checkers/kafka-log/owed-by-topic.ts'
import { controllersOf } from '../../config/cluster.ts'
import type { Json, Operation } from '../../history/operation.ts'
import { losesData } from '../../nemesis/fault.ts'
import type { DrivenTrial } from '../backend.ts'
import type { ObservedTopics, TopicSettings } from './observed-topics.ts'

type Writers = Pick<GuaranteeConfig, 'acks' | 'idempotence'>

const STRONGEST: Writers = { acks: -1, idempotence: true }

/** The guarantees for the cluster's groups, transactions and metadata. They depend on the faults injected so far. */
export class SessionGuarantees implements GuaranteeSet {
  private readonly trial: DrivenTrial
  private readonly topics: ObservedTopics

  constructor(trial: DrivenTrial, topics: ObservedTopics) {
    this.trial = trial
    this.topics = topics
  }

  get config(): GuaranteeConfig {
    const { server } = this.trial.plan.cluster
    return this.configOf({
      replicationFactor: Math.min(server.offsetsTopicReplicationFactor, server.transactionStateLogReplicationFactor),
      minInsyncReplicas: Math.min(server.minInsyncReplicas, server.transactionStateLogMinIsr),
      uncleanLeaderElection: server.uncleanLeaderElectionEnable,
      isCompacted: false,
    })
  }

  get owed(): GuaranteeSet['owed'] {
    return guaranteesFor(this.config).owed
  }

  /** Undefined for a topic that does not exist. */
  ofTopic(name: string, writers?: Writers): GuaranteeSet | undefined {
    const settings = this.topics.settingsOf(name)
    return settings === undefined ? undefined : guaranteesFor(this.configOf(settings, writers))
  }

  /**
   * Groups the topics that have the same guarantees.
   * @param history shows the producers of each topic
   * @param logStart the log start offsets that the final read has found
   */
  groupTopics(topics: readonly string[], history: Iterable<Operation>, logStart: OwedTopics['logStart']): OwedTopics[] {
    const writers = writersOf(history)
    const groups = new Map<string, { topics: string[]; config: GuaranteeConfig }>()
    for (const topic of topics) {
      const config = this.ofTopic(topic, writers.get(topic))?.config
      if (config === undefined) continue
      const name = JSON.stringify(config)
      const group = groups.get(name)
      if (group === undefined) groups.set(name, { topics: [topic], config })
      else group.topics.push(topic)
    }
    return [...groups.values()].map(group => ({
      ...group,
      logStart: Object.fromEntries(
        Object.entries(logStart).filter(
          ([key, start]) => start > 0 && group.topics.includes(key.slice(0, key.lastIndexOf('-'))),
        ),
      ),
    }))
  }

  private configOf(topic: TopicSettings, writers = STRONGEST): GuaranteeConfig {
    const { plan, nemesis } = this.trial
    const injected = nemesis?.injected.actions ?? []
    return {
      ...writers,
      replicationFactor: topic.replicationFactor,
      minInsyncReplicas: topic.minInsyncReplicas,
      uncleanLeaderElection: topic.uncleanLeaderElection,
      cleanup: topic.isCompacted ? 'compact' : 'delete',
      // Requests do not show these settings. Most producers retry, with several batches in flight.
      retries: true,
      maxInFlight: 5,
      // Polls of read_uncommitted readers are marked where it matters.
      isolation: 'read_committed',
      followerReads: plan.cluster.server.rackAwareReplicaSelector,
      lossyCrashes: nemesis?.mostUnclean ?? 0,
      ...(plan.cluster.metadata === undefined ? {} : { metadata: plan.cluster.metadata }),
      eligibleLeaderReplicas: plan.cluster.server.eligibleLeaderReplicasEnable,
      voters: controllersOf(plan.cluster).length,
      lossyVoterCrashes: injected.filter(losesData).length,
      clocksDisagree: injected.some(({ kind }) => kind.startsWith('clock-')),
    }
  }
}

/** Returns, for each topic, the weakest `acks` and idempotence among its producers. */
function writersOf(history: Iterable<Operation>): ReadonlyMap<string, Writers> {
  const writers = new Map<string, Writers>()
  for (const { f, type, value, acks, idempotent } of history) {
    if (type !== 'invoke' || f !== 'send') continue
    const [, log] = (value as readonly Json[])[0] as readonly [string, string, Json]
    const topic = log.slice(0, log.lastIndexOf('-'))
    const { acks: weakest, idempotence } = writers.get(topic) ?? STRONGEST
    // -1 stands for all replicas.
    const isWeaker = acks !== undefined && acks !== -1 && (weakest === -1 || (acks as number) < weakest)
    if (isWeaker || (idempotence && idempotent !== true))
      writers.set(topic, {
        acks: isWeaker ? (acks as GuaranteeConfig['acks']) : weakest,
        idempotence: idempotence && idempotent === true,
      })
  }
  return writers
}
