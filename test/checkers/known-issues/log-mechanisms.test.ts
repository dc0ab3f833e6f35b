/** Tests the detection of mechanisms of logs on disk, with similar events that must not be detected. */
import { describe, expect, it } from 'vitest'
import { RULE_BOOKS } from '../../../checkers/invariants/rules/rule-books.ts'
import type { Finding } from '../../../checkers/contract.ts'
import { BatchColumns } from '../../../src/simulator/api/batch-columns.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import type { Json } from '../../../src/history/operation.ts'
import { cleaned, faulted, ledIn, loaded, logStart, Recorded, WHERE } from './recorded-mechanisms.ts'

it('metadata-log-start-forgotten concerns the server that dies of it, then', () => {
  const recorded = new Recorded()
    .see(ledIn(0))
    .see({ kind: 'raft-log-start', offset: 24, snapshotEnd: 24, segments: 0, snapshots: 1 }, 'controller-103')
    .see({ kind: 'raft-recovered', endOffset: 30, batches: new BatchColumns() }, 'controller-103')
    .see({ kind: 'raft-epochs-lost', startOffset: 20, endOffset: 24 }, 'controller-103')
  const { time } = recorded.seen.list[0]!
  const issues = (evidence: Json, anomaly = 'broker-assertion') => recorded.issuesAbout(anomaly, evidence)
  expect(issues({ node: 'controller-103', time })).toEqual(['metadata-log-start-forgotten'])
  expect([
    issues({ node: 'controller-102', time }),
    issues({ node: 'controller-103', time: time + 1 }),
    issues(null),
    issues({ node: 'controller-103', time }, 'duplicate'),
  ]).toEqual([[], [], [], []])
})

it('a replica that remembers whose records it had below the log start of its leader may acknowledge them', () => {
  const recorded = new Recorded()
    .see(logStart(15), 'broker-2')
    .see([loaded(15), { kind: 'kept-below-leader-start', ...WHERE, offset: 15 }])
  expect([recorded.issues({ anomaly: 'inconsistent-offsets' }), recorded.issues({ anomaly: 'aborted-read' })]).toEqual([
    ['diverged-below-log-start'],
    [],
  ])
  expect(recorded.seen.list[0]!.text).toBe(
    'broker-1 keeps its log up to offset 15, where the log of its leader starts, with the state of producers ' +
      'that wrote below, on orders-0.',
  )
})

describe('damage that no CRC covers', () => {
  const damaged = (topic: string): Recorded =>
    new Recorded()
      .see(ledIn(0, { ...WHERE, topic }))
      .see({ kind: 'damaged-beyond-crc', host: 'broker-2', topic, partition: 0 })

  it('may show in its partition, and that of a coordinator in its groups', () => {
    const skipped: Partial<Finding> = { anomaly: 'poll-skip' }
    expect(damaged('orders').issues(skipped)).toEqual(['served-beyond-crc'])
    expect(damaged('__consumer_offsets').issues(skipped)).toEqual([])
    expect(damaged('__consumer_offsets').issuesAbout('duplicate-output', { group: 'billing' })).toEqual([
      'served-beyond-crc',
    ])
    expect(damaged('payments').issues(skipped)).toEqual([])
    expect(damaged('orders').seen.list[0]).toMatchObject({
      node: 'broker-2',
      text: 'broker-2 serves a log with damage that no CRC covers on orders-0.',
    })
  })
})

