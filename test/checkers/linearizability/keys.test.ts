/**
 * Tests that keys are independent: a history of many keys gives the same result as each key alone, including the order
 * that explains it.
 */
import { describe, expect, it } from 'vitest'
import { checkLinearizability } from '../../../checkers/linearizability/check-linearizability.ts'
import type { Counterexample, LinearizabilityResult, Witness } from '../../../checkers/linearizability/result.ts'
import type { Operation } from '../../../src/history/operation.ts'
import { casRegister } from '../../../checkers/linearizability/models/cas-register.ts'
import { register } from '../../../checkers/linearizability/models/register.ts'
import { FAMILIES, smallHistory } from './small-histories.ts'
import { alone, historyOf, type Step } from './steps.ts'
import { GUARD, itScaled } from '../../long.ts'

const KEYS = 12
const HISTORIES = 30
/** Limit of operations for each key. */
const MAX = 12

/** Explaining orders of all keys with at least one operation. */
function ordersOf({ witness }: LinearizabilityResult): readonly Witness['order'][] {
  return witness().flatMap(({ order }) => (order.length === 0 ? [] : [order]))
}

/** Takes an event from each history in turn; each history keeps separate processes. */
function interleaved(histories: readonly (readonly Operation[])[]): Operation[] {
  const merged: Operation[] = []
  for (let at = 0; histories.some(({ length }) => at < length); at++) {
    histories.forEach((history, key) => {
      const one = history[at]
      if (one !== undefined)
        merged.push({
          ...one,
          index: merged.length,
          time: merged.length,
          process: 100 * key + (one.process as number),
          value: [key, one.value],
        })
    })
  }
  return merged
}

describe('keys are checked apart', () => {
  it('after a wrong one as well', () => {
    const wrong = (key: number): readonly Step[] => [...alone(0, 'write', [key, 1]), ...alone(0, 'read', [key, null])]
    const steps = [1, 2, 3].flatMap(() => alone(0, 'read', [0, null])).concat(wrong(0), wrong(1))
    expect(checkLinearizability(historyOf(...steps), { model: register, independent: true }).wrongPartitions).toBe(2)
  })

  for (const family of FAMILIES) {
    itScaled(family.name, HISTORIES, count => {
      const { model } = family
      for (let seed = 0; seed < count; seed++) {
        const history = interleaved(
          Array.from({ length: KEYS }, (_, key) => smallHistory(family, seed * KEYS + key, MAX)),
        )
        const together = checkLinearizability(history, { model, independent: true })
        const apart = Array.from({ length: KEYS }, (_, key) => {
          const own = history.flatMap(one =>
            (one.value as readonly [number, Operation['value']])[0] === key
              ? [{ ...one, value: (one.value as readonly [number, Operation['value']])[1] }]
              : [],
          )
          return checkLinearizability(own, { model })
        })
        const wrong = apart.flatMap(({ counterexamples }, key) => counterexamples.map(one => ({ ...one, key })))
        expect(together.wrongPartitions, `seed ${seed}`).toBe(wrong.length)
        // Leave out the states: their text may depend on the key that reached them first.
        const shown = ({ key, impossible, first, why, against, prefix }: Counterexample): unknown => [
          key,
          impossible,
          first,
          why,
          against,
          prefix,
        ]
        expect(together.counterexamples.map(shown), `seed ${seed}`).toEqual(
          wrong.slice(0, together.counterexamples.length).map(shown),
        )
        if (wrong.length === 0) expect(ordersOf(together), `seed ${seed}`).toEqual(apart.flatMap(ordersOf))
      }
    })
  }
})

it('a hard key hides nothing that the others show', GUARD, () => {
  // 40 compare-and-set operations of unknown outcome, and more reads than they can explain.
  const open = Array.from({ length: 40 }, (_, at): Step => [at + 1, 'invoke', 'cas', [at % 8, (at + 1 + (at % 7)) % 8]])
  const reads = Array.from({ length: 120 }, (_, at) => alone(0, 'read', null, (at * 3) % 8)).flat()
  const hard = historyOf(...alone(0, 'write', 0), ...open, ...reads)
  const stale = historyOf(...alone(0, 'write', 1), ...alone(0, 'write', 2), ...alone(0, 'read', null, 1))
  const good = stale.slice(0, 4)
  const options = { model: casRegister, independent: true, budget: 50_000 }
  expect(checkLinearizability(interleaved([hard, stale, good, stale]), options)).toMatchObject({
    verdict: 'invalid',
    wrongPartitions: 2,
    explored: { partitions: 4, decidedPartitions: 1 },
  })
  const unknown = checkLinearizability(interleaved([hard, good]), options)
  expect(unknown).toMatchObject({ verdict: 'unknown', exhausted: 'budget', explored: { stoppedAt: { of: 121 } } })
  expect(unknown.explored.steps).toBe(50_000)
})
