/** Creates the topics of a trial on a running cluster, reads their settings, and removes them again. */
import { setTimeout as sleep } from 'node:timers/promises'
import { TrialError } from '../../base/trial-error.ts'
import type { TopicSpec } from '../../config/workload.ts'
import { ApiKey } from '../../kafka/protocol/api-keys.ts'
import { ErrorCode, errorName, isRetriable } from '../../kafka/protocol/errors.ts'
import type { Plan } from '../../plan/plan.ts'
import { BrokerError } from './broker-connection.ts'
import type { RunningCluster } from './running-cluster.ts'

/** How long requests are retried. It allows for a broker that the user is restarting. */
const PATIENCE_MS = 30_000
const RETRY_MS = 250
const TIMEOUT_MS = 8_000
const TOPIC = 2
const BROKER = 4
const GROUP = 0
const TRANSACTION = 1

/** These configs rule out retention and compaction, so a missing record was lost. Others keep the cluster's values. */
const KEEPS_RECORDS = { 'cleanup.policy': 'delete', 'retention.ms': '604800000', 'retention.bytes': '-1' }
const GUARANTEE_SETTINGS = ['min.insync.replicas', 'unclean.leader.election.enable']
/** The settings that expire committed offsets and producers, each with the length of its unit in milliseconds. */
const EXPIRY_SETTINGS = new Map([
  ['offsets.retention.minutes', 60_000],
  ['producer.id.expiration.ms', 1],
  ['transactional.id.expiration.ms', 1],
])

class Refusal extends TrialError {
  readonly mayPass: boolean

  constructor(what: string, { errorCode, errorMessage }: { errorCode: number; errorMessage?: string | null }) {
    super('input', `the cluster did not ${what}: ${errorName(errorCode)}`, errorMessage || undefined)
    // A broker that has just started may not count as available yet.
    this.mayPass = isRetriable(errorCode) || errorCode === ErrorCode.INVALID_REPLICATION_FACTOR
  }
}

/** Retries `work` after transient errors, for up to `PATIENCE_MS`. */
export async function patiently<T>(work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  for (const end = Date.now() + PATIENCE_MS; ; await sleep(RETRY_MS)) {
    signal?.throwIfAborted()
    try {
      return await work()
    } catch (error) {
      const mayPass = error instanceof BrokerError || (error instanceof Refusal && error.mayPass)
      if (!mayPass || Date.now() > end) throw error
    }
  }
}

function expect(what: string, results: readonly { errorCode: number }[], accepted: number = ErrorCode.NONE): void {
  const refused = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE && errorCode !== accepted)
  if (refused !== undefined) throw new Refusal(what, refused)
}

/** With ZooKeeper only the controller changes topics. With KRaft, Metadata names any broker that forwards to it. */
async function controllerOf(cluster: RunningCluster): Promise<number | undefined> {
  const { controllerId } = await cluster.metadata([])
  return cluster.brokers.has(controllerId) ? controllerId : undefined
}

export interface PreparedTrial {
  /** The plan, with the topic configs that the cluster has reported. */
  readonly plan: Plan
  /** The shortest expiration time of offsets or producers, if the cluster reports its settings. */
  readonly expiry: { readonly name: string; readonly ms: number } | undefined
}

