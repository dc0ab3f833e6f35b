/** Generates the part of a plan that comes before its faults: its features, cluster, clients and operations. */
import fc, { type Arbitrary, type Random } from 'fast-check'
import { US_PER_MS } from '../base/time.ts'
import { TrialError } from '../base/trial-error.ts'
import { DEFAULT_PRODUCER_CONFIG } from '../config/client.ts'
import { brokersOf, type ClusterConfig } from '../config/cluster.ts'
import type { InModes } from '../config/metadata-modes.ts'
import type { WorkloadDraft, WorkloadShape } from '../config/workload.ts'
import { brokersNeeded, type GivenSettings } from '../config/given-settings.ts'
import type { Coordinators } from '../nemesis/draw-action.ts'
import { clusterOf, type Replication, scaledMs } from './cluster-of.ts'
import { coordinatorsOf } from './coordinators-of.ts'
import { checkDraft } from './draft-problems.ts'
import { drawShares } from './scenarios/groups/shares.ts'
import { checkFamilies, type GenerateOptions, type PinnedConfig, PROFILES } from './generate-options.ts'
import { checkMetadata, metadataOf, pinnedIn } from './metadata-mode.ts'
import { featuresOnCluster, onGivenCluster, optionsOnCluster } from './on-given-cluster.ts'
import { inProportion, timeScaleOf } from './proportions.ts'
import { drawOne, rootOf } from './seed-random.ts'
import { allowsTypical, typicalCluster, typicalFeatures } from './service/typical-cluster.ts'
import { type Swarm, swarm, withZooKeeper } from './swarm.ts'
import type { WorkloadInput } from '../config/input.ts'
import { type HasKind, hasUserCode, isService } from '../config/workload-kind.ts'

export interface WorkloadGenerator extends HasKind, InModes {
  readonly name: string
  readonly given?: GivenSettings
  readonly needsCleanElections?: boolean
  readonly input?: WorkloadInput
  readonly variant?: string
  readonly definition?: { readonly name: string; readonly nemesis?: unknown }
  readonly variants?: { workload(name: string): WorkloadGenerator | undefined }
  draw(shape: WorkloadShape): Arbitrary<WorkloadDraft>
}

export interface PlanBasis {
  readonly seed: string
  readonly options: GenerateOptions
  /** Settings that the requested profile fixes. */
  readonly pinned: PinnedConfig
  /** Settings of the user's definition. They win over the profile's settings. */
  readonly given: GivenSettings
  /** The size and the enabled features of the plan. They are generated first. */
  readonly features: Swarm
  /** Whether the plan tests a service on the default cluster for services (service/typical-cluster.ts). */
  readonly isTypical: boolean
  readonly cluster: ClusterConfig
  /** The name of a built-in workload, on which scenarios depend. Empty for a user's workload, as names may clash. */
  readonly workload: string
  /** Whether the clients run a user's workload or service. */
  readonly hasUserCode: boolean
  /** The parameters from which the workload generates its topics, clients and operations. */
  readonly shape: WorkloadShape
  /** The topics, clients and operations that the workload has generated. */
  readonly draft: WorkloadDraft
  /** The partitions in which coordinators keep the state of these clients. */
  readonly coordinators: Coordinators
}

