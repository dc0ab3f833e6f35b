/** The plan of one session: the cluster, the instances, and the records that its rounds may ask for. */
import { consumerSpec } from '../../../workloads/draft-parts.ts'
import { feederHosts, feederSpec, userTopicSpec } from '../../../workloads/user/fed-topics.ts'
import { servedPlan } from '../../backend/served/served-plan.ts'
import { brokersOf } from '../../config/cluster.ts'
import type { OperationDraft, WorkloadShape } from '../../config/workload.ts'
import { brokersNeeded } from '../../config/given-settings.ts'
import type { Plan } from '../../plan/plan.ts'
import { COMMAND_SERVER } from '../runtime/process/server-settings.ts'
import type { FedTopicDefinition } from '../definition/definition.ts'
import { FIRST_ID } from '../traces.ts'
import type { CommandService } from '../workload/command-workload.ts'

const BROKERS = 3
/** Records behind the one that a fault is aimed at: they come in the same fetch, and their commits pass it. */
const BEHIND = 2
/** Of each feed in the first round, so that each instance gets some. */
const MIN_FIRST_RECORDS = 6
const MAX_FIRST_RECORDS = 24
const KEYS_OF_PARTITION = 2

/** The records of one round, by the ids that the service sees. */
export interface Batch {
  readonly records: readonly { readonly id: number; readonly feed: string }[]
  /** For each feed that is checked, the record at whose moments faults are injected. */
  readonly targets: readonly number[]
  /** Fed only if offsets stay uncommitted: clients do not repeat a commit that failed, but the next one covers it. */
  readonly trailers: Batch['records']
}

export interface SessionShape {
  readonly seed: string
  readonly feeds: readonly FedTopicDefinition[]
  /** Of each program, at most. */
  readonly instances: number
  /** With those that have no faults. */
  readonly rounds: number
}

export interface SessionPlan {
  readonly plan: Plan
  readonly batches: readonly Batch[]
  /** The machines of the real processes. */
  readonly hosts: readonly string[]
}

export function sessionPlan(service: CommandService, wanted: SessionShape): SessionPlan {
  const { definition, programs } = service
  const { seed, feeds, instances } = wanted
  const written = (definition.writes ?? []).filter(({ name }) => !feeds.some(feed => feed.name === name))
  const topics = [...feeds, ...written]
  const brokers = Math.max(BROKERS, brokersNeeded({ topics }))
  const base = servedPlan({ brokers, topics: [], server: COMMAND_SERVER, seed, beyondBudget: false }, Date.now())
  const shape = shapeOf(base)
  const [feeder = ''] = feederHosts(1)
  const starts = programs.flatMap(({ name, hosts }) =>
    hosts
      .slice(0, instances)
      .map((client): OperationDraft => ({ at: 0, client, f: 'run', script: name, deployment: 'running' })),
  )
  const databases = service.databases(shape)
  const { sends, batches } = recordsOf(wanted, feeder)
  const plan: Plan = {
    ...base,
    workload: definition.name,
    topics: topics.map(topic => userTopicSpec(shape, topic)),
    clients: [
      feederSpec(shape, feeder),
      ...databases.map(({ client }) => client),
      ...starts.map(({ client }) => consumerSpec(shape, client)),
    ],
    operations: [...sends, ...databases.map(({ start }) => start), ...starts].map((one, at) => ({
      ...one,
      id: at + 1,
    })),
    timing: { ...base.timing, warmsUp: true },
  }
  return { plan, batches, hosts: starts.map(({ client }) => client) }
}

function recordsOf({ feeds, rounds }: SessionShape, client: string) {
  const sends: OperationDraft[] = []
  const send = (size: number, wanted: number) => {
    const { name, partitions = 3, key: ownKey } = feeds[size]!
    const partition = wanted % partitions
    // The records of a key stay in one partition.
    const key = `k${partition + partitions * (sends.length % KEYS_OF_PARTITION)}`
    sends.push({ at: 0, client, f: 'send', topic: name, partition: ownKey ? null : partition, key, size })
    return { id: FIRST_ID + sends.length, feed: name }
  }
  const batches = Array.from({ length: rounds }, (_, round): Batch => {
    const partitionsOf = ({ partitions = 3 }: FedTopicDefinition): readonly number[] =>
      round === 0
        ? Array.from({ length: Math.min(Math.max(MIN_FIRST_RECORDS, partitions), MAX_FIRST_RECORDS) }, (__, at) => at)
        : [...Array<number>(1 + BEHIND).fill(round), round + 1]
    const ofFeeds = feeds.map((feed, size) => partitionsOf(feed).map(partition => send(size, partition)))
    return {
      records: ofFeeds.flat(),
      targets: ofFeeds.flatMap(([first], size) => (feeds[size]!.checked === false ? [] : [first!.id])),
      trailers: feeds.flatMap((_feed, size) => (round === 0 ? [] : [send(size, round), send(size, round + 1)])),
    }
  })
  return { sends, batches }
}

function shapeOf({ cluster }: Plan): WorkloadShape {
  const brokers = brokersOf(cluster)
  const { server } = cluster
  return {
    brokers,
    server,
    replicationFactor: server.defaultReplicationFactor,
    minInsyncReplicas: server.minInsyncReplicas,
    uncleanLeaderElection: false,
    chaosUs: 0,
    closeUp: false,
    operations: 0,
    pinned: {},
    clientTimeouts: {
      requestTimeoutMs: 5_000,
      deliveryTimeoutMs: 60_000,
      // The records of a round arrive as one batch.
      lingerMs: 5,
      bootstrapServers: brokers.map(({ host }) => host),
    },
  }
}
