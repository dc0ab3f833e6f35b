/**
 * Generates a plan for a user's running cluster. The plan uses that cluster's brokers, operates only on the trial's own
 * data, and injects faults only into the clients and their connections.
 */
import { below, draw32 } from '../../base/random.ts'
import { US_PER_MS } from '../../base/time.ts'
import { DEFAULT_SERVER_CONFIG } from '../../config/cluster.ts'
import type { ClientSpec, PlanOperation } from '../../config/workload.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import { definitionOf, type Fault, type FaultAction } from '../../nemesis/fault.ts'
import type { GenerateOptions } from '../../plan/generate-options.ts'
import { generatePlan } from '../../plan/generate-plan.ts'
import type { WorkloadGenerator } from '../../plan/plan-basis.ts'
import type { Plan } from '../../plan/plan.ts'
import { stretched } from '../../plan/stretch.ts'
import { TIMEOUT_MS } from './broker-connection.ts'
import { type ClusterSurvey, lackedBy } from './survey.ts'

/** All times are multiplied by this factor, because generated timeouts are too short for a real network. */
const STRETCH = 3
/** The recovery time is long enough for a broker that the user has restarted to come back. */
const SETTLE_US = 90_000 * US_PER_MS
const DEFAULT_CHAOS_MS = 15_000
const DEFAULT_OPERATIONS = 500
const FAULTS = { low: 2, normal: 5, high: 12 }
const MAX_FAULT_US = 3_000 * US_PER_MS

/** Only these operations are kept. Others could change topics or move their replicas. */
const OPERATIONS: readonly PlanOperation['f'][] = [
  'send',
  'consume',
  'rewind',
  'list-offsets',
  'transact',
  'transfer',
  'commit-offset',
  'fetch-offset',
]
/** The requests that a fault may hold up, by the kind of client. */
const HELD: Partial<Record<ClientSpec['kind'], readonly (readonly number[])[]>> = {
  producer: [[ApiKey.Produce]],
  admin: [[ApiKey.OffsetCommit, ApiKey.ListOffsets]],
  app: [[ApiKey.EndTxn], [ApiKey.Produce, ApiKey.TxnOffsetCommit]],
}

export const CLIENT_FAULT_FAMILIES = ['partition', 'network', 'crash'] as const

export const brokerHost = (nodeId: number): string => `broker-${nodeId}`

/** The topics of the plan have no configs yet. `prepareTrial` adds them once the cluster has created the topics. */
export function planForCluster(
  seed: string,
  options: GenerateOptions,
  workload: WorkloadGenerator,
  survey: ClusterSurvey,
): Plan {
  const strongest = lackedBy(survey, 'idempotence') === undefined ? 'safe' : 'retries-one-in-flight'
  const profile = options.profile === 'any' ? strongest : options.profile
  const chaosMs = Math.ceil((options.chaosMs || DEFAULT_CHAOS_MS) / STRETCH)
  const operations = options.operations || DEFAULT_OPERATIONS
  const drawn = stretched(
    generatePlan(seed, { ...options, profile, chaosMs, operations, brokers: 3, families: [] }, workload),
    STRETCH,
  )
  const servers = survey.nodeIds.map(nodeId => ({
    nodeId,
    host: brokerHost(nodeId),
    roles: ['broker' as const],
    rack: null,
  }))
  // A TLS handshake with a busy broker takes seconds, and a client that gives it up only makes the broker busier.
  const connecting = { bootstrapServers: servers.map(({ host }) => host), socketConnectionSetupTimeoutMs: TIMEOUT_MS }
  const hasNoApps = workload.name === 'offsets' && lackedBy(survey, 'offsets in transactions') !== undefined
  const kept = drawn.operations.filter(({ f }) => OPERATIONS.includes(f))
  const clients = drawn.clients
    .filter(({ kind, host }) => (kind !== 'app' || !hasNoApps) && kept.some(({ client }) => client === host))
    .map(client => ({ ...client, config: { ...client.config, ...connecting } }) as ClientSpec)
  const hosts = clients.map(({ host }) => host)
  const replicationFactor = Math.min(3, servers.length)
  const hasNetworkFaults = options.families.includes('network')
  const plan: Plan = {
    ...drawn,
    cluster: { ...drawn.cluster, servers, server: DEFAULT_SERVER_CONFIG },
    topics: drawn.topics.map(({ name, partitions }) => ({ name, partitions, replicationFactor, configs: {} })),
    clients,
    operations: kept.filter(({ client }) => hosts.includes(client)),
    choices: { mode: 'drawn', delay: hasNetworkFaults ? 0.002 : 0, delayMaxUs: MAX_FAULT_US, break: 0, tornWrite: 0 },
    // The simulated latency is negligible, so that the report plots that of the real network.
    latency: { kind: 'constant', minUs: 50, maxUs: 50 },
    timing: { chaosUs: drawn.timing.chaosUs, settleUs: SETTLE_US },
    buggify: [],
    unusual: [],
    swarm: [],
  }
  return { ...plan, faults: clientFaults(plan, options) }
}

/** The simulated servers are only relays, so a fault among them would not reach the brokers. */
function clientFaults({ rootKey, clients, cluster, timing }: Plan, { families, faultRate }: GenerateOptions): Fault[] {
  return Array.from({ length: FAULTS[faultRate] }, (_, id) => {
    let draws = 0
    const upTo = (limit: number): number => below(draw32(rootKey, 'client-fault', id, draws++), limit)
    const among = <T>(all: readonly T[]): T => all[upTo(all.length)]!
    const { host, kind } = among(clients)
    const target = { host }
    const broker = { host: among(cluster.servers).host }
    const apiKeys = among(HELD[kind] ?? [[ApiKey.Fetch]])
    const durationUs = 1 + upTo(MAX_FAULT_US)
    const held = { kind: 'hold-message', target, peers: 'brokers', apiKeys, durationUs } as const
    const actions: FaultAction[] = [
      { kind: 'clog', from: target, to: broker, durationUs },
      { kind: 'clog', from: broker, to: target, durationUs },
      { kind: 'break', target, lateUs: durationUs },
      { kind: 'half-open', target },
      { ...held, isSender: true, isResponse: false },
      { ...held, isSender: false, isResponse: true },
      { kind: 'pause', target, durationUs },
      { kind: 'crash', machine: false, target, durationUs },
    ]
    const chosen = actions.filter(action => families.includes(definitionOf(action.kind).family))
    return chosen.length === 0 ? [] : [{ id, when: { at: upTo(timing.chaosUs) }, action: among(chosen) }]
  }).flat()
}
