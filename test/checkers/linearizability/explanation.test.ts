/** The steps that explain a history which is not linearizable. */
import { expect, it } from 'vitest'
import { linearizabilityChecker } from '../../../checkers/linearizability/linearizability-checker.ts'
import { settingsOf } from '../../../checkers/recorded/check-settings.ts'
import { contextOf } from '../../../checkers/recorded/recorded-check.ts'
import { MODELS } from '../../../checkers/linearizability/models.ts'
import { evidenceFor } from '../../../checkers/evidence/evidence.ts'
import { cutAt, intervalsOf, isLinearizable } from './brute-force.ts'
import { FAMILIES, smallHistory } from './small-histories.ts'
import type { Operation } from '../../../src/history/operation.ts'

it('tells the state without the name of the model, which need not be a singular noun', () => {
  const checker = linearizabilityChecker({
    name: 'tickets',
    describes: 'each ticket is one above the last',
    functions: ['next'],
    init: 0,
    step: (last, _call, output) => [output === Number(last) + 1, Number(last) + 1],
  })
  const history = [null, 1, null, 1].map((value, index): Operation => ({
    index,
    time: index,
    process: 0,
    type: value ? 'ok' : 'invoke',
    f: 'next',
    value,
  }))
  const { findings } = checker.check(
    history,
    contextOf(settingsOf({}), () => false),
  )
  expect(findings[0]!.steps.map(({ text }) => text)).toContainEqual(expect.stringContaining('the state is 1'))
})

it.each(['counter', 'register', 'cas-register'])(
  'lists exactly the results that a read of a %s could have had',
  name => {
    const model = MODELS[name]!
    const context = contextOf(settingsOf({}), () => false)
    const candidates = [null, ...Array.from({ length: 61 }, (_, nth) => nth - 20)]
    const histories = FAMILIES.filter(family => family.model === model).flatMap(family =>
      Array.from({ length: 40 }, (_, seed) => smallHistory(family, seed)),
    )
    let compared = 0
    for (const history of histories) {
      const [finding] = linearizabilityChecker(model).check(history, context).findings
      const { possible, impossible } = (finding && evidenceFor('nonlinearizable', finding)) ?? {}
      if (possible === undefined) continue
      const intervals = intervalsOf(history)
      const read = intervals.find(({ index }) => index === impossible!.index)!
      const before = cutAt(intervals, read.until).map(one =>
        one.until === Infinity ? { ...one, output: undefined } : one,
      )
      const isPossible = (output: number | null): boolean =>
        isLinearizable(
          model,
          before.map(one => (one.index === read.index ? { ...one, output } : one)),
        )
      expect(new Set(possible)).toEqual(new Set(candidates.filter(isPossible)))
      expect(finding!.title).toMatch(/^read returned .*; only .* is possible\.$/)
      compared++
    }
    expect(compared).toBeGreaterThan(0)
  },
)
