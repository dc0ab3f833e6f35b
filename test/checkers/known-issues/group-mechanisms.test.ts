/** Tests the detection of mechanisms of group coordinators, with similar events that must not be detected. */
import { describe, expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { groupState, LATE_COMMIT, overtaken, seeing } from './coordinator-events.ts'
import { committed, ledIn, Recorded } from './recorded-mechanisms.ts'

describe('a coordinator that answers from memory', () => {
  const INTERNAL = { topicId: 'id', topic: '__consumer_offsets', partition: 1 } as const
  const read = (coordinatorEpoch: number, partition = 1): Observation => ({
    kind: 'coordinator-read',
    topic: '__consumer_offsets',
    partition,
    coordinatorEpoch,
  })
  const issues = (recorded: Recorded): readonly string[] => recorded.issuesAbout('nonlinearizable', { group: 'a' })

  it('is known to when another one has replaced it', () => {
    expect(issues(new Recorded().see(ledIn(0, INTERNAL)).see(ledIn(1, INTERNAL)).see(read(0)))).toEqual([
      'deposed-coordinator-answers',
    ])
  })

  it.each([
    ['deposed-coordinator-answers', read(0)],
    ['coordinator-reads-stale-watermark', { kind: 'coordinator-read-stale', ...INTERNAL, loadedOffset: 4 } as const],
  ])('%s explains the offset of a partition, but only for the groups of that coordinator', (issue, event) => {
    const loaded = { kind: 'coordinator-loaded', ...INTERNAL, coordinatorEpoch: 1, lastOffset: 4 } as const
    const before = new Recorded().see(committed(INTERNAL, 5), 'broker-2')
    const recorded = seeing([ledIn(0, INTERNAL), ledIn(1, INTERNAL), loaded, event], before)
    const regression = (group: string) => recorded.issues({ anomaly: 'commit-regression', evidence: { group } })
    // Of two partitions, the second one holds 'a' and the first one 'b'.
    expect([regression('a'), regression('b')]).toEqual([[issue], []])
  })

  it('is not, while it leads, or of another partition', () => {
    expect(issues(new Recorded().see(ledIn(0, INTERNAL)).see(ledIn(1, INTERNAL)).see(read(1)).see(read(0, 0)))).toEqual(
      [],
    )
  })
})

describe('a commit that was held up', () => {
  it('may have made the next owner process again, and takes a committed offset back; nothing else', () => {
    const recorded = seeing(LATE_COMMIT)
    const issues = (anomaly: string, group = 'billing'): readonly string[] => recorded.issuesAbout(anomaly, { group })
    expect(issues('duplicate-output', 'analytics')).toEqual([])
    expect([issues('duplicate-output'), issues('commit-regression'), issues('duplicate')]).toEqual([
      ['late-commit-wins'],
      ['late-commit-wins'],
      [],
    ])
    expect(recorded.seen.list[0]!.text).toBe(
      'broker-1 accepts a delayed commit of group billing that a sent before a commit that it has ' +
        'already accepted.',
    )
  })
})

it('a static member may be fenced by a coordinator that cannot know its id, and no other', () => {
  const INTERNAL = { topicId: 'id', topic: '__consumer_offsets', partition: 1 } as const
  const issues = (memberId: string, coordinatorEpoch = 1): readonly string[] => {
    const recorded = new Recorded()
      .see(ledIn(0, INTERNAL))
      .see(ledIn(1, INTERNAL))
      .see(groupState('PreparingRebalance'))
      .see({ kind: 'static-member-joined', groupId: 'billing', memberId: 'client-1-x' })
      .see({ kind: 'stranger-fenced', groupId: 'billing', memberId, partition: 1, coordinatorEpoch })
    return recorded.issuesAbout('fenced-living-member', { group: 'billing' })
  }
  expect([issues('client-1-x'), issues('client-1-y'), issues('client-1-y', 0)]).toEqual([
    ['unrecorded-join'],
    [],
    ['unrecorded-join'],
  ])
})

it.each([
  ['gets its former id back', 'static-member-reverted', 'static-member-reverted'],
  ['is taken for a newer instance of itself', 'late-join-taken', 'late-join-fences'],
] as const)('a static member that %s may be fenced', (_, kind, issue) => {
  const recorded = seeing([
    ...overtaken('static-join', 'billing'),
    { kind: 'member-left', groupId: 'billing', memberId: 'a-1', protocol: 'classic', isReplaced: true },
    groupState('PreparingRebalance'),
    { kind, groupId: 'billing', instanceId: 'a', sendOrder: 1 } as Observation,
  ])
  expect([
    recorded.issuesAbout('fenced-living-member', { group: 'billing' }),
    recorded.issuesAbout('duplicate-output', { group: 'billing' }),
  ]).toEqual([[issue], []])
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
    expect(recorded.issuesAbout('missing-output', { partition: 'orders@new-0' })).toEqual(
      isKnown ? ['offsets-by-name'] : [],
    )
  },
)
