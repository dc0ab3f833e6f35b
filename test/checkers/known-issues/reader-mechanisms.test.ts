/** Tests the detection of mechanisms of what consumers and share groups get, with similar events that must not be detected. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import type { BatchSummary } from '../../../src/simulator/api/log-contents.ts'
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import { batch, cleaned, ledIn, loaded, Recorded, WHERE } from './recorded-mechanisms.ts'

describe('a reader that was told that its position is out of range', () => {
  const told = (leaderEpoch: number): Observation => ({
    kind: 'read-beyond-end',
    ...WHERE,
    leaderEpoch,
    offset: 3,
    epoch: -1,
  })
  const deposed = (): Recorded => new Recorded().see(ledIn(0)).see(ledIn(1)).wrote(2)
  const twice: Partial<Finding> = { anomaly: 'duplicate-output' }

  it('may process again if a deposed leader said so, in that partition only', () => {
    expect(deposed().see(told(0)).issues(twice)).toEqual(['deposed-leader-resets-readers'])
    expect(
      deposed()
        .see(told(0))
        .issues({ ...twice, key: 'orders-1' }),
    ).toEqual([])
  })

  it('may not if the leader did', () => {
    expect(deposed().see(told(1)).issues(twice)).toEqual([])
  })

  it('may not if no leader has reached the position', () => {
    expect(new Recorded().see(ledIn(0)).see(ledIn(1)).wrote(1).see(told(0)).issues(twice)).toEqual([])
  })
})

it('a consumer that looks at the offset alone may read on in another log, and nothing else', () => {
  const ignored: Observation = {
    kind: 'client-epoch-ignored',
    topic: 'orders',
    partition: 0,
    position: 11,
    epoch: 6,
    found: 2,
    endOffset: 12,
  }
  const read = (): Recorded => new Recorded().wrote(10, { leaderEpoch: 6 })
  // The logs do not differ, so the leader has named a wrong epoch.
  expect(read().see(ignored).seen.list).toEqual([])
  const recorded = read().wrote(10, { leaderEpoch: 2 }).see(ignored)
  expect([recorded.issues({ anomaly: 'missed-truncation' }), recorded.issues({ anomaly: 'poll-skip' })]).toEqual([
    ['validation-ignores-epoch'],
    [],
  ])
  expect(recorded.seen.list[0]!.text).toBe(
    'broker-1 has read up to offset 10 in leader epoch 6, gets from the new leader that epoch 2 ends at 12, and ' +
      'checks only the offset, on orders-0.',
  )
})

it('a consumer skips a validation only after records of an earlier leader', () => {
  const detected = (epoch: number, leaderEpoch: number): number =>
    new Recorded()
      .wrote(10, { leaderEpoch: 2 })
      .see({ kind: 'client-validation-skipped', topic: 'orders', partition: 0, position: 11, epoch, leaderEpoch }).seen
      .list.length
  expect([detected(2, 3), detected(2, 2), detected(1, 3)]).toEqual([1, 0, 0])
})

it('a timestamp is hidden only by a matching record in a segment that remains below the log start', () => {
  const detected = (timestamp: number, isDeleted = false) => {
    const removed = isDeleted ? [{ baseOffset: 0, nextOffset: 1, largestTimestamp: 50, sizeInBytes: 1 }] : []
    const unused = { highWatermark: 2, wallClock: 0, retentionMs: -1, retentionBytes: -1, sizeBefore: 2 }
    return new Recorded()
      .wrote(0, { maxTimestamp: 50 })
      .wrote(1, { maxTimestamp: 60 })
      .see({ kind: 'log-start', ...WHERE, offset: 1, previous: 0, reason: 'delete-records', removed, ...unused })
      .see({ kind: 'timestamp-hidden', ...WHERE, timestamp, searchedSegment: 0 })
      .seen.list.map(({ issue }) => issue)
  }
  expect([detected(50), detected(51), detected(50, true)]).toEqual([['timestamp-below-log-start'], [], []])
})

it('a timestamp is also hidden by a segment that has it only because the cleaner has emptied it', () => {
  const record = batch(0, { maxTimestamp: 50 })
  const emptyBatch = batch(1, { maxTimestamp: 60, recordCount: 0 })
  const appended = (offset: number, wallClock: number): Observation => ({
    kind: 'log-append',
    ...WHERE,
    asLeader: false,
    batch: batch(offset),
    wallClock,
  })
  const segment = (from: number, to: number, ...batches: BatchSummary[]) =>
    ({ ...cleaned('value', from), to, batches, wallClock: 100 }) as Observation
  const isHidden = (timestamp: number, earlier: Observation[], searchedSegment = 0, node = 'broker-1') =>
    new Recorded()
      .see([appended(0, 40), appended(1, 70), appended(2, 90)])
      .see(earlier, node)
      .see({ kind: 'timestamp-hidden', ...WHERE, timestamp, searchedSegment }).seen.list.length > 0
  const at80 = (event: Observation, bytesDropped = 0) => ({ ...event, wallClock: 80, bytesDropped }) as Observation
  const truncated = { endOffset: 0, previousEnd: 2, highWatermark: 0, reason: 'diverging-epoch' } as const
  expect({
    empty: isHidden(70, [segment(0, 2)]),
    emptyBatch: isHidden(55, [segment(0, 2, record, emptyBatch)]),
    afterLoad: isHidden(50, [segment(0, 2), loaded(2)]),
    afterRecovery: isHidden(80, [at80(loaded(2), 10), segment(0, 2)]),
    afterTruncation: isHidden(80, [
      at80({ kind: 'log-truncate', ...WHERE, ...truncated, endOffset: 1 }),
      segment(0, 2),
    ]),
    afterMove: isHidden(80, [loaded(3), at80(loaded(3)), segment(0, 2)]),
  }).toEqual({
    empty: true,
    emptyBatch: true,
    afterLoad: true,
    afterRecovery: true,
    afterTruncation: true,
    afterMove: true,
  })
  const others = {
    laterThanTheLastAppend: isHidden(71, [segment(0, 2)]),
    asLateAsTheLoad: isHidden(80, [at80(loaded(3)), segment(0, 2)]),
    ofAnotherBroker: isHidden(50, [segment(0, 2)], 0, 'broker-2'),
    nextSegmentSearched: isHidden(50, [segment(0, 2)], 2),
    withMatch: isHidden(50, [segment(0, 2, record, emptyBatch)]),
    afterMatch: isHidden(50, [segment(0, 1, record), segment(1, 2)], 1),
    merged: isHidden(50, [segment(0, 1), segment(0, 3, batch(2, { maxTimestamp: 70 }))]),
    emptyDisk: isHidden(50, [segment(0, 2), loaded(0)]),
    truncated: isHidden(50, [segment(0, 2), { kind: 'log-truncate', ...WHERE, ...truncated }]),
  }
  expect(Object.entries(others).filter(([, isAttributed]) => isAttributed)).toEqual([])
})

describe('a share group', () => {
  const handsOut = (
    leaderEpoch: number,
    change: ObservationOf<'share-records'>['change'] = 'acquired',
  ): Observation => ({
    kind: 'share-records',
    groupId: 'g',
    ...WHERE,
    leaderEpoch,
    change,
    memberId: 'm',
    firstOffset: 3,
    lastOffset: 5,
    deliveryCount: 1,
    startOffset: 3,
  })
  const again = { anomaly: 'redelivered-record', evidence: {}, offset: 4 }

  it('is known to hand out again what was acknowledged, by a leader that another one has replaced', () => {
    expect(new Recorded().see(ledIn(0)).see(ledIn(1)).see(handsOut(0)).issues(again)).toEqual([
      'deposed-leader-delivers',
    ])
    expect(
      new Recorded().see(ledIn(0)).see(ledIn(1)).see(handsOut(1)).see(handsOut(0, 'released')).issues(again),
    ).toEqual([])
  })

  const requested = (partition: number, coordinatorEpoch = 1): Observation => ({
    kind: 'share-state-requested',
    groupId: 'g',
    ...WHERE,
    partition,
    coordinatorPartition: 0,
    coordinatorEpoch,
  })
  const after = (...events: readonly Observation[]): Recorded =>
    events.reduce((recorded, event) => recorded.see(event), new Recorded())

  it('is known to lose its state by an old request, but not by one that its coordinator makes anew', () => {
    const inUse: Observation[] = [
      { kind: 'coordinator-loaded', topic: '__consumer_offsets', partition: 0, coordinatorEpoch: 1, lastOffset: -1 },
      requested(0),
      handsOut(0),
    ]
    const emptied: Observation = { kind: 'share-state-emptied', groupId: 'g', ...WHERE }
    expect(after(...inUse, emptied).issues(again)).toEqual(['late-initialization-resets'])
    expect(after(...inUse, requested(0, 0), emptied).issues(again)).toEqual(['late-initialization-resets'])
    expect(after(...inUse, emptied).issues({ ...again, key: 'orders-1' })).toEqual([])
    expect(after(...inUse, requested(0), emptied).issues(again)).toEqual([])
  })

  it('is known to skip records only of a partition that was added to a topic which it reads', () => {
    const created = (partitions: number): Observation => ({ kind: 'topic-created', ...WHERE, partitions })
    const added = { kind: 'share-partition-added', groupId: 'g', ...WHERE, partition: 1 } as const
    const skipped = { anomaly: 'undelivered-record', evidence: {}, offset: 4, key: 'orders-1' }
    expect(after(created(1), requested(0), added).issues(skipped)).toEqual(['KAFKA-20742'])
    expect(after(created(1), requested(0), added).issues({ ...skipped, key: 'orders-0' })).toEqual([])
    expect(after(created(2), requested(0), added).issues(skipped)).toEqual([])
    expect(after(created(1), added).issues(skipped)).toEqual([])
    const read = { ...handsOut(0), partition: 1 } as Observation
    expect(after(created(1), requested(0), read, added).issues(skipped)).toEqual([])
  })

  it('is known to give up what nobody has seen, if it was sent as often as counted', () => {
    const givenUp: Observation = { kind: 'share-record-given-up', groupId: 'g', ...WHERE, offset: 4 }
    const second = { ...handsOut(0), deliveryCount: 2 } as Observation
    const missing = { anomaly: 'undelivered-record', evidence: {}, offset: 4 }
    expect(after(handsOut(0), second, givenUp).issues(missing)).toEqual(['lost-deliveries-count'])
    expect(after(handsOut(0), second, givenUp).issues({ ...missing, key: 'orders-1' })).toEqual([])
    expect([after(second, givenUp).issues(missing), after(givenUp).issues(missing)]).toEqual([[], []])
  })
})
