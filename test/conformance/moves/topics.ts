/** Creating, describing, changing and deleting topics. */
import type * as T from '../../../src/kafka/protocol/generated/types.ts'
import { ZERO_UUID } from '../../../src/kafka/protocol/uuid.ts'
import type { Dice } from '../dice.ts'
import { type Move, move, type Theme, type Turn } from '../move.ts'
import { CREATE_ANY, CREATE_FIRST, namedTopic, partitionOf, TIMEOUT_MS, topicOf } from './names.ts'

const anyBroker = ({ dice }: Turn): number => dice.int(1, 3)
const anyTopic = ({ dice, memory }: Turn): string =>
  dice.usually(memory.name(dice.pick('a', 'b')), memory.name('no good'), '', '.', memory.name('x'.repeat(250)))
const replicasOf = (dice: Dice): number[] => [
  ...dice.usually<readonly number[]>([dice.int(1, 3)], [], [1, 1], [9], [-1]),
]

export const CONFIGS: readonly (readonly [string, string | null])[] = [
  ['retention.ms', '86400000'],
  ['retention.ms', 'long'],
  ['retention.ms', null],
  ['segment.bytes', '2000000'],
  ['segment.bytes', '5'],
  ['cleanup.policy', 'compact'],
  ['cleanup.policy', 'compact,delete'],
  ['cleanup.policy', 'shred'],
  ['min.insync.replicas', '2'],
  ['min.insync.replicas', '0'],
  ['unclean.leader.election.enable', 'TRUE'],
  ['min.cleanable.dirty.ratio', '1.5'],
  ['max.compaction.lag.ms', '1'],
  ['no.such.setting', '1'],
]

/** Where the controller places replicas is random, so only trials without effect leave that to it. */
const createTopics = move('CreateTopics', 5, turn => {
  const { dice, memory } = turn
  const validateOnly = dice.withProbability(0.4)
  // Version 0 has no `validateOnly`, so there only a refused request is without effect.
  const factors = turn.version === 0 ? [4, 0] : [-1, 1, 3, 4, 0]
  const topics = dice.some(() => {
    const isAssigned = !validateOnly || dice.withProbability(0.3)
    const assignments = [0, dice.usually(1, 0, 2)].map(partitionIndex => ({
      partitionIndex,
      brokerIds: replicasOf(dice),
    }))
    return {
      name: anyTopic(turn),
      numPartitions: isAssigned ? dice.usually(-1, 2) : dice.pick(-1, 1, 3, 0, -2),
      replicationFactor: isAssigned ? dice.usually(-1, 1) : dice.pick(...factors),
      assignments: isAssigned ? assignments : [],
      configs: (dice.withProbability(0.4) ? [dice.pick(...CONFIGS)] : []).map(([name, value]) => ({ name, value })),
    }
  })
  const learn = (response: T.CreateTopicsResponse): void => {
    for (const { name, topicId } of response.topics.toSorted((a, b) => (a.name < b.name ? -1 : 1)))
      if (topicId !== ZERO_UUID && !validateOnly) memory.learnTopic(name, topicId)
  }
  return { body: { topics, timeoutMs: TIMEOUT_MS, validateOnly }, broker: anyBroker(turn), learn, settles: 'metadata' }
})

const deleteTopics = move('DeleteTopics', 2, turn => {
  const { dice } = turn
  const named = dice.some(() => namedTopic(turn))
  const topics = named.map(({ name, topicId }) =>
    dice.usually<object>(dice.pick({ name }, { topicId }), { name, topicId }, {}),
  )
  const body = { topics, topicNames: named.map(({ name }) => name), timeoutMs: TIMEOUT_MS }
  return { body, broker: anyBroker(turn), settles: 'metadata' }
})

