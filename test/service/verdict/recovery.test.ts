/** Tests which refusals make a trial check for recovery, and what the steps that it then sends prove. */
import { expect, it } from 'vitest'
import {
  type Attempt,
  recoveryVerdict,
  recurringVerdict,
  lastingRefusals,
  recurringRefusals,
} from '../../../src/service/verdict/progress/recovery.ts'

/**
 * Parses attempts such as `a5 b+`. Each word has an instance, or `_` for none, and then `+` if the instance accepts the
 * step, `?` if it does nothing, or a digit for the kind of refusal.
 */
const attempts = (words: string, isRequest = true): Attempt[] =>
  (words.match(/\S+/g) ?? []).map(([receiver, outcome], id) => ({
    id,
    kind: 'orders',
    receiver: receiver === '_' ? undefined : receiver,
    isRequest,
    time: id,
    isAccepted: outcome === '+',
    refusal: '+?'.includes(outcome!) ? undefined : outcome,
  }))

it.each([
  ['a5 b5 a+ b+', '', []],
  ['a+ a5 b+ a5 b+', '', [1]],
  ['_5 b+', '', []],
  ['a+ _5', '', [1]],
  ['a+ a4 a4', 'a4 a4 a+', []],
  ['a+ a4 a4 a4', 'a4 a4 a+ a4', [1]],
  ['a+ a4 a5', 'a4 a4 a+', [1]],
])('in the attempts %j, with the baseline %j, lasting refusals begin at %j', (trial, baseline, ids) => {
  expect(lastingRefusals(attempts(trial), attempts(baseline)).map(({ id }) => id)).toEqual(ids)
})

it.each([
  ['an instance refuses to the end', 'a5 b+ a5', 'a+ b+ a+', true, 'no-progress'],
  ['it accepts the last step', 'a5 b+ a+', 'a+ b+ a+', true, 'valid'],
  ['the reference run refuses the last step too', 'a5 b+ a4', 'a+ b+ a4', true, 'valid'],
  ['another instance has become the leader', 'a5 b+ a5', 'a+ b5 a+', true, 'valid'],
  ['no instance is the leader', 'a5 b5 a5', 'a+ b5 a+', true, 'no-progress'],
  ['another partition refuses without faults', 'a5 b+ a5', 'a+ b5 a+', false, 'no-progress'],
  ['new records have no side effect', 'a? b+ a?', 'a+ b+ a+', false, 'unknown'],
  ['no step came at the end of the time', 'a5 b+', 'a+ b+', true, 'unknown'],
])(
  'recoveryVerdict fails only for new steps that are accepted without faults: %s',
  (_, trial, reference, isRequest, expected) => {
    const { findings, unknown } = recoveryVerdict({
      refusals: attempts('a5'),
      attempts: attempts(trial, isRequest),
      reference: attempts(reference, isRequest),
      final: new Set([2]),
      recoveryMs: 1_000,
    })
    expect(findings[0]?.anomaly ?? (unknown ? 'unknown' : 'valid')).toBe(expected)
  },
)

it.each([
  ['a5 a+ a5 a+ a+', '', [2]],
  ['a5 a+ a5 a+ a+ a+', '', []],
  ['a+ a5 a5 a+', '', []],
  ['a5 b+ a5 a+', '', []],
  ['a4 a+ a4 a+', 'a+ a4', []],
  ['a5 a4 a+ a5', 'a+ a4', [3]],
])('in the attempts %j, with the baseline %j, refusals recur until %j', (trial, baseline, ids) => {
  expect(recurringRefusals(attempts(trial), attempts(baseline)).map(({ id }) => id)).toEqual(ids)
})

it.each([
  ['some steps are refused to the end', 'a5 a5 a+ a5', 'a+ a+ a+ a+', [2]],
  ['the refusals end within the time', 'a5 a+ a+ a+', 'a+ a+ a+ a+', []],
  ['a rate limiter refuses other steps without faults', 'a+ a4 a+ a4', 'a4 a+ a4 a+', []],
  ['the step is invalid anyway', 'a+ a5 a+ a+', 'a+ a4 a+ a+', []],
])(
  'recurringVerdict counts only the final refusals that a run without faults lacks: %s',
  (_, trial, reference, amounts) => {
    const { damage = [] } = recurringVerdict({
      refusals: attempts('a5'),
      attempts: attempts(trial),
      reference: attempts(reference),
      final: new Set([1, 2, 3]),
      recoveryMs: 1_000,
    })
    expect(damage.map(({ amount }) => amount)).toEqual(amounts)
  },
)
