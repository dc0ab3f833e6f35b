/**
 * Tests the detection of hanging transactions after an unclean election: which partitions have them, and which events
 * do not count.
 */
import { describe, expect, it } from 'vitest'
import { guaranteesFor } from '../../checkers/guarantees.ts'
import { checkLiveness } from '../../checkers/liveness/liveness.ts'
import { LostMarkers } from '../../checkers/liveness/lost-markers.ts'
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import { abortableTransactions } from '../../src/trial/abort-hanging.ts'
import { STRICT } from './history-fixture.ts'

const WHERE = { topic: 'orders', topicId: 'id', partition: 1 } as const

type Reason = ObservationOf<'leader-elected'>['reason']
type Host = 'broker-1' | 'broker-2'

/** Producer 7 is in epoch 3. */
const marker = (producerEpoch = 3, firstOffset = 2): ObservationOf<'marker-written'> => ({
  kind: 'marker-written',
  ...WHERE,
  producerId: 7,
  producerEpoch,
  coordinatorEpoch: 1,
  commit: true,
  offset: 5,
  firstOffset,
  transactionVersion: 1,
})

/** broker-2 is elected in epoch 3. Its log holds an open transaction of the producer, or none. */
function elect(seen: LostMarkers, o: { readonly isOpen?: boolean; readonly reason?: Reason }): void {
  const { isOpen = true, reason = 'unclean' } = o
  seen.observe({ kind: 'leader-elected', ...WHERE, leader: 2, previousLeader: 1, leaderEpoch: 3, reason }, 'controller')
  seen.observe(
    { kind: 'became-leader', ...WHERE, leaderEpoch: 3, partitionEpoch: 9, logEndOffset: 4, highWatermark: 0, isr: [2] },
    'broker-2',
  )
  seen.observe(
    {
      kind: 'producer-state',
      ...WHERE,
      producers: [{ producerId: 7, producerEpoch: 3, lastSequence: 1, currentTxnFirstOffset: isOpen ? 2 : -1 }],
      endOffset: 4,
      fromSnapshot: false,
    },
    'broker-2',
  )
}

/** Partitions with lost markers, after markers were written before and after an election. */
function lost(
  before: readonly (readonly [Host, epoch?: number, firstOffset?: number])[],
  after: readonly Host[],
  o: { readonly isOpen?: boolean; readonly reason?: Reason } = {},
): readonly string[] {
  const seen = new LostMarkers()
  for (const [host, epoch, firstOffset] of before) seen.observe(marker(epoch, firstOffset), host)
  elect(seen, o)
  for (const host of after) seen.observe(marker(), host)
  return seen.partitions
}

describe('a marker is lost', () => {
  it.each([
    ['the elected log has the transaction open', lost([['broker-1']], [])],
    ['the last leader was asked', lost([['broker-1']], [], { reason: 'last-known-leader' })],
    ['the coordinator has raised the epoch', lost([['broker-1', 4]], [])],
    ['the log that had it lacked the data', lost([['broker-1', 3, -1]], [])],
    ['a leader writes it that does not know of the election', lost([], ['broker-1'])],
  ])('when %s', (_, partitions) => {
    expect(partitions).toEqual(['orders-1'])
  })

  it.each([
    ['it is written again', lost([['broker-1']], ['broker-2'])],
    ['the elected log has it, or not even the data', lost([['broker-1']], [], { isOpen: false })],
    ['it ended a transaction of an earlier epoch', lost([['broker-1', 2]], [])],
    ['it ended an earlier one of the same epoch', lost([['broker-1', 3, 0]], [])],
    ['nobody has ended the transaction', lost([], [])],
    ['the election was a clean one', lost([['broker-1']], [], { reason: 'isr' })],
    ['a deposed leader writes it after a clean election', lost([], ['broker-1'], { reason: 'isr' })],
  ])('not when %s', (_, partitions) => {
    expect(partitions).toEqual([])
  })
})

it('an operator aborts the transaction only if both the trial and the topic permit the loss', () => {
  const lostMarkers = new LostMarkers()
  lostMarkers.observe(marker(), 'broker-1')
  elect(lostMarkers, {})
  const strict = guaranteesFor(STRICT)
  const unclean = guaranteesFor({ ...STRICT, uncleanLeaderElection: true })
  const abortable = (guarantees: typeof strict, ofTopic: typeof strict): unknown =>
    abortableTransactions({ lostMarkers, guarantees, guaranteesOf: () => ofTopic })
  expect(abortable(unclean, unclean)).toEqual([{ topic: 'orders', partition: 1, producerId: 7, firstOffset: 2 }])
  expect(abortable(strict, unclean)).toEqual([])
  expect(abortable(unclean, strict)).toEqual([])
})

it('explains a drain that waits for it, and nothing else', () => {
  const input = { healedAt: 0, endedAt: 10, boundUs: 10, partitions: [], clientsUnfinished: [], drained: false }
  const verdictWith = (o: object): string => checkLiveness({ ...input, ...o }, guaranteesFor(STRICT)).verdict
  expect(verdictWith({ unread: ['orders-1'], lostMarkers: [] })).toBe('invalid')
  expect(verdictWith({ unread: ['orders-1'], lostMarkers: ['orders-1', 'orders-2'] })).toBe('valid')
  expect(verdictWith({ unread: ['orders-1', 'orders-0'], lostMarkers: ['orders-1'] })).toBe('invalid')
  expect(verdictWith({ unread: [], lostMarkers: ['orders-1'] })).toBe('invalid')
  expect(verdictWith({ unread: ['orders-1'], lostMarkers: ['orders-1'], clientsUnfinished: ['client-1'] })).toBe(
    'invalid',
  )
})

it('a drain tells where it did not reach the end', () => {
  const input = {
    healedAt: 0,
    endedAt: 10,
    boundUs: 10,
    partitions: [],
    clientsUnfinished: [],
    drained: false,
    unread: ['orders-1'],
  }
  expect(checkLiveness(input, guaranteesFor(STRICT)).findings[0]).toMatchObject({
    anomaly: 'no-progress',
    evidence: { unread: ['orders-1'] },
  })
})
