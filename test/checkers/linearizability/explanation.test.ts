/** The steps that explain a history which is not linearizable. */
import { expect, it } from 'vitest'
import { linearizabilityChecker } from '../../../checkers/linearizability/linearizability-checker.ts'
import { settingsOf } from '../../../checkers/recorded/check-settings.ts'
import { contextOf } from '../../../checkers/recorded/recorded-check.ts'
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