describe('a cleaner', () => {
  const copied = (from: number, to: number): Observation => ({ kind: 'copied-past-gap', ...WHERE, from, to })
  const issues = (...events: readonly Observation[]): readonly string[] =>
    events.reduce((recorded, event) => recorded.see(event), new Recorded()).issues({ anomaly: 'aborted-read' })

  it('is known to have removed what a replica has not got', () => {
    expect(issues(cleaned('marker', 4), copied(3, 6))).toEqual(['cleaned-before-copied'])
    expect(issues(cleaned('tombstone', 3), cleaned('value', 5), copied(3, 6))).toEqual(['cleaned-before-copied'])
  })

  it('explains two owners only by a missed tombstone of a group', () => {
    const suspects = (topic: string, ...removed: readonly Observation[]): readonly string[] => {
      const recorded = new Recorded().see(ledIn(0, { ...WHERE, topic }))
      for (const event of [...removed, copied(3, 6)]) recorded.see({ ...event, topic } as Observation)
      return recorded.issuesAbout('two-owners', { groupId: 'billing' })
    }
    const marker = cleaned('marker', 3)
    const tombstone = cleaned('tombstone', 4)
    expect(suspects('__consumer_offsets', marker, tombstone)).toEqual(['cleaned-before-copied'])
    expect(suspects('__consumer_offsets', marker, cleaned('tombstone', 6))).toEqual([])
    expect(suspects('__transaction_state', tombstone)).toEqual([])
  })

  it.each<[string, readonly Observation[]]>([
    ['a value, for a newer one is there', [cleaned('value', 4), copied(3, 6)]],
    ['what the replica had', [cleaned('marker', 2), copied(3, 6)]],
    ['what lies behind the gap', [cleaned('marker', 6), copied(3, 6)]],
    ['of another partition', [cleaned('marker', 4, 1), copied(3, 6)]],
    ['what everybody has', [cleaned('marker', 4)]],
  ])('not: %s', (_, events) => expect(issues(...events)).toEqual([]))
})

describe('a failed index write', () => {
  const failed = (index: 'offset' | 'transaction'): Recorded =>
    new Recorded()
      .see([ledIn(0), faulted('index-write-error')])
      .see({ kind: 'index-write-failed', ...WHERE, index, offset: 4 })

  it('explains repeated offsets only if it was not to the transaction index', () => {
    const issues = (anomaly: string) => [
      failed('offset').issues({ anomaly }),
      failed('transaction').issues({ anomaly }),
    ]
    expect(issues('inconsistent-offsets')).toEqual([['failed-index-repeats-offsets'], []])
    expect(issues('aborted-read')).toEqual([['failed-index-repeats-offsets'], ['failed-index-loses-abort']])
  })

  it('explains only the broken rule that it declares', () => {
    const explained = RULE_BOOKS.flatMap(({ anomaly, rules }) =>
      rules.filter(({ id }) => failed('offset').issues({ anomaly, evidence: { rule: id } }).length > 0),
    )
    expect(explained.map(({ id }) => id)).toEqual(['shows-committed'])
  })

  it.each(['producer-state-mismatch', 'forgotten-producer'])(
    'explains %s only in the partition of the abort',
    anomaly => {
      expect(failed('transaction').issues({ anomaly })).toEqual(['failed-index-loses-abort'])
      const elsewhere = new Recorded()
        .see([ledIn(0), faulted('index-write-error')])
        .see({ kind: 'index-write-failed', ...WHERE, topic: '__consumer_offsets', index: 'transaction', offset: 4 })
        .see({ kind: 'mark', name: 'markers-abandoned' })
      expect(elsewhere.issues({ anomaly })).toEqual([])
      expect(elsewhere.issues({ anomaly, key: '__consumer_offsets-0' })).toEqual(['failed-index-loses-abort'])
    },
  )

  it('concerns other partitions only after a coordinator has abandoned markers because of it', () => {
    const other = new Recorded()
      .see([ledIn(0), faulted('index-write-error')])
      .see({ kind: 'mark', name: 'markers-abandoned' })
    expect(other.issues({ anomaly: 'no-progress' })).toEqual([])
    other.see({ kind: 'index-write-failed', ...WHERE, partition: 1, index: 'transaction', offset: 4 })
    expect(other.issues({ anomaly: 'no-progress' })).toEqual([])
    other.see({ kind: 'mark', name: 'markers-abandoned' })
    expect(other.issues({ anomaly: 'no-progress' })).toEqual(['failed-index-loses-abort'])
  })
})
