/** A case for each rule of replicas, the quorum and the controller, and for their disturbances and timeouts. */
import { BatchColumns } from '../../../../src/simulator/api/batch-columns.ts'
import type { ObservationOf } from '../../../../src/simulator/api/observation.ts'
import { ErrorCode } from '../../../../src/kafka/protocol/errors.ts'
import { buildBatch } from '../../../../src/kafka/protocol/records/record-batch.ts'
import { fetched, fetchOf, ORDERS, produced, produceOf, type RuleCase, TOPIC_ID, type Wire } from './wire-fixture.ts'

const batchAt = (baseOffset: number): Uint8Array =>
  buildBatch({ baseOffset, records: [{ timestamp: 0, key: null, value: null }] })
export const inTopic = (partition: object): object => ({
  topics: [{ topicId: TOPIC_ID, name: 'orders', partitions: [partition] }],
})

export const register = (wire: Wire, fields: Partial<ObservationOf<'partition-registered'>> = {}): Wire =>
  wire.see('partition-registered', {
    ...ORDERS,
    leader: 2,
    leaderEpoch: 3,
    partitionEpoch: 5,
    replicas: [2, 3],
    isr: [2, 3],
    elr: [],
    lastKnownElr: [],
    inactive: [],
    metadataOffset: 0,
    ...fields,
  })
export const active = (wire: Wire): Wire => wire.see('controller-active', { epoch: 1 })
const beat = (wire: Wire, brokerId = 2, brokerEpoch = 7): Wire =>
  wire.exchange('BrokerHeartbeat', { brokerId, brokerEpoch }, { isFenced: false })
const raftAppend = (wire: Wire, lastOffset: number, node = wire.server): Wire =>
  wire.see('raft-append', { baseOffset: lastOffset, lastOffset, epoch: 2, asLeader: false }, node)
export const win = (wire: Wire, hasVote = true): Wire => {
  wire.role('candidate', 3)
  ;[wire.client, wire.server] = [wire.server, wire.client]
  wire.role('unattached', 3, wire.server, 1)
  wire.exchange('Vote', inTopic({ replicaEpoch: 3, replicaId: 1 }), inTopic({ voteGranted: hasVote }))
  ;[wire.client, wire.server] = [wire.server, wire.client]
  return wire.role('leader', 3)
}

