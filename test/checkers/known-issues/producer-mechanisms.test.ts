/** Tests the detection of mechanisms of idempotent producers, with similar events that must not be detected. */
import { describe, expect, it } from 'vitest'
import { BatchColumns } from '../../../src/simulator/api/batch-columns.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { batch, forgotten, PRODUCER, Recorded, shrunk, WHERE, written } from './recorded-mechanisms.ts'

it('producer-state-behind-log-start: also who wrote below the offset where a replica begins its log anew', () => {
  const truncated = (endOffset: number, reason: 'full' | 'diverging-epoch' = 'full'): Observation => ({
    kind: 'log-truncate',
    ...WHERE,
    endOffset,
    previousEnd: 0,
    highWatermark: 0,
    reason,
  })
  const recorded = written().see(truncated(5), 'broker-2')
  expect(recorded.issues()).toEqual(['producer-state-behind-log-start'])
  expect(recorded.seen.list).toMatchObject([
    {
      producerId: PRODUCER,
      node: 'broker-2',
      text: 'broker-2 restarts its log at offset 5 without the state of producer 7, which wrote below, on orders-0.',
    },
  ])
  expect(written().see(truncated(4)).issues()).toEqual([])
  expect(written().see(truncated(5, 'diverging-epoch')).issues()).toEqual([])
  expect(written().wrote(3, { producerId: 8 }).see(truncated(4)).issues()).toEqual([])
})

it('producer-state-behind-log-start: also a truncation that leaves only batches below the log start', () => {
  const issuesAfter = (logStart: number, endOffset: number) =>
    written()
      .wrote(6)
      .wrote(7)
      .see({ kind: 'log-start', ...WHERE, offset: logStart } as Observation)
      .see({ kind: 'log-truncate', ...WHERE, endOffset, previousEnd: 8, highWatermark: 0, reason: 'diverging-epoch' })
      .issues()
  expect(issuesAfter(6, 6)).toEqual(['producer-state-behind-log-start'])
  expect(issuesAfter(6, 7)).toEqual([])
  expect(issuesAfter(0, 6)).toEqual([])
})

describe('a batch that a broker refused although it held it', () => {
  const held = (): Recorded => written().wrote(6).wrote(7).wrote(8)

  it('leaves its client without a known issue', () => {
    expect(held().renumbered().issues()).toEqual(['KAFKA-14034'])
    expect(held().refused(4).renumbered().issues()).toEqual([])
    expect(held().refused(8).renumbered().issues()).toEqual([])
  })

  it('concerns that producer and partition only', () => {
    const recorded = held().wrote(20, { producerId: 8 }).refused(4).renumbered({ producerId: 8 })
    expect(recorded.issues({ evidence: null, offset: 20 })).toEqual(['KAFKA-14034'])
    expect(held().refused(4).see(forgotten).issues({ anomaly: 'lost-write' })).toEqual(['pending-isr-overwritten'])
  })

  it.each<[string, (recorded: Recorded) => Recorded]>([
    ['was never there', recorded => recorded.refused(9)],
    ['is only the first part of a batch', recorded => recorded.wrote(9, { lastSequence: 12 }).refused(9)],
    ['was of another epoch', recorded => recorded.refused(4, { producerEpoch: 1 })],
    [
      'was of an epoch that a later one fences',
      recorded => recorded.wrote(9, { producerEpoch: 1, baseSequence: 0 }).refused(8),
    ],
    ['was of another producer', recorded => recorded.refused(4, { producerId: 8 })],
    ['was of another partition', recorded => recorded.refused(4, { partition: 1 })],
    ['was not among the last five', recorded => recorded.wrote(9).refused(4)],
    [
      'had been truncated',
      recorded =>
        recorded
          .see({
            kind: 'log-truncate',
            ...WHERE,
            endOffset: 8,
            previousEnd: 9,
            highWatermark: 0,
            reason: 'diverging-epoch',
          })
          .refused(8),
    ],
    [
      'had been dropped with the whole log',
      recorded =>
        recorded
          .see({ kind: 'log-truncate', ...WHERE, endOffset: 99, previousEnd: 9, highWatermark: 0, reason: 'full' })
          .refused(4),
    ],
    [
      'was lost in a crash',
      recorded =>
        recorded
          .see({
            kind: 'log-loaded',
            ...WHERE,
            cleanShutdown: false,
            logStartOffset: 0,
            endOffset: 8,
            highWatermark: 0,
            bytesDropped: 1,
            batches: BatchColumns.of([4, 5, 6, 7].map(offset => batch(offset))),
          })
          .refused(8),
    ],
    ["was forgotten as Kafka forgets: only the snapshot's batch is known", recorded => recorded.refused(4).see(shrunk)],
  ])('is no refusal of that kind when it %s', (_, refuse) => {
    expect(refuse(held()).renumbered().issues()).toContain('KAFKA-14034')
  })

  it.each<[string, (recorded: Recorded) => Recorded]>([
    [
      'survived a truncation behind it',
      recorded =>
        recorded
          .see({
            kind: 'log-truncate',
            ...WHERE,
            endOffset: 8,
            previousEnd: 9,
            highWatermark: 0,
            reason: 'diverging-epoch',
          })
          .refused(7),
    ],
    [
      'survived a crash',
      recorded =>
        recorded
          .see({
            kind: 'log-loaded',
            ...WHERE,
            cleanShutdown: false,
            logStartOffset: 0,
            endOffset: 8,
            highWatermark: 0,
            bytesDropped: 1,
            batches: BatchColumns.of([4, 5, 6, 7].map(offset => batch(offset))),
          })
          .refused(7),
    ],
    [
      'lies behind markers, which do not count among the five',
      recorded => recorded.wrote(9, { isControl: true }).refused(4),
    ],
    ["lies behind another producer's", recorded => recorded.wrote(9, { producerId: 8 }).refused(4)],
  ])('is one when it %s', (_, refuse) => {
    expect(refuse(held()).renumbered().issues()).toEqual([])
  })

  it('is checked by the log of the broker that refused', () => {
    const recorded = new Recorded().wrote(4, {}, true, 'broker-2').wrote(5, {}, true, 'broker-2').refused(4)
    expect(recorded.renumbered().issues()).toEqual(['KAFKA-14034'])
  })
})
