/** Tests that the requests of a service, and their responses, are observed as our own clients observe theirs. */
import { expect, it } from 'vitest'
import type { Env } from '../../../src/simulator/api/env.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { buildBatch, stampOffsets } from '../../../src/kafka/protocol/records/record-batch.ts'
import { encodeAssignment } from '../../../src/kafka/protocol/consumer-protocol.ts'
import { ObservedService } from '../../../src/kafka/wire/tap/service/observed-service.ts'
import { ConnectionTap } from '../../../src/kafka/wire/tap/tap.ts'

const MEMBER = { groupId: 'billing', memberId: 'm-1' }
const ORDERS = { topic: 'orders', partition: 0 }

class Talk {
  readonly seen: Observation[] = []
  private readonly connection
  private count = 0

  constructor(isTraced: boolean, line: (call?: RegExp) => string | null = () => 'billing.js:7') {
    const observe = (event: Observation): number => this.seen.push(event)
    const env = { isTraced, cause: -1, observe } as unknown as Env
    const service = new ObservedService({ env, topicOf: () => undefined, line: call => ({ source: line(call) }) })
    this.connection = service.follow('broker-1', new ConnectionTap())
  }

  ask(apiKey: number, request: object, response: object): this {
    const frame = { apiKey, apiVersion: 5, correlationId: ++this.count, clientId: 'billing' }
    this.connection.request({ ...frame, isResponse: false, body: request })
    this.connection.sent()
    this.connection.response({ ...frame, isResponse: true, body: response })
    return this
  }

  commit(offset: number, errorCode: number): this {
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: offset }] }]
    const answer = { topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, errorCode }] }] }
    return this.ask(ApiKey.OffsetCommit, { ...MEMBER, generationIdOrMemberEpoch: 3, topics }, answer)
  }

  join(member = MEMBER): this {
    const assignment = encodeAssignment([ORDERS])
    return this.ask(ApiKey.SyncGroup, { ...member, generationId: 3 }, { errorCode: 0, assignment })
  }
}

const committed = {
  kind: 'client-committed',
  ...MEMBER,
  generationId: 3,
  offsets: [{ ...ORDERS, offset: 5 }],
}

it('observes membership and commits in every run, because faults may be set off by them', () => {
  const { seen } = new Talk(false).join().commit(5, 0).commit(6, ErrorCode.UNKNOWN_MEMBER_ID)
  const membership = { kind: 'client-rebalance', ...MEMBER, partitions: [ORDERS] }
  expect(seen).toEqual([
    { ...membership, change: 'assigned', generationId: 3 },
    committed,
    { kind: 'client-call-failed', call: 'commit', error: 'UNKNOWN_MEMBER_ID', definite: true },
    { ...membership, change: 'lost', generationId: -1 },
  ])
})

it('revokes only the partitions of the member that leaves', () => {
  const other = { groupId: 'mails', memberId: 'm-2' }
  const revoked = { kind: 'client-rebalance', change: 'revoked', generationId: 3, partitions: [ORDERS] }
  const talk = new Talk(false).join().join(other)
  talk.ask(ApiKey.LeaveGroup, { groupId: 'billing', memberId: '', members: [{ memberId: 'm-1' }] }, { errorCode: 0 })
  expect(talk.seen.slice(2)).toEqual([{ ...revoked, ...MEMBER }])
  // Older versions of the request name one member.
  talk.ask(ApiKey.LeaveGroup, { ...other, members: [] }, { errorCode: 0 })
  expect(talk.seen.slice(3)).toEqual([{ ...revoked, ...other }])
})

it('revokes the partitions of a member that leaves under the protocol of KIP-848', () => {
  const assignment = { topicPartitions: [{ name: 'orders', partitions: [0] }] }
  const { seen } = new Talk(false)
    .ask(ApiKey.ConsumerGroupHeartbeat, { ...MEMBER, memberEpoch: 0 }, { errorCode: 0, memberEpoch: 5, assignment })
    .ask(ApiKey.ConsumerGroupHeartbeat, { ...MEMBER, memberEpoch: -1 }, { errorCode: 0, memberEpoch: -1 })
  const membership = { kind: 'client-rebalance', ...MEMBER, generationId: 5, partitions: [ORDERS] }
  expect(seen).toEqual([
    { ...membership, change: 'assigned' },
    { ...membership, change: 'revoked' },
  ])
})

