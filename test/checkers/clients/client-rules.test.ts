/** The rules for clients, each with messages that break it and with the near misses that a correct client sends. */
import { describe, expect, it } from 'vitest'
import { librariesAtFault, withClientCauses } from '../../../checkers/clients/client-causes.ts'
import type { ClientKind } from '../../../checkers/clients/client-rules.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { encodeUtf8 } from '../../../src/base/text/utf8.ts'
import { encodeAssignment } from '../../../src/kafka/protocol/consumer-protocol.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { buildBatch } from '../../../src/kafka/protocol/records/record-batch.ts'
import { TOPIC_ID, Wire } from '../invariants/rules/wire-fixture.ts'

const TOPIC = { name: 'orders', topicId: TOPIC_ID }

const batch = (values: readonly string[], header: object = {}, timestamp = 1): Uint8Array =>
  buildBatch({ ...header, records: values.map(one => ({ key: null, value: encodeUtf8(one), timestamp, headers: [] })) })

class Client {
  readonly wire: Wire

  constructor(kind: ClientKind = 'application') {
    this.wire = new Wire(kind)
      .exchange('ApiVersions', { clientSoftwareName: 'lib', clientSoftwareVersion: '1.2' })
      .exchange('Metadata', {}, { topics: [TOPIC] })
  }

  get broken(): string[] {
    return this.wire.invariants.clientRules!.broken.map(({ rule }) => rule)
  }

  as(host: string): this {
    this.wire.client = host
    return this
  }

  assigned(partitions: readonly number[] = [0]): this {
    const assignment = encodeAssignment(partitions.map(partition => ({ topic: 'orders', partition })))
    this.wire.exchange('JoinGroup', { groupId: 'g' }).exchange('SyncGroup', { groupId: 'g' }, { assignment })
    return this
  }

  told(committedOffset: number): this {
    const topics = [{ ...TOPIC, partitions: [{ partitionIndex: 0, committedOffset }] }]
    this.wire.exchange('OffsetFetch', {}, { groups: [{ groupId: 'g', topics }] })
    return this
  }

  fetch(fetchOffset: number, count = 0, data: object = {}): this {
    const records = count === 0 ? null : batch(Array<string>(count).fill('v'), { baseOffset: fetchOffset })
    const request = { topics: [{ topicId: TOPIC_ID, partitions: [{ partition: 0, fetchOffset }] }] }
    this.wire.exchange('Fetch', request, { responses: [{ topicId: TOPIC_ID, partitions: [{ records, ...data }] }] })
    return this
  }

  fetchInEpoch(currentLeaderEpoch: number, fetchOffset: number): this {
    const partitions = [{ partition: 0, fetchOffset, currentLeaderEpoch }]
    this.wire.exchange('Fetch', { topics: [{ topicId: TOPIC_ID, partitions }] }, { responses: [] })
    return this
  }

  commit(committedOffset: number, errorCode = 0): this {
    const topics = [{ ...TOPIC, partitions: [{ committedOffset, errorCode }] }]
    this.wire.exchange('OffsetCommit', { groupId: 'g', topics }, { topics })
    return this
  }

  listed(offset: number): this {
    this.wire.exchange('ListOffsets', {}, { topics: [{ ...TOPIC, partitions: [{ offset }] }] })
    return this
  }

  delivers(...offsets: number[]): this {
    for (const offset of offsets)
      this.wire.see('client-delivered', { topic: 'orders', partition: 0, offset }, this.wire.client)
    return this
  }

  validated(endOffset: number): this {
    const topics = [{ topic: 'orders', partitions: [{ leaderEpoch: 1, endOffset }] }]
    this.wire.exchange('OffsetForLeaderEpoch', { replicaId: -1 }, { topics })
    return this
  }

