/** The topics, partitions and groups that moves speak of, and the moves that create and fill the first topic. */
import type * as T from '../../../src/kafka/protocol/generated/types.ts'
import { type BatchInput, buildBatch } from '../../../src/kafka/protocol/records/record-batch.ts'
import { CONTROLLER, COORDINATOR } from '../cluster.ts'
import type { Dice } from '../dice.ts'
import { type Asking, move, type Turn } from '../move.ts'

/** `a` exists from the start, and `b` if a move creates it. */
export const TOPICS = ['a', 'b'] as const
export const TIMEOUT_MS = 10_000
/** Records have timestamps from here on. */
export const EPOCH_MS = 1_600_000_000_000

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
export const topicOf = ({ dice, memory }: Turn): string => memory.name(dice.usually('a', 'b'))
/** The coordinator leads partition 0, another broker partition 1. */
export const partitionOf = ({ dice }: Turn): number => dice.usually(0, 1, 1, 7, -1)
export const groupOf = ({ dice, memory }: Turn): string =>
  dice.usually(memory.name('g'), memory.name('h'), memory.name('h'), '')
/** For commits: Kafka would keep offsets for the group without a name, which all conversations share. */
export const namedGroupOf = (turn: Turn): string => groupOf(turn) || turn.memory.name('h')
export const coordinatorOf = ({ dice }: Turn): number => (dice.withProbability(0.96) ? COORDINATOR : 2)
/** All partitions begin in leader epoch 0. */
export const leaderEpochOf = ({ dice }: Turn): number => dice.pick(-1, -1, -1, 0, 0, 0, 1, 2)

/** Name and id of a topic, for requests that have one or the other by their version. */
export function namedTopic(turn: Turn): { name: string; topicId: string } {
  const name = topicOf(turn)
  return { name, topicId: turn.memory.topicId(name) }
}

export function batchOf(dice: Dice, given: Partial<BatchInput> = {}): Uint8Array {
  const records = Array.from({ length: dice.int(1, 3) }, () => ({
    timestamp: EPOCH_MS + dice.int(0, 9),
    key: dice.usually<Uint8Array | null>(bytes(dice.pick('k', 'l')), null),
    value: dice.usually<Uint8Array | null>(bytes('v'.repeat(dice.int(1, 30))), null),
  }))
  return buildBatch({ records, ...given })
}

/** Creates a topic with two partitions, each with one replica. */
export function creation(
  { memory }: Turn,
  short: string,
  configs: Readonly<Record<string, string>> = {},
): Asking<T.CreateTopicsRequest, T.CreateTopicsResponse> {
  const topic = {
    name: memory.name(short),
    numPartitions: -1,
    replicationFactor: -1,
    assignments: [COORDINATOR, 2].map((broker, partitionIndex) => ({ partitionIndex, brokerIds: [broker] })),
    configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
  }
  return {
    body: { topics: [topic], timeoutMs: TIMEOUT_MS },
    broker: CONTROLLER,
    learn: ({ topics: [created] }) => created!.errorCode === 0 && memory.learnTopic(created!.name, created!.topicId),
    settles: 'metadata',
  }
}

/** The version that tells the id. */
export const WITH_ID = [7, 7] as const
export const CREATE_FIRST = move('CreateTopics', 1, turn => creation(turn, 'a'), WITH_ID)
export const CREATE_ANY = move('CreateTopics', 1, turn => creation(turn, turn.dice.pick(...TOPICS)), WITH_ID)

export const DELETE_FIRST = move('DeleteTopics', 1, ({ memory }) => ({
  body: { topicNames: [memory.name('a')], topics: [{ name: memory.name('a') }], timeoutMs: TIMEOUT_MS },
  broker: CONTROLLER,
  settles: 'metadata',
}))

export const APPEND = move('Produce', 2, ({ dice, memory }) => {
  const name = memory.name('a')
  const topic = { name, topicId: memory.topicId(name), partitionData: [{ index: 0, records: batchOf(dice) }] }
  return { body: { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData: [topic] } }
})