/** @throws TrialError('input') if the cluster refuses a request, or does not respond */
export async function prepareTrial(
  cluster: RunningCluster,
  prefix: string,
  plan: Plan,
  signal: AbortSignal,
): Promise<PreparedTrial> {
  const configs = Object.entries(KEEPS_RECORDS).map(([name, value]) => ({ name, value }))
  const topics = plan.topics.map(({ name, partitions: numPartitions, replicationFactor }) => {
    return { name: prefix + name, numPartitions, replicationFactor, configs }
  })
  await patiently(async () => {
    const created = await cluster.ask(
      ApiKey.CreateTopics,
      { topics, timeoutMs: TIMEOUT_MS },
      await controllerOf(cluster),
    )
    // The response to an earlier try may have been lost.
    expect(`create topics that begin with ${prefix}`, created.topics, ErrorCode.TOPIC_ALREADY_EXISTS)
  }, signal)
  const described = await patiently(
    () => Promise.all(plan.topics.map(one => withSettings(cluster, prefix, one))),
    signal,
  )
  const hasTransactions = plan.clients.some(({ kind }) => kind === 'app')
  const hasGroups = plan.operations.some(({ f }) => f === 'commit-offset')
  for (const keyType of [...(hasGroups ? [GROUP] : []), ...(hasTransactions ? [TRANSACTION] : [])])
    await patiently(() => findCoordinator(cluster, prefix, keyType), signal)
  return { plan: { ...plan, topics: described }, expiry: await patiently(() => shortestExpiry(cluster), signal) }
}

async function withSettings(cluster: RunningCluster, prefix: string, topic: TopicSpec): Promise<TopicSpec> {
  const resources = [{ resourceType: TOPIC, resourceName: prefix + topic.name, configurationKeys: GUARANTEE_SETTINGS }]
  const { results } = await cluster.ask(ApiKey.DescribeConfigs, { resources })
  expect('describe the settings from which the guarantees follow', results)
  const given = results[0]!.configs.filter(({ name, value }) => GUARANTEE_SETTINGS.includes(name) && value !== null)
  return { ...topic, configs: { ...KEEPS_RECORDS, ...Object.fromEntries(given.map(one => [one.name, one.value!])) } }
}

/** Makes a new cluster create its internal topics now, so that this does not use up the time of the trial. */
async function findCoordinator(cluster: RunningCluster, key: string, keyType: number): Promise<void> {
  const connection = await cluster.connection()
  const body = connection.versionOf(ApiKey.FindCoordinator)! < 4 ? { key } : { coordinatorKeys: [key] }
  const found = await connection.ask(ApiKey.FindCoordinator, { ...body, keyType })
  expect(`name a coordinator of ${keyType === GROUP ? 'groups' : 'transactions'}`, [found, ...found.coordinators])
}

/** Returns undefined if the user may not describe broker configs. Kafka's defaults are at least a day. */
async function shortestExpiry(cluster: RunningCluster): Promise<PreparedTrial['expiry']> {
  const { nodeId } = (await cluster.metadata([])).brokers[0]!
  const resource = {
    resourceType: BROKER,
    resourceName: String(nodeId),
    configurationKeys: [...EXPIRY_SETTINGS.keys()],
  }
  const { results } = await cluster.ask(ApiKey.DescribeConfigs, { resources: [resource] }, nodeId)
  return (results[0]?.configs ?? [])
    .map(({ name, value }) => ({ name, ms: Number(value) * (EXPIRY_SETTINGS.get(name) ?? 0) }))
    .filter(({ ms }) => ms > 0)
    .sort((a, b) => a.ms - b.ms)[0]
}

/**
 * Deletes all topics with this prefix, and with them their committed offsets.
 * @param created the names of new topics, which a broker may not list yet
 * @returns the error message if some topics may be left
 */
export function removeTopics(
  cluster: RunningCluster,
  prefix: string,
  created: readonly string[] = [],
): Promise<string | undefined> {
  const removed = patiently(async () => {
    const listed = (await cluster.metadata(null)).topics.flatMap(({ name }) => (name?.startsWith(prefix) ? name : []))
    const topicNames = [...new Set([...listed, ...created])]
    if (topicNames.length === 0) return undefined
    const connection = await cluster.connection(await controllerOf(cluster))
    const named =
      connection.versionOf(ApiKey.DeleteTopics)! < 6 ? { topicNames } : { topics: topicNames.map(name => ({ name })) }
    const { responses } = await connection.ask(ApiKey.DeleteTopics, { ...named, timeoutMs: TIMEOUT_MS })
    expect('delete them', responses, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  })
  return removed.catch(error => (error instanceof TrialError ? error.message : Promise.reject(error)))
}