  produce(
    values: readonly string[],
    errorCode: number,
    { producerId = 7, producerEpoch = 0, timestamp = 1 } = {},
  ): this {
    const records = batch(values, { producerId, producerEpoch, baseSequence: 4 }, timestamp)
    const responses = [{ ...TOPIC, partitionResponses: [{ errorCode }] }]
    this.wire.exchange('Produce', { topicData: [{ ...TOPIC, partitionData: [{ records }] }] }, { responses })
    return this
  }

  initialized(
    response: { producerId: number; producerEpoch: number },
    had = { producerId: -1, producerEpoch: -1 },
  ): this {
    this.wire.exchange('InitProducerId', { transactionalId: 't', ...had }, response)
    return this
  }

  transact({ memberId = '', committed = true, errorCode = 0 } = {}): this {
    const request = { transactionalId: 't', groupId: 'g', memberId }
    const topics = [{ ...TOPIC, partitions: [{ committedOffset: 8, errorCode }] }]
    this.wire.exchange('TxnOffsetCommit', { ...request, topics }, { topics })
    this.wire.exchange('EndTxn', { transactionalId: 't', committed })
    return this
  }
}

/** It began at 10, has received the records before 20, and has committed 15. */
const reader = (kind?: ClientKind): Client => new Client(kind).assigned().told(10).fetch(10, 10).commit(15)

describe('the position of a consumer', () => {
  it.each([
    ['before its commit', reader().fetch(12), 'position-goes-back'],
    ['to where it began', reader().fetch(20).fetch(10), 'position-goes-back'],
    ['to a committed offset without a rebalance', reader().commit(18).told(15).fetch(15), 'position-goes-back'],
    ['back after a validation that finds no truncation', reader().validated(20).fetch(10), 'position-goes-back'],
    ['to the log start in a rebalance', reader().assigned().fetch(0), 'position-goes-back'],
    ['to a listed offset as a member of a group', reader().listed(0).fetch(0), 'position-goes-back'],
    ['after what it has received', reader().fetch(21), 'position-skips'],
    ['to the end at its start', reader().as('other').assigned().fetch(40), 'position-skips'],
    ['back by one record, if it fetches nothing ahead', reader('reference').fetch(20).fetch(19), 'position-goes-back'],
  ])('must not move %s', (_, client, rule) => expect(client.broken).toEqual([rule]))

  it.each([
    ['on', reader().fetch(20, 5).fetch(25)],
    ['back to records that it has fetched ahead', reader().fetch(20).fetch(15)],
    ['to the committed offset after a rebalance', reader().assigned().told(12).fetch(12)],
    ['forward to what another member has committed', reader().assigned().told(70).fetch(70)],
    ['anywhere without a committed offset', reader().assigned().told(-1).fetch(99)],
    ['back before a commit that was refused', reader().commit(18, ErrorCode.ILLEGAL_GENERATION).fetch(15)],
    ['to a listed offset without a group', new Client().fetch(10, 10).listed(0).fetch(0)],
    [
      'anywhere after OFFSET_OUT_OF_RANGE',
      reader().fetch(20, 0, { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE }).fetch(3),
    ],
    ['to a truncation', reader().validated(13).fetch(13)],
    [
      'to a diverging epoch',
      reader()
        .fetch(20, 0, { divergingEpoch: { epoch: 1, endOffset: 13 } })
        .fetch(13),
    ],
  ])('may move %s', (_, client) => expect(client.broken).toEqual([]))

  it('of a reference consumer may move once for each seek', () => {
    const client = reader('reference')
    client.wire.see('client-seek', { topic: 'orders', partition: 0 }, client.wire.client)
    expect(client.fetch(0, 5).fetch(5).broken).toEqual([])
    expect(client.fetch(0).broken).toEqual(['position-goes-back'])
  })

  it('of a reference consumer may be fetched once more after a seek', () => {
    const client = reader('reference')
    client.wire.see('client-seek', { topic: 'orders', partition: 0 }, client.wire.client)
    expect(client.fetch(0).fetch(20).broken).toEqual([])
    expect(client.fetch(20).broken).toEqual(['position-skips'])
  })

  it('is not shown by a fetch that has waited for its connection to the former leader', () => {
    const moved = (): Client => reader('reference').fetchInEpoch(1, 20)
    expect(moved().fetchInEpoch(0, 10).fetchInEpoch(1, 20).broken).toEqual([])
    expect(moved().fetchInEpoch(0, 10).fetchInEpoch(1, 10).broken).toEqual(['position-goes-back'])
    expect(moved().fetchInEpoch(0, 10).fetchInEpoch(0, 10).broken).toEqual(['position-goes-back'])
    expect(moved().fetchInEpoch(-1, 10).broken).toEqual(['position-goes-back'])
    expect(moved().fetchInEpoch(0, 30).broken).toEqual(['position-skips'])
  })

  it('of a library has gone back if it delivers the records of such a fetch', () => {
    const late = (): Client => reader('library').fetchInEpoch(1, 20).fetchInEpoch(0, 10)
    expect(late().delivers(19, 10, 11).broken).toEqual(['position-goes-back'])
    expect(late().delivers(19, 20, 21).broken).toEqual([])
  })

  it('of a library counts as a jump only if the deliveries follow it', () => {
    const jumped = (offset: number): Client => reader('library').fetch(offset, 10)
    expect(jumped(12).delivers(19, 20, 21).broken).toEqual([])
    expect(jumped(12).delivers(19, 12, 13).broken).toEqual(['position-goes-back'])
    expect(jumped(21).delivers(19, 20, 21).broken).toEqual([])
    expect(jumped(12).assigned().told(12).delivers(19, 12).broken).toEqual([])
  })

  it('of a library may pass a transaction marker, but not go back to one', () => {
    const afterMarker = (client: Client, offset: number): string[] => {
      client.wire.see(
        'client-delivered',
        { topic: 'orders', partition: 0, offset, hiddenBefore: 1 },
        client.wire.client,
      )
      return client.broken
    }
    expect(afterMarker(reader('library').fetch(12).fetch(20).delivers(18), 20)).toEqual([])
    expect(afterMarker(reader('library').fetch(12).delivers(19), 13)).toEqual(['position-goes-back'])
  })

  it('is the committed offset in a new process, whatever the old one has received', () => {
    const client = reader()
    client.wire.see('process-started', {}, client.wire.client)
    expect(client.assigned().fetch(20).broken).toEqual(['position-skips'])
  })
})

