/** Tests the detection of mechanisms of what consumers and share groups get, with similar events that must not be detected. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import type { Observation, ObservationOf } from '../../../src/sim-api/observation.ts'
import { ledIn, Recorded, WHERE } from './recorded-mechanisms.ts'

describe('a reader that was told that its position is out of range', () => {
  const told = (leaderEpoch: number): Observation => ({
    kind: 'read-beyond-end',
    ...WHERE,
    leaderEpoch,
    offset: 3,
    epoch: -1,
  })
  const twice: Partial<Finding> = { anomaly: 'duplicate-output' }

  it('may process again if a deposed leader said so, in that partition only', () => {
    expect(new Recorded().see(ledIn(0)).see(ledIn(1)).see(told(0)).issues(twice)).toEqual([
      'deposed-leader-resets-readers',
    ])
    expect(
      new Recorded()
        .see(ledIn(0))
        .see(ledIn(1))
        .see(told(0))
        .issues({ ...twice, key: 'orders-1' }),
    ).toEqual([])
  })

  it('may not if the leader did', () => {
    expect(new Recorded().see(ledIn(0)).see(ledIn(1)).see(told(1)).issues(twice)).toEqual([])
  })
})

it('a consumer that looks at the offset alone may read on in another log, and nothing else', () => {
  const recorded = new Recorded().see({
    kind: 'client-epoch-ignored',
    topic: 'orders',
    partition: 0,
    position: 11,
    epoch: 6,
    found: 2,
    endOffset: 12,
  })
  expect([recorded.issues({ anomaly: 'missed-truncation' }), recorded.issues({ anomaly: 'poll-skip' })]).toEqual([
    ['validation-ignores-epoch'],
    [],
  ])
  expect(recorded.seen.list[0]!.text).toBe(
    'broker-1 has read up to offset 10 in leader epoch 6, gets from the new leader that epoch 2 ends at 12, and ' +
      'checks only the offset, on orders-0.',
  )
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

  it.each([
    ['share-state-emptied', 'redelivered-record', 'late-initialization-resets'],
    ['share-partition-added', 'undelivered-record', 'KAFKA-20742'],
  ] as const)('is attributed to %s for a %s in that partition only', (kind, anomaly, issue) => {
    const issuesAt = (partition: number) =>
      new Recorded().see({ kind, groupId: 'g', ...WHERE, partition }).issues({ anomaly, evidence: {}, offset: 4 })
    expect([issuesAt(WHERE.partition), issuesAt(WHERE.partition + 1)]).toEqual([[issue], []])
  })

  it('is known to give up what nobody has seen', () => {
    expect(
      new Recorded()
        .see({ kind: 'share-record-given-up', groupId: 'g', ...WHERE, offset: 4 })
        .issues({ anomaly: 'undelivered-record', evidence: {}, offset: 4 }),
    ).toEqual(['lost-deliveries-count'])
    expect(
      new Recorded()
        .see({ kind: 'share-record-given-up', groupId: 'g', ...WHERE, partition: 1, offset: 4 })
        .issues({ anomaly: 'undelivered-record', evidence: {}, offset: 4 }),
    ).toEqual([])
  })
})
