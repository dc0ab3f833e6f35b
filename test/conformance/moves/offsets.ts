/** Committed offsets, and what administrators ask of groups of any kind. */
import { type Move, move, type Turn } from '../move.ts'
import { coordinatorOf, groupOf, namedGroupOf, namedTopic, partitionOf, topicOf } from './names.ts'

const TOO_LARGE = 'x'.repeat(4_097)

/** Mostly the client's own member id and epoch; else another epoch, or an unknown id. */
export function memberOf({ dice, memory, client }: Turn): { memberId: string; epoch: number } {
  const { memberId, epoch } = memory.members[client]!
  return { memberId: dice.usually(memberId, 'stranger', ''), epoch: epoch + dice.usually(0, -1, 1) }
}

/** Client 2 is a static member. */
export const instanceOf = ({ dice, client }: Turn): string | null =>
  dice.withProbability(client === 2 ? 0.85 : 0.03) ? 'instance2' : null

export const OFFSET_FETCH = move('OffsetFetch', 3, turn => {
  const { dice, version } = turn
  const named = dice.some(() => ({ ...namedTopic(turn), partitionIndexes: [partitionOf(turn)] }))
  const topics = version >= 2 && dice.withProbability(0.3) ? null : named
  const { memberId, epoch } = memberOf(turn)
  const member = dice.withProbability(0.4) ? { memberId, memberEpoch: epoch } : {}
  const groupId = groupOf(turn)
  const body = { groupId, topics, groups: [{ groupId, ...member, topics }], requireStable: dice.withProbability(0.5) }
  return { body, broker: coordinatorOf(turn) }
})

export const GROUP_MOVES: readonly Move[] = [
  OFFSET_FETCH,
  move('OffsetCommit', 4, turn => {
    const { dice } = turn
    const { memberId, epoch } = dice.withProbability(0.7) ? memberOf(turn) : { memberId: '', epoch: -1 }
    const partition = {
      partitionIndex: partitionOf(turn),
      committedOffset: dice.usually(dice.int(0, 9), -1),
      committedLeaderEpoch: dice.pick(-1, 0),
      committedMetadata: dice.usually(dice.pick('', 'note'), null, TOO_LARGE),
    }
    const member = { memberId, generationIdOrMemberEpoch: epoch, groupInstanceId: instanceOf(turn) }
    const topics = [{ ...namedTopic(turn), partitions: [partition] }]
    const asking = { body: { groupId: namedGroupOf(turn), ...member, topics }, broker: coordinatorOf(turn) }
    return partition.committedMetadata === TOO_LARGE ? { ...asking, settles: 'groups' } : asking
  }),
  move('OffsetDelete', 1, turn => ({
    body: {
      groupId: groupOf(turn),
      topics: [{ name: topicOf(turn), partitions: [{ partitionIndex: partitionOf(turn) }] }],
    },
    broker: coordinatorOf(turn),
  })),
  move('DescribeGroups', 2, turn => ({
    body: { groups: turn.dice.some(() => groupOf(turn)), includeAuthorizedOperations: turn.dice.withProbability(0.3) },
    broker: coordinatorOf(turn),
  })),
  move('ListGroups', 1, ({ dice }) => ({
    body: {
      statesFilter: dice.pick([], [], ['Stable'], ['empty', 'Reconciling'], ['Nonsense']),
      typesFilter: dice.pick([], [], ['classic'], ['Consumer', 'share'], ['Nonsense']),
    },
  })),
  move('DeleteGroups', 1, turn => ({
    body: { groupsNames: turn.dice.some(() => groupOf(turn)) },
    broker: coordinatorOf(turn),
  })),
  move('FindCoordinator', 1, turn => {
    const { dice, memory } = turn
    const keyType = dice.usually(dice.pick(0, 1), 2, 2, 9)
    const key = keyType === 2 && dice.withProbability(0.7) ? `g:${memory.topicId(memory.name('a'))}:0` : groupOf(turn)
    return { body: { key, keyType, coordinatorKeys: dice.some(() => key) }, broker: dice.int(1, 3) }
  }),
]
