/** Tests the check that a consumer group commits offsets again after its faults. */
import { expect, it } from 'vitest'
import type { ObservedStep } from '../../../src/service/verdict/observation/observation.ts'
import {
  stoppedCommitsInRealTime,
  uncommittedSteps,
  unusualLag,
} from '../../../src/service/verdict/progress/stopped-commits.ts'
import { idOf, recordAt, upTo } from './model-service.ts'

type Offsets = Record<string, number>
const runOf = (offsets: Offsets) => ({
  steps: upTo(6).map(recordAt),
  groupOffsets: new Map(Object.entries(offsets).map(([group, offset]) => [group, new Map([['in-0', offset]])])),
})

it.each<[string, Offsets, Offsets, string[]]>([
  ['no lag', { a: 6 }, { a: 6 }, []],
  ['no commit at all', {}, { a: 6 }, ['a']],
  ['one of two groups', { a: 6, b: 2 }, { a: 6, b: 6 }, ['b']],
  ['a baseline without commits', {}, {}, []],
  ['the lag of the baseline', { a: 5 }, { a: 5 }, []],
  ['more lag than the baseline', { a: 4 }, { a: 5 }, ['a']],
  ['a new group id after a restart', { a: 2, c: 6 }, { a: 6 }, []],
  ['a new group that stops too', { a: 2, c: 3 }, { a: 6 }, ['a']],
])('unusualLag returns the groups with more lag than in the baseline: %s', (_, trial, baseline, groups) => {
  expect(unusualLag(runOf(trial), runOf(baseline)).map(({ group }) => group)).toEqual(groups)
})

it('uncommittedSteps returns the recovery steps only if none of them is committed', () => {
  const at = (a: number) => uncommittedSteps(runOf({ a }), runOf({ a: 6 }), ({ id }) => id >= idOf(4))
  expect([at(4), at(5)]).toMatchObject([[{ partition: 'in-0', steps: [{ id: idOf(4) }, { id: idOf(5) }] }], []])
})

it.each<[string, Partial<ObservedStep>, number]>([
  ['no commit', {}, 1],
  ['a late commit', { committedAt: 30 }, 0],
  ['a commit after a restart', { committedAt: 30, deliveries: [0, 20] }, 1],
])(
  'a recovery step of a real process is a risk unless it is committed without a redelivery: %s',
  (_, changes, risks) => {
    const none = new Set<number>()
    const commitWait = { ids: [idOf(1)], waitedMs: 1, endedAt: 10 }
    const realTime = { faultFree: none, uncommitted: none, unknownReason: undefined, commitWait }
    expect(stoppedCommitsInRealTime({ steps: [recordAt(0), { ...recordAt(1), ...changes }], realTime })).toHaveLength(
      risks,
    )
  },
)

it('a group has no lag in a topic of which the baseline has no record', () => {
  expect(unusualLag(runOf({ a: 2 }), { ...runOf({ a: 6 }), steps: [] })).toEqual([])
})
