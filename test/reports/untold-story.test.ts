/** Tests that a failure is reported even if its story cannot be told. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { traceRun } from '../../src/replay/failure-report.ts'
import { defineWorkload } from '../../workloads/user/define-workload.ts'
import { LONG } from '../long.ts'
import { ofUser } from '../workloads/of-kind.ts'

it('reports the finding with a warning if the search for its cause throws', LONG, async () => {
  const forgetful = ofUser(
    defineWorkload({
      name: 'forgetful',
      generator: id => fc.constant({ f: 'add', value: id }),
      client:
        () =>
        async ({ f }) =>
          f === 'read' ? [] : undefined,
      finalOperations: [{ f: 'read' }],
      checkers: [{ name: 'set' }],
    }),
  )
  const recheck = (): never => {
    throw new TypeError('planted')
  }
  const workload = { ...forgetful, userCode: { ...forgetful.userCode, recheck } }
  const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, families: [], workload: workload.name }, workload)
  const { verdict } = (await traceRun({ plan, token: undefined }, workload)).model
  expect(verdict).toMatchObject({ anomaly: 'lost-element', warnings: [expect.stringContaining('planted')] })
  expect(verdict.whatHappened).not.toEqual([])
})
