/**
 * Lists the elements that shrinking can remove from a plan, in a fixed order: client operations, faults, explicit
 * choices (random events that the plan lists), buggify sites (rare but legal behaviour that the trial forces), unusual
 * settings, servers and partitions. A shrunk plan is the original with a subset of its elements.
 *
 * The list ends with two weaker forms of faults, which can replace the whole fault and have no effect while it remains.
 * A `moment` keeps only the fault's trigger, because other faults may be timed relative to it. A half (`isHalf`) lasts
 * half as long. A message delay that only positions a fault (src/nemesis/holds.ts) belongs to that fault's element.
 */
import type { BuggifySite } from '../../config/buggify.ts'
import type { ServerConfig, ServerSpec } from '../../config/cluster.ts'
import type { ShareSettings } from '../../config/share.ts'
import { groupOfSetting, keepUnusual } from '../../config/settings/unusual-settings.ts'
import type { ClientSpec, PlanOperation, TopicSpec } from '../../config/workload.ts'
import type { Fault } from '../../nemesis/fault.ts'
import { holdOf, withoutHolds } from '../../nemesis/holds.ts'
import type { Plan } from '../plan.ts'
import { sparesOf } from '../service/deploy-chains.ts'
import { inputGroups } from '../../config/input.ts'

export type Element =
  | { readonly kind: 'operation'; readonly id: number }
  | { readonly kind: 'fault'; readonly id: number; readonly isHalf?: true }
  | { readonly kind: 'choice'; readonly key: string }
  | { readonly kind: 'buggify'; readonly site: BuggifySite }
  | { readonly kind: 'setting'; readonly name: string }
  | { readonly kind: 'server'; readonly host: string }
  | { readonly kind: 'partition'; readonly topic: string; readonly partition: number }
  | { readonly kind: 'moment'; readonly id: number }

/** Maps the id of each later step of an entity to that of its first step, because an entity is removed as a whole. */
const firstStepsOf = ({ operations }: Plan): ReadonlyMap<number, number> =>
  new Map(inputGroups(operations).flatMap(([first, ...later]) => later.map(({ id }) => [id, first!.id] as const)))

export function elementsOf(plan: Plan): readonly Element[] {
  const elements: Element[] = []
  // Operations that start a user's script stay: without its script the client does nothing, and the user's check
  // would mean nothing.
  const firstSteps = firstStepsOf(plan)
  for (const operation of plan.operations)
    if (operation.f !== 'run' && !firstSteps.has(operation.id)) elements.push({ kind: 'operation', id: operation.id })
  const faults = withoutHolds(plan.faults)
  for (const { id, isMoment, isHalved } of faults)
    if (isMoment !== true && isHalved !== true) elements.push({ kind: 'fault', id })
  for (const id of plan.nemesis?.only ?? []) elements.push({ kind: 'fault', id })
  if (plan.choices.mode === 'explicit')
    for (const choice of plan.choices.fired) elements.push({ kind: 'choice', key: choice.key })
  for (const site of plan.buggify ?? []) elements.push({ kind: 'buggify', site })
  for (const name of new Set(plan.unusual?.map(groupOfSetting))) elements.push({ kind: 'setting', name })
  for (const server of plan.cluster.servers) elements.push({ kind: 'server', host: server.host })
  for (const topic of plan.topics) {
    for (let partition = 0; partition < topic.partitions; partition++)
      elements.push({ kind: 'partition', topic: topic.name, partition })
  }
  const awaited = new Set(
    plan.faults.flatMap(({ when, until }) => ['at' in when ? undefined : when.since, until?.since]),
  )
  for (const { id } of faults) if (awaited.has(id)) elements.push({ kind: 'moment', id })
  for (const { id, action, isMoment } of faults)
    if (isMoment !== true && 'durationUs' in action) elements.push({ kind: 'fault', id, isHalf: true })
  return elements
}

/**
 * Whether the element has an effect in this plan. The half and the `moment` of a fault have one only if the fault has
 * already been reduced to that form.
 */
export function isByItself(plan: Plan, element: Element): boolean {
  if (element.kind !== 'moment' && !(element.kind === 'fault' && element.isHalf === true)) return true
  return plan.faults.some(
    ({ id, isMoment, isHalved }) => id === element.id && (element.kind === 'moment' ? isMoment : isHalved) === true,
  )
}

/**
 * The plan with only the kept elements (`kept[i]` for `elements[i]`), or undefined when the remaining cluster could
 * not work.
 */
