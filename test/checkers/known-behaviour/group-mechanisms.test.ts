/** Tests the detection of mechanisms of group coordinators, with similar events that must not be detected. */
import { describe, expect, it } from 'vitest'
import { mendsThatCouldExcuse } from '../../../checkers/known-behaviour/known-behaviour.ts'
import type { Observation } from '../../../src/env/observation.ts'
import { DUPLICATE, ledIn, Recorded } from './recorded-mechanisms.ts'

describe('a coordinator that answers from memory', () => {
  const INTERNAL = { topicId: 'id', topic: '__consumer_offsets', partition: 1 } as const
  const read = (coordinatorEpoch: number, partition = 1): Observation => ({
    kind: 'coordinator-read',
    topic: '__consumer_offsets',
    partition,
    coordinatorEpoch,
  })
  const mends = (recorded: Recorded): readonly string[] =>
    mendsThatCouldExcuse({ ...DUPLICATE, anomaly: 'nonlinearizable', key: '' }, recorded.seen)

  it('is known to when another one has replaced it', () => {
    expect(mends(new Recorded().see(ledIn(0, INTERNAL)).see(ledIn(1, INTERNAL)).see(read(0)))).toEqual([
      'deposed-coordinator-answers',
    ])
  })

  it('is not, while it leads, or of another partition', () => {
    expect(mends(new Recorded().see(ledIn(0, INTERNAL)).see(ledIn(1, INTERNAL)).see(read(1)).see(read(0, 0)))).toEqual(
      [],
    )
  })
})

describe('a commit that was held up', () => {
  it('may have made the next owner process again, and takes a committed offset back; nothing else', () => {
    const recorded = new Recorded().see({ kind: 'late-commit-taken', groupId: 'billing', committer: 'client-3' })
    const { key: _, ...nowhere } = DUPLICATE
    const mends = (anomaly: string): readonly string[] => mendsThatCouldExcuse({ ...nowhere, anomaly }, recorded.seen)
    expect([mends('duplicate-output'), mends('commit-regression'), mends('duplicate')]).toEqual([
      ['late-commit-wins'],
      ['late-commit-wins'],
      [],
    ])
    expect(recorded.seen.list[0]!.text).toBe(
      'broker-1 accepts a delayed commit of group billing that client-3 sent before a commit that it has ' +
        'already accepted.',
    )
  })
})

it('a static member may be fenced by a coordinator that cannot know its id, and no other', () => {
  const { key: _, ...nowhere } = DUPLICATE
  const INTERNAL = { topicId: 'id', topic: '__consumer_offsets', partition: 1 } as const
  const mends = (memberId: string, coordinatorEpoch = 1): readonly string[] => {
    const recorded = new Recorded()
      .see(ledIn(0, INTERNAL))
      .see(ledIn(1, INTERNAL))
      .see({ kind: 'static-member-joined', groupId: 'billing', memberId: 'client-1-x' })
      .see({ kind: 'stranger-fenced', groupId: 'billing', memberId, partition: 1, coordinatorEpoch })
    return mendsThatCouldExcuse({ ...nowhere, anomaly: 'fenced-living-member' }, recorded.seen)
  }
  expect([mends('client-1-x'), mends('client-1-y'), mends('client-1-y', 0)]).toEqual([
    ['unrecorded-join'],
    [],
    ['unrecorded-join'],
  ])
})

it.each([
  ['gets its former id back', 'static-member-reverted', 'static-member-reverted'],
  ['is taken for a newer instance of itself', 'late-join-taken', 'late-join-fences'],
] as const)('a static member that %s may be fenced', (_, kind, mend) => {
  const recorded = new Recorded().see({ kind, groupId: 'billing', instanceId: 'client-1' })
  const { key: __, ...nowhere } = DUPLICATE
  expect([
    mendsThatCouldExcuse({ ...nowhere, anomaly: 'fenced-living-member' }, recorded.seen),
    mendsThatCouldExcuse({ ...nowhere, anomaly: 'duplicate-output' }, recorded.seen),
  ]).toEqual([[mend], []])
})

it.each([
  ['start', 'old', 'new', 3, true],
  ['start', 'old', 'old', 3, false],
  ['start', 'old', 'new', 4, false],
  ['read', 'new', 'new', 3, true],
  ['read', 'old', 'new', 3, false],
] as const)(
  'offset 3 of the old topic, then %s with id %s (now %s) at %i: %s',
  (use, topicId, now, offset, isKnown) => {
    const where = { topic: 'orders', partition: 0 }
    const byName = { kind: 'client-offset-by-name', groupId: 'billing', ...where } as const
    const recorded = new Recorded()
      .see({ ...byName, use: 'commit', topicId: 'old', offset: 3 })
      .see(ledIn(0, { ...where, topicId: now }))
      .see({ ...byName, use, topicId, offset })
    const { key: _, ...nowhere } = DUPLICATE
    expect(mendsThatCouldExcuse({ ...nowhere, anomaly: 'missing-output' }, recorded.seen)).toEqual(
      isKnown ? ['offsets-by-name'] : [],
    )
  },
)
