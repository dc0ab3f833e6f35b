/** A case for each rule of coordinators, share-partitions and clients, and for their disturbances and timeouts. */
import type { ObservationOf } from '../../../../src/simulator/api/observation.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import { buildBatch } from '../../../../src/kafka/protocol/records/record-batch.ts'
import { ORDERS, produced, produceOf, type RuleCase, TOPIC_ID, type Wire } from './wire-fixture.ts'

const MEMBER = { groupId: 'g', memberId: 'm' }
const PRODUCER = { transactionalId: 't', producerId: 7, producerEpoch: 1 }
const OFFSETS = { topic: '__consumer_offsets', topicId: 'offsets', partition: 0 }
const ACCEPTED = { acknowledgementBatches: [{ firstOffset: 4, lastOffset: 4, acknowledgeTypes: [1] }] }

const inTopic = (partition: object, list = 'topics'): object => ({
  [list]: [{ topicId: TOPIC_ID, name: 'orders', partitions: [partition] }],
})
const errorIf = (isSo: boolean, errorCode: number): object => ({ errorCode: isSo ? errorCode : ErrorCode.NONE })

const stable = (wire: Wire): Wire =>
  wire
    .exchange('JoinGroup', { ...MEMBER, sessionTimeoutMs: 1_000, rebalanceTimeoutMs: 60_000 })
    .see('group-state', { groupId: 'g', from: 'CompletingRebalance', to: 'Stable', epoch: 4 })
    .exchange('SyncGroup', { ...MEMBER, generationId: 4 })
const beat = (wire: Wire, generationId = 4, response = {}): Wire =>
  wire.exchange('Heartbeat', { ...MEMBER, generationId }, response)
const assign = (wire: Wire, shares: number[][], owned: string[] = []): Wire =>
  wire.see('assignment-computed', {
    groupId: 'g',
    assignor: 'cooperative-sticky',
    partitionCounts: [['orders', 3]],
    members: shares.map((share, index) => ({
      memberId: `m${index}`,
      topics: ['orders'],
      partitions: share.map(partition => ['orders', partition]),
    })),
    owned,
  })
const state = (wire: Wire, name: string, offset: number, partitions = ['orders-0']): Wire =>
  wire.see('transaction-state', { ...PRODUCER, coordinatorEpoch: 1, state: name, offset, partitions })
const share = (wire: Wire, change: ObservationOf<'share-records'>['change'], deliveryCount = 1): Wire =>
  wire.see('share-records', {
    ...ORDERS,
    ...MEMBER,
    change,
    firstOffset: 4,
    lastOffset: 4,
    deliveryCount,
    startOffset: 0,
  })
const send = (wire: Wire, response: object, isTransactional = false): Wire => {
  const records = [{ timestamp: 0, key: null, value: null }]
  return wire.exchange(
    'Produce',
    produceOf(buildBatch({ ...PRODUCER, baseSequence: 0, isTransactional, records })),
    produced(response),
  )
}
const client = (wire: Wire, phase: 'begin' | 'commit'): Wire =>
  wire.see('client-transaction', { ...PRODUCER, phase }, wire.client)
/** EndTxn is refused, so that the coordinator confirms nothing. */
const end = (wire: Wire, errorCode: number = ErrorCode.NOT_COORDINATOR): Wire =>
  wire.exchange('EndTxn', { ...PRODUCER, committed: true }, { errorCode })
/** The requests of `run` go from the server to the client. */
const reversed = (wire: Wire, run: () => unknown): Wire => {
  ;[wire.client, wire.server] = [wire.server, wire.client]
  run()
  ;[wire.client, wire.server] = [wire.server, wire.client]
  return wire
}