export function keepElements(whole: Plan, elements: readonly Element[], kept: readonly boolean[]): Plan | undefined {
  const left = new KeptElements(elements, kept)
  const plan = keepUnusual(whole, left.settings)
  const remaining = plan.cluster.servers.filter(server => left.hosts.has(server.host))
  const servers = remaining.length < plan.cluster.servers.length ? withOddEnsemble(remaining) : remaining
  const brokers = servers.filter(server => server.roles.includes('broker')).length
  if (brokers === 0 || servers.every(({ roles }) => roles.every(role => role === 'broker'))) return undefined
  const topics = keepTopics(plan, left, brokers)
  if (!canWorkWith(topics, plan)) return undefined
  const partitionCounts = new Map(topics.map(topic => [topic.name, topic.partitions]))
  const faults = keepFaults(plan, left)
  const spares = sparesOf(faults)
  const firstSteps = firstStepsOf(plan)
  const operations = plan.operations
    .filter(one =>
      one.f === 'run'
        ? one.isSpare !== true || spares.includes(one.client)
        : left.operations.has(firstSteps.get(one.id) ?? one.id),
    )
    .flatMap(operation => fitOperation(operation, partitionCounts))
  const { buggify, choices, nemesis } = plan
  return {
    ...plan,
    cluster: {
      ...plan.cluster,
      servers,
      ...(servers.length < plan.cluster.servers.length ? { server: fitServer(plan.cluster.server, brokers) } : {}),
    },
    topics,
    clients: keepClients(plan, operations, servers),
    operations,
    ...(buggify === undefined ? {} : { buggify: buggify.filter(site => left.sites.has(site)) }),
    faults,
    ...(nemesis?.only && { nemesis: { ...nemesis, only: nemesis.only.filter(id => left.faults.has(id)) } }),
    choices:
      choices.mode === 'explicit'
        ? { mode: 'explicit', fired: choices.fired.filter(choice => left.choices.has(choice.key)) }
        : choices,
  }
}

/** Removes one more ZooKeeper server if an even number is left, because real ensembles have an odd size. */
function withOddEnsemble(servers: readonly ServerSpec[]): readonly ServerSpec[] {
  const ensemble = servers.filter(({ roles }) => roles.includes('zookeeper'))
  return ensemble.length % 2 === 1 ? servers : servers.filter(server => server !== ensemble.at(-1))
}

/** The kept elements by kind. */
class KeptElements {
  readonly operations = new Set<number>()
  readonly faults = new Set<number>()
  readonly halves = new Set<number>()
  readonly moments = new Set<number>()
  readonly choices = new Set<string>()
  readonly sites = new Set<BuggifySite>()
  readonly settings = new Set<string>()
  readonly hosts = new Set<string>()
  /** For each topic, one more than the highest kept partition. */
  readonly partitions = new Map<string, number>()

  constructor(elements: readonly Element[], kept: readonly boolean[]) {
    elements.forEach((element, index) => {
      if (kept[index] === true) this.add(element)
    })
  }

  private add(element: Element): void {
    if (element.kind === 'operation') this.operations.add(element.id)
    else if (element.kind === 'fault') (element.isHalf === true ? this.halves : this.faults).add(element.id)
    else if (element.kind === 'moment') this.moments.add(element.id)
    else if (element.kind === 'choice') this.choices.add(element.key)
    else if (element.kind === 'buggify') this.sites.add(element.site)
    else if (element.kind === 'setting') this.settings.add(element.name)
    else if (element.kind === 'server') this.hosts.add(element.host)
    else {
      const { topic, partition } = element
      this.partitions.set(topic, Math.max(this.partitions.get(topic) ?? 0, partition + 1))
    }
  }
}

function keepTopics(plan: Plan, { partitions }: KeptElements, brokers: number): TopicSpec[] {
  return plan.topics.flatMap(topic => {
    const count = partitions.get(topic.name)
    if (count === undefined) return []
    return [{ ...topic, partitions: count, replicationFactor: Math.min(topic.replicationFactor, brokers) }]
  })
}

