/**
 * Names of hosts, topics, members, producers and faults, because the events of a trace contain only their ids. They are
 * learned from the trace itself, in the order of its events.
 */
import type { Frame } from '../../../src/simulator/api/network.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { METADATA_TOPIC_ID } from '../../../src/kafka/protocol/uuid.ts'
import type { TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Names } from './event-words.ts'
import { shown } from './phrases.ts'

/** Ids that Kafka gives to members end with a Uuid: `client-1-J2cgvHAWSnqJb2oFEYhmLw`. */
const MEMBER_UUID = /^(.+)-[\w-]{22}$/s

/** A fault that fired, as the result of a trial lists it. */
export interface InjectedFault {
  readonly id: number
  readonly hosts: readonly string[]
  /** What it did, and how long it lasted. Absent: the text in the trace is used, which has the planned duration. */
  readonly effect?: string
  /** The setting that it changed, and the topic or client that has the setting. */
  readonly setting?: { readonly name: string; readonly of: string }
  /** Further hosts that it concerns, such as all that a network partition cuts off. */
  readonly involved?: readonly string[]
  /** The fault has only held a message at which another fault was aimed. */
  readonly isHold?: true
}

/** The names in a whole trace. */
export function namesOf(trace: Iterable<TraceEvent>, faults: readonly InjectedFault[] = []): Names {
  const names = new KnownNames([], faults)
  for (const event of trace) {
    if (event.type === 'observation') names.observe(event.event, event.node)
    else if (event.type === 'frame' && event.kind === 'sent') names.frame(event.frame, event.from, event.to)
  }
  return names
}

export class KnownNames implements Names {
  hasZooKeeper = false
  private readonly hosts: Map<number, string>
  private readonly topics = new Map([[METADATA_TOPIC_ID, '__cluster_metadata']])
  private readonly members = new Map<string, string>()
  /** An id that was given out twice has several names. */
  private readonly transactionalIds = new Map<number, Set<string>>()
  private readonly producers = new Map<number, Set<string>>()
  private readonly faults: Map<number, string>

  /** @param servers those of the plan, if it is at hand */
  constructor(
    servers: readonly { readonly nodeId: number; readonly host: string }[] = [],
    faults: readonly InjectedFault[] = [],
  ) {
    this.hosts = new Map(servers.map(({ nodeId, host }) => [nodeId, host]))
    this.faults = new Map(faults.flatMap(({ id, effect }) => (effect === undefined ? [] : [[id, effect] as const])))
  }

  host(nodeId: number): string {
    return this.hosts.get(nodeId) ?? `node ${nodeId}`
  }

  topic(topicId: string): string {
    return this.topics.get(topicId) ?? topicId
  }

  /** `topicId-3` -> `orders-3`. Partitions that have their topic's name already stay as they are. */
  partition(name: string): string {
    const dash = name.lastIndexOf('-')
    return `${this.topic(name.slice(0, dash))}${name.slice(dash)}`
  }

  member(memberId: string): string {
    return shown(this.members.get(memberId) ?? MEMBER_UUID.exec(memberId)?.[1] ?? memberId)
  }

  producer(producerId: number): string {
    return this.producerNames(producerId).map(shown).join(' or ') || `producer ${producerId}`
  }

  /** The transactional ids of a producer id, or else the hosts that have got it. */
  producerNames(producerId: number): string[] {
    return [...(this.transactionalIds.get(producerId) ?? this.producers.get(producerId) ?? [])]
  }

  fault(id: number): string {
    return this.faults.get(id) ?? ''
  }

  observe(event: Observation, host: string): void {
    switch (event.kind) {
      case 'raft-role':
        if (event.role === 'leader') this.hosts.set(event.leaderId, host)
        return
      case 'zk-role':
        this.hasZooKeeper = true
        if (event.role === 'leading') this.hosts.set(event.leader, host)
        return
      case 'broker-started':
        this.hosts.set(event.brokerId, host)
        return
      case 'topic-created':
      case 'partition-registered':
      case 'log-loaded':
        this.topics.set(event.topicId, event.topic)
        return
      case 'client-rebalance':
        this.members.set(event.memberId, host)
        return
      case 'transaction-state':
        if (event.producerId >= 0) add(this.transactionalIds, event.producerId, event.transactionalId)
        return
      case 'fault':
        if (event.phase === 'start' && !this.faults.has(event.id)) this.faults.set(event.id, event.text)
        return
      default:
    }
  }

  /**
   * Requests of group members, and the responses that give them their ids, tell on which host a member runs. Fetch
   * requests of replicas contain the id of their node.
   */
  frame({ apiKey, isResponse, body }: Frame, from: string, to: string): void {
    const { memberId, producerId, replicaId, replicaState } = body as {
      readonly memberId?: unknown
      readonly producerId?: number
      readonly replicaId?: number
      readonly replicaState?: { readonly replicaId: number }
    }
    if (typeof memberId === 'string' && memberId !== '') this.members.set(memberId, isResponse ? to : from)
    if (apiKey === ApiKey.Fetch && !isResponse) {
      const nodeId = replicaState?.replicaId ?? replicaId ?? -1
      if (nodeId >= 0) this.hosts.set(nodeId, from)
    } else if (apiKey === ApiKey.InitProducerId && isResponse && producerId !== undefined && producerId >= 0)
      add(this.producers, producerId, to)
  }
}

function add(names: Map<number, Set<string>>, id: number, name: string): void {
  const known = names.get(id)
  if (known === undefined) names.set(id, new Set([name]))
  else known.add(name)
}