export const SERVER_CASES: Record<string, RuleCase> = {
  'acknowledges-committed': (wire, isBad) =>
    wire.lead().exchange('Produce', produceOf(batchAt(0)), produced({ baseOffset: isBad ? 5 : 4 })),
  'keeps-min-isr': (wire, isBad) =>
    wire
      .see('configs-changed', { topic: 'orders', configs: { 'min.insync.replicas': '2' } })
      .lead({ isr: isBad ? [1] : [1, 2] })
      .commit(6),
  'serves-own-epoch': (wire, isBad) =>
    wire.lead().exchange('Fetch', fetchOf(2, { currentLeaderEpoch: isBad ? 2 : 3 }), fetched()),
  'writes-in-role': (wire, isBad) => wire.lead().append(5, ORDERS, !isBad),
  'shows-committed': (wire, isBad) =>
    wire.lead().exchange('Fetch', fetchOf(-1), fetched({ highWatermark: 5, records: batchAt(isBad ? 5 : 4) })),
  'lists-watermark': (wire, isBad) =>
    wire
      .lead({ logEndOffset: isBad ? 6 : 5 })
      .exchange('ListOffsets', { replicaId: -1, ...inTopic({ timestamp: -1 }) }, inTopic({ offset: 5 })),
  'follows-fetches': (wire, isBad) =>
    wire
      .lead()
      .exchange('Fetch', fetchOf(2, { fetchOffset: isBad ? 5 : 6 }))
      .commit(6, ORDERS, [1, 2]),
  'follower-trails-leader': (wire, isBad) => {
    wire.exchange('Fetch', fetchOf(2), fetched({ highWatermark: isBad ? 5 : 6 })).server = wire.client
    wire.append(5, ORDERS, false).see('high-watermark', { ...ORDERS, offset: 6, previous: 5, asLeader: false })
  },
  'copies-known-epochs': (wire, isBad) =>
    wire.see('became-follower', { ...ORDERS, leaderEpoch: isBad ? 2 : 3 }).append(5, ORDERS, false),
  'follows-log-start': (wire, isBad) => {
    wire.client = wire.server
    wire
      .see('became-follower', { ...ORDERS, leaderEpoch: 3 })
      .append(4, ORDERS, false)
      .exchange('Fetch', fetchOf(2, { fetchOffset: 5 }), fetched({ highWatermark: 5, logStartOffset: 3 }))
      .exchange('Fetch', fetchOf(2, { fetchOffset: 6, logStartOffset: isBad ? 0 : 3 }))
  },
  'drops-lagging-follower': (wire, isBad) =>
    wire
      .lead({ isr: [1, 2] })
      .append(5)
      .exchange('Fetch', fetchOf(2, { fetchOffset: isBad ? 5 : 6 }))
      .wait(100_000)
      .exchange('Fetch', fetchOf(2, { fetchOffset: 6 })),
  'reloads-log': (wire, isBad) =>
    wire
      .lead()
      .append(5)
      .see('process-stopped', { how: isBad ? 'crash' : 'machine-crash' })
      .see('log-loaded', { ...ORDERS, logStartOffset: 0, endOffset: 5, highWatermark: 5, batches: new BatchColumns() }),
  'keeps-fetch-session': (wire, isBad) =>
    wire
      .exchange('Fetch', { sessionEpoch: 0 }, { sessionId: 9, throttleTimeMs: isBad ? 0 : 5 })
      .exchange('Fetch', { sessionId: 9, sessionEpoch: 1 }, { errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH }),

  'votes-by-rules': (wire, isBad) =>
    raftAppend(wire.role('unattached', 3), 9).exchange(
      'Vote',
      inTopic({ replicaEpoch: 3, preVote: true, lastOffsetEpoch: 2, lastOffset: isBad ? 9 : 10 }),
      inTopic({ voteGranted: true }),
    ),
  'needs-majority': (wire, isBad) => win(wire, !isBad),
  'commits-by-majority': (wire, isBad) =>
    win(wire)
      .exchange('QuorumFetch', fetchOf(2, { fetchOffset: isBad ? 3 : 4 }))
      .see('raft-high-watermark', { offset: 4, epoch: 3, asLeader: true }),
  'serves-as-leader': (wire, isBad) =>
    win(wire).exchange('QuorumFetch', fetchOf(2, { currentLeaderEpoch: isBad ? 2 : 3 }), fetched()),
  'flushes-before-fetch': (wire, isBad) =>
    raftAppend(wire.role('follower', 3, wire.client), 9, wire.client)
      .exchange('QuorumFetch', fetchOf(2, { fetchOffset: 10 }))
      .see('raft-recovered', { endOffset: isBad ? 9 : 10 }, wire.client),

  'refuses-old-brokers': (wire, isBad) =>
    beat(active(wire).see('broker-registered', { brokerId: 2, brokerEpoch: 7 }), 2, isBad ? 6 : 7),
  'alters-current-state': (wire, isBad) =>
    register(active(wire)).exchange(
      'AlterPartition',
      { brokerId: 2, ...inTopic({ leaderEpoch: 3, partitionEpoch: isBad ? 4 : 5 }) },
      inTopic({}),
    ),
  'responds-when-committed': (wire, isBad) =>
    wire.see('raft-high-watermark', { offset: isBad ? 7 : 8 }).exchange('BrokerRegistration', {}, { brokerEpoch: 7 }),
  'registers-sound-states': (wire, isBad) => register(active(wire), { isr: isBad ? [3] : [2] }),
  'keeps-sessions': (wire, isBad) =>
    beat(active(wire))
      .wait(isBad ? 8_000 : 9_000)
      .see('broker-registered', { brokerId: 2, brokerEpoch: 8 }),
  'allocates-once': (wire, isBad) =>
    wire
      .exchange('AllocateProducerIds', {}, { producerIdStart: 0, producerIdLen: 3 })
      .exchange('AllocateProducerIds', {}, { producerIdStart: isBad ? 2 : 3, producerIdLen: 3 }),

  election: (wire, isBad) =>
    wire
      .role('follower', 3)
      .wait(isBad ? 1_900 : 2_000)
      .role('prospective', 3),
  resignation: (wire, isBad) =>
    win(wire)
      .wait(isBad ? 2_900 : 3_000)
      .see('mark', { name: 'raft-check-quorum-resign' }),
  fencing: (wire, isBad) => {
    beat(active(wire)).ask('BrokerHeartbeat', { brokerId: 2, brokerEpoch: 7, wantFence: !isBad })
    wire.see('broker-fenced', { brokerId: 2, brokerEpoch: 7 })
  },
  'partition-change': (wire, isBad) => register(beat(register(active(wire)), isBad ? 3 : 2), { isr: [2] }),
  'isr-shrink': (wire, isBad) =>
    wire
      .lead({ isr: [1, 2] })
      .wait(30_000)
      .append(5)
      .exchange('Fetch', fetchOf(2, { fetchOffset: isBad ? 6 : 5 }), fetched())
      .see('isr-proposed', { ...ORDERS, isr: [1], committed: [1, 2], change: 'shrink' }),
  truncation: (wire, isBad) =>
    wire
      .exchange('Fetch', fetchOf(2), fetched(isBad ? {} : { divergingEpoch: { epoch: 2, endOffset: 4 } }))
      .see('log-truncate', { ...ORDERS, endOffset: 4, previousEnd: 5, reason: 'diverging-epoch' }, wire.client),
  calm: (wire, isBad) => {
    wire.isUnderWay = true
    if (!isBad) wire.see('fault', { phase: 'start', id: 0, fault: 'partition' })
    wire.see('broker-fenced', { brokerId: 2, brokerEpoch: 7 })
  },
  'broker-session': (wire, isBad) =>
    beat(
      beat(active(wire))
        .see('fault', { phase: 'start', id: 0, fault: isBad ? 'partition' : 'pause' })
        .wait(20_000),
    ),
  'partition-epoch': (wire, isBad) =>
    register(register(active(wire)), { partitionEpoch: 6, isr: isBad ? [2, 3] : [2] }),
  'watermark-checkpoint': (wire, isBad) =>
    wire
      .lead()
      .wait(isBad ? 11_000 : 5_000)
      .see('process-stopped', { how: 'crash' })
      .see('log-loaded', { ...ORDERS, logStartOffset: 0, endOffset: 5, highWatermark: 0, batches: new BatchColumns() }),
  'answers-every-partition': (wire, isBad) =>
    wire.exchange('DeleteRecords', inTopic({}), inTopic({ partitionIndex: isBad ? 1 : 0 })),
  'accepts-well-formed': (wire, isBad) =>
    wire.exchange(
      'DeleteRecords',
      inTopic({}),
      inTopic({ errorCode: isBad ? ErrorCode.INVALID_REQUEST : ErrorCode.NONE }),
    ),
  'responds-in-time': (wire, isBad) => {
    const respond = wire.ask('Produce', { ...produceOf(new Uint8Array()), acks: isBad ? 1 : -1, timeoutMs: 1_000 })
    wire.wait(1_000)
    respond(produced())
  },
  'backs-off': (wire, isBad) => {
    wire.client = 'client-1'
    for (let attempt = 0; attempt < 6; attempt++)
      wire.wait(isBad ? 1 : 80).exchange('EndTxn', {}, { errorCode: ErrorCode.CONCURRENT_TRANSACTIONS })
  },
  'cleans-logs': (wire, isBad) => {
    const table = { ...ORDERS, topic: 'table' }
    wire.append(0, table).append(1, table)
    wire
      .commit(isBad ? 2 : 1, table)
      .wait(100_000)
      .commit(2, table)
  },
  'applies-retention': (wire, isBad) => {
    wire.append(0).append(1).append(2).commit(3)
    wire.wait(isBad ? 700_000 : 500_000).commit(3)
  },
  'spreads-racks': (wire, isBad) => {
    for (const brokerId of [1, 2, 3]) wire.see('broker-registered', { brokerId, brokerEpoch: brokerId })
    const replicas = [1, isBad ? 2 : 3]
    const lists = { replicas, isr: replicas, elr: [], lastKnownElr: [], inactive: [] }
    wire.see('partition-registered', { ...ORDERS, ...lists, leader: 1, leaderEpoch: 0, partitionEpoch: 0 })
  },
  'reads-preferred-replica': (wire, isBad) => {
    for (let fetches = 0; fetches < 60; fetches++) {
      wire.server = isBad || fetches % 20 > 0 ? 'node-1' : 'node-3'
      wire.wait(10).exchange('Fetch', fetchOf(-1), fetched({ preferredReadReplica: 3 }))
    }
  },
  'finds-coordinator': (wire, isBad) => {
    for (let attempt = 0; attempt < 11; attempt++) {
      wire.exchange('EndTxn', {}, { errorCode: ErrorCode.NOT_COORDINATOR })
      if (!isBad) wire.exchange('FindCoordinator', {})
    }
  },
  'keeps-heartbeat-interval': (wire, isBad) => beat(beat(beat(beat(beat(wire)))).wait(isBad ? 1_000 : 2_000)),
  'quorum-leader': (wire, isBad) =>
    win(wire)
      .wait(isBad ? 7_000 : 3_000)
      .exchange('QuorumFetch', fetchOf(2)),
}
