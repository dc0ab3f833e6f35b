/** The invariants of any consumer, checked from given observations: keys stay together, and commits go on. */
import { expect, it } from 'vitest'
import type { WithFeeds } from '../../../src/service/feeds/options.ts'
import type { ObservedStep } from '../../../src/service/observation/observation.ts'
import type { VariedFeed } from '../../../src/service/variants/variation.ts'
import { checkSplitKeys } from '../../../src/service/verdict/order/split-keys.ts'
import {
  stoppedCommitsInRealTime,
  uncommittedSteps,
  unusualLag,
} from '../../../src/service/verdict/progress/stopped-commits.ts'
import { limitFor } from '../../../src/trial/users/damage-risks.ts'
import { idOf, upTo } from './model-service.ts'

const stepOf = (offset: number): ObservedStep => ({
  id: idOf(offset),
  source: 'in',
  record: { topic: 'in', partition: 0, offset, value: '' },
  isAcknowledged: true,
  checks: 'all',
  times: {},
  deliveries: [0],
})

interface KeyCase extends Partial<WithFeeds> {
  readonly feeds?: readonly VariedFeed[]
  /** For each of two records with one key, the digits of the partitions that have its output. */
  readonly outputs?: readonly string[]
  readonly keys?: readonly string[]
  readonly kind?: string
  readonly isResult?: boolean
}
const KEYED = { name: 'in', key: () => 'a' }

it.each<[string, KeyCase, number, number]>([
  ['two partitions', {}, 0, 1],
  ['an ordered feed', { ordered: true }, 1, 0],
  ['a stated condition', { conditions: { ordered: true } }, 1, 0],
  ['another ordered feed', { feeds: [KEYED, { name: 'other' }], ordered: ['other'] }, 0, 1],
  ['an entity', { feeds: [{ name: 'in' }], kind: 'order paid' }, 0, 1],
  ['a condition that is off', { conditions: { ordered: false } }, 0, 0],
  ['one partition', { outputs: ['1', '1'] }, 0, 0],
  ['a broadcast', { outputs: ['01', '10'] }, 0, 0],
  ['outputs with a key', { keys: ['b', 'c'] }, 0, 0],
  ['one output that has lost its key', { keys: ['a'] }, 0, 1],
  ['a key from an optional field', { keys: ['campaign'] }, 0, 0],
  ['a derived key', { keys: ['order-a'] }, 0, 1],
  ['dead letters', { isResult: false }, 0, 0],
  ['a feed without a key', { feeds: [{ name: 'in' }], ordered: true }, 0, 0],
  ['a key from an input variant', { feeds: [{ ...KEYED, hasDefaultKey: true }] }, 0, 0],
])('checks the outputs of one key: %s', (_, given, failures, risks) => {
  const { outputs = ['0', '1'], keys = [], kind, isResult = true, ...fields } = given
  const steps = [1, 2].map(n => ({ ...stepOf(n), kind }))
  const sequence = steps.map(({ id, record }, at) => ({ id, key: 'a', from: at, until: at, position: record! }))
  const effects = steps.flatMap(({ id }, offset) =>
    outputs[offset]!.split('').map(digit => {
      return {
        sink: 'topic out',
        text: String(id),
        fields: { key: keys[offset] ?? null },
        position: { partition: `out-${digit}`, offset },
      }
    }),
  )
  const found = checkSplitKeys({ feeds: [KEYED], ...fields }, { steps, effects }, [sequence], () => isResult)
  expect([found.findings.length, found.risks.length]).toEqual([failures, risks])
  for (const risk of found.risks)
    expect(limitFor(risk)).toBe(fields.ordered ? "ordered: ['other', 'in']" : 'conditions: { ordered: true }')
})

type Offsets = Record<string, number>
const runOf = (offsets: Offsets) => ({
  steps: upTo(6).map(stepOf),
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
])('finds the groups that need recovery steps: %s', (_, trial, baseline, groups) => {
  expect(unusualLag(runOf(trial), runOf(baseline)).map(({ group }) => group)).toEqual(groups)
})

it('reports recovery steps only if none of them is committed', () => {
  const at = (a: number) => uncommittedSteps(runOf({ a }), runOf({ a: 6 }), ({ id }) => id >= idOf(4))
  expect([at(4), at(5)]).toMatchObject([[{ partition: 'in-0', steps: [{ id: idOf(4) }, { id: idOf(5) }] }], []])
})

it.each<[string, Partial<ObservedStep>, number]>([
  ['no commit', {}, 1],
  ['a late commit', { committedAt: 30 }, 0],
  ['a commit after a restart', { committedAt: 30, deliveries: [0, 20] }, 1],
])('checks the recovery steps of real processes: %s', (_, fate, risks) => {
  const [none, commitWait] = [new Set<number>(), { ids: [idOf(1)], waitedMs: 1, endedAt: 10 }]
  const realTime = { faultFree: none, uncommitted: none, unknownReason: undefined, commitWait }
  expect(stoppedCommitsInRealTime({ steps: [stepOf(0), { ...stepOf(1), ...fate }], realTime })).toHaveLength(risks)
})
