/** The lifecycle of brokers, as the controller sees it: registration, heartbeats, log directories and producer ids. */
import { DirectoryId } from '../../../../src/kafka/protocol/directory-id.ts'
import type * as T from '../../../../src/kafka/protocol/generated/types.ts'
import type { Move, Theme } from '../../move.ts'
import { controllerMove, type ControllerTurn, weighted } from '../controller-memory.ts'
import { LONE_CONTROLLER } from '../lone-controller.ts'
import { uuidOf } from '../relative.ts'
import { enveloped } from './envelopes.ts'
import * as partitions from './partitions.ts'
import {
  anyBroker,
  directoriesOf,
  epochOf,
  FEATURES,
  played,
  registration,
  sender,
  somePartitions,
  startBrokers,
  STRANGER,
  topicId,
} from './played.ts'
import { FAIL_OVER } from './quorum.ts'

const unknownDirectory = ({ memory }: ControllerTurn): string => uuidOf(`dir-${memory.firstBrokerId}`)
const feature = (name: string, min: number, max: number) => ({
  name,
  minSupportedVersion: min,
  maxSupportedVersion: max,
})

/** Fields that make a registration unusual or invalid. */
function oddRegistration(turn: ControllerTurn, brokerId: number): Partial<T.BrokerRegistrationRequest> {
  const { dice, memory } = turn
  const [directory] = directoriesOf(brokerId) as [string]
  const without = (name: string) => FEATURES.filter(one => one.name !== name)
  return dice.pick<Partial<T.BrokerRegistrationRequest>>(
    { clusterId: 'other' },
    { isMigratingZkBroker: true },
    { rack: 'rack' },
    { listeners: dice.pick([], [{ name: 'PLAINTEXT', ...memory.address, securityProtocol: 99 }]) },
    {
      logDirs: dice.pick([], [directory, directory], directoriesOf(dice.pick(...played(turn))), [
        unknownDirectory(turn),
      ]),
    },
    { logDirs: [dice.pick(...Object.values(DirectoryId), 'AAAAAAAAAAAAAAAAAAAAYw')] },
    { features: without(dice.pick('metadata.version', 'group.version')) },
    { features: [...without('metadata.version'), feature('metadata.version', 7, dice.pick(29, 31))] },
    { features: [...FEATURES, feature(dice.pick('kraft.version', 'no.such.feature'), dice.int(0, 1), 1)] },
  )
}

/** Only a broker without a session may register anew: one that was fenced when the controller became active. */
const register = controllerMove('BrokerRegistration', 5, turn => {
  const { dice, memory } = turn
  const fenced = played(turn).filter(id => memory.image.brokers.get(id)?.fenced !== false)
  const brokerId = fenced.length > 0 && dice.withProbability(0.8) ? dice.pick(...fenced) : anyBroker(turn)
  const known = memory.image.brokers.get(brokerId)
  const body = {
    ...registration(turn, brokerId),
    previousBrokerEpoch: dice.pick(epochOf(turn, brokerId), -1),
    ...(known !== undefined && dice.withProbability(0.2) && { incarnationId: known.incarnationId }),
    ...(dice.withProbability(0.25) && oddRegistration(turn, brokerId)),
  }
  return { body }
})

function heartbeatOf(turn: ControllerTurn, brokerId: number) {
  const { dice, memory } = turn
  const epoch = epochOf(turn, brokerId)
  const someDirectories = (): string[] => [
    ...dice.pick<readonly string[]>(
      [dice.pick(...directoriesOf(brokerId))],
      directoriesOf(brokerId),
      [unknownDirectory(turn)],
      [],
    ),
  ]
  return {
    ...sender(turn, brokerId),
    currentMetadataOffset: dice.usually(memory.now.offset, epoch, epoch - 1, -1),
    offlineLogDirs: dice.withProbability(0.12) ? someDirectories() : [],
    cordonedLogDirs: dice.withProbability(0.2) ? someDirectories() : null,
  }
}

const heartbeat = controllerMove('BrokerHeartbeat', 10, turn => {
  const { dice, memory } = turn
  const brokerId = anyBroker(turn)
  const broker = memory.image.brokers.get(brokerId)
  const wantFence = dice.withProbability(broker?.fenced === true ? 0.1 : 0.35)
  const wantShutDown = dice.withProbability(
    broker?.inControlledShutdown === true ? 0.8 : broker?.fenced === true ? 0.1 : 0.3,
  )
  return { body: { ...heartbeatOf(turn, brokerId), wantFence, wantShutDown } }
})

