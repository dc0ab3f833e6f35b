/**
 * The client imitates the controller: it sends LeaderAndIsr, StopReplica and UpdateMetadata about its own topics to
 * broker 1, and looks at their effect. A later controller epoch would depose the controller for all conversations.
 */
import { CONTROLLER } from '../cluster.ts'
import { UNKNOWN_ID } from '../memory.ts'
import { type Move, move, type Theme, type Turn } from '../move.ts'
import { FETCH, LIST_OFFSETS } from '../moves/log.ts'
import { APPEND, batchOf, CREATE_FIRST, namedTopic, TIMEOUT_MS, topicOf } from '../moves/names.ts'
import { LATER_BROKER_EPOCH, learnBrokers } from './known-brokers.ts'

const CONTROLLER_EPOCH = 1
const NO_LEADER = -1
const BEING_DELETED = -2

const senderOf = ({ dice }: Turn) => ({
  controllerId: CONTROLLER,
  controllerEpoch: dice.usually(CONTROLLER_EPOCH, 0),
  brokerEpoch: dice.usually(dice.pick(-1, LATER_BROKER_EPOCH), 0),
})

const indexOf = ({ dice }: Turn): number => dice.usually(0, 1, 2)

function stateOf(turn: Turn) {
  const { dice } = turn
  const replicas = [...dice.usually<readonly number[]>(dice.pick([1], [1, 2]), [2], [1, 9])]
  const leader = dice.usually(dice.pick(replicas[0]!, ...replicas), NO_LEADER)
  return {
    partitionIndex: indexOf(turn),
    controllerEpoch: CONTROLLER_EPOCH,
    leader,
    leaderEpoch: dice.int(0, 4),
    isr: dice.withProbability(0.5) || leader === NO_LEADER ? replicas : [leader],
    replicas,
  }
}

const leaderAndIsr = move('LeaderAndIsr', 6, turn => {
  const { dice, memory } = turn
  const state = stateOf(turn)
  const partitionEpoch = dice.usually(state.leaderEpoch, 0)
  const topicName = memory.name('a')
  const topicId = state.partitionIndex === 0 ? dice.usually(memory.topicId(topicName), UNKNOWN_ID) : undefined
  const partitionStates = [{ ...state, partitionEpoch, isNew: dice.withProbability(0.2) }]
  const topicStates = [{ topicName, topicId: topicId ?? memory.topicId(topicName), partitionStates }]
  return { body: { ...senderOf(turn), topicStates, liveLeaders: [] } }
})

const stopReplica = move('StopReplica', 3, turn => {
  const { dice } = turn
  const state = {
    partitionIndex: indexOf(turn),
    leaderEpoch: dice.pick(0, 1, 2, 4, -1, BEING_DELETED),
    deletePartition: dice.withProbability(0.4),
  }
  return { body: { ...senderOf(turn), topicStates: [{ topicName: topicOf(turn), partitionStates: [state] }] } }
})

const updateMetadata = move('UpdateMetadata', 3, turn => {
  const { dice, memory } = turn
  const state = stateOf(turn)
  const leader = dice.usually(state.leader, BEING_DELETED)
  const offlineReplicas = state.replicas.filter(() => dice.withProbability(0.2))
  const topicName = memory.name('a')
  const partitionStates = [{ ...state, leader, zkVersion: 0, offlineReplicas }]
  // The request replaces the brokers in the cache, which all conversations share.
  const liveBrokers = memory.brokers.map(({ id, host, port }) => ({
    id,
    endpoints: [{ host, port, listener: 'PLAINTEXT', securityProtocol: 0 }],
    rack: null,
  }))
  const topicStates = [{ topicName, topicId: memory.topicId(topicName), partitionStates }]
  return { body: { ...senderOf(turn), topicStates, liveBrokers } }
})

const MOVES: readonly Move[] = [
  leaderAndIsr,
  stopReplica,
  updateMetadata,
  move(
    'Metadata',
    3,
    turn => ({ body: { topics: [{ name: topicOf(turn) }], allowAutoTopicCreation: false } }),
    [4, 12],
  ),
  // With acks=all it would wait for followers that do not exist.
  move('Produce', 4, turn => {
    const topic = { ...namedTopic(turn), partitionData: [{ index: indexOf(turn), records: batchOf(turn.dice) }] }
    return { body: { transactionalId: null, acks: 1, timeoutMs: TIMEOUT_MS, topicData: [topic] } }
  }),
  { ...FETCH, weight: 2 },
  { ...LIST_OFFSETS, weight: 2 },
  move('OffsetForLeaderEpoch', 2, turn => {
    const { dice } = turn
    const asked = { partition: indexOf(turn), currentLeaderEpoch: dice.int(-1, 4), leaderEpoch: dice.int(0, 4) }
    return { body: { replicaId: -1, topics: [{ topic: topicOf(turn), partitions: [asked] }] } }
  }),
]

export const CONTROL_REQUESTS: Theme = {
  name: 'control-requests',
  prepare: learnBrokers,
  opening: [CREATE_FIRST, APPEND],
  moves: MOVES,
  survivesRestart: false,
}
