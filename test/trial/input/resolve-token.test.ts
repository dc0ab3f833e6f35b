/** Tests that a token gives back the plan of a run, and that tokens of the released build still do. */
import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { TrialError } from '../../../src/base/trial-error.ts'
import { elementsOf, keepElements } from '../../../src/plan/shrink/elements.ts'
import { withExplicitChoices } from '../../../src/plan/explicit-choices.ts'
import { resolveToken, tokenOf } from '../../../src/trial/input/resolve-token.ts'
import { runPlan } from '../../../src/trial/run-plan.ts'
import { produceConsume } from '../../../workloads/produce-consume.ts'
import { drawn } from '../../plan/fixture.ts'

const BAD = { status: 'bad', anomaly: 'unseen' } as never

it('a token gives back the plan, which runs with the same digests', async () => {
  const plan = drawn(0, { operations: 20, faultRate: 'high', profile: 'safe' })
  const whole = withExplicitChoices(plan, runPlan(plan, produceConsume).choicesFired, 'drawn')
  const elements = elementsOf(whole)
  const kept = elements.map(
    ({ kind }, index) => kind !== 'setting' && ((kind !== 'fault' && kind !== 'operation') || index % 5 === 0),
  )
  const smaller = { ...keepElements(whole, elements, kept)!, redraw: 3 }
  const { digests } = runPlan(smaller, produceConsume)
  const token = tokenOf(smaller, digests, BAD)!
  const resolved = await resolveToken(`${token.slice(0, 100)}\n  ${token.slice(100)}`, [produceConsume])
  expect(resolved.token).toBe(token)
  expect([resolved.isReported?.('unseen'), resolved.isReported?.('duplicate')]).toEqual([true, false])
  expect(resolved.isWitness).toBeUndefined()
  expect(resolved.isOfThisBuild).toBe(true)
  const again = runPlan(resolved.plan, produceConsume).digests
  expect(again).toEqual(digests)
  expect([resolved.matchesEvents(again), resolved.matchesHistory(again)]).toEqual([true, true])
  expect(resolved.matchesEvents(runPlan({ ...smaller, redraw: 0 }, produceConsume).digests)).toBe(false)
})

it('a plan that would need too long a token has none', () => {
  const plan = drawn(1, { operations: 200 })
  expect(tokenOf(plan, { events: 'f'.repeat(16), history: 'f'.repeat(16), eventCount: 1 }, BAD)).toBeUndefined()
})

// Writing the letters of this plan would take many minutes, so the test would not end within its timeout.
it('a plan of the size of a long recording has no token', () => {
  const incompressible = createHash('shake256', { outputLength: 500_000 }).update('a').digest('base64')
  const plan = { ...drawn(1), seed: incompressible }
  expect(tokenOf(plan, { events: 'f'.repeat(16), history: 'f'.repeat(16), eventCount: 1 }, BAD)).toBeUndefined()
})

it('a token names the allowed anomaly that it was made to show', async () => {
  const digests = { events: '0'.repeat(16), history: '0'.repeat(16), eventCount: 1 }
  const plan = { ...drawn(0), operations: [], faults: [] }
  const token = tokenOf(plan, digests, { status: 'allowed', anomaly: 'lost-write' } as never)!
  const { isWitness } = await resolveToken(token, [produceConsume])
  expect([isWitness?.('lost-write'), isWitness?.('duplicate')]).toEqual([true, false])
})

it('tokens of formats that this version does not read are named as such', async () => {
  for (const text of ['t4-ABC-12', 't9ABCDEFGHIJKLMNOPQRSTUVWXYZABCDEFGHIJK']) {
    const error = await resolveToken(text, [produceConsume]).catch((thrown: unknown) => thrown)
    expect(error).toBeInstanceOf(TrialError)
    expect(error).toMatchObject({ code: 'token', message: expect.stringMatching(/format t[49] is not understood/) })
  }
})
