/**
 * Raft, as another voter or an observer speaks it. Some requests make Kafka halt, and are not drawn: a second leader of
 * the current epoch, a later epoch led by the receiver or by a node without an address, FetchSnapshot for nothing,
 * and a valid UpdateRaftVoter for the leader itself.
 */
import { METADATA_TOPIC_ID, ZERO_UUID } from '../../../../src/kafka/protocol/uuid.ts'
import { TOPIC_NAME } from '../../../../src/kafka/raft/quorum.ts'
import { CONTROLLER } from '../../cluster.ts'
import type { Dice } from '../../dice.ts'
import { UNKNOWN_ID } from '../../memory.ts'
import type { Theme } from '../../move.ts'
import { controllerMove, type ControllerTurn } from '../controller-memory.ts'
import { uuidOf } from '../relative.ts'
import { enveloped } from './envelopes.ts'
import { CLUSTER_ID, registration, STRANGER } from './played.ts'

const DIRECTORY = uuidOf('dir-of-stranger')

const clusterIdOf = (dice: Dice): string | null => dice.usually<string | null>(CLUSTER_ID, null, 'other')
const epochOf = ({ dice, memory: { now } }: ControllerTurn): number =>
  dice.usually(now.epoch, now.epoch - 1, now.epoch + 1, -1)
const endpointsOf = ({ memory }: ControllerTurn) => [{ name: 'CONTROLLER', ...memory.address }]
const voterOf = (dice: Dice) => ({
  voterId: dice.usually(CONTROLLER, -1, STRANGER),
  voterDirectoryId: dice.usually(ZERO_UUID, DIRECTORY),
})

/** Usually partition 0 of the metadata log, with the fields of all requests. Each request encodes only its own. */
function topicsWith<Fields extends object>(dice: Dice, fields: Fields) {
  const topic = (name: string, ...indexes: number[]) => ({
    name,
    topic: name,
    topicName: name,
    topicId: name === TOPIC_NAME ? METADATA_TOPIC_ID : UNKNOWN_ID,
    partitions: indexes.map(index => ({ partition: index, partitionIndex: index, ...fields })),
  })
  const usual = topic(TOPIC_NAME, 0)
  return dice.usually(
    [usual],
    [topic('other', 0)],
    [topic(TOPIC_NAME, 1)],
    [topic(TOPIC_NAME, 1, 0)],
    [topic('other', 0), usual],
    [topic('other', 0, 1), usual],
  )
}

const orNone = <Topic>(dice: Dice, topics: readonly Topic[]): readonly Topic[] =>
  dice.withProbability(0.98) ? topics : []

/** A candidate with an empty log deposes the controller, which is then elected again and has lost its soft state. */
export const FAIL_OVER = controllerMove(
  'Vote',
  1,
  ({ memory }) => {
    const partitions = [{ replicaEpoch: memory.now.epoch + 1, replicaId: STRANGER }]
    return { body: { topics: [{ topicName: TOPIC_NAME, partitions }] } }
  },
  [0, 2],
)

const vote = controllerMove('Vote', 5, ({ dice, memory: { now }, version }) => {
  const { voterId, voterDirectoryId } = voterOf(dice)
  const topics = topicsWith(dice, {
    replicaEpoch: now.epoch + dice.pick(-1, 0, 0, 1, 1, 2),
    replicaId: dice.usually(STRANGER, -1),
    replicaDirectoryId: DIRECTORY,
    voterDirectoryId,
    lastOffsetEpoch: dice.usually(now.epoch - dice.pick(0, 0, 1, 2), now.epoch + 1, -1),
    lastOffset: dice.usually(now.offset + dice.int(-1, 1), -1),
    preVote: version >= 2 && dice.withProbability(0.5),
  })
  return { body: { clusterId: clusterIdOf(dice), voterId, topics: orNone(dice, topics) } }
})

/** Only version 1 has the address of a new leader. */
function leaderOf({ dice, memory: { now }, version }: ControllerTurn) {
  const leaders = [
    { leaderId: CONTROLLER, leaderEpoch: now.epoch },
    { leaderId: dice.pick(CONTROLLER, STRANGER, -1), leaderEpoch: now.epoch - 1 },
    { leaderId: -1, leaderEpoch: now.epoch + dice.int(0, 1) },
  ]
  return version >= 1 && dice.withProbability(0.3)
    ? { leaderId: STRANGER, leaderEpoch: now.epoch + 1 }
    : dice.pick(...leaders)
}

