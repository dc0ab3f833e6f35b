/** Tests that shrinking a keyed history begins by removing the operations on other keys. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Finding } from '../../checkers/contract.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { shrinkWithInput } from '../../src/plan/shrink/shrink-with-input.ts'
import { isOfOtherKey } from '../../src/trial/starting-plans.ts'
import { defineWorkload } from '../../workloads/user/define-workload.ts'
import { invocationOf } from '../../workloads/user/operations/generate.ts'
import { ofUser } from '../workloads/of-kind.ts'

const keysIn = ({ operations }: Plan): string[] =>
  [
    ...new Set(operations.filter(({ f }) => f === 'request').map(one => (invocationOf(one).value as string[])[0]!)),
  ].sort()

it('the first candidate has only the key of the violation', async () => {
  const workload = ofUser(
    defineWorkload({
      name: 'keys',
      generator: id => fc.constantFrom('a', 'b', 'c').map(key => ({ f: 'write', value: [key, id] })),
      client: () => async () => {},
      check: () => true,
    }),
  )
  const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, families: [], workload: workload.name }, workload)
  const evidence = { key: 'b', impossible: { f: 'read', value: null } }
  const finding = { evidence, historyChecker: { name: 'linearizable', isBuiltIn: true } } as unknown as Finding
  const tried: Plan[] = []
  const fails = (candidate: Plan): boolean => tried.push(candidate) > 0
  await shrinkWithInput(plan, workload.input, { budget: 5, fails }, isOfOtherKey(finding))
  expect([keysIn(plan), keysIn(tried[0]!)]).toEqual([['a', 'b', 'c'], ['b']])
})
