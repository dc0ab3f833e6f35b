/** Idempotent and transactional producers. Clients 0 and 1 share a transactional id, so they fence each other. */
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type * as T from '../../../src/kafka/protocol/generated/types.ts'
import { type Move, move, type Theme, type Turn } from '../move.ts'
import { FETCH, LIST_OFFSETS } from './log.ts'
import {
  batchOf,
  coordinatorOf,
  CREATE_FIRST,
  groupOf,
  namedGroupOf,
  namedTopic,
  partitionOf,
  TIMEOUT_MS,
  topicOf,
} from './names.ts'
import { OFFSET_FETCH } from './offsets.ts'

const NO_SUCH_PRODUCER = 900_000_000

const transactionalIdOf = ({ memory, client }: Turn): string => memory.name(client === 2 ? 'y' : 'x')

/** Mostly what the client has got, else an older or a later epoch, or another id. */
function producerOf(turn: Turn): { transactionalId: string; producerId: number; producerEpoch: number } {
  const { dice, memory, client } = turn
  const { producerId, producerEpoch } = memory.producers[client]!
  return {
    transactionalId: transactionalIdOf(turn),
    producerId: dice.withProbability(0.97) ? producerId : NO_SUCH_PRODUCER,
    producerEpoch: Math.max(-1, producerEpoch + dice.usually(0, -1, -1, 1)),
  }
}

function learnProducer({ memory, client }: Turn) {
  return ({ errorCode, producerId, producerEpoch }: T.InitProducerIdResponse | T.EndTxnResponse): void => {
    if (errorCode !== 0 || producerId < 0) return
    memory.learnId(producerId)
    memory.producers[client] = { producerId, producerEpoch, sequences: new Map() }
  }
}

const isLoading = ({ errorCode }: T.InitProducerIdResponse): boolean =>
  errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS

const begin = move('InitProducerId', 2, turn => ({
  body: { transactionalId: transactionalIdOf(turn), transactionTimeoutMs: 600_000 },
  learn: learnProducer(turn),
  isBusy: isLoading,
  settles: 'background',
}))

const initProducerId = move('InitProducerId', 2, turn => {
  const { dice } = turn
  const own = dice.withProbability(0.5) ? producerOf(turn) : {}
  const transactionalId = dice.pick(transactionalIdOf(turn), transactionalIdOf(turn), null, dice.usually(null, ''))
  const body = { ...own, transactionalId, transactionTimeoutMs: dice.usually(600_000, 0, 2_000_000) }
  return { body, learn: learnProducer(turn), isBusy: isLoading, settles: 'background' }
})

const produce = move('Produce', 8, turn => {
  const { dice, memory, client } = turn
  const { transactionalId, ...producer } = producerOf(turn)
  const { sequences } = memory.producers[client]!
  const topic = namedTopic(turn)
  const index = partitionOf(turn)
  const place = `${topic.name}-${index}`
  const baseSequence = Math.max(0, (sequences.get(place) ?? 0) + dice.usually(0, -1, -1, 2))
  const isTransactional = dice.withProbability(0.75) && producer.producerId >= 0
  const one = [{ timestamp: 1, key: null, value: null }]
  const records = batchOf(dice, { ...producer, baseSequence, isTransactional, records: one })
  const topicData = [{ ...topic, partitionData: [{ index, records }] }]
  return {
    body: { transactionalId: isTransactional ? transactionalId : null, acks: -1, timeoutMs: TIMEOUT_MS, topicData },
    learn: ({ responses }) =>
      responses[0]?.partitionResponses[0]?.errorCode === 0 && sequences.set(place, baseSequence + 1),
  }
})

