/** Share groups (KIP-932), and the requests with which brokers keep their state. */
import type * as T from '../../../src/kafka/protocol/generated/types.ts'
import { type Move, move, type Theme, type Turn } from '../move.ts'
import { chosenIdOf, learnMembership, subscriptionOf } from './consumer-groups.ts'
import { APPEND, coordinatorOf, CREATE_FIRST, groupOf, namedTopic, partitionOf, topicOf } from './names.ts'
import { GROUP_MOVES, memberOf } from './offsets.ts'

const GROUP_RESOURCE = 32

const readFromTheStart = move('IncrementalAlterConfigs', 1, ({ memory }) => {
  const configs = [{ name: 'share.auto.offset.reset', configOperation: 0, value: 'earliest' }]
  return {
    body: { resources: [{ resourceType: GROUP_RESOURCE, resourceName: memory.name('g'), configs }] },
    settles: 'metadata',
  }
})

const join = move('ShareGroupHeartbeat', 2, turn => ({
  body: { groupId: turn.memory.name('g'), memberId: chosenIdOf(turn), subscribedTopicNames: [turn.memory.name('a')] },
  learn: learnMembership(turn),
  settles: 'background',
}))

const heartbeat = move('ShareGroupHeartbeat', 4, turn => {
  const { dice } = turn
  const { memberId, epoch } = memberOf(turn)
  const subscribedTopicNames = dice.withProbability(0.3) ? subscriptionOf(turn) : null
  const body = { groupId: groupOf(turn), memberId, memberEpoch: dice.usually(epoch, -1, -1, -2), subscribedTopicNames }
  return { body, broker: coordinatorOf(turn), learn: learnMembership(turn), settles: 'background' }
})

/** Mostly of what the client has acquired. */
function acknowledgementsOf({ dice, memory, client }: Turn) {
  const { acquired } = memory.members[client]!
  const [firstOffset, lastOffset] = dice.usually(acquired, [0, 0], [1, 0], [0, 50]) ?? []
  const type = (): number => dice.usually(dice.pick(1, 1, 2, 2, 3), 0, 4, 9)
  const acknowledgeTypes = dice.usually([type()], [type(), type()], [])
  return firstOffset === undefined ? [] : [{ firstOffset, lastOffset: lastOffset!, acknowledgeTypes }]
}

function sessionOf(turn: Turn) {
  const own = turn.memory.members[turn.client]!
  const shareSessionEpoch = turn.dice.usually(own.sessionEpoch, 0, -1, 7)
  return {
    head: { groupId: turn.memory.name('g'), memberId: chosenIdOf(turn), shareSessionEpoch },
    advance: ({ errorCode }: { readonly errorCode: number }) =>
      errorCode === 0 && (own.sessionEpoch = shareSessionEpoch + 1),
  }
}

const shareFetch = move('ShareFetch', 10, turn => {
  const { dice, memory, client } = turn
  const { head, advance } = sessionOf(turn)
  const acknowledgementBatches = acknowledgementsOf(turn).filter(() => dice.withProbability(0.5))
  const topics = [{ ...namedTopic(turn), partitions: [{ partitionIndex: partitionOf(turn), acknowledgementBatches }] }]
  const limits = { maxWaitMs: 150, minBytes: 1, maxBytes: 100_000, maxRecords: dice.pick(1, 2, 100), batchSize: 100 }
  const learn = (response: T.ShareFetchResponse): void => {
    advance(response)
    const [span] = response.responses.flatMap(({ partitions }) => partitions.flatMap(one => one.acquiredRecords))
    memory.members[client]!.acquired = span && [span.firstOffset, span.lastOffset]
  }
  return {
    body: { ...head, ...limits, shareAcquireMode: dice.pick(0, 1), isRenewAck: dice.withProbability(0.03), topics },
    learn,
    // Kafka responds to the last request of a session before it has released the member's records.
    ...(head.shareSessionEpoch === -1 && { settles: 'background' }),
  }
})

