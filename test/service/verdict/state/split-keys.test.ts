/** Tests the check that the outputs for one input key stay in one partition. */
import { expect, it } from 'vitest'
import type { WithFeeds } from '../../../../src/service/definition/feeds/options.ts'
import type { VariedFeed } from '../../../../src/service/definition/variants/variation.ts'
import { checkSplitKeys } from '../../../../src/service/verdict/order/split-keys.ts'
import { limitFor } from '../../../../src/trial/users/damage-risks.ts'
import { recordAt } from '../model-service.ts'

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
])('outputs of one key fail or are a risk only if a missing key splits them: %s', (_, given, failures, risks) => {
  const { outputs = ['0', '1'], keys = [], kind, isResult = true, ...fields } = given
  const steps = [1, 2].map(n => ({ ...recordAt(n), kind }))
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
