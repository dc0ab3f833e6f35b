/** Tests the limits within which a coordinator may load two owners of a partition. */
import { expect, it } from 'vitest'
import { ClusterTrace } from '../cluster-fixture.ts'

const LOG = { topic: '__consumer_offsets', topicId: 'offsets', partition: 0 }
/** A key with two strings, each after its length. Type 8 is a current assignment, and 1 begins an offset commit. */
const keyOf = (type: number, ...texts: string[]): string =>
  Buffer.from([0, type, ...texts.flatMap(text => [0, Buffer.byteLength(text), ...Buffer.from(text)])]).toString(
    'latin1',
  )
const GROUP = 'gebühren'
const PERMITTED = { uncleanLeaderElection: true, key: keyOf(8, GROUP, 'a'), endOffset: 8, isLoaded: true }

/** The record at offset 4 is removed for the one at offset 11. Then the log is truncated, and a coordinator loads. */
function statusOf({ uncleanLeaderElection, key, endOffset, isLoaded }: typeof PERMITTED): string[] {
  const trace = new ClusterTrace({ config: { uncleanLeaderElection }, monitors: ['single-owner'] })
  const removed = { offset: 4, newer: 11, key, what: 'value', horizon: -1, older: -1, data: -1 } as const
  trace
    .clean(3, 0, 13, '', { ...LOG, removed: [removed] })
    .see(3, { kind: 'log-truncate', ...LOG, endOffset, previousEnd: 15, highWatermark: 15, reason: 'diverging-epoch' })
    .see(2, { kind: 'coordinator-loaded', ...LOG, coordinatorEpoch: 4, lastOffset: 13 })
  for (const memberId of ['a', 'b']) {
    if (isLoaded) trace.time--
    const member = { groupId: GROUP, memberId, epoch: 2, protocol: 'consumer', coordinatorEpoch: 4 } as const
    trace.see(2, { kind: 'member-assigned', ...member, partitions: ['orders-1'], releasing: [] })
  }
  return trace.check().findings.map(({ anomaly, status }) => `${anomaly} ${status}`)
}

it('allows two owners in the state that a coordinator loads after such a loss', () => {
  expect(statusOf(PERMITTED)).toEqual(['two-owners allowed'])
})

it.each([
  ['the configuration rules out the loss', { uncleanLeaderElection: false }],
  ['the loss concerns another group', { key: keyOf(8, `${GROUP}-2`, 'a') }],
  ['the loss concerns another member', { key: keyOf(8, GROUP, 'c') }],
  ['only an offset commit is lost', { key: keyOf(1, GROUP, 'a') }],
  ['the later record is kept', { endOffset: 12 }],
  ['the earlier record is lost on all replicas', { endOffset: 4 }],
  ['the coordinator itself assigns the partition twice', { isLoaded: false }],
])('reports two owners if %s', (_name, change) => {
  expect(statusOf({ ...PERMITTED, ...change })).toEqual(['two-owners bad'])
})