const shareAcknowledge = move('ShareAcknowledge', 5, turn => {
  const { head, advance } = sessionOf(turn)
  const partitions = [{ partitionIndex: partitionOf(turn), acknowledgementBatches: acknowledgementsOf(turn) }]
  const topics = [{ ...namedTopic(turn), partitions }]
  return {
    body: { ...head, isRenewAck: turn.dice.withProbability(0.15), topics },
    learn: advance,
    settles: 'background',
  }
})

const MOVES: readonly Move[] = [
  join,
  heartbeat,
  shareFetch,
  shareAcknowledge,
  APPEND,
  move('ShareGroupDescribe', 2, turn => ({
    body: {
      groupIds: turn.dice.some(() => groupOf(turn)),
      includeAuthorizedOperations: turn.dice.withProbability(0.3),
    },
    broker: coordinatorOf(turn),
  })),
  move('DescribeShareGroupOffsets', 2, turn => {
    const topics = turn.dice.withProbability(0.3)
      ? null
      : [{ topicName: topicOf(turn), partitions: [partitionOf(turn)] }]
    return { body: { groups: [{ groupId: groupOf(turn), topics }] }, broker: coordinatorOf(turn) }
  }),
  move('AlterShareGroupOffsets', 1, turn => {
    const partitions = [{ partitionIndex: partitionOf(turn), startOffset: turn.dice.int(0, 3) }]
    return {
      body: { groupId: groupOf(turn), topics: [{ topicName: topicOf(turn), partitions }] },
      settles: 'background',
    }
  }),
  move('DeleteShareGroupOffsets', 1, turn => ({
    body: { groupId: groupOf(turn), topics: turn.dice.some(() => ({ topicName: topicOf(turn) })) },
    settles: 'background',
  })),
  ...GROUP_MOVES.map(one => ({ ...one, weight: 1 })),
]

export const SHARE_GROUPS: Theme = {
  name: 'share-groups',
  opening: [CREATE_FIRST, readFromTheStart, APPEND, APPEND, join],
  moves: MOVES,
  survivesRestart: true,
}

/** A request about the state of one share-partition. */
function stateMove(name: Parameters<typeof move>[0], weight: number, fields: (turn: Turn) => object): Move {
  return move(name, weight, turn => {
    const partitions = turn.dice.withProbability(0.97) ? [{ partition: partitionOf(turn), ...fields(turn) }] : []
    return {
      body: { groupId: groupOf(turn), topics: [{ ...namedTopic(turn), partitions }] },
      broker: coordinatorOf(turn),
    }
  })
}

const epochOf = ({ dice }: Turn): number => dice.usually(dice.int(1, 2), 0, -1, 3)
const initialize = stateMove('InitializeShareGroupState', 2, turn => ({
  stateEpoch: epochOf(turn),
  startOffset: turn.dice.pick(-1, 0, 3),
}))

function stateBatchOf({ dice }: Turn): object {
  const firstOffset = dice.int(0, 8)
  const state = { deliveryState: dice.pick(0, 2, 4), deliveryCount: dice.int(1, 3) }
  return { firstOffset, lastOffset: firstOffset + dice.int(0, 4), ...state }
}

export const SHARE_STATE: Theme = {
  name: 'share-state',
  opening: [CREATE_FIRST, initialize],
  moves: [
    initialize,
    stateMove('WriteShareGroupState', 5, turn => ({
      stateEpoch: epochOf(turn),
      leaderEpoch: epochOf(turn),
      startOffset: turn.dice.pick(-1, 0, 2, 5),
      deliveryCompleteCount: turn.dice.int(-1, 3),
      stateBatches: turn.dice.some(() => stateBatchOf(turn)),
    })),
    stateMove('ReadShareGroupState', 4, turn => ({ leaderEpoch: epochOf(turn) })),
    stateMove('ReadShareGroupStateSummary', 2, turn => ({ leaderEpoch: epochOf(turn) })),
    stateMove('DeleteShareGroupState', 1, () => ({})),
  ],
  survivesRestart: true,
}
