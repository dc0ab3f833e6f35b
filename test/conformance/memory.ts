/** What the clients of one conversation have learned from one cluster: ids and epochs differ between the clusters. */
import { ZERO_UUID } from '../../src/kafka/protocol/uuid.ts'
import type { Address } from '../../src/kafka/wire/addresses.ts'

/** No topic has it. */
export const UNKNOWN_ID = 'dW5rbm93bi10b3BpYy1pZA'

export interface Producer {
  producerId: number
  producerEpoch: number
  /** The next sequence number, by `topic-partition`. */
  sequences: Map<string, number>
}

export interface Member {
  memberId: string
  /** The generation of a classic group, or the member's epoch. */
  epoch: number
  assignment: readonly { readonly topicId: string; readonly partitions: readonly number[] }[]
  /** Of its fetch session or share session. */
  sessionId: number
  sessionEpoch: number
  /** The offsets that its last ShareFetch acquired. */
  acquired: readonly [first: number, last: number] | undefined
}

export interface KnownBroker extends Address {
  readonly id: number
  readonly epoch: number
}

export const CLIENTS = [0, 1, 2] as const

export class Memory {
  /** Begins every name, so that conversations in one cluster do not meet. */
  readonly prefix: string
  /** All ids that topics have had, and all ids of producers, in the order in which clients learned them. */
  readonly ids: (string | number)[] = []
  readonly producers: Producer[] = CLIENTS.map(() => ({ producerId: -1, producerEpoch: -1, sequences: new Map() }))
  readonly members: Member[] = CLIENTS.map(() => ({
    memberId: '',
    epoch: 0,
    assignment: [],
    sessionId: 0,
    sessionEpoch: 0,
    acquired: undefined,
  }))
  /** Shared by the clients, so that they also meet each other's limits. */
  telemetry = { clientInstanceId: ZERO_UUID, subscriptionId: 0 }
  /** In ZooKeeper mode, for clients that imitate the controller or the leader of partition 0. */
  brokers: readonly KnownBroker[] = []
  readonly partition = { leaderEpoch: 0, partitionEpoch: 0 }
  private readonly topicIds = new Map<string, string>()

  constructor(prefix: string) {
    this.prefix = prefix
  }

  name(short: string): string {
    return this.prefix + short
  }

  /** The id that the topic had when it was last created. */
  topicId(name: string): string {
    return this.topicIds.get(name) ?? UNKNOWN_ID
  }

  learnTopic(name: string, id: string): void {
    this.topicIds.set(name, id)
    this.learnId(id)
  }

  learnId(id: string | number): void {
    if (!this.ids.includes(id)) this.ids.push(id)
  }
}
