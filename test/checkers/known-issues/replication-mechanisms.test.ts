/** Tests the detection of mechanisms of elections, the ISR and the high watermark, with similar events that must not be detected. */
import { expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { configured, elrCleared, elrOutlived, forgotten, Recorded, registration, WHERE } from './recorded-mechanisms.ts'

it('pending-isr-overwritten concerns every producer of the partition, even none', () => {
  const recorded = new Recorded().see(forgotten)
  expect(recorded.issues({ anomaly: 'lost-write' })).toEqual(['pending-isr-overwritten'])
  expect(recorded.issues({ anomaly: 'quorum-superset', evidence: null })).toEqual(['pending-isr-overwritten'])
  expect(recorded.issues({ anomaly: 'lost-write', key: 'orders-1' })).toEqual([])
  expect(recorded.seen.list[0]!.text).toContain('[1 2 3]')
})

it('elr-cleared-without-leader concerns that partition, and who waits for it, whatever that is told by', () => {
  const recorded = new Recorded().see(elrCleared, 'controller-101')
  expect(recorded.issues({ anomaly: 'no-progress', evidence: null })).toEqual(['elr-cleared-without-leader'])
  // Records that only the removed ELR member held may also be lost.
  expect(recorded.issues({ anomaly: 'lost-write' })).toEqual(['elr-cleared-without-leader'])
  expect(recorded.issues({ anomaly: 'lost-write', key: 'orders-1' })).toEqual([])
  expect(recorded.issues({ anomaly: 'duplicate' })).toEqual([])
  expect(new Recorded().issues({ anomaly: 'no-progress', evidence: null })).toEqual([])
})

it('last-leader-outlives-replica concerns whoever waits for a controller', () => {
  const registered: Observation = {
    kind: 'partition-registered',
    ...WHERE,
    partition: 1,
    leader: 1,
    leaderEpoch: 0,
    partitionEpoch: 0,
    replicas: [1],
    isr: [1],
    elr: [],
    lastKnownElr: [],
    recovering: false,
    metadataOffset: 0,
    inactive: [],
  }
  const recorded = new Recorded()
    .see(registered)
    .see(registration({ replicas: [1], lastKnownElr: [2] }), 'controller-101')
    .see({ kind: 'unassigned-replica-considered', ...WHERE, broker: 2 }, 'controller-101')
  expect([
    recorded.issues({ anomaly: 'no-progress', key: 'orders-1' }),
    recorded.issues({ anomaly: 'duplicate', key: 'orders-1' }),
  ]).toEqual([['last-leader-outlives-replica'], []])
  expect(recorded.issuesAbout('no-progress', { unread: ['orders-1'] })).toEqual(['last-leader-outlives-replica'])
  expect(recorded.seen.list[0]!.text).toContain('its election for orders-0 fails at broker 2')
})

it('min-isr-applied-late concerns whatever a member of the ELR has not got on that partition', () => {
  const registered = {
    kind: 'partition-registered',
    ...WHERE,
    leader: 1,
    leaderEpoch: 3,
    partitionEpoch: 4,
    replicas: [1, 2, 3],
    isr: [1],
    elr: [2],
    lastKnownElr: [],
    recovering: false,
    metadataOffset: 0,
    inactive: [],
  } as const
  const raised = configured('min.insync.replicas', '2')
  const moved = {
    kind: 'high-watermark',
    ...WHERE,
    leaderEpoch: 3,
    offset: 3,
    previous: 2,
    asLeader: true,
    maximalIsr: [1],
  } as const
  expect(
    new Recorded()
      .see([registered, raised], 'controller-101')
      .see({ ...moved, maximalIsr: [1, 2] })
      .see({ ...moved, leaderEpoch: 2 })
      .see({ ...registered, elr: [] }, 'controller-101')
      .see(moved).seen.list,
  ).toEqual([])
  const recorded = new Recorded().see([registered, raised], 'controller-101').see(moved)
  expect(recorded.issues({ anomaly: 'candidate-completeness' })).toEqual(['min-isr-applied-late'])
  expect(recorded.issues({ anomaly: 'lost-write', key: 'orders-1' })).toEqual([])
  expect(recorded.issues({ anomaly: 'duplicate' })).toEqual([])
  expect(recorded.seen.list[0]!.text).toBe(
    "broker-1 moves the high watermark to 3 with the ISR [1], which is smaller than the controller's " +
      'min.insync.replicas, on orders-0.',
  )
})

it('elr-outlives-replica concerns whoever the empty replica could have led', () => {
  const recorded = new Recorded().see(elrOutlived, 'controller-101')
  expect(recorded.issues({ anomaly: 'candidate-completeness' })).toEqual(['elr-outlives-replica'])
  expect(recorded.issues({ anomaly: 'candidate-completeness', key: 'orders-1' })).toEqual([])
  expect(recorded.issues({ anomaly: 'duplicate' })).toEqual([])
  expect(recorded.seen.list[0]!.text).toContain('[3]')
})
