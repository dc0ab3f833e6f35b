/** Fits the options and features of a plan to the `cluster` of a user's definition. */
import { TrialError } from '../base/trial-error.ts'
import { count } from '../base/text/words.ts'
import type { ClusterConfig, MetadataMode, ServerSpec } from '../config/cluster.ts'
import type { GivenCluster } from '../config/given-settings.ts'
import { MODE_NAMES } from '../config/metadata-modes.ts'
import { type GenerateOptions, type PinnedConfig, PROFILES } from './generate-options.ts'
import { metadataOf } from './metadata-mode.ts'
import type { Swarm } from './swarm.ts'

const isBroker = ({ roles }: ServerSpec): boolean => roles.includes('broker')
const isVoter = ({ roles }: ServerSpec): boolean => roles.some(role => role !== 'broker')

const conflict = (workload: string, has: string, other: string): TrialError =>
  new TrialError(
    'config',
    `the cluster of '${workload}' has ${has}, which contradicts ${other}`,
    'leave that out, or change `cluster`',
  )

/** @throws TrialError('config') if another mode was asked for */
export function checkGivenMode(workload: string, { metadata }: GivenCluster, asked: MetadataMode | undefined): void {
  if (asked !== undefined && asked !== metadata) throw conflict(workload, MODE_NAMES[metadata], `--metadata ${asked}`)
}

/** @throws TrialError('config') for an option that asks for another cluster */
export function optionsOnCluster(options: GenerateOptions, workload: string, cluster: GivenCluster): GenerateOptions {
  const { metadata, server, producer } = cluster
  checkGivenMode(workload, cluster, options.metadata)
  if (metadata === 'kraft' && metadataOf(options) === 'zookeeper')
    throw conflict(workload, MODE_NAMES.kraft, 'a defect of ZooKeeper mode')
  const brokers = cluster.servers.filter(isBroker).length
  if (options.brokers > 0 && options.brokers !== brokers)
    throw conflict(workload, count(brokers, 'broker'), `--brokers ${options.brokers}`)
  const pinned: PinnedConfig = PROFILES[options.profile]
  const pairs = [
    ['default.replication.factor', server.defaultReplicationFactor, pinned.replicationFactor],
    ['min.insync.replicas', server.minInsyncReplicas, pinned.minInsyncReplicas],
    ['unclean.leader.election.enable', server.uncleanLeaderElectionEnable, pinned.uncleanLeaderElection],
    ['transaction.version', server.transactionVersion, pinned.transactionVersion],
    ['acks', producer.acks, pinned.acks],
    ['enable.idempotence', producer.enableIdempotence, pinned.idempotence],
  ] as const
  const [name, value] = pairs.find(([, own, asked]) => own !== undefined && own !== (asked ?? own)) ?? []
  if (name !== undefined) throw conflict(workload, `${name}=${value}`, `--configuration ${options.profile}`)
  return { ...options, metadata, brokers }
}

export const featuresOnCluster = (features: Swarm, { servers, server }: GivenCluster): Swarm => ({
  ...features,
  controllers: servers.filter(isVoter).length,
  combined: servers.some(one => isBroker(one) && isVoter(one)),
  racks: false,
  elr: server.eligibleLeaderReplicasEnable === true,
})

/** Applies the user's servers and settings, but keeps the timeouts of the generated cluster. */
export function onGivenCluster(generated: ClusterConfig, given: GivenCluster | undefined): ClusterConfig {
  if (given === undefined) return generated
  return { ...generated, servers: given.servers, server: { ...generated.server, ...given.server } }
}
