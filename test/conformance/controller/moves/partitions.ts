/** Changes of replicated partitions: by their leaders, by elections and by reassignments. */
import { TIMEOUT_MS } from '../../moves/names.ts'
import { controllerMove, type ControllerTurn } from '../controller-memory.ts'
import { anyBroker, epochOf, sender, someBrokers, somePartitions, STRANGER, topicId, topicName } from './played.ts'

const partitionOf = ({ memory }: ControllerTurn, index: number) =>
  memory.image.topicByName(memory.name('a'))?.partitions.get(index)

/** What the leader of the partition might ask for. */
function isrChange(turn: ControllerTurn, partitionIndex: number) {
  const { dice, memory } = turn
  const { leader = -1, replicas = [], leaderEpoch = 0, partitionEpoch = 0 } = partitionOf(turn, partitionIndex) ?? {}
  const share = dice.pick(0, 0.5, 1, 1)
  const mayBeFenced = dice.withProbability(0.15)
  const followers = replicas.filter(id => id !== leader && (mayBeFenced || memory.image.isActive(id)))
  const valid = [leader, ...followers.filter(() => dice.withProbability(share))]
  const isr = [
    ...dice.usually<readonly number[]>(valid, valid.toReversed(), followers, [...valid, anyBroker(turn)], []),
  ]
  const nearly = (epoch: number): number => (dice.withProbability(0.93) ? epoch : epoch + dice.pick(-1, -1, 1))
  return {
    partitionIndex,
    leaderEpoch: nearly(leaderEpoch),
    partitionEpoch: nearly(partitionEpoch),
    newIsr: turn.version < 3 ? isr : [],
    newIsrWithEpochs: isr.map(brokerId => ({
      brokerId,
      brokerEpoch: dice.usually(nearly(epochOf(turn, brokerId)), -1),
    })),
    leaderRecoveryState: dice.usually(0, 1, 1, 1, 2),
  }
}

export const ALTER_PARTITION = controllerMove('AlterPartition', 10, turn => {
  const { dice } = turn
  const indexes = somePartitions(dice)
  const leader = partitionOf(turn, indexes[0] ?? 0)?.leader ?? -1
  const from = sender(turn, leader >= 0 && dice.withProbability(0.95) ? leader : anyBroker(turn))
  const topic = { topicId: topicId(turn), partitions: indexes.map(index => isrChange(turn, index)) }
  return { body: { ...from, topics: dice.withProbability(0.97) ? [topic] : [] } }
})

export const ELECT_LEADERS = controllerMove('ElectLeaders', 4, turn => {
  const { dice } = turn
  const topicPartitions = dice.withProbability(0.2)
    ? null
    : [{ topic: topicName(turn), partitions: [...somePartitions(dice)] }]
  return { body: { electionType: dice.pick(0, 1), topicPartitions, timeoutMs: TIMEOUT_MS } }
})

export const REASSIGN = controllerMove('AlterPartitionReassignments', 6, turn => {
  const { dice, version } = turn
  const partitions = somePartitions(dice).map(partitionIndex => {
    const { replicas = [], addingReplicas = [] } = partitionOf(turn, partitionIndex) ?? {}
    const original = replicas.filter(id => !addingReplicas.includes(id))
    const target = dice.usually(someBrokers(turn, dice.pick(1, 2, 2, 3, 3, 4)), original, original.toReversed(), [
      turn.memory.firstBrokerId + STRANGER,
    ])
    return { partitionIndex, replicas: dice.withProbability(addingReplicas.length > 0 ? 0.4 : 0.05) ? null : target }
  })
  const allowReplicationFactorChange = version === 0 || dice.withProbability(0.8)
  return {
    body: { timeoutMs: TIMEOUT_MS, allowReplicationFactorChange, topics: [{ name: topicName(turn), partitions }] },
  }
})

export const LIST_REASSIGNMENTS = controllerMove('ListPartitionReassignments', 1, turn => {
  const topics = turn.dice.withProbability(0.5) ? null : [{ name: topicName(turn), partitionIndexes: [0, 1, 7] }]
  return { body: { timeoutMs: TIMEOUT_MS, topics } }
})

/** These settings decide the ELR and elections. */
export const ALTER_TOPIC = controllerMove('IncrementalAlterConfigs', 1, turn => {
  const { dice } = turn
  const [name, value] = dice.pick(
    ['min.insync.replicas', dice.pick('1', '2', '3')],
    ['unclean.leader.election.enable', dice.pick('true', 'false')],
  )
  const configs = [{ name, value, configOperation: dice.usually(0, 1) }]
  return { body: { resources: [{ resourceType: 2, resourceName: topicName(turn), configs }] } }
})

export const ADD_PARTITION = controllerMove('CreatePartitions', 1, turn => {
  const brokerIds = someBrokers(turn, partitionOf(turn, 0)?.replicas.length ?? 1)
  return {
    body: { topics: [{ name: topicName(turn), count: 3, assignments: [{ brokerIds }] }], timeoutMs: TIMEOUT_MS },
  }
})

/** Shows on how many brokers the controller may place replicas. Which it takes is random. */
export const TRY_PLACEMENT = controllerMove('CreateTopics', 1, ({ dice, memory }) => {
  const topic = { name: memory.name('b'), numPartitions: 1, replicationFactor: dice.int(3, 4) }
  return { body: { topics: [topic], timeoutMs: TIMEOUT_MS, validateOnly: true } }
})