/** @throws TrialError('config') when the options contradict each other, or the workload has an invalid topic */
export function drawBasis(
  seed: string,
  asked: GenerateOptions,
  workload: WorkloadGenerator,
  random: Random,
): PlanBasis {
  const { given = {} } = workload
  const options = given.cluster === undefined ? asked : optionsOnCluster(asked, workload.name, given.cluster)
  const pinned = pinnedOf(options, given)
  checkMetadata({ ...options, fixes: [] }, [workload])
  checkBrokerCount(options, pinned)
  checkFamilies(options, workload)
  const isTypical = isService(workload) && allowsTypical(options)
  const drawn = drawOne(isTypical ? typicalFeatures(options) : swarm(workload.name, options, pinned), random)
  const isClean = options.givesRequired === true && workload.needsCleanElections === true
  const features = fitFeatures(isClean ? { ...drawn, unclean: false } : drawn, { seed, options, given, isTypical })
  const replication = replicationOf(features, pinned, given)
  // The settings of share groups have a random stream of their own, so that the rest of a plan does not depend on them.
  const share = drawShares(rootOf(`${seed}/shares`).random, {
    brokers: features.brokers,
    scaled: ms => scaledMs(features, ms),
  })
  const scaled = onGivenCluster(clusterOf(features, replication, share), given.cluster)
  const shortened = isTypical ? typicalCluster(scaled) : scaled
  const { cluster = shortened } = options.inProportion
    ? inProportion({ cluster: shortened, topics: [], clients: [] })
    : {}
  const requestTimeoutMs = options.inProportion
    ? Math.round(timeScaleOf(cluster) * DEFAULT_PRODUCER_CONFIG.requestTimeoutMs)
    : scaledMs(features, 700)
  const shape: WorkloadShape = {
    ...(given.cluster && { cluster: given.cluster }),
    brokers: brokersOf(cluster),
    replicationFactor: replication.factor,
    minInsyncReplicas: replication.minIsr,
    uncleanLeaderElection: replication.uncleanElections,
    chaosUs: features.chaosMs * US_PER_MS,
    operations: options.operations,
    closeUp: features.closeUp,
    pinned,
    server: cluster.server,
    clientTimeouts: drawClientTimeouts(requestTimeoutMs, cluster, random),
  }
  const draft = drawOne(workload.draw(shape), random)
  checkDraft(workload.name, draft, shape.brokers.length)
  const coordinators = coordinatorsOf(draft, cluster.server)
  return {
    seed,
    workload: hasUserCode(workload) ? '' : workload.name,
    hasUserCode: hasUserCode(workload),
    options,
    pinned,
    given,
    features,
    isTypical,
    cluster,
    shape,
    draft,
    coordinators,
  }
}

function pinnedOf(options: GenerateOptions, { cluster }: GivenSettings): PinnedConfig {
  const pinned = pinnedIn(metadataOf(options), PROFILES[options.profile])
  if (cluster === undefined) return pinned
  return { ...pinned, transactionVersion: cluster.server.transactionVersion === 2 ? 2 : 1 }
}

function fitFeatures(drawn: Swarm, basis: Pick<PlanBasis, 'seed' | 'options' | 'given' | 'isTypical'>): Swarm {
  const { seed, options, given, isTypical } = basis
  const { uncleanLeaderElectionEnable: unclean = drawn.unclean } = given.server ?? {}
  const fitted = { ...drawn, unclean, brokers: Math.max(drawn.brokers, brokersNeeded(given, options.brokers)) }
  const isPlain = isTypical || options.small !== undefined
  const features = metadataOf(options) === 'kraft' ? fitted : withZooKeeper(fitted, seed, isPlain)
  return given.cluster === undefined ? features : featuresOnCluster(features, given.cluster)
}

function checkBrokerCount({ brokers }: GenerateOptions, { replicationFactor = 1 }: PinnedConfig): void {
  if (brokers > 0 && brokers < replicationFactor)
    throw new TrialError(
      'config',
      `${brokers} brokers cannot hold ${replicationFactor} replicas`,
      'ask for more brokers',
    )
}

function replicationOf(features: Swarm, pinned: PinnedConfig, { server = {} }: GivenSettings): Replication {
  const generated = Math.min(features.brokers, pinned.replicationFactor ?? features.factor)
  const wanted = server.defaultReplicationFactor ?? Math.max(generated, server.minInsyncReplicas ?? 1)
  const factor = Math.min(features.brokers, wanted)
  return {
    factor,
    minIsr: server.minInsyncReplicas ?? Math.min(factor, pinned.minInsyncReplicas ?? features.minIsr),
    uncleanElections: server.uncleanLeaderElectionEnable ?? pinned.uncleanLeaderElection ?? features.unclean,
    followerReads: pinned.followerReads ?? features.racks,
  }
}

function drawClientTimeouts(
  requestTimeoutMs: number,
  cluster: ClusterConfig,
  random: Random,
): WorkloadShape['clientTimeouts'] {
  const deliveryTimeoutMs = drawOne(
    fc.constantFrom(4 * requestTimeoutMs, 6 * requestTimeoutMs, 12 * requestTimeoutMs),
    random,
  )
  return {
    requestTimeoutMs,
    deliveryTimeoutMs,
    metadataMaxAgeMs: 1_500,
    retryBackoffMs: 20,
    retryBackoffMaxMs: 200,
    reconnectBackoffMs: 20,
    reconnectBackoffMaxMs: 200,
    socketConnectionSetupTimeoutMs: requestTimeoutMs,
    bootstrapServers: brokersOf(cluster).map(({ host }) => host),
  }
}
