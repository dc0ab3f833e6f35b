/** The brokers that a conversation imitates, and their topic. */
import { PLAN } from '../../cluster.ts'
import type { Dice } from '../../dice.ts'
import { UNKNOWN_ID } from '../../memory.ts'
import type { Move } from '../../move.ts'
import { TIMEOUT_MS } from '../../moves/names.ts'
import { controllerMove, type ControllerTurn } from '../controller-memory.ts'
import { uuidOf } from '../relative.ts'

/** Added to the first id of the conversation. */
const NUMBERS = [11, 12, 13, 14]
/** No voter has this id, and no broker that a conversation begins with has this number. */
export const STRANGER = 9
export const { clusterId: CLUSTER_ID } = PLAN.cluster

export const FEATURES = Object.entries({
  'metadata.version': 30,
  'transaction.version': 2,
  'group.version': 1,
  'share.version': 1,
  'eligible.leader.replicas.version': 1,
}).map(([name, maxSupportedVersion]) => ({ name, minSupportedVersion: 0, maxSupportedVersion }))

/**
 * A broker with an even id has two. Like its id, they are not used again: Kafka still finds a deleted partition in its
 * directory if the ISR was empty, and fails the heartbeat that reports this directory as offline.
 */
export const directoriesOf = (brokerId: number): string[] =>
  ['a', 'b'].slice(0, 2 - Math.abs(brokerId % 2)).map(name => uuidOf(`dir-${brokerId}-${name}`))

export const played = ({ memory }: ControllerTurn): number[] => NUMBERS.map(number => memory.firstBrokerId + number)
export const anyBroker = (turn: ControllerTurn): number =>
  turn.dice.withProbability(0.97) ? turn.dice.pick(...played(turn)) : turn.memory.firstBrokerId + STRANGER

/** `count` different brokers, in any order. */
export function someBrokers(turn: ControllerTurn, count: number): number[] {
  const left = played(turn)
  return Array.from({ length: count }, () => left.splice(turn.dice.int(0, left.length - 1), 1)[0]!)
}

export const epochOf = ({ memory }: ControllerTurn, brokerId: number): number =>
  memory.image.brokers.get(brokerId)?.brokerEpoch ?? -1

/** The id and, usually, the current epoch of a broker. */
export function sender(turn: ControllerTurn, brokerId: number): { brokerId: number; brokerEpoch: number } {
  const epoch = epochOf(turn, brokerId)
  return { brokerId, brokerEpoch: turn.dice.usually(epoch, epoch, epoch - 1, epoch + 1, -1) }
}

export const topicName = ({ dice, memory }: ControllerTurn): string =>
  memory.name(dice.withProbability(0.97) ? 'a' : 'b')
export const topicId = ({ dice, memory }: ControllerTurn): string =>
  dice.withProbability(0.97) ? memory.topicId(memory.name('a')) : UNKNOWN_ID
/** No partition twice: both changes would start from the same state, and Kafka stops if they do not fit together. */
export const somePartitions = (dice: Dice): readonly number[] =>
  dice.usually<readonly number[]>([0], [1], [1], [0, 1], [0, 1], [0, 7], [])

export function registration({ memory }: ControllerTurn, brokerId: number) {
  return {
    brokerId,
    clusterId: CLUSTER_ID,
    incarnationId: uuidOf(`run-${brokerId}-${memory.now.offset - memory.origin.offset}`),
    listeners: [{ name: 'PLAINTEXT', ...memory.address, securityProtocol: 0 }],
    features: FEATURES,
    rack: null,
    logDirs: directoriesOf(brokerId),
  }
}

const register = (number: number): Move =>
  controllerMove(
    'BrokerRegistration',
    1,
    turn => ({ body: registration(turn, turn.memory.firstBrokerId + number) }),
    [2, 4],
  )

const unfence = (number: number): Move =>
  controllerMove('BrokerHeartbeat', 1, turn => {
    const brokerId = turn.memory.firstBrokerId + number
    return { body: { brokerId, brokerEpoch: epochOf(turn, brokerId), currentMetadataOffset: turn.memory.now.offset } }
  })

const createTopic = controllerMove('CreateTopics', 1, turn => {
  const { dice, memory } = turn
  const count = dice.pick(1, 2, 2, 3, 3, 3)
  const assignments = [0, 1].map(partitionIndex => ({ partitionIndex, brokerIds: someBrokers(turn, count) }))
  const configs = [
    { name: 'min.insync.replicas', value: dice.pick('1', '2', '2', '3') },
    { name: 'unclean.leader.election.enable', value: String(dice.withProbability(0.25)) },
  ]
  const topic = { name: memory.name('a'), numPartitions: -1, replicationFactor: -1, assignments, configs }
  return { body: { topics: [topic], timeoutMs: TIMEOUT_MS } }
})

/** All brokers register, the first `unfenced` of them are unfenced, and the topic gets two replicated partitions. */
export const startBrokers = (unfenced = NUMBERS.length): Move[] => [
  ...NUMBERS.map(register),
  ...NUMBERS.slice(0, unfenced).map(unfence),
  createTopic,
]