describe('a sequence number', () => {
  const { REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS, UNKNOWN_PRODUCER_ID, INVALID_PRODUCER_EPOCH, NONE } = ErrorCode
  const timedOut = (kind?: ClientKind): Client => new Client(kind).produce(['a'], REQUEST_TIMED_OUT)

  it('must not carry another record after a timeout', () => {
    expect(timedOut('library').produce(['b'], NONE).wire.findings).toMatchObject([
      { anomaly: 'sequence-reused', status: 'bad', key: 'orders-0', evidence: { software: 'lib 1.2' } },
    ])
  })

  it('stays taken when only a later attempt is refused', () => {
    expect(timedOut().produce(['a'], NOT_ENOUGH_REPLICAS).produce(['b'], NONE).broken).toEqual(['sequence-reused'])
  })

  it('stays taken when another epoch is fenced', () => {
    const client = timedOut().produce(['c'], INVALID_PRODUCER_EPOCH, { producerId: 8 })
    expect(client.produce(['b'], NONE).broken).toEqual(['sequence-reused'])
  })

  const SAME = { producerId: 7, producerEpoch: 0 }

  it.each([
    ['another producer id', timedOut().initialized({ ...SAME, producerId: 8 })],
    ['a later epoch', timedOut().initialized({ ...SAME, producerEpoch: 1 })],
    ['the epoch that it has named itself', timedOut().initialized(SAME, SAME)],
  ])('stays taken when the client is given %s', (_, client) => {
    expect(client.produce(['b'], NONE).broken).toEqual(['sequence-reused'])
  })

  it.each([
    ['by a new producer that is given the same id and epoch', timedOut().initialized(SAME).produce(['b'], NONE)],
    ['for a retry with another timestamp', timedOut().produce(['a'], NONE, { timestamp: 2 })],
    ['in a new epoch', timedOut().produce(['b'], NONE, { producerEpoch: 1 })],
    ['with another producer id', timedOut().produce(['b'], NONE, { producerId: 8 })],
    ['if the broker does not know the producer', timedOut().produce(['a'], UNKNOWN_PRODUCER_ID).produce(['b'], NONE)],
    ['in a fenced epoch', timedOut().produce(['a'], INVALID_PRODUCER_EPOCH).produce(['b'], INVALID_PRODUCER_EPOCH)],
    ['after a refusal', new Client().produce(['a'], NOT_ENOUGH_REPLICAS).produce(['b'], NONE)],
  ])('may be used again %s', (_, client) => expect(client.broken).toEqual([]))
})