it.each([
  ['await consumer.run({ autoCommit: true, eachMessage })', null],
  ["'enable.auto.commit': true,", null],
  ['await consumer.commitOffsets(done)', 'billing.js:7'],
  ['consumer.commit()', 'billing.js:7'],
  ['await transaction.sendOffsets({ consumerGroupId, topics })', 'billing.js:7'],
])('names the line of a commit only if it commits: %s', (text, source) => {
  const { seen } = new Talk(true, call => (call!.test(text) ? 'billing.js:7' : null)).commit(5, 0)
  expect(seen[0]).toMatchObject({ kind: 'service-commits', source })
})

it('does not count a commit as failed that the client repeats', () => {
  const { seen } = new Talk(false).commit(5, ErrorCode.NOT_COORDINATOR).commit(5, 0)
  expect(seen).toEqual([committed])
})

it('observes in traced runs what the service reads and sends, with the line of its code', () => {
  const records = buildBatch({
    records: [4, 5, 6].map(timestamp => ({ timestamp, key: null, value: Buffer.from('{"id":1000017}') })),
  })
  const topicData = [{ name: 'bills', partitionData: [{ index: 0, records }] }]
  const partitionResponses = [{ index: 0, errorCode: 0, baseOffset: 9 }]
  const stored = records.slice()
  stampOffsets(stored, 0, 4, 0)
  const { seen } = new Talk(true)
    .ask(
      ApiKey.Fetch,
      { topics: [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset: 5 }] }], forgottenTopicsData: [] },
      {
        errorCode: 0,
        sessionId: 0,
        responses: [{ topic: 'orders', partitions: [{ partitionIndex: 0, errorCode: 0, records: stored }] }],
      },
    )
    .ask(ApiKey.Produce, { acks: -1, topicData }, { responses: [{ name: 'bills', partitionResponses }] })
  const source = 'billing.js:7'
  const bills = { topic: 'bills', partition: 0 }
  const texts = ['{"id":1000017}', '{"id":1000017}', '{"id":1000017}']
  expect(seen).toEqual([
    { kind: 'service-fetched' },
    { kind: 'client-polled', partitions: [{ ...ORDERS, firstOffset: 5, lastOffset: 6 }], source, isFetched: true },
    { kind: 'service-sent', id: 0, batches: [{ ...bills, records: texts }], source },
    { kind: 'service-stored', id: 0, ...bills, firstOffset: 9, lastOffset: 11, source },
  ])
})

it('observes where a consumer begins when its group has no offset', () => {
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: -1, errorCode: 0 }] }]
  const fetched = [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset: 8 }] }]
  const { seen } = new Talk(false)
    .ask(ApiKey.OffsetFetch, {}, { topics, groups: [] })
    .ask(ApiKey.Fetch, { topics: fetched, forgottenTopicsData: [] }, { errorCode: 0, sessionId: 0, responses: [] })
  expect(seen).toEqual([{ kind: 'client-position-reset', ...ORDERS, from: -1, to: 8, reason: 'initial' }])
})

it.each([
  { isTraced: true, asks: false, timestamp: -1, fetchOffset: 8, isObserved: true },
  { isTraced: false, asks: false, timestamp: -1, fetchOffset: 8, isObserved: false },
  { isTraced: true, asks: true, timestamp: -1, fetchOffset: 8, isObserved: false },
  { isTraced: true, asks: false, timestamp: -2, fetchOffset: 8, isObserved: false },
  { isTraced: true, asks: false, timestamp: -1, fetchOffset: 3, isObserved: false },
])('observes a consumer that begins at the end without asking for its offset: %j', given => {
  const { isTraced, asks, timestamp, fetchOffset, isObserved } = given
  const partitions = [{ partitionIndex: 0, timestamp, offset: 8, committedOffset: 8, errorCode: 0 }]
  const topics = [{ name: 'orders', partitions }]
  const fetched = [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset }] }]
  const talk = new Talk(isTraced).ask(ApiKey.ListOffsets, { topics }, { topics })
  if (asks) talk.ask(ApiKey.OffsetFetch, {}, { topics, groups: [] })
  talk.ask(ApiKey.Fetch, { topics: fetched, forgottenTopicsData: [] }, { errorCode: 0, sessionId: 0, responses: [] })
  expect(talk.seen).toEqual(isObserved ? [{ kind: 'service-begins-at-end', partition: 'orders-0', offset: 8 }] : [])
})
