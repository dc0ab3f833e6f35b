/** Tests that a story says which broker removed a record and why, and which state of the cluster has expired. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { namesInFinding } from '../../../reports/story/finding-fields.ts'
import { expiredStateStorySteps } from '../../../reports/story/cluster/expired-state.ts'
import { removalsOf } from '../../../reports/story/cluster/removals.ts'
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'

const REPLICA = { topic: 'orders', topicId: 'id', partition: 0 }
const START: ObservationOf<'log-start'> = {
  kind: 'log-start',
  ...REPLICA,
  offset: 5,
  previous: 0,
  highWatermark: 9,
  reason: 'retention-time',
  removed: [],
  wallClock: 0,
  retentionMs: 2_000,
  retentionBytes: 300,
  sizeBefore: 900,
}

function run(events: readonly Observation[]) {
  const trace = new ColumnarTrace()
  events.forEach((event, index) => trace.observation(1_000 * (index + 1), 'broker-2', 0, event))
  return { trace, timeline: buildTimeline(trace, { servers: [], faults: [] }) }
}

/** Returns the text with which a story says that this event removed offset 3, or undefined if it did not. */
function removal(event: Observation): string | undefined {
  const { trace, timeline } = run([event])
  const [first] = removalsOf({ partition: 'orders-0', offset: 3 }, timeline, trace)
  return first === undefined ? undefined : `${first.host} ${first.text}`
}

function cleaned(record: Partial<ObservationOf<'log-cleaned'>['removed'][number]>): Observation {
  return {
    kind: 'log-cleaned',
    ...REPLICA,
    from: 0,
    to: 9,
    batches: [],
    changed: [],
    removed: [{ offset: 3, key: 'a', what: 'value', horizon: -1, newer: -1, older: -1, data: -1, ...record }],
    stamped: [],
    altered: [],
    needless: [],
    forgotten: [],
    firstDirty: 0,
    highWatermark: 9,
    lastStableOffset: 9,
    activeBase: 9,
    wallClock: 0,
    deleteRetentionMs: 300,
  }
}

describe('removalsOf', () => {
  it.each<[string, Observation, string]>([
    ['its age', START, 'deletes offsets 0-4 of orders-0, older than retention.ms (2 s)'],
    [
      'the size of the log',
      { ...START, reason: 'retention-size' },
      'deletes offsets 0-4 of orders-0, beyond retention.bytes (300 bytes)',
    ],
    [
      'a request',
      { ...START, reason: 'delete-records' },
      'deletes offsets 0-4 of orders-0, as a DeleteRecords request asked',
    ],
    [
      'a truncation',
      { kind: 'log-truncate', ...REPLICA, endOffset: 2, previousEnd: 6, highWatermark: 2, reason: 'high-watermark' },
      'truncates orders-0 from 6 to 2, which is its high watermark',
    ],
    [
      'a newer record',
      cleaned({ newer: 7 }),
      'compacts away offset 3 of orders-0: offset 7 is a newer record of its key',
    ],
    [
      'delete.retention.ms',
      cleaned({ what: 'tombstone' }),
      'compacts away the tombstone at offset 3 of orders-0, because delete.retention.ms (0.3 s) are over',
    ],
  ])('explains that a record was removed because of %s', (_, event, text) => {
    expect(removal(event)).toBe(`broker-2 ${text}`)
  })

  it('ignores removals of other offsets', () => {
    expect(removal({ ...START, offset: 3 })).toBeUndefined()
    expect(removal(cleaned({ offset: 4 }))).toBeUndefined()
  })
})

describe('expiredStateSteps', () => {
  const finding = (title: string, more: Partial<Finding> = {}): Finding => ({
    anomaly: 'a',
    checker: 'c',
    status: 'bad',
    title,
    guarantee: null,
    evidence: null,
    steps: [{ text: 'A client reads.', time: 9_000 }],
    contradiction: '',
    ...more,
  })
  const textsOf = (event: Observation, reported: Finding): string[] => {
    const { trace, timeline } = run([event])
    return expiredStateStorySteps(reported, name => namesInFinding(reported).includes(name), timeline, trace).map(
      ({ text }) => text,
    )
  }

  it('shows expired offsets only for the group that the finding names', () => {
    const event: Observation = { kind: 'offsets-removed', groupId: 'billing', reason: 'expired', partitions: [REPLICA] }
    expect(textsOf(event, finding('', { evidence: { group: 'billing' } }))).toEqual([
      'broker-2 removes what group billing had committed for orders-0, because offsets.retention.minutes have passed.',
    ])
    expect(textsOf(event, finding('', { evidence: { group: 'mails' } }))).toEqual([])
  })

  it('shows an expired producer id only for the partition of a duplicate', () => {
    const event: Observation = {
      kind: 'producer-expired',
      ...REPLICA,
      producerId: 4,
      wallClock: 1,
      expirationMs: 1,
      isReload: false,
    }
    const repeated = finding('Record 1 lies at offsets 1 and 2.', { key: 'orders-0', evidence: { offsets: [1, 2] } })
    expect(textsOf(event, repeated)).toEqual([expect.stringContaining('after producer.id.expiration.ms')])
    expect(textsOf(event, { ...repeated, key: 'orders-1' })).toEqual([])
  })

  it('shows an expired transactional id, but no other change of its state', () => {
    const event: Observation = {
      kind: 'transaction-state',
      transactionalId: 'teller',
      coordinatorEpoch: 0,
      offset: 0,
      isReplicated: true,
      state: 'Dead',
      producerId: 4,
      producerEpoch: 0,
      nextProducerId: -1,
      clientVersion: 2,
      partitions: [],
    }
    const fenced = finding('', { evidence: { transactionalId: 'teller' } })
    expect(textsOf(event, fenced)).toEqual([expect.stringContaining('and forgets teller')])
    expect(textsOf({ ...event, state: 'Empty' }, fenced)).toEqual([])
  })
})
