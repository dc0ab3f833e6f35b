/** Tests how an entry of `expectedFailures` names a call, and which run shows whether its failure needs a fault. */
import { expect, it } from 'vitest'
import { experimentsOf, requestWithoutFaults } from '../../src/campaign/subjects/process/fault-free-run.ts'
import { SweepVariants } from '../../src/campaign/subjects/process/variants/sweep-variants.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { withoutData } from '../../src/trial/expected/named-call.ts'
import { faultFreePlan } from '../../src/trial/expected/without-faults.ts'

it.each([
  [
    'POST http://shop:80/v1/orders/17/refund',
    'fetch(`${url}/v1/orders/${id}/refund`)',
    'POST http://shop:80/v1/orders/*/refund',
  ],
  ['POST http://shop/orders/17/refund', 'fetch(`${url}/orders/${id}/${type}`)', 'POST http://shop/orders/*/*'],
  ['GET http://shop/users/ann', 'fetch(`${url}/users/${name}`)', 'GET http://shop/users/*'],
  ['GET http://shop/users/user-{id}', '', 'GET http://shop/users/*'],
])('names %s of %s without its data', (call, code, name) => {
  expect(withoutData(call, '{"type":"refund","name":"ann"}', code)).toBe(name)
})

it('keeps the conditions of the input in the run without faults, but no outage', () => {
  const plan = { faults: [{}], buggify: ['x'], conditions: { keyBursts: 6, kafkaOutage: 1000 } } as unknown as Plan
  expect(faultFreePlan(plan)).toEqual({
    faults: [],
    choices: { mode: 'explicit', fired: [] },
    conditions: { keyBursts: 6 },
  })
})

const KILL = [{ fault: 'kill', point: 'after OffsetCommit' }] as const
const runWith = (entry: object, experiments: readonly object[], conditions?: object) =>
  ({
    result: { verdict: 'valid', expected: [{ entries: [entry] }] },
    plan: { conditions },
    finished: experiments.map(experiment => ({ experiment })),
    instances: 2,
    input: ['variant'],
  }) as never

it('repeats real processes with their input and without faults, if an entry needs one', () => {
  const request = requestWithoutFaults(runWith({}, [[], KILL], { backlog: 9, kafkaOutage: 1000 }))!
  expect(request).toMatchObject({ conditions: { backlog: 9 }, input: ['variant'], instances: 2, maxExperiments: 2 })
  expect(request.next(undefined as never, [{}] as never)).toEqual([])
  expect(requestWithoutFaults(runWith({}, [[]], { kafkaOutage: 1000 }))).toBeDefined()
  expect(requestWithoutFaults(runWith({ needsFault: false }, [KILL]))).toBeUndefined()
  expect(requestWithoutFaults(runWith({}, [[]], { backlog: 9 }))).toBeUndefined()
})

it('names no fault for the failure of a token that has occurred without them', () => {
  expect(experimentsOf(runWith({}, [[]]), [KILL])).toEqual([[]])
  expect(experimentsOf(runWith({}, []), [KILL])).toEqual([KILL])
})

it('checks the run without faults of a variant whose failure an entry has accepted', async () => {
  const accepted = { ...(runWith({}, [KILL]) as { result: object }), baseline: {} }
  const failed = { result: { verdict: 'invalid', results: [], findings: [{ status: 'bad' }] } }
  const runs = [{ ...accepted, result: { ...accepted.result, results: [], findings: [] } }, failed]
  const runner = { workload: { facts: { conditions: { bounds: {} } } }, start: async () => runs.shift() }
  const variants = new SweepVariants({ ...runner, forVariant: () => runner } as never, {} as never)
  const checked: object[] = []
  await variants['runVariant']('numbers', {} as never, async run => void checked.push(run))
  expect(checked).toEqual([failed])
})
