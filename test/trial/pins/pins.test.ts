/** One pin against several versions of a client: a crash at its third send, which is between a debit and a credit. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { replayPin } from '../../../src/replay/replay-pin.ts'
import { findReproduction } from '../../../src/replay/reproduction.ts'
import { planFileOf } from '../../../src/replay/run-store/write-artifacts.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import type { Fault } from '../../../src/nemesis/fault.ts'
import { withExplicitChoices } from '../../../src/plan/explicit-choices.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { PlanFile } from '../../../src/stored/plans/plan-file.ts'
import { RELEASES } from '../../../src/stored/migrations/releases.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { unshrunk } from '../../../src/trial/shrink-failure.ts'
import { firstBad } from '../../../src/trial/trial-result.ts'
import { replayToken } from '../../../src/api/vitest/index.ts'
import { defineWorkload } from '../../../workloads/user/define-workload.ts'
import { emptyFolder, removeFolders } from '../../cli/run-cli.ts'
import { GUARD, LONG } from '../../long.ts'

afterAll(removeFolders)
afterEach(() => vi.restoreAllMocks())

const teller = (steps: string, anomaly = 'half-done') =>
  defineWorkload({
    name: 'teller',
    producers: 0,
    topics: [{ name: 'notes', partitions: 1 }],
    checkers: [],
    clients: {
      async teller(context) {
        const producer = context.producer()
        for (const step of steps.split(' ')) {
          if (step === 'send') await producer.send({ topic: 'notes', value: 'note' })
          else if (step === 'wait') await context.sleep(2_000)
          else context.record(step, null).ok(null)
        }
        await producer.close()
      },
    },
    *check({ history }) {
      const times = (step: string): number => history.filter(({ f }) => f === step).length
      if (times('debit') !== times('credit')) yield { anomaly, title: 'a debit has no credit' }
    },
  })

const PINNED = 'send send debit send credit'
const NO_SENDS = 'debit credit'
const action = { kind: 'crash', machine: false, target: { role: 'subject', pick: 0 }, durationUs: 1_000 } as const
const FAULTS: readonly Fault[] = [
  { id: 0, action, when: { on: { kind: 'request-sent', apiKey: ApiKey.Produce, host: 'client-1' }, nth: 3, after: 0 } },
  // It never fired, as happens when shrinking is cut short.
  { id: 1, action, when: { on: { kind: 'log-cleaned' }, nth: 99, after: 0 } },
]
const options = { ...DEFAULT_GENERATE_OPTIONS, workload: 'teller', families: [], brokers: 1, chaosMs: 1_000 }
const plan = { ...withExplicitChoices(generatePlan('pin', options, teller(PINNED)), [], 'constant'), faults: FAULTS }

function saved(file: object): string {
  const path = join(emptyFolder(), 'pin.trial.json')
  writeFileSync(path, JSON.stringify(file))
  return path
}

const replay = async (name: string, steps: string, anomaly?: string) =>
  replayPin(await findReproduction(name, [teller(steps, anomaly)]), { home: 'test' })

const inTest = (name: string, steps: string, more = {}) =>
  replayToken(name, { expect: 'valid', workloads: [teller(steps)], out: emptyFolder(), ...more })

it('refuses a plan that waits for an unknown event, and names the nearest', async () => {
  const faults = [{ id: 0, action, when: { on: { kind: 'offset-commit' }, nth: 2, after: 0 } }]
  await expect(inTest(saved({ format: 1, plan: { ...plan, faults } }), PINNED)).rejects.toMatchObject({
    code: 'input',
    message: expect.stringContaining("'offset-committed'"),
  })
})

it('a pin is unknown if a field of its stored input was renamed, although the bug remains', GUARD, async () => {
  const billing = (field: string, isFixed = false) =>
    defineWorkload({
      name: 'billing',
      topics: [{ name: 'orders', partitions: 1 }],
      value: fc.record({ [field]: fc.integer({ min: 1, max: 99 }) }),
      clients: { async idle() {} },
      check: ({ log }) => isFixed || log['orders-0']!.every(({ value }) => !(field in JSON.parse(value!))),
    })
  const workload = billing('amount')
  const stored = generatePlan('pin', { ...options, workload: 'billing', operations: 3 }, workload)
  const result = await runTrial(stored, workload)
  const { token } = unshrunk({ plan: stored, workload, result, finding: firstBad(result)! })
  const replayed = async (changed: typeof workload) => {
    const { run, pin } = await replayPin(await findReproduction(token!, [changed]), { home: 'test' })
    return [run.result.verdict, pin?.unknownReason?.reasonCode]
  }
  expect(await replayed(billing('cents'))).toEqual(['unknown', 'outdated-input'])
  expect(await replayed(billing('amount', true))).toEqual(['valid', undefined])
})

describe('a pin', LONG, () => {
  let token: string
  let file: PlanFile
  beforeAll(async () => {
    const workload = teller(PINNED)
    const result = await runTrial(plan, workload)
    const failed = { plan, workload, result, finding: firstBad(result)! }
    token = unshrunk(failed).token!
    file = planFileOf(failed)
  })

  it.each([
    ['its trigger is gone', 'debit send credit', [0]],
    ['its fault fires where it does no harm', `send ${PINNED}`, []],
    ['the work begins after its fault phase', `wait ${PINNED}`, [0]],
  ])('fails when %s, with a token of its own', async (_, steps, missed) => {
    const { run, pin } = await replay(token, steps)
    expect([run.finding?.anomaly, pin?.missed]).toEqual(['half-done', missed])
    const again = await replay(run.token!, steps)
    expect([again.likeness, again.run.finding?.anomaly, again.pin]).toEqual(['same', 'half-done', undefined])
  })

  it('passes after a fix, and says that it has moved its fault', async () => {
    const warn = vi.spyOn(console, 'warn').mockReturnValue()
    for (const name of [token, saved(file)]) expect((await inTest(name, 'debit credit send')).verdict).toBe('valid')
    expect(warn.mock.calls).toEqual([0, 1].map(() => [expect.stringContaining('plan.faults[0]')]))
  })

  it('keeps its anomaly in a plan file that is written after the fix', async () => {
    const { run } = await replay(token, 'send send send debit credit')
    expect(run.result.verdict).toBe('valid')
    expect((await replay(saved(planFileOf(run)), `send ${PINNED}`)).run.finding?.anomaly).toBe('half-done')
  })

  it('fails for another anomaly at another point', async () => {
    const { run } = await replay(token, `send ${PINNED}`, 'other-mistake')
    expect([run.result.verdict, run.finding?.anomaly]).toEqual(['invalid', 'other-mistake'])
  })

  it('is unknown if its fault cannot fire, and so is the plan file of that replay', GUARD, async () => {
    await expect(inTest(token, NO_SENDS)).rejects.toThrow(/unknown.*plan\.faults\[0\]/)
    const { run } = await replay(saved(file), NO_SENDS)
    expect([run.result.verdict, run.model.verdict.badge]).toEqual(['unknown', 'UNKNOWN'])
    expect((await replay(saved(planFileOf(run)), NO_SENDS)).run.result.verdict).toBe('unknown')
  })

  it('moves a kill away from an HTTP call that no longer exists', async () => {
    const kill = { ...action, target: { role: 'other-end', pick: 0 } }
    const faults = [{ id: 0, action: kill, when: { on: { kind: 'dependency-used', name: 'call' }, nth: 1, after: 1 } }]
    const { run } = await replay(saved({ ...file, plan: { ...plan, faults } }), 'debit send credit')
    expect(run.finding?.anomaly).toBe('half-done')
  })

  it('is unknown if it has only random events, and none of them happens', GUARD, async () => {
    const choices = { mode: 'explicit', fired: [{ key: 'break:gone', value: 1 }] }
    const { run } = await replay(saved({ ...file, plan: { ...plan, faults: [], choices } }), NO_SENDS)
    expect(run.result.verdict).toBe('unknown')
  })

  it.each([true, false])('tells a pass that has lost a random event from one that has not: %s', async isLost => {
    const choices = { mode: 'explicit', fired: isLost ? [{ key: 'break:gone', value: 1 }] : [] }
    const name = saved({ ...file, plan: { ...plan, choices } })
    const { run, hasMissedFaults } = await replay(name, 'send send send debit credit')
    expect([run.result.verdict, hasMissedFaults]).toEqual(['valid', isLost])
  })

  it('of version 0.2.0 is then unknown, as it was in that version', async () => {
    const { run } = await replay(saved({ ...file, build: RELEASES[3].build }), NO_SENDS)
    expect(run.result.verdict).toBe('unknown')
  })

  it('of version 0.1.0 is then unknown too, and names its version', async () => {
    await expect(inTest(saved({ ...file, build: RELEASES[2].build }), NO_SENDS)).rejects.toThrow(
      /unknown.*plan\.faults\[0\][^]*version 0\.1\.0/,
    )
  })

  it('that was written by hand keeps its points', async () => {
    const { run, pin } = await replay(saved({ format: 1, plan }), 'debit send credit')
    expect([run.result.verdict, pin?.runs]).toEqual(['unknown', 0])
  })

  it('runs only as written with `exact`', async () => {
    expect(await inTest(token, 'debit send credit', { exact: true })).toMatchObject({ verdict: 'valid', faults: [] })
  })
})
