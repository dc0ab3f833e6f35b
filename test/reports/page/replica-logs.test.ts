/** The table of replica logs: what each replica holds at a time, and what is wrong with it. */
import { expect, it } from 'vitest'
import { changedOffset, logBounds, logTable } from '../../../reports/page/client/replica-logs.ts'
import type { BatchCell, PartitionTimeline, ReplicaTimeline } from '../../../reports/trace/timeline/timeline.ts'

const batch = (firstOffset: number, from: number, more: Partial<BatchCell> = {}): BatchCell => ({
  firstOffset,
  lastOffset: firstOffset,
  leaderEpoch: 1,
  crc: 100 + firstOffset,
  writtenCrc: null,
  marker: null,
  producerId: -1,
  producerEpoch: -1,
  sequence: -1,
  isFirstCopy: false,
  from,
  gone: null,
  ...more,
})
const replica = (batches: BatchCell[], highWatermark: ReplicaTimeline['highWatermark']): ReplicaTimeline => ({
  role: [],
  highWatermark,
  lastStableOffset: [],
  logStart: [],
  batches,
})
function partition(replicas: PartitionTimeline['replicas'], leader: string): PartitionTimeline {
  const hosts = Object.keys(replicas)
  const now = { leader, epoch: 1, isr: hosts, elr: [], replicas: hosts }
  return { registration: [[0, now]], replicas, records: { 0: 'a', 1: 'b' }, contents: { 101: ['b'], 999: ['other'] } }
}

it('shows a committed record that a member of the ISR has truncated', () => {
  const orders = partition(
    {
      'broker-1': replica([batch(0, 10)], [[20, 1]]),
      'broker-2': replica([batch(0, 12, { gone: { time: 50, how: 'truncated' } })], [[0, 0]]),
    },
    'broker-1',
  )
  const kinds = (time: number): string[] => logTable(orders, time, 0, 1).rows.map(({ cells }) => cells[0]!.kind)
  expect(kinds(11)).toEqual(['record', 'empty'])
  expect(kinds(30)).toEqual(['record', 'record'])
  expect(kinds(50)).toEqual(['record', 'missing'])
  expect(logTable(orders, 50, 0, 1).problems).toEqual([
    'broker-2 is in the ISR and lacks offset 0, which was committed: truncated at 0.0001 s.',
  ])
  expect(logTable(orders, 30, 0, 1).problems).toEqual([])
  expect([changedOffset(orders, 50), changedOffset(orders, 51)]).toEqual([0, null])
})

it('shows another record than that of the leader', () => {
  const orders = partition(
    {
      'broker-1': replica([batch(0, 10), batch(1, 11)], [[20, 2]]),
      'broker-2': replica([batch(0, 12), batch(1, 13, { crc: 999 })], [[20, 2]]),
      'broker-3': replica([batch(0, 12), batch(1, 13, { crc: 999 })], [[20, 2]]),
    },
    'broker-1',
  )
  const { rows, problems } = logTable(orders, 30, 0, 2)
  expect(rows[1]!.cells.map(({ kind, text }) => [kind, text])).toEqual([
    ['record', 'a'],
    ['differs', 'other'],
  ])
  expect(problems).toEqual(['At offset 1 broker-2 and broker-3 hold another record than the leader, broker-1.'])
})

it('takes retention and compaction for no loss', () => {
  const gone = { time: 40, how: 'deleted' } as const
  const orders = partition(
    {
      'broker-1': replica([batch(0, 10), batch(1, 11), batch(2, 12)], [[20, 3]]),
      'broker-2': replica(
        [batch(0, 10, { gone }), batch(1, 11, { gone: { time: 40, how: 'compacted' } }), batch(2, 12)],
        [[20, 3]],
      ),
    },
    'broker-1',
  )
  const { rows, problems } = logTable(orders, 50, 0, 3)
  expect(rows[1]!.cells.map(({ kind }) => kind)).toEqual(['empty', 'empty', 'record'])
  expect(problems).toEqual([])
  expect(logBounds(orders, 50)).toEqual({ start: 0, end: 3, committed: 3 })
})

it('forgets what was committed before the topic was created again', () => {
  const first = { leader: 'broker-1', epoch: 3, isr: ['broker-1'], elr: [], replicas: ['broker-1'] }
  const log = replica(
    [batch(0, 10, { gone: { time: 50, how: 'deleted' } }), batch(0, 70)],
    [
      [20, 1],
      [50, 0],
    ],
  )
  const orders: PartitionTimeline = {
    ...partition({ 'broker-1': log }, 'broker-1'),
    registration: [
      [0, first],
      [60, { ...first, epoch: 0 }],
    ],
  }
  expect([logBounds(orders, 30).committed, logBounds(orders, 65).committed]).toEqual([1, 0])
})
