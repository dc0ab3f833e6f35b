/** Groups of the protocol of KIP-848. */
import type * as T from '../../../src/kafka/protocol/generated/types.ts'
import { type Move, move, type Theme, type Turn } from '../move.ts'
import { coordinatorOf, CREATE_ANY, CREATE_FIRST, DELETE_FIRST, groupOf } from './names.ts'
import { GROUP_MOVES, instanceOf, memberOf } from './offsets.ts'

type Heartbeat = T.ConsumerGroupHeartbeatResponse | T.ShareGroupHeartbeatResponse

export function learnMembership({ memory, client }: Turn) {
  return ({ errorCode, memberId, memberEpoch, assignment }: Heartbeat): void => {
    if (errorCode !== 0) return
    const own = memory.members[client]!
    own.memberId = memberId ?? own.memberId
    own.epoch = memberEpoch
    own.assignment = assignment?.topicPartitions ?? own.assignment
  }
}

export const subscriptionOf = ({ dice, memory }: Turn): string[] =>
  dice.usually<readonly string[]>(['a'], ['a', 'b'], ['b'], []).map(name => memory.name(name))

/** Clients choose their own ids. Assignors go through the members in the order of their ids. */
export const chosenIdOf = ({ client }: Turn): string => `member${client}`

const join = move('ConsumerGroupHeartbeat', 4, turn => {
  const { dice } = turn
  const body = {
    groupId: groupOf(turn),
    memberId: turn.version === 0 || dice.withProbability(0.97) ? chosenIdOf(turn) : '',
    memberEpoch: 0,
    instanceId: instanceOf(turn),
    rackId: dice.usually(null, 'rack', ''),
    rebalanceTimeoutMs: dice.withProbability(0.97) ? 600_000 : -1,
    subscribedTopicNames: dice.withProbability(0.97) ? subscriptionOf(turn) : null,
    // Kafka resolves a valid pattern in the background, and at most every ten seconds.
    subscribedTopicRegex: dice.withProbability(0.95) ? null : dice.pick('', '('),
    serverAssignor: dice.usually(null, 'range', 'uniform', 'nonsense'),
    topicPartitions: dice.withProbability(0.97) ? [] : null,
  }
  return { body, broker: coordinatorOf(turn), learn: learnMembership(turn) }
})

const heartbeat = move('ConsumerGroupHeartbeat', 10, turn => {
  const { dice, memory, client } = turn
  const { memberId, epoch } = memberOf(turn)
  const body = {
    groupId: groupOf(turn),
    memberId,
    memberEpoch: dice.usually(epoch, -1, -1, -2, -3),
    instanceId: instanceOf(turn),
    subscribedTopicNames: dice.withProbability(0.15) ? subscriptionOf(turn) : null,
    topicPartitions: dice.pick(memory.members[client]!.assignment, memory.members[client]!.assignment, null, []),
  }
  return { body, broker: coordinatorOf(turn), learn: learnMembership(turn) }
})

const MOVES: readonly Move[] = [
  join,
  heartbeat,
  move('ConsumerGroupDescribe', 3, turn => ({
    body: {
      groupIds: turn.dice.some(() => groupOf(turn)),
      includeAuthorizedOperations: turn.dice.withProbability(0.3),
    },
    broker: coordinatorOf(turn),
  })),
  ...GROUP_MOVES,
  CREATE_ANY,
  DELETE_FIRST,
]

export const CONSUMER_GROUPS: Theme = {
  name: 'consumer-groups',
  opening: [CREATE_FIRST, join],
  moves: MOVES,
  survivesRestart: true,
}
