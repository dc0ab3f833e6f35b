/** Tests that a token gives back the plan of a run, and that tokens of the released build still do. */
import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { TrialError } from '../../../src/base/trial-error.ts'
import { elementsOf, keepElements } from '../../../src/plan/shrink/elements.ts'
import { withExplicitChoices } from '../../../src/plan/explicit-choices.ts'
import { MAX_UNPACKED_BYTES } from '../../../src/stored/tokens/pack-plan.ts'
import { encodeToken } from '../../../src/stored/tokens/token.ts'
import { reproduceLines } from '../../../src/replay/reproduce-lines.ts'
import { resolveToken, tokenOf } from '../../../src/trial/input/resolve-token.ts'
import { runPlan } from '../../../src/trial/run-plan.ts'
import { produceConsume } from '../../../workloads/produce-consume.ts'
import { LONG } from '../../long.ts'
import { drawn } from '../../plan/fixture.ts'

const BAD = { status: 'bad', anomaly: 'unseen' } as never

it('a token gives back the plan, which runs with the same digests', LONG, async () => {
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

const DIGESTS = { events: 'f'.repeat(16), history: 'f'.repeat(16), eventCount: 1 }
const incompressible = (outputLength: number): string =>
  createHash('shake256', { outputLength }).update('a').digest('base64')

it('a token names the module of librdkafka beside its plan', async () => {
  const plan = { ...drawn(1, { operations: 2 }), swarm: [] }
  const resolved = await resolveToken(tokenOf(plan, { ...DIGESTS, librdkafka: '2.16.0-0123456789ab' }, BAD)!, [])
  expect([resolved.librdkafka, resolved.plan]).toEqual(['2.16.0-0123456789ab', plan])
})

it('a long plan has a token, which a command line gets only if it fits', LONG, async () => {
  const plan = { ...drawn(1, { operations: 200 }), swarm: [], seed: incompressible(100_000) }
  const token = tokenOf(plan, DIGESTS, BAD)!
  expect(token.length).toBeGreaterThan(131_072)
  expect((await resolveToken(token, [])).plan).toEqual(plan)
  const lines = reproduceLines({ home: 'package', target: token, file: 'a.json', anomaly: 'unseen', expect: 'unseen' })
  expect([lines.command.endsWith(' replay a.json'), lines.vitest.includes(token)]).toEqual([true, true])
})

it('no token is made that could not be read', LONG, async () => {
  const inflating = { ...drawn(1), seed: 'a'.repeat(MAX_UNPACKED_BYTES) }
  for (const plan of [inflating, { ...drawn(1), seed: incompressible(760_000) }])
    expect(tokenOf(plan, DIGESTS, BAD) === undefined).toBe(true)
  const token = encodeToken({ plan: inflating, eventBits: 0, historyBits: 0, buildBits: 0, witnessBits: 0 })
  await expect(resolveToken(token, []).then(() => 'read')).rejects.toMatchObject({ code: 'token' })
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