const metadata = move(
  'Metadata',
  3,
  turn => {
    const { dice, version } = turn
    const byId = version >= 10 && dice.withProbability(0.3)
    const topics = [0, 1]
      .slice(dice.int(0, 1))
      .map(() => (byId ? { ...namedTopic(turn), name: null } : { name: anyTopic(turn) }))
    const operations = {
      includeClusterAuthorizedOperations: dice.withProbability(0.3),
      includeTopicAuthorizedOperations: dice.withProbability(0.3),
    }
    return { body: { topics, allowAutoTopicCreation: false, ...operations }, broker: anyBroker(turn) }
  },
  [4, 13],
)

/** These versions would create a topic that they name, on a broker of the controller's choice. */
const oldMetadata = move(
  'Metadata',
  1,
  turn => ({
    body: { topics: turn.dice.withProbability(0.7) ? [{ name: '.' }] : turn.version === 0 ? [] : null },
    broker: anyBroker(turn),
  }),
  [0, 3],
)

const MOVES: readonly Move[] = [
  createTopics,
  CREATE_ANY,
  deleteTopics,
  metadata,
  oldMetadata,
  move('CreatePartitions', 3, turn => {
    const { dice } = turn
    const validateOnly = dice.withProbability(0.3)
    const topics = dice.some(() => ({
      name: topicOf(turn),
      count: dice.usually(3, 4, 2, 0),
      assignments:
        validateOnly && dice.withProbability(0.5) ? null : [{ brokerIds: dice.usually(replicasOf(dice), [1, 2]) }],
    }))
    return { body: { topics, timeoutMs: TIMEOUT_MS, validateOnly }, broker: anyBroker(turn), settles: 'metadata' }
  }),
  move('DescribeTopicPartitions', 2, turn => {
    const { dice } = turn
    const topics = [{ name: topicOf(turn) }, ...dice.some(() => ({ name: anyTopic(turn) }))]
    const cursor = dice.withProbability(0.3) ? { topicName: topicOf(turn), partitionIndex: partitionOf(turn) } : null
    return {
      body: { topics, responsePartitionLimit: dice.pick(2_000, 2_000, 1, 2, 0), cursor },
      broker: anyBroker(turn),
    }
  }),
  move('ElectLeaders', 2, turn => {
    const topicPartitions = [{ topic: topicOf(turn), partitions: turn.dice.some(() => partitionOf(turn)) }]
    const body = { electionType: turn.dice.usually(turn.dice.pick(0, 1), 5), topicPartitions, timeoutMs: TIMEOUT_MS }
    return { body, broker: anyBroker(turn), settles: 'metadata' }
  }),
  // A move to another broker ends at a moment that differs between the clusters, so these ask for none.
  move('AlterPartitionReassignments', 2, turn => {
    const { dice } = turn
    const isWidened = turn.version >= 1 && dice.withProbability(0.3)
    const replicas = isWidened ? [1, 2, 3] : dice.pick(null, null, [], [1, 1], [9], [-1])
    const topics = [{ name: topicOf(turn), partitions: [{ partitionIndex: partitionOf(turn), replicas }] }]
    const body = { timeoutMs: TIMEOUT_MS, allowReplicationFactorChange: !isWidened, topics }
    return { body, broker: anyBroker(turn), settles: 'metadata' }
  }),
  move('ListPartitionReassignments', 1, turn => {
    const topics = turn.dice.withProbability(0.3)
      ? null
      : [{ name: topicOf(turn), partitionIndexes: [partitionOf(turn)] }]
    return { body: { timeoutMs: TIMEOUT_MS, topics }, broker: anyBroker(turn) }
  }),
  move('DescribeLogDirs', 1, turn => ({
    body: { topics: turn.dice.some(() => ({ topic: topicOf(turn), partitions: [partitionOf(turn)] })) },
  })),
  move('AlterReplicaLogDirs', 1, turn => ({
    body: { dirs: [{ path: '/no/such/folder', topics: [{ name: topicOf(turn), partitions: [partitionOf(turn)] }] }] },
  })),
]

export const TOPIC_ADMINISTRATION: Theme = {
  name: 'topics',
  opening: [CREATE_FIRST],
  moves: MOVES,
  survivesRestart: false,
}
