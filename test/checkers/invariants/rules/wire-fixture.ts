/** Passes hand-made observations and messages to the monitors of rules. Each step takes a millisecond. */
import { CLIENT_RULES, type ClientKind } from '../../../../checkers/clients/client-rules.ts'
import type { Finding } from '../../../../checkers/contract.ts'
import { guaranteesFor } from '../../../../checkers/guarantees.ts'
import { Invariants } from '../../../../checkers/invariants/invariants.ts'
import { RULE_BOOKS } from '../../../../checkers/invariants/rules/rule-books.ts'
import type { Api } from '../../../../checkers/invariants/rules/watch.ts'
import { BROKER_PORT, CONTROLLER_PORT, DEFAULT_SERVER_CONFIG } from '../../../../src/config/cluster.ts'
import type { Exchange, Stage } from '../../../../src/simulator/api/exchange.ts'
import type { Observation, ObservationKind, ObservationOf } from '../../../../src/simulator/api/observation.ts'
import { apiDescription, ApiKey } from '../../../../src/kafka/protocol/api-keys.ts'
import { projectMessage } from '../../../../src/kafka/protocol/codec.ts'
import { STRICT } from '../../history-fixture.ts'

export const TOPIC_ID = 'b3JkZXJzb3JkZXJzb3JkZQ'
export const ORDERS = { topic: 'orders', topicId: TOPIC_ID, partition: 0 }

const SMALL = { partitions: 1, replicationFactor: 2, configs: { 'segment.bytes': '100' } }

/** `isBad`: whether the case breaks its rule, or only comes close. */
export type RuleCase = (wire: Wire, isBad: boolean) => unknown

export class Wire {
  /** The node that reports observations and serves requests, and the node that sends them. */
  server = 'node-1'
  client = 'node-2'
  connection = 1
  clientId: string | null = null
  isUnderWay = false
  /** The host whose slow fsync never ends. */
  slowHost: string | undefined = undefined
  private time = 0
  readonly invariants: Invariants

  /** With `clients`, only the rules for such clients run. */
  constructor(clients?: ClientKind) {
    this.invariants = new Invariants(
      {
        clients,
        guarantees: guaranteesFor(STRICT),
        uncleanElections: () => false,
        servers: [1, 2, 3].map(nodeId => ({ nodeId, host: `node-${nodeId}` })),
        setting: {
          server: { ...DEFAULT_SERVER_CONFIG, rackAwareReplicaSelector: true, logDirs: 2 },
          voters: 3,
          maxStepUs: 1_000,
          buggify: [],
          topics: [
            { ...SMALL, name: 'orders', configs: { ...SMALL.configs, 'retention.bytes': '100' } },
            { ...SMALL, name: 'table', configs: { ...SMALL.configs, 'cleanup.policy': 'compact' } },
          ],
          rackOf: brokerId => (brokerId < 3 ? 'a' : 'b'),
          retryBackoffMs: () => 100,
          stray: 'stray',
          hasSteadyClock: () => true,
          slowSyncsEndAt: host => (host === this.slowHost ? Infinity : -1),
          isUnderWay: () => this.isUnderWay,
          choices: () => [],
        },
      },
      clients === undefined ? RULE_BOOKS.map(({ name }) => name) : [CLIENT_RULES.name],
    )
  }

  get findings(): Finding[] {
    return this.invariants.results().flatMap(({ findings }) => findings)
  }

  wait(ms: number): this {
    this.time += ms * 1_000
    return this
  }

  /** A case gives only the fields that its rule reads. */
  see<K extends ObservationKind>(kind: K, fields: Partial<ObservationOf<K>> = {}, node = this.server): this {
    this.invariants.observe({ kind, ...fields } as Observation, node, 0, this.wait(1).time)
    return this
  }

  /** Ends the trial. */
  settle(): void {
    this.invariants.checkSettled(() => true, this.wait(1).time)
  }

  seeAtOnce(...events: readonly Partial<Observation>[]): this {
    for (const event of events) this.invariants.observe(event as Observation, this.server, 0, this.time)
    return this
  }

  /** Sends a request and lets it arrive. The result responds, and delivers the response. */
  ask(api: Api, draft: object): (response: object) => this {
    const apiKey = ApiKey[api === 'QuorumFetch' ? 'Fetch' : api]
    const { request, response, max } = apiDescription(apiKey)
    const exchange: Exchange = {
      apiKey,
      apiVersion: max,
      clientId: this.clientId,
      correlationId: 0,
      connection: this.connection,
      client: this.client,
      server: this.server,
      port: api === 'QuorumFetch' ? CONTROLLER_PORT : BROKER_PORT,
      request: projectMessage<object>(request, max, draft),
      sentAt: this.time + 1_000,
      response: undefined,
      arrivedAt: this.time + 2_000,
      readAt: this.time + 3_000,
      deliveredAt: -1,
    }
    this.reach('sent', exchange).reach('arrived', exchange).reach('read', exchange)
    return body => {
      exchange.response = projectMessage<object>(response, max, body)
      exchange.deliveredAt = this.time + 3_000
      return this.reach('completed', exchange).reach('responded', exchange).reach('delivered', exchange)
    }
  }

  exchange(api: Api, request: object, response: object = {}): this {
    return this.ask(api, request)(response)
  }

  lead(fields: Partial<ObservationOf<'became-leader'>> = {}): this {
    const state = { leaderEpoch: 3, partitionEpoch: 3, logEndOffset: 5, highWatermark: 5, isr: [1] }
    return this.see('became-leader', { ...ORDERS, ...state, ...fields })
  }

  append(offset: number, replica = ORDERS, asLeader = true, isTransactional = false): this {
    const offsets = { baseOffset: offset, lastOffset: offset }
    const batch = { ...offsets, leaderEpoch: 3, crc: 1, producerId: -1, sizeInBytes: 100, isTransactional }
    return this.see('log-append', { ...replica, asLeader, batch: batch as ObservationOf<'log-append'>['batch'] })
  }

  commit(offset: number, replica = ORDERS, maximalIsr = [1]): this {
    return this.see('high-watermark', { ...replica, leaderEpoch: 3, offset, previous: 0, asLeader: true, maximalIsr })
  }

  role(role: ObservationOf<'raft-role'>['role'], epoch: number, node = this.server, votedFor = -1): this {
    return this.see('raft-role', { role, epoch, leaderId: 1, votedFor, isVoter: true }, node)
  }

  private reach(stage: Stage, exchange: Exchange): this {
    this.invariants.wiretap?.hear(stage, exchange, this.wait(1).time)
    return this
  }
}

/** A Fetch of `orders-0`, by a follower or by a consumer (-1). */
export const fetchOf = (replicaId: number, partition: object = {}): object => ({
  replicaState: { replicaId, replicaEpoch: replicaId },
  topics: [{ topicId: TOPIC_ID, partitions: [{ partition: 0, currentLeaderEpoch: 3, ...partition }] }],
})
export const fetched = (partition: object = {}): object => ({
  responses: [{ topicId: TOPIC_ID, partitions: [{ partitionIndex: 0, ...partition }] }],
})
export const produceOf = (records: Uint8Array): object => ({
  acks: -1,
  transactionalId: null,
  topicData: [{ topicId: TOPIC_ID, partitionData: [{ index: 0, records }] }],
})
export const produced = (partition: object = {}): object => ({
  responses: [{ topicId: TOPIC_ID, partitionResponses: [{ index: 0, ...partition }] }],
})
