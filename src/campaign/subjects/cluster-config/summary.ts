/** What a report says about the cluster itself, and about how far the runs have reduced it. */
import { CLUSTER_REPORT_FORMAT, type ClusterReport } from '../../../../reports/cluster/cluster-report.ts'
import { US_PER_MS } from '../../../base/time.ts'
import { brokersOf } from '../../../config/cluster.ts'
import { OFFSETS_TOPIC } from '../../../config/described-cluster.ts'
import { timesOf } from './failure-faults.ts'
import { serverConfigOf } from './topic-classes.ts'
import type { ClusterTrials, TriedFailure } from './try-failures.ts'

type Summary = Omit<ClusterReport, 'build' | 'seed' | 'rows' | 'advice' | 'required' | 'page'>

export function summaryOf({ cluster, classes, impossible }: ClusterTrials, tried: readonly TriedFailure[]): Summary {
  const plans = tried.flatMap(({ run }) => run?.plan ?? [])
  const consequence = (name: string): string =>
    name === OFFSETS_TOPIC ? 'no consumer group can commit' : 'transactions do not work'
  return {
    format: CLUSTER_REPORT_FORMAT,
    metadata: cluster.metadata,
    release: cluster.release ?? null,
    servers: cluster.servers,
    acks: cluster.producer.acks ?? -1,
    hasElr: serverConfigOf(cluster).eligibleLeaderReplicasEnable,
    reading: cluster.reading,
    warnings: [
      ...[...impossible].map(([name, why]) => `${why}, so ${consequence(name)}.`),
      ...cluster.doubts.map(({ reason }) => reason),
      ...(cluster.warnings ?? []),
    ],
    failureMs: timesOf(cluster).lastsUs / US_PER_MS,
    reduced: {
      brokers: Math.max(...plans.map(plan => brokersOf(plan.cluster).length)),
      partitions: Math.max(...plans.map(({ topics }) => topics.reduce((sum, { partitions }) => sum + partitions, 0))),
    },
    classes: classes.map(({ name, topics, partitions, replicationFactor, minIsr, isUnclean, ...more }) => ({
      name,
      topics,
      partitions,
      replicationFactor,
      minIsr,
      isUnclean,
      flushMessages: more.flushMessages ?? null,
      mostInRack: more.mostInRack || null,
    })),
  }
}
