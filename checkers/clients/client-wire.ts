/** What the rules for clients know of each client from its requests, and the form in which they report. */
import { partitionName } from '../../src/base/names/partition-name.ts'
import type { Micros } from '../../src/base/time.ts'
import { OWN_SOFTWARE } from '../../src/config/client.ts'
import type { Exchange } from '../../src/simulator/api/exchange.ts'
import type { WireWatch } from '../invariants/rules/watch.ts'

export type ClientRule = 'position-goes-back' | 'position-skips' | 'sequence-reused' | 'offsets-from-non-owner'

/** One client in one process. Requests show no more than that, so consumers that share a client id count as one. */
export interface WireClient {
  readonly host: string
  readonly clientId: string | null
  /** The name and version from its ApiVersions request. Old versions of that request have none. */
  software: string | undefined
  /** The groups that it has asked to join. */
  readonly groups: Set<string>
  /** Rises whenever it joins a group or gets an assignment. */
  rebalances: number
}

export interface TimedStep {
  readonly time: Micros
  readonly text: string
}

export interface BrokenRule {
  readonly rule: ClientRule
  readonly client: WireClient
  /** `topic-partition` */
  readonly key: string
  /** The records that were skipped, or that may be processed twice. */
  readonly offsets?: readonly [first: number, last: number]
  /** Only of the rules about positions: where the consumer has jumped to. */
  readonly fetchOffset?: number
  /** Only of `sequence-reused`: the records that a broker may take for duplicates. */
  readonly records?: readonly string[]
  /** Only of `offsets-from-non-owner`: its request names no member of the group. */
  readonly isAnonymous?: boolean
  /** Continues a sentence that begins with the client. */
  readonly what: string
  /** What the client knew before, in the order of time. */
  readonly before: readonly TimedStep[]
  readonly time: Micros
}

export type ReportRule = (broken: Omit<BrokenRule, 'time'> & { readonly time?: Micros }) => void

export const softwareOf = ({ software, clientId }: WireClient): string =>
  software ?? (clientId === null ? 'a library without a name' : `a library with the client id ${clientId}`)

/** Requests name a topic by its name or by its id, depending on their version. */
interface NamedTopic {
  readonly name?: string
  readonly topic?: string
  readonly topicId?: string
}

export class ClientWire {
  readonly watch: WireWatch
  /** The clients of all processes, also of those that have ended. */
  readonly all: WireClient[] = []
  private readonly clients: (host: string) => Map<string | null, WireClient>
  private readonly topicNames = new Map<string, string>()

  constructor(watch: WireWatch) {
    this.watch = watch
    this.clients = watch.perProcess(() => new Map())
    watch.sent('ApiVersions', exchange => {
      const { clientSoftwareName: name, clientSoftwareVersion: version } = exchange.request
      if (name && name !== OWN_SOFTWARE) this.clientOf(exchange).software = `${name} ${version}`
    })
    // A client can only use the ids that a Metadata response has told it.
    watch.responded('Metadata', ({ response }) => {
      for (const { name, topicId } of response.topics) if (name) this.topicNames.set(topicId, name)
    })
    watch.sent('JoinGroup', exchange => this.rebalances(exchange, exchange.request.groupId))
    watch.delivered('SyncGroup', exchange => this.rebalances(exchange, exchange.request.groupId))
    watch.delivered('ConsumerGroupHeartbeat', exchange => {
      if (exchange.response.assignment !== null) this.rebalances(exchange, exchange.request.groupId)
    })
  }

  clientOf({ client: host, clientId }: Pick<Exchange, 'client' | 'clientId'>): WireClient {
    const own = this.clients(host)
    let client = own.get(clientId)
    if (client === undefined) {
      own.set(clientId, (client = { host, clientId, software: undefined, groups: new Set(), rebalances: 0 }))
      this.all.push(client)
    }
    return client
  }

  keyOf({ name, topic, topicId = '' }: NamedTopic, partition: number): string {
    return partitionName(name || topic || (this.topicNames.get(topicId) ?? topicId), partition)
  }

  private rebalances(exchange: Exchange, groupId: string): void {
    const client = this.clientOf(exchange)
    client.groups.add(groupId)
    client.rebalances++
  }
}