const addPartitions = move('AddPartitionsToTxn', 5, turn => {
  const producer = producerOf(turn)
  const topics = [{ name: topicOf(turn), partitions: turn.dice.some(() => partitionOf(turn)) }]
  const body = {
    transactions: [{ ...producer, verifyOnly: turn.dice.withProbability(0.3), topics }],
    v3AndBelowTransactionalId: producer.transactionalId,
    v3AndBelowProducerId: producer.producerId,
    v3AndBelowProducerEpoch: producer.producerEpoch,
    v3AndBelowTopics: topics,
  }
  return { body, broker: coordinatorOf(turn) }
})

const addOffsets = move('AddOffsetsToTxn', 2, turn => ({
  body: { ...producerOf(turn), groupId: groupOf(turn) },
  broker: coordinatorOf(turn),
}))

const endTransaction = move('EndTxn', 5, turn => ({
  body: { ...producerOf(turn), committed: turn.dice.withProbability(0.6) },
  broker: coordinatorOf(turn),
  learn: learnProducer(turn),
  settles: 'background',
}))

const MOVES: readonly Move[] = [
  begin,
  initProducerId,
  produce,
  addPartitions,
  addOffsets,
  move('TxnOffsetCommit', 3, turn => {
    const { dice } = turn
    const partitions = [{ partitionIndex: partitionOf(turn), committedOffset: dice.int(0, 9), committedMetadata: '' }]
    const member = dice.withProbability(0.9)
      ? {}
      : { generationId: dice.pick(-1, 1), memberId: dice.pick('', 'stranger') }
    const topics = [{ name: topicOf(turn), partitions }]
    return { body: { ...producerOf(turn), groupId: namedGroupOf(turn), ...member, topics } }
  }),
  endTransaction,
  move('WriteTxnMarkers', 1, turn => {
    const { dice } = turn
    const { producerId, producerEpoch } = producerOf(turn)
    const topics = [{ name: topicOf(turn), partitionIndexes: [partitionOf(turn)] }]
    // A marker of a later coordinator would fence the real one, which then never ends its transactions.
    const marker = {
      producerId,
      producerEpoch,
      transactionResult: dice.withProbability(0.5),
      topics,
      coordinatorEpoch: -1,
    }
    return { body: { markers: producerId < 0 ? [] : [{ ...marker, transactionVersion: dice.pick(0, 1, 2) }] } }
  }),
  move('DescribeTransactions', 2, turn => ({
    body: { transactionalIds: turn.dice.some(() => turn.dice.usually(transactionalIdOf(turn), '')) },
    broker: coordinatorOf(turn),
  })),
  move('ListTransactions', 1, ({ dice, memory }) => ({
    body: {
      stateFilters: dice.pick([], ['Ongoing'], ['Empty', 'CompleteCommit'], ['Nonsense']),
      producerIdFilters: memory.producers.map(({ producerId }) => producerId),
      transactionalIdPattern: dice.pick(null, null, '', '.*x', '('),
    },
  })),
  move('DescribeProducers', 2, turn => ({
    body: { topics: [{ name: topicOf(turn), partitionIndexes: turn.dice.some(() => partitionOf(turn)) }] },
  })),
  { ...FETCH, weight: 3 },
  { ...LIST_OFFSETS, weight: 1 },
  { ...OFFSET_FETCH, weight: 2 },
]

/** The same request, in which every transactional id is empty. */
function withEmptyId(given: Move): Move {
  const emptied = (part: object): object =>
    Object.fromEntries(
      Object.entries(part).map(([field, value]) => {
        if (/transactionalId$/i.test(field)) return [field, '']
        return [field, field === 'transactions' ? (value as object[]).map(emptied) : value]
      }),
    )
  return { ...given, draw: turn => ({ body: emptied(given.draw(turn).body), broker: coordinatorOf(turn) }) }
}

export const TRANSACTIONS: Theme = {
  name: 'transactions',
  opening: [CREATE_FIRST, begin],
  moves: MOVES,
  ending: [begin, addPartitions, addOffsets, endTransaction].map(withEmptyId),
  survivesRestart: true,
}
