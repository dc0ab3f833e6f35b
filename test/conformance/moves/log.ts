/** Writing and reading partitions. */
import { apiDescription, ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import type * as T from '../../../src/kafka/protocol/generated/types.ts'
import type { Dice } from '../dice.ts'
import { type Move, move, type Theme } from '../move.ts'
import { APPEND, batchOf, CREATE_ANY, creation, DELETE_FIRST, EPOCH_MS, leaderEpochOf, namedTopic } from './names.ts'
import { partitionOf, TIMEOUT_MS, topicOf, WITH_ID } from './names.ts'

const CONFIGS: readonly Readonly<Record<string, string>>[] = [
  {},
  {},
  { 'message.timestamp.type': 'LogAppendTime' },
  { 'cleanup.policy': 'compact', 'min.compaction.lag.ms': '9000000000000' },
  { 'max.message.bytes': '100' },
  { 'compression.type': 'gzip' },
  { 'compression.type': 'uncompressed' },
  { 'message.timestamp.before.max.ms': '1000' },
  { 'min.insync.replicas': '2' },
]

/** Mostly one sound batch. */
function recordsOf(dice: Dice): Uint8Array | null {
  const batch = batchOf(dice, { compression: dice.pick('none', 'none', 'none', 'gzip', 'snappy', 'lz4', 'zstd') })
  const flipped = (at: number): Uint8Array => batch.map((byte, index) => (index === at ? byte ^ 1 : byte))
  return dice.usually<Uint8Array | null>(
    batch,
    flipped(batch.length - 1),
    batch.subarray(0, -2),
    Buffer.concat([batch, batch]),
    new Uint8Array(),
    null,
    batchOf(dice, { baseOffset: 5 }),
    batchOf(dice, { isControl: true }),
    batchOf(dice, { timestampType: 'LogAppendTime' }),
  )
}

const produce = move('Produce', 8, turn => {
  const { dice } = turn
  const acks = dice.usually(dice.pick(-1, 1), 0, 2)
  const topic = { ...namedTopic(turn), partitionData: [{ index: partitionOf(turn), records: recordsOf(dice) }] }
  return { body: { transactionalId: null, acks, timeoutMs: TIMEOUT_MS, topicData: [topic] }, mayWait: acks === 0 }
})

export const FETCH = move('Fetch', 6, turn => {
  const { dice, memory, client } = turn
  const own = memory.members[client]!
  const { name: topic, topicId } = namedTopic(turn)
  const partition = {
    partition: partitionOf(turn),
    currentLeaderEpoch: leaderEpochOf(turn),
    fetchOffset: dice.usually(dice.pick(0, 0, 1, 2), 4, 50, -1),
    lastFetchedEpoch: dice.usually(-1, 0, 3),
    partitionMaxBytes: dice.usually(10_000, 0, 1),
  }
  const inSession = dice.withProbability(0.5)
  const sessionEpoch = inSession ? dice.usually(own.sessionEpoch, 0, -1, 9) : -1
  const body = {
    maxWaitMs: dice.pick(0, 0, 5),
    minBytes: dice.pick(0, 1),
    maxBytes: dice.usually(100_000, 0),
    isolationLevel: dice.pick(0, 1),
    sessionId: inSession ? dice.usually(own.sessionId, 0, 12_345) : 0,
    sessionEpoch,
    topics: dice.withProbability(inSession ? 0.7 : 0.97) ? [{ topic, topicId, partitions: [partition] }] : [],
    forgottenTopicsData: dice.withProbability(0.1) ? [{ topic, topicId, partitions: [0] }] : [],
  }
  const learn = ({ errorCode, sessionId }: T.FetchResponse): void => {
    if (errorCode === 0 && inSession) Object.assign(own, { sessionId, sessionEpoch: sessionId && sessionEpoch + 1 })
  }
  return { body, learn }
})

const WITH_SESSIONS = [7, apiDescription(ApiKey.Fetch).max] as const

/** @param epochOf computes the request's epoch from the epoch that the broker expects */
function fetchInSession(epochOf: (expected: number, dice: Dice) => number): Move {
  return move(
    'Fetch',
    1,
    turn => {
      const own = turn.memory.members[turn.client]!
      const sessionEpoch = epochOf(own.sessionEpoch, turn.dice)
      const { name: topic, topicId } = namedTopic(turn)
      const partitions = [{ partition: 0, fetchOffset: turn.dice.int(0, 2), partitionMaxBytes: 10_000 }]
      const topics = sessionEpoch === 0 || turn.dice.withProbability(0.5) ? [{ topic, topicId, partitions }] : []
      return {
        body: { sessionId: own.sessionId, sessionEpoch, topics },
        learn: ({ errorCode, sessionId }) =>
          errorCode === 0 && Object.assign(own, { sessionId, sessionEpoch: sessionId && sessionEpoch + 1 }),
      }
    },
    WITH_SESSIONS,
  )
}

const openSession = fetchInSession(() => 0)
const continueSession = fetchInSession((expected, dice) => expected + dice.pick(0, 0, 0, -1, 1))

export const LIST_OFFSETS = move('ListOffsets', 4, turn => {
  const { dice } = turn
  const partitions = dice.some(() => ({
    partitionIndex: partitionOf(turn),
    currentLeaderEpoch: leaderEpochOf(turn),
    timestamp: dice.pick(-1, -1, -2, -3, -4, -5, -6, -9, 0, EPOCH_MS + dice.int(0, 12)),
  }))
  const topics = [{ name: topicOf(turn), partitions }]
  return { body: { replicaId: dice.usually(-1, -2), isolationLevel: dice.pick(0, 1), topics, timeoutMs: TIMEOUT_MS } }
})

const MOVES: readonly Move[] = [
  produce,
  FETCH,
  LIST_OFFSETS,
  move('OffsetForLeaderEpoch', 2, turn => {
    const asked = { partition: partitionOf(turn), currentLeaderEpoch: leaderEpochOf(turn) }
    const partitions = [{ ...asked, leaderEpoch: turn.dice.pick(0, 0, 1, 2, 5, -1) }]
    return { body: { replicaId: turn.dice.usually(-1, -2), topics: [{ topic: topicOf(turn), partitions }] } }
  }),
  move('DeleteRecords', 2, turn => {
    const partitions = [{ partitionIndex: partitionOf(turn), offset: turn.dice.pick(0, 1, 2, 3, -1, -2, 99) }]
    return { body: { topics: [{ name: topicOf(turn), partitions }], timeoutMs: TIMEOUT_MS } }
  }),
  CREATE_ANY,
  DELETE_FIRST,
]

export const LOG: Theme = {
  name: 'log',
  opening: [move('CreateTopics', 1, turn => creation(turn, 'a', turn.dice.pick(...CONFIGS)), WITH_ID), APPEND],
  moves: MOVES,
  ending: [openSession, continueSession, APPEND, continueSession, continueSession],
  survivesRestart: true,
}
