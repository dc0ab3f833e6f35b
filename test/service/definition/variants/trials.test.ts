/** Input variants show mistakes that the given input does not, and a correct service passes or rejects them. */
import { expect, it } from 'vitest'
import { variantsOf, whyDropped } from '../../../../src/trial/users/input-variants.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { inVariant } from '../../../../workloads/in-variant.ts'
import { LONG } from '../../../long.ts'
import { runUnder } from '../../conditions/run-under.ts'
import { ORDERS, PAYMENTS, stockroom } from './stockroom.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { traceRun } from '../../../../src/replay/failure-report.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { planOfSeed } from '../../../../src/trial/users/scenario-trial.ts'
import { ofSimulated } from '../../../workloads/of-kind.ts'

const run = (workload: Workload, variant?: string) => runUnder(inVariant(workload, variant), {})

for (const [variant, MISTAKE, feeds] of [
  ['small-seeds', 'oversells', [ORDERS]],
  ['entities', 'misses-join', [ORDERS, PAYMENTS]],
] as const)
  it(`only ${variant} shows that a service ${MISTAKE}`, LONG, async () => {
    const faulty = ofSimulated(stockroom({ feeds, env: { MISTAKE } }))
    expect((await run(faulty)).verdict).toBe('valid')
    expect(await variantsOf(faulty)).toContain(variant)
    expect(await whyDropped(faulty, variant)).toBeUndefined()
    expect((await run(faulty, variant)).verdict).toBe('invalid')
    expect((await run(stockroom({ feeds }), variant)).verdict).toBe('valid')
  })

it("drops an event's own id, and input that the service skips", LONG, async () => {
  const workload = ofSimulated(stockroom({ env: { SOLD_OUT: 'skips' } }))
  expect(await whyDropped(workload, 'shared:value.orderId')).toBeDefined()
  expect(await whyDropped(workload, 'small-seeds')).toBeDefined()
  const { verdict, results } = await run(workload, 'small-seeds')
  expect([verdict, results.flatMap(({ reasonCode }) => reasonCode ?? [])]).toEqual(['unknown', ['variant-rejected']])
})

it('lets records of one key overwrite a row only if their order is stated', LONG, async () => {
  const key = (id: number) => `payment-${id}`
  const value = (id: number) => ({ paymentId: key(id), orderId: `order-${id}` })
  const feeds = [{ name: 'assignments', key, value, vary: true }]
  const variant = 'shared:value.paymentId'
  const ordered = (MISTAKE: string) => stockroom({ feeds, conditions: { ordered: true }, env: { MISTAKE } })
  const right = ofSimulated(ordered('none'))
  expect(await whyDropped(ofSimulated(stockroom({ feeds })), variant)).toBeDefined()
  expect(await variantsOf(right)).toContain(variant)
  expect(await whyDropped(right, variant)).toBeUndefined()
  expect((await run(right, variant)).verdict).toBe('valid')
  expect((await run(ordered('overtakes'), variant)).findings[0]).toMatchObject({ anomaly: 'out-of-order' })
})

it('takes values from guards, and leaves out what is switched off', LONG, async () => {
  const names = await variantsOf(ofSimulated(stockroom({ variants: { shared: false, 'large-amounts': false } })))
  expect(names).toContain('value:value.quantity=40')
  expect(names.filter(name => !name.startsWith('value:'))).toEqual(['small-seeds'])
  expect(await variantsOf(ofSimulated(stockroom({ variants: false })))).toEqual([])
})

it('explains an oversold stock by the other reader, and keeps the digests of the trial', LONG, async () => {
  const workload = inVariant(stockroom({ env: { MISTAKE: 'oversells' } }), 'small-seeds')
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario: [] }
  const plan = { ...(await planOfSeed('1', options, workload)), conditions: {} }
  const { digests } = await runTrial(plan, workload)
  const { model, story } = await traceRun({ plan, token: undefined, expected: digests }, workload)
  expect(story.find(({ isDecisive }) => isDecisive)).toMatchObject({
    source: expect.stringMatching(/stockroom.cjs:11$/),
    text: expect.stringContaining('In a serial run without faults'),
  })
  expect(model.sideBySide!.failing.columns).toHaveLength(2)
})