export const CLIENT_CASES: Record<string, RuleCase> = {
  'checks-generation': (wire, isBad) => beat(stable(wire), isBad ? 3 : 4),
  'checks-member': (wire, isBad) =>
    beat(
      stable(wire).see('member-left', { ...MEMBER, protocol: 'classic' }),
      4,
      errorIf(!isBad, ErrorCode.UNKNOWN_MEMBER_ID),
    ),
  'checks-member-epoch': (wire, isBad) =>
    wire
      .exchange('ConsumerGroupHeartbeat', { ...MEMBER, memberEpoch: 0 }, { memberEpoch: 2 })
      .exchange('ConsumerGroupHeartbeat', { ...MEMBER, memberEpoch: 2 }, { memberEpoch: isBad ? 1 : 3 }),
  'agrees-on-generation': (wire, isBad) =>
    wire.exchange(
      'SyncGroup',
      { ...MEMBER, assignments: [{ memberId: 'm', assignment: Uint8Array.of(1) }] },
      { assignment: Uint8Array.of(isBad ? 2 : 1) },
    ),
  'stores-commits': (wire, isBad) => {
    const respond = wire.ask('OffsetCommit', MEMBER)
    wire.append(5, OFFSETS).commit(isBad ? 5 : 6, OFFSETS)
    respond(inTopic({}))
  },

  'moves-forward': (wire, isBad) => state(state(wire, 'Ongoing', 1), 'PrepareCommit', 2, isBad ? [] : ['orders-0']),
  'confirms-its-state': (wire, isBad) =>
    state(wire, 'Ongoing', 1).exchange('AddOffsetsToTxn', { ...PRODUCER, producerEpoch: isBad ? 0 : 1 }),
  'fences-others-only': (wire, isBad) => end(state(wire, isBad ? 'Ongoing' : 'Empty', 1), ErrorCode.INVALID_TXN_STATE),
  'completes-after-markers': (wire, isBad) => {
    const markers = [{ producerId: 7, ...inTopic(errorIf(isBad, ErrorCode.NOT_LEADER_OR_FOLLOWER)) }]
    reversed(state(wire, 'PrepareCommit', 1), () => wire.exchange('WriteTxnMarkers', {}, { markers }))
    state(wire, 'CompleteCommit', 2, [])
  },
  'stores-decisions': (wire, isBad) => {
    const respond = wire.lead().ask('WriteTxnMarkers', {})
    wire.append(5).commit(isBad ? 5 : 6)
    respond({ markers: [inTopic({})] })
  },

  'counts-deliveries': (wire, isBad) => share(share(wire, 'acquired'), 'acquired', isBad ? 1 : 2),
  'acknowledges-as-asked': (wire, isBad) => {
    const write = { groupId: 'g', ...inTopic({ stateBatches: [{ firstOffset: 4, lastOffset: 4, deliveryState: 2 }] }) }
    reversed(wire, () => {
      const respond = wire.ask('WriteShareGroupState', write)
      const log = { ...OFFSETS, topic: '__share_group_state' }
      wire.append(5, log).commit(6, log)
      respond(inTopic({}, 'results'))
    })
    wire.ask('ShareAcknowledge', { ...MEMBER, memberId: isBad ? 'other' : 'm', ...inTopic(ACCEPTED) })
    share(wire, 'acknowledged')
  },
  'confirms-acknowledged': (wire, isBad) =>
    share(wire, 'acquired').exchange(
      'ShareAcknowledge',
      { ...MEMBER, ...inTopic(ACCEPTED) },
      inTopic(errorIf(!isBad, ErrorCode.INVALID_RECORD_STATE), 'responses'),
    ),
  'fences-old-leaders': (wire, isBad) =>
    wire
      .exchange('ReadShareGroupState', inTopic({ leaderEpoch: 3 }), inTopic({}, 'results'))
      .exchange('ReadShareGroupState', inTopic({ leaderEpoch: isBad ? 2 : 3 }), inTopic({}, 'results')),

  'repeats-only-failed': (wire, isBad) => send(send(wire, errorIf(!isBad, ErrorCode.REQUEST_TIMED_OUT)), {}),
  'commits-whole': (wire, isBad) => end(send(client(wire, 'begin'), errorIf(isBad, ErrorCode.REQUEST_TIMED_OUT), true)),
  'writes-in-transaction': (wire, isBad) => send(isBad ? end(client(wire, 'begin')) : client(wire, 'begin'), {}, true),
  'stops-when-fenced': (wire, isBad) => end(end(wire, isBad ? ErrorCode.PRODUCER_FENCED : ErrorCode.NOT_COORDINATOR)),
  'reports-outcome': (wire, isBad) =>
    client(end(client(wire, 'begin'), isBad ? ErrorCode.NOT_COORDINATOR : ErrorCode.NONE), 'commit'),

  'drops-generation': (wire, isBad) => {
    const response = { errorCode: isBad ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.NOT_COORDINATOR }
    beat(beat(beat(wire, 4, response), 4, response))
  },
  'follows-member-epoch': (wire, isBad) =>
    wire
      .exchange('ShareGroupHeartbeat', { ...MEMBER, memberEpoch: 2 }, { errorCode: ErrorCode.FENCED_MEMBER_EPOCH })
      .ask('ShareGroupHeartbeat', { ...MEMBER, memberEpoch: isBad ? 2 : 0 }),
  'reports-confirmed': (wire, isBad) =>
    wire
      .exchange('OffsetCommit', MEMBER, inTopic(errorIf(isBad, ErrorCode.NOT_COORDINATOR)))
      .see('client-committed', MEMBER, wire.client),
  'continues-fetch-session': (wire, isBad) =>
    wire
      .exchange('Fetch', { sessionEpoch: 0 }, { sessionId: 9 })
      .ask('Fetch', { sessionId: 9, sessionEpoch: isBad ? 2 : 1 }),
  'continues-share-session': (wire, isBad) =>
    wire
      .exchange('ShareFetch', MEMBER, errorIf(isBad, ErrorCode.SHARE_SESSION_LIMIT_REACHED))
      .ask('ShareFetch', { ...MEMBER, shareSessionEpoch: 1 }),

  'member-removal': (wire, isBad) =>
    beat(stable(wire))
      .wait(isBad ? 900 : 1_000)
      .see('member-left', { ...MEMBER, protocol: 'classic' }),
  rebalance: (wire, isBad) => {
    stable(wire).ask('JoinGroup', { groupId: isBad ? 'other' : 'g' })
    wire.see('group-state', { groupId: 'g', from: 'Stable', to: 'PreparingRebalance', epoch: 4, members: 1 })
  },
  'transaction-abort': (wire, isBad) =>
    state(state(wire, 'Empty', 1, []), 'Ongoing', 2)
      .wait(isBad ? 900 : 1_000)
      .see('transaction-timed-out', { transactionalId: 't', timeoutMs: 1_000 }),
  'epoch-bump': (wire, isBad) =>
    send(wire, errorIf(!isBad, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)).see(
      'client-epoch-bump',
      { producerId: 7, producerEpoch: 2, reason: 'OUT_OF_ORDER_SEQUENCE_NUMBER' },
      wire.client,
    ),
  'keeps-waiting-member': (wire, isBad) => {
    stable(wire).ask('JoinGroup', MEMBER)
    if (!isBad) wire.exchange('JoinGroup', MEMBER)
    wire.wait(1_000).seeAtOnce({ kind: 'mark', name: 'group-session-expired' }, { kind: 'member-left', ...MEMBER })
  },
  'assigns-each-once': (wire, isBad) => assign(wire, [[0], [2]], isBad ? [] : ['orders-1']),
  'balances-members': (wire, isBad) => assign(wire, isBad ? [[0, 1, 2], []] : [[0, 1], [2]]),
  'member-session': (wire, isBad) => beat(beat(stable(wire)).wait(isBad ? 3_000 : 1_000)),
}