/** Makes the ISR of the first partition smaller, until it has no leader. */
const fenceReplica = controllerMove('BrokerHeartbeat', 4, turn => {
  const { dice, memory } = turn
  const isr = memory.image.topicByName(memory.name('a'))?.partitions.get(0)?.isr ?? []
  return { body: { ...heartbeatOf(turn, isr.length > 0 ? dice.pick(...isr) : anyBroker(turn)), wantFence: true } }
})

const unregister = controllerMove('UnregisterBroker', 1, turn => ({
  body: { brokerId: anyBroker(turn) },
}))

const allocate = controllerMove('AllocateProducerIds', 1, turn => ({
  body: sender(turn, anyBroker(turn)),
}))

const assignDirectories = controllerMove('AssignReplicasToDirs', 4, turn => {
  const { dice } = turn
  const brokerId = anyBroker(turn)
  const id = dice.usually<string>(
    dice.pick(...directoriesOf(brokerId)),
    unknownDirectory(turn),
    ...Object.values(DirectoryId),
  )
  const topics = [
    { topicId: topicId(turn), partitions: somePartitions(dice).map(partitionIndex => ({ partitionIndex })) },
  ]
  return { body: { ...sender(turn, brokerId), directories: dice.usually([{ id, topics }], []) } }
})

/** Not under the id of the lone controller, which would register again at a moment of its own. */
const registerController = controllerMove('ControllerRegistration', 1, ({ dice, memory }) => ({
  body: {
    controllerId: dice.usually(STRANGER, -1),
    incarnationId: uuidOf(`run-${dice.int(1, 2)}`),
    zkMigrationReady: dice.withProbability(0.2),
    listeners: dice.usually([{ name: 'CONTROLLER', ...memory.address, securityProtocol: dice.usually(0, 3, 99) }], []),
    features: dice.usually(FEATURES, []),
  },
}))

/** Before the first conversation. The long name of the rack makes the controller write a snapshot. */
export const WARM_UP: readonly Move[] = [
  controllerMove(
    'BrokerRegistration',
    1,
    turn => {
      const rack = 'r'.repeat(LONE_CONTROLLER.server.metadataLogMaxRecordBytesBetweenSnapshots)
      return { body: { ...registration(turn, STRANGER), rack } }
    },
    [4, 4],
  ),
  controllerMove(
    'AllocateProducerIds',
    1,
    turn => ({ body: { brokerId: STRANGER, brokerEpoch: epochOf(turn, STRANGER) } }),
    [0, 0],
  ),
  FAIL_OVER,
]

const { ALTER_PARTITION, ELECT_LEADERS, REASSIGN, LIST_REASSIGNMENTS, ALTER_TOPIC, ADD_PARTITION, TRY_PLACEMENT } =
  partitions
const FORWARDED = [ELECT_LEADERS, REASSIGN, LIST_REASSIGNMENTS, ALTER_TOPIC, TRY_PLACEMENT, unregister, allocate]

export const BROKER_LIFECYCLE: Theme = {
  name: 'brokers',
  opening: startBrokers(3),
  moves: [
    register,
    heartbeat,
    unregister,
    allocate,
    assignDirectories,
    registerController,
    TRY_PLACEMENT,
    ADD_PARTITION,
    weighted(2, FAIL_OVER),
    weighted(2, ALTER_PARTITION),
    enveloped(4, [...FORWARDED, heartbeat, ALTER_PARTITION]),
  ],
  survivesRestart: true,
  isForController: true,
}

export const REPLICATED_PARTITIONS: Theme = {
  name: 'partitions',
  opening: startBrokers(),
  moves: [
    ALTER_PARTITION,
    ELECT_LEADERS,
    REASSIGN,
    LIST_REASSIGNMENTS,
    ALTER_TOPIC,
    fenceReplica,
    unregister,
    weighted(6, heartbeat),
    weighted(3, register),
    weighted(3, FAIL_OVER),
  ],
  survivesRestart: true,
  isForController: true,
}