function canWorkWith(topics: readonly TopicSpec[], plan: Plan): boolean {
  // A user's script may need any topic: without it the script may wait for ever, even without faults.
  if (topics.length < plan.topics.length && plan.operations.some(({ f }) => f === 'run')) return false
  // With fewer replicas than min.insync.replicas, a topic refuses writes with acks=all. Shrinking must not cause
  // this, but the original plan may have such a topic on purpose.
  const isWritable = (topic: TopicSpec): boolean =>
    minInsyncReplicasOf(topic, plan.cluster.server) <= topic.replicationFactor
  const writable = new Set(plan.topics.filter(isWritable).map(({ name }) => name))
  return topics.length > 0 && topics.every(topic => isWritable(topic) || !writable.has(topic.name))
}

/** The clients that still have operations. */
function keepClients(
  plan: Plan,
  operations: readonly PlanOperation[],
  servers: readonly ServerSpec[],
): readonly ClientSpec[] {
  const hosts = new Set(operations.map(operation => operation.client))
  return plan.clients
    .filter(client => hosts.has(client.host))
    .map(client => ({ ...client, config: withBootstrap(client.config, servers) }) as typeof client)
}

function keepFaults(plan: Plan, { faults, halves, moments }: KeptElements): Fault[] {
  return withoutHolds(plan.faults).flatMap((fault): Fault[] => {
    const hold = holdOf(fault, plan.faults)
    const holds = hold === undefined ? [] : [hold]
    if (faults.has(fault.id)) return [...holds, fault]
    if (halves.has(fault.id)) return [...holds, { ...fault, isHalved: true }]
    return moments.has(fault.id) ? [...holds, fault].map(one => ({ ...one, isMoment: true })) : []
  })
}

function minInsyncReplicasOf({ configs }: TopicSpec, server: ServerConfig): number {
  return Number(configs['min.insync.replicas'] ?? server.minInsyncReplicas)
}

/**
 * Lowers min.insync.replicas, and the replication factors of the internal topics of groups and transactions. Otherwise
 * these topics could not be created, and their coordinators would never respond.
 */
function fitServer(server: ServerConfig, brokers: number): ServerConfig {
  const most = (count: number): number => Math.min(count, brokers)
  return {
    ...server,
    offsetsTopicReplicationFactor: most(server.offsetsTopicReplicationFactor),
    transactionStateLogReplicationFactor: most(server.transactionStateLogReplicationFactor),
    transactionStateLogMinIsr: most(server.transactionStateLogMinIsr),
    minInsyncReplicas: most(server.minInsyncReplicas),
    ...(server.share === undefined ? {} : { share: fitShare(server.share, brokers) }),
  }
}

/**
 * Lowers the same settings for the state topic of share groups. Plans without share groups lack these settings, and
 * never create the topic.
 */
function fitShare(share: Partial<ShareSettings>, brokers: number): Partial<ShareSettings> {
  const { shareCoordinatorStateTopicReplicationFactor: factor, shareCoordinatorStateTopicMinIsr: minIsr } = share
  return {
    ...share,
    ...(factor === undefined ? {} : { shareCoordinatorStateTopicReplicationFactor: Math.min(factor, brokers) }),
    ...(minIsr === undefined ? {} : { shareCoordinatorStateTopicMinIsr: Math.min(minIsr, brokers) }),
  }
}

function withBootstrap<T extends { readonly bootstrapServers?: readonly string[] }>(
  config: T,
  servers: readonly ServerSpec[],
): T {
  const hosts = new Set(servers.map(server => server.host))
  return { ...config, bootstrapServers: (config.bootstrapServers ?? []).filter(host => hosts.has(host)) }
}

/** The operation without topics and partitions that no longer exist; empty when nothing is left. */
function fitOperation(operation: PlanOperation, partitionCounts: ReadonlyMap<string, number>): PlanOperation[] {
  if (operation.f === 'transact') {
    const sends = operation.sends.filter(({ topic, partition }) => partition < (partitionCounts.get(topic) ?? 0))
    return sends.length === 0 && operation.sends.length > 0 ? [] : [{ ...operation, sends }]
  }
  if (!('topic' in operation)) return [operation]
  // `delete-topic` and `alter-config` may name a topic that a `create-topic` creates during the trial.
  const count = partitionCounts.get(operation.topic)
  if (count === undefined) return operation.f === 'delete-topic' || operation.f === 'alter-config' ? [operation] : []
  if ('partition' in operation && operation.partition !== null && operation.partition >= count) return []
  if (operation.f !== 'consume') return [operation]
  const partitions = operation.partitions.filter(partition => partition < count)
  return partitions.length === 0 ? [] : [{ ...operation, partitions }]
}