describe('offsets in a transaction', () => {
  const zombie = (): Client => new Client().as('old').assigned().as('new').assigned().as('old')

  it('must not come from a former owner', () => expect(zombie().transact().broken).toEqual(['offsets-from-non-owner']))

  it.each([
    ['from the owner', zombie().as('new').transact()],
    ['that are aborted', zombie().transact({ committed: false })],
    ['that are refused', zombie().transact({ errorCode: ErrorCode.INVALID_PRODUCER_EPOCH })],
    ['from a member that has not heard of the rebalance', zombie().transact({ memberId: 'm' })],
  ])('%s break no rule', (_, client) => expect(client.broken).toEqual([]))
})

it.each([
  ['producer', 'writer 1'],
  ['consumer', 'the consumer'],
])('blames only the library of the %s', (role, name) => {
  const client = new Client('library').as('consumer-1').assigned().as('producer')
  client.wire.exchange('ApiVersions', { clientSoftwareName: 'writer', clientSoftwareVersion: '1' })
  const fields: Partial<Finding> = { status: 'bad', evidence: { role } }
  const results = [{ checker: 'own', verdict: 'invalid', findings: [fields as Finding], counts: {} } as const]
  const [result] = withClientCauses(results, client.wire.invariants.clientRules, () => false)
  expect(librariesAtFault(result!.findings)).toEqual([name])
})

describe('for an application', () => {
  const causesOf = (client: Client, fields: Partial<Finding>): unknown => {
    const findings = [{ status: 'bad', evidence: {}, ...fields } as Finding]
    const results = [{ checker: 'own', verdict: 'invalid', findings, counts: {} } as const]
    const [result] = withClientCauses(results, client.wire.invariants.clientRules, () => false)
    return result!.findings[0]!.causes?.map(({ code, evidence }) => [code, evidence['software']])
  }
  const twice = (offset: number) => ({ anomaly: 'handled-twice', records: [{ key: 'orders-0', offset }] })

  it('a broken rule is no finding', () => expect(reader('application').fetch(12).wire.findings).toEqual([]))

  it('it is the cause of findings about its own records only', () => {
    const client = reader('application').fetch(12)
    expect(causesOf(client, twice(13))).toEqual([['client-goes-back', 'lib 1.2']])
    expect(causesOf(client, twice(11))).toBeUndefined()
    expect(causesOf(client, { ...twice(13), anomaly: 'never-handled' })).toBeUndefined()
  })

  it('a reused sequence number explains the loss of that record', () => {
    const client = new Client('application').produce(['a'], ErrorCode.REQUEST_TIMED_OUT).produce(['b'], 0)
    const lost = (value: string) => ({ anomaly: 'lost-write', key: 'orders-0', evidence: { value } })
    expect(causesOf(client, lost('b'))).toEqual([['client-reuses-sequence', 'lib 1.2']])
    expect(causesOf(client, lost('c'))).toBeUndefined()
  })
})
