/**
 * A replicated topic and the controller: reassignments, elections, and the requests of brokers, which the client
 * imitates. A leader does not learn of an ISR change that it has not asked for, so the ISR stays as the client sets it
 * until the leader epoch rises.
 */
import type * as T from '../../../src/kafka/protocol/generated/types.ts'
import { CONTROLLER } from '../cluster.ts'
import { UNKNOWN_ID } from '../memory.ts'
import { type Move, move, type Theme, type Turn } from '../move.ts'
import { creation, partitionOf, TIMEOUT_MS, topicOf, WITH_ID } from '../moves/names.ts'
import { learnBrokers } from './known-brokers.ts'

/** The brokers that never restart, so that their epochs are known. */
const STEADY = [2, 3]

const epochOf = ({ memory }: Turn, broker: number): number => memory.brokers.find(({ id }) => id === broker)?.epoch ?? 5

const createReplicated = move(
  'CreateTopics',
  1,
  turn => {
    const asking = creation(turn, 'a')
    const assignments = [STEADY, STEADY.toReversed()].map((brokerIds, partitionIndex) => ({
      partitionIndex,
      brokerIds,
    }))
    const topics = [{ ...asking.body.topics![0], assignments }]
    return { ...asking, body: { ...asking.body, topics }, settles: 'replicas' }
  },
  WITH_ID,
)

const metadata = move(
  'Metadata',
  4,
  ({ dice, memory }) => ({
    body: { topics: [{ name: memory.name('a') }], allowAutoTopicCreation: false },
    broker: dice.int(1, 3),
    learn: ({ topics }) => {
      const first = topics[0]?.partitions.find(({ partitionIndex }) => partitionIndex === 0)
      if (first !== undefined) memory.partition.leaderEpoch = first.leaderEpoch
    },
  }),
  [7, 12],
)

const alterPartition = move('AlterPartition', 7, turn => {
  const { dice, memory } = turn
  const own = memory.partition
  const brokerId = dice.usually(2, 3, 9)
  const newIsr = [...dice.usually<readonly number[]>(dice.pick([brokerId], STEADY, [3, 2]), [2, 9], [2, 3, 1])]
  const partition = {
    partitionIndex: dice.usually(0, 1, 7),
    leaderEpoch: own.leaderEpoch + dice.usually(0, -1, 1),
    partitionEpoch: own.partitionEpoch + dice.usually(0, -1, 1, 2),
    newIsr,
    newIsrWithEpochs: newIsr.map(id => ({ brokerId: id, brokerEpoch: dice.pick(-1, 0) })),
    leaderRecoveryState: dice.usually(0, 1),
  }
  const topics = [{ topicId: dice.usually(memory.topicId(memory.name('a')), UNKNOWN_ID), partitions: [partition] }]
  const learn = (response: T.AlterPartitionResponse): void => {
    const result = response.topics[0]?.partitions[0]
    if (result?.errorCode === 0 && result.partitionIndex === 0) own.partitionEpoch = result.partitionEpoch
  }
  const brokerEpoch = epochOf(turn, brokerId) + dice.usually(0, -1, 1)
  return { body: { brokerId, brokerEpoch, topics }, learn, settles: 'metadata' }
})

/** A request that the controller accepts would shut a broker down, or use ids up, for all conversations. */
function outdatedBroker(turn: Turn): { brokerId: number; brokerEpoch: number } {
  const brokerId = turn.dice.pick(...STEADY, 9)
  return { brokerId, brokerEpoch: brokerId === 9 ? turn.dice.pick(-1, 5) : epochOf(turn, brokerId) - 1 }
}

const MOVES: readonly Move[] = [
  metadata,
  alterPartition,
  move('AlterPartitionReassignments', 4, turn => {
    const replicas = turn.dice.usually<readonly number[] | null>(
      turn.dice.pick([3, 2], [2, 3], [2], [3], [3, 1], [2, 3, 1]),
      null,
      [2, 9],
    )
    const partitions = [{ partitionIndex: partitionOf(turn), replicas: replicas && [...replicas] }]
    return { body: { timeoutMs: TIMEOUT_MS, topics: [{ name: topicOf(turn), partitions }] }, settles: 'replicas' }
  }),
  move('ListPartitionReassignments', 1, turn => ({
    body: { timeoutMs: TIMEOUT_MS, topics: [{ name: topicOf(turn), partitionIndexes: [0, 1] }] },
  })),
  move('ElectLeaders', 3, turn => {
    const topicPartitions = [{ topic: topicOf(turn), partitions: turn.dice.some(() => partitionOf(turn)) }]
    const body = { electionType: turn.dice.pick(0, 0, 1), topicPartitions, timeoutMs: TIMEOUT_MS }
    return { body, broker: CONTROLLER, settles: 'replicas' }
  }),
  move('ControlledShutdown', 1, turn => ({ body: outdatedBroker(turn) }), [2, 3]),
  move('AllocateProducerIds', 1, turn => ({ body: outdatedBroker(turn) })),
]

export const REPLICAS: Theme = {
  name: 'replicas',
  prepare: learnBrokers,
  opening: [createReplicated],
  moves: MOVES,
  ending: [metadata],
  survivesRestart: false,
}