const beginEpoch = controllerMove('BeginQuorumEpoch', 3, turn => {
  const { dice } = turn
  const { voterId, voterDirectoryId } = voterOf(dice)
  const topics = orNone(dice, topicsWith(dice, { ...leaderOf(turn), voterDirectoryId }))
  return { body: { clusterId: clusterIdOf(dice), voterId, topics, leaderEndpoints: endpointsOf(turn) } }
})

const endEpoch = controllerMove('EndQuorumEpoch', 3, turn => {
  const { dice } = turn
  // A later place in the list would only delay the election.
  const preferredSuccessors = dice.pick([CONTROLLER], [CONTROLLER, STRANGER], [])
  const preferredCandidates = preferredSuccessors.map(candidateId => ({ candidateId }))
  const topics = orNone(dice, topicsWith(dice, { ...leaderOf(turn), preferredSuccessors, preferredCandidates }))
  return { body: { clusterId: clusterIdOf(dice), topics, leaderEndpoints: endpointsOf(turn) } }
})

const fetchLog = controllerMove('Fetch', 6, turn => {
  const { dice, memory, version } = turn
  const { now, origin } = memory
  const replicaId = dice.usually(STRANGER, -1, CONTROLLER)
  const topics = topicsWith(dice, {
    currentLeaderEpoch: epochOf(turn),
    fetchOffset: dice.usually(dice.pick(now.offset, dice.int(origin.offset, now.offset)), now.offset + 1, 0, -1),
    lastFetchedEpoch: dice.usually(dice.pick(now.epoch, dice.int(origin.epoch, now.epoch)), now.epoch + 1, 0, -1),
    replicaDirectoryId: dice.usually(DIRECTORY, ZERO_UUID),
    highWatermark: dice.pick(now.offset, -1),
  })
  const body = {
    clusterId: clusterIdOf(dice),
    ...(version < 15 ? { replicaId } : { replicaState: { replicaId } }),
    maxWaitMs: dice.usually(0, 5, 5, -1),
    maxBytes: dice.usually(1_048_576, 1, 0),
    topics: orNone(dice, topics),
  }
  return { body }
})

/** A fetch from offset 0 tells the latest snapshot. */
const findSnapshot = controllerMove(
  'Fetch',
  1,
  ({ memory }) => {
    const partitions = [{ currentLeaderEpoch: memory.now.epoch, lastFetchedEpoch: 0 }]
    return {
      body: { topics: [{ topicId: METADATA_TOPIC_ID, partitions }] },
      learn: ({ responses }) => (memory.snapshotId = responses[0]!.partitions[0]!.snapshotId),
    }
  },
  [13, 18],
)

const fetchSnapshot = controllerMove('FetchSnapshot', 3, turn => {
  const { dice, memory } = turn
  const topics = topicsWith(dice, {
    currentLeaderEpoch: epochOf(turn),
    snapshotId: dice.usually(memory.snapshotId, { endOffset: 0, epoch: 0 }, { endOffset: 1, epoch: 7 }),
    position: dice.usually(dice.pick(0, 100), 2 ** 30, -1),
    replicaDirectoryId: DIRECTORY,
  })
  return { body: { clusterId: clusterIdOf(dice), replicaId: STRANGER, maxBytes: dice.pick(0, 1, 50), topics } }
})

const updateVoter = controllerMove('UpdateRaftVoter', 3, turn => {
  const { dice, memory } = turn
  const [minSupportedVersion, maxSupportedVersion] = dice.usually([0, 1], [0, 0], [1, 1], [1, 0], [-1, 1])
  const body = {
    clusterId: clusterIdOf(dice),
    currentLeaderEpoch: epochOf(turn),
    voterId: dice.usually(minSupportedVersion === 0 ? STRANGER : CONTROLLER, -1),
    voterDirectoryId: dice.usually(DIRECTORY, ZERO_UUID),
    listeners: dice.usually(endpointsOf(turn), [], [{ name: 'OTHER', ...memory.address }]),
    kRaftVersionFeature: { minSupportedVersion, maxSupportedVersion },
  }
  return { body }
})

const describeQuorum = controllerMove('DescribeQuorum', 2, ({ dice }) => ({
  body: { topics: topicsWith(dice, {}) },
}))

/** Puts a record into the log. */
const write = controllerMove('BrokerRegistration', 2, turn => ({ body: registration(turn, STRANGER) }), [2, 4])

export const QUORUM: Theme = {
  name: 'quorum',
  // The leader of a new epoch knows no observers of earlier conversations.
  opening: [FAIL_OVER, findSnapshot],
  moves: [
    vote,
    beginEpoch,
    endEpoch,
    fetchLog,
    fetchSnapshot,
    updateVoter,
    describeQuorum,
    write,
    enveloped(1, [describeQuorum, vote]),
  ],
  survivesRestart: true,
  isForController: true,
}
