/**
 * Builds the plan for one run of real processes: the simulated cluster, the instances of the service, and all records
 * that the run's experiments may ask for.
 */
import { consumerSpec } from '../../../workloads/draft-parts.ts'
import { feederHosts, feederSpec, userTopicSpec } from '../../../workloads/user/fed-topics.ts'
import { servedPlan } from '../../backend/served/served-plan.ts'
import { brokersOf, type MetadataMode } from '../../config/cluster.ts'
import type { OperationDraft, WorkloadShape } from '../../config/workload.ts'
import { brokersNeeded } from '../../config/given-settings.ts'
import { checkGivenMode, onGivenCluster } from '../../plan/on-given-cluster.ts'
import type { Plan } from '../../plan/plan.ts'
import { lateTopicsOf } from '../../service/definition/feeds/options.ts'
import { COMMAND_SERVER, COMMAND_SERVER_WITH_ZOOKEEPER } from '../../service/hosting/process/server-settings.ts'
import type { FedTopicDefinition } from '../../service/definition/definition.ts'
import type { CommandService } from '../../service/hosting/workload/command-workload.ts'
import { allInputOf, BASELINE_BATCHES, generateBatches } from './input-batches.ts'
import type { InputBatch } from '../../plan/sweep/candidate.ts'
import type { Conditions } from '../../config/conditions.ts'
import { applyConditionsToBatches, applyConditionsToPlan } from './experiments/applied-conditions.ts'

const BROKERS = 3

/** What distinguishes the plan of one run from that of another. */
export interface RunShape {
  readonly seed: string
  readonly feeds: readonly FedTopicDefinition[]
  /** The largest number of instances of each program. */
  readonly instances: number
  /** The number of batches, including those of the baseline. */
  readonly experiments: number
  readonly metadata?: MetadataMode | undefined
  /** Runs with different numbers get different generated values. */
  readonly inputSeed?: number
  /**
   * The wall-clock time at which the database migrations seem to have run. It makes default timestamps equal in all
   * runs.
   */
  readonly migratedAtMs?: number | undefined
  readonly conditions?: Conditions | undefined
  /** Stored input, which replaces newly generated batches. */
  readonly input?: readonly InputBatch[] | undefined
}

export interface ProcessPlan {
  readonly plan: Plan
  /** The batches as they are fed. */
  readonly batches: readonly InputBatch[]
  /** The batches before conditions have changed their records, as a token stores them. */
  readonly input: readonly InputBatch[]
  /** The machines of the real processes. */
  readonly hosts: readonly string[]
}

/** When the first run of each service began. Its runs and variants use this as the time of their migrations. */
const migrationTimes = new WeakMap<CommandService['programs'], number>()

export function processPlan(service: CommandService, request: RunShape): ProcessPlan {
  const { definition, programs, cluster } = service
  const { seed, feeds, instances, conditions = {}, metadata = cluster?.metadata } = request
  if (cluster !== undefined) checkGivenMode(definition.name, cluster, metadata)
  const outputTopics = (definition.writes ?? []).filter(({ name }) => !feeds.some(feed => feed.name === name))
  const topics = [...feeds, ...outputTopics]
  const brokers =
    cluster?.servers.filter(({ roles }) => roles.includes('broker')).length ??
    Math.max(BROKERS, brokersNeeded({ topics }))
  const server = metadata === 'zookeeper' ? COMMAND_SERVER_WITH_ZOOKEEPER : COMMAND_SERVER
  const served = servedPlan({ brokers, metadata, topics: [], server, seed, beyondBudget: false }, Date.now())
  const base = { ...served, cluster: onGivenCluster(served.cluster, cluster) }
  if (!migrationTimes.has(programs)) migrationTimes.set(programs, service.setup?.ranAtMs ?? base.served!.epochMs)
  const shape = { ...workloadShapeOf({ ...base, conditions }), cluster }
  // The experiment runner creates a late topic. A client may auto-create it first, with the broker's default size.
  const lateTopicSettings = { createdAt: 0, partitions: shape.server.numPartitions }
  const [feeder = ''] = feederHosts(1)
  const instanceStarts = programs.flatMap(({ name, hosts }) =>
    hosts
      .slice(0, instances)
      .map((client): OperationDraft => ({ at: 0, client, f: 'run', script: name, deployment: 'running' })),
  )
  const databases = service.databases(shape)
  const batches =
    request.input ??
    generateBatches(
      { ...service, definition: { ...definition, feeds } },
      `${seed}/${request.inputSeed ?? 0}`,
      request.experiments - BASELINE_BATCHES,
      conditions,
    )
  const sends = allInputOf(batches)
  const nextId = Math.max(0, ...sends.map(({ id }) => id)) + 1
  const lateTopics = batches.some(({ arrival }) => arrival === 'late-topics') ? lateTopicsOf(definition) : []
  const plan: Plan = {
    ...base,
    served: { ...base.served!, migratedAtMs: request.migratedAtMs ?? migrationTimes.get(programs)! },
    workload: definition.name,
    ...(service.varied && { variant: service.varied.name }),
    ...(Object.keys(conditions).length > 0 && { conditions }),
    topics: topics.map(topic => ({
      ...userTopicSpec(shape, topic),
      ...(lateTopics.includes(topic.name) && lateTopicSettings),
    })),
    clients: [
      ...[...new Set([feeder, ...sends.map(({ client }) => client)])].map(host => feederSpec(shape, host)),
      ...databases.map(({ client }) => client),
      ...instanceStarts.map(({ client }) => consumerSpec(shape, client)),
    ],
    operations: [
      ...sends,
      ...[...databases.map(({ start }) => start), ...instanceStarts].map((one, at) => ({ ...one, id: nextId + at })),
    ],
    timing: { ...base.timing, warmsUp: true },
  }
  const withFeeds = { ...definition, feeds }
  const adaptedBatches = plan.conditions
    ? applyConditionsToBatches(batches, { plan, definition: withFeeds, facts: service.factsOf(withFeeds) })
    : batches
  const feedNames = feeds.map(({ name }) => name)
  return {
    plan: applyConditionsToPlan(plan, adaptedBatches, feedNames),
    batches: adaptedBatches,
    input: batches,
    hosts: instanceStarts.map(({ client }) => client),
  }
}

/** Returns the settings from which the topics and the simulated clients of a plan are derived. */
export function workloadShapeOf({ cluster, conditions }: Plan): WorkloadShape {
  const brokers = brokersOf(cluster)
  const { server } = cluster
  return {
    brokers,
    server,
    replicationFactor: server.defaultReplicationFactor,
    minInsyncReplicas: server.minInsyncReplicas,
    uncleanLeaderElection: server.uncleanLeaderElectionEnable,
    chaosUs: 0,
    closeUp: false,
    operations: 0,
    pinned: {},
    clientTimeouts: {
      requestTimeoutMs: 5_000,
      deliveryTimeoutMs: 60_000 + (conditions?.kafkaOutage ?? 0),
      // The feeder lingers, so that the records of an experiment arrive as one batch.
      lingerMs: 5,
      bootstrapServers: brokers.map(({ host }) => host),
    },
  }
}
