/** Tests the register workloads: what their clients record, and how their histories are checked. */
import { describe, expect, it } from 'vitest'
import { guaranteesFor } from '../../checkers/guarantees.ts'
import { casRegisterChecker } from '../../checkers/linearizability/cas-register-checker.ts'
import { GUARANTEE_PLANS } from '../../src/campaign/generated/guarantee-plans.ts'
import type { OperationDraft } from '../../src/config/workload.ts'
import type { History, Json, OperationType } from '../../src/history/operation.ts'
import type { Fault } from '../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { withProfile } from '../../src/plan/with-profile.ts'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { replayToken, runTrials } from '../../src/api/vitest/index.ts'
import { inTimeOrder } from '../../workloads/draft-parts.ts'
import { registerLocalReads, registerLogReads } from '../../workloads/register.ts'
import { STRICT } from '../checkers/history-fixture.ts'
import { LONG } from '../long.ts'

const planOf = (seed: string, options: Partial<GenerateOptions>): Plan =>
  generatePlan(
    seed,
    { ...DEFAULT_GENERATE_OPTIONS, workload: registerLogReads.name, profile: 'safe', ...options },
    registerLogReads,
  )

const topic = 'register'
const ONE = { client: 'client-1', topic }
const TWO = { client: 'client-2', topic }

function smallPlan(operations: readonly OperationDraft[], faults: readonly Fault[] = []): Plan {
  return { ...planOf('a', { small: 'no-faults' }), operations: inTimeOrder(operations), faults }
}

const outcomesOf = (history: History): Json[] =>
  history
    .filter(({ f, type }) => type !== 'invoke' && ['read', 'write', 'cas'].includes(f))
    .map(({ f, type, value }) => (type === 'ok' ? [f, value] : [f, type]))

const cutOff = (at: number, durationUs: number, direction: 'both' | 'in' = 'both'): Fault => ({
  id: 0,
  when: { at },
  action: { kind: 'partition', shape: 'one', direction, target: { host: ONE.client }, durationUs },
})

describe('a client', () => {
  it.each(['safe', 'acks-0'] as const)('applies the commands of all clients in order, with %s', profile => {
    const plan = smallPlan([
      { ...ONE, at: 100_000, f: 'cas', expected: null, value: 1 },
      { ...TWO, at: 200_000, f: 'cas', expected: null, value: 2 },
      { ...TWO, at: 300_000, f: 'read' },
      { ...TWO, at: 400_000, f: 'write', value: 3 },
      { ...ONE, at: 500_000, f: 'read' },
    ])
    const { history, verdict } = runPlan(withProfile(plan, profile), registerLogReads)
    expect(outcomesOf(history)).toEqual([
      ['cas', [null, 1]],
      ['cas', 'fail'],
      ['read', 1],
      ['write', 3],
      ['read', 3],
    ])
    expect(verdict).toBe('valid')
  })

  it('that is cut off reads a stale value from its view, but not through the log', () => {
    const operations: OperationDraft[] = [
      { ...TWO, at: 300_000, f: 'write', value: 1 },
      { ...ONE, at: 400_000, f: 'read' },
    ]
    const plan = smallPlan(operations, [cutOff(200_000, 400_000)])
    const local = runPlan({ ...plan, workload: registerLocalReads.name }, registerLocalReads)
    expect(local.findings).toMatchObject([{ anomaly: 'nonlinearizable', status: 'bad' }])
    expect(local.findings[0]!.steps.map(({ operation }) => local.history[operation!]!.f)).toEqual(['write', 'read'])
    const { history, verdict } = runPlan(plan, registerLogReads)
    expect([verdict, outcomesOf(history)]).toEqual([
      'valid',
      [
        ['write', 1],
        ['read', 1],
      ],
    ])
  })

  it('does not know the outcome of a write whose response it never gets', () => {
    const operations: OperationDraft[] = [
      { ...ONE, at: 100_000, f: 'write', value: 1 },
      { ...ONE, at: 400_000, f: 'write', value: 2 },
      { ...TWO, at: 600_000, f: 'read' },
    ]
    const plan = smallPlan(operations, [cutOff(300_000, 6_000_000, 'in')])
    const { history, verdict } = runPlan({ ...plan, timing: { ...plan.timing, chaosUs: 6_500_000 } }, registerLogReads)
    expect([verdict, outcomesOf(history)]).toEqual([
      'valid',
      [
        ['write', 1],
        ['read', 2],
        ['write', 'info'],
      ],
    ])
  })
})

type Call = readonly [f: string, value: Json, type: OperationType]

it.each<[string, Call[]]>([
  [
    'valid',
    [
      ['write', 1, 'ok'],
      ['read', 1, 'ok'],
    ],
  ],
  [
    'valid',
    [
      ['cas', [null, 1], 'ok'],
      ['read', 1, 'ok'],
    ],
  ],
  ['unknown', []],
  [
    'unknown',
    [
      ['write', 1, 'ok'],
      ['read', null, 'fail'],
    ],
  ],
  [
    'unknown',
    [
      ['write', 1, 'info'],
      ['read', null, 'ok'],
    ],
  ],
  [
    'invalid',
    [
      ['write', 1, 'fail'],
      ['read', 1, 'ok'],
    ],
  ],
])('a history is %s with %j', (verdict, calls) => {
  const history = calls.flatMap(([f, value, type], process): History => [
    { index: 2 * process, time: process, process, type: 'invoke', f, value: f === 'read' ? null : value },
    { index: 2 * process + 1, time: process, process, type, f, value },
  ])
  const context = { guarantees: guaranteesFor(STRICT), drained: true, logStart: {} }
  expect(casRegisterChecker.check(history, context).verdict).toBe(verdict)
})

it('a write that a known issue of Kafka loses is no violation of the register', LONG, async () => {
  const lossy = planOf('7', { small: 'last-replica-loses-power', metadata: 'zookeeper' })
  // A view keeps a write that the log has lost, so the reader is cut off until the loss is over.
  const faults = [...lossy.faults, { ...cutOff(0, 4_000_000), id: lossy.faults.length }]
  const operations = inTimeOrder([
    { ...TWO, at: 100_000, f: 'write', value: 1 },
    { ...TWO, at: 150_000, f: 'write', value: 2 },
    { ...ONE, at: 4_500_000, f: 'read' },
  ])
  const plan = { ...lossy, faults, operations, timing: { ...lossy.timing, chaosUs: 5_000_000 } }
  const { findings } = await runAttributed(plan, registerLogReads, {})
  expect(findings.filter(({ anomaly }) => anomaly === 'nonlinearizable')).toMatchObject([{ status: 'known' }])
})

it.each(['a', 'b', 'c', 'd'])('the register with reads through the log is valid for seed %s', LONG, async seed => {
  expect((await runAttributed(planOf(seed, {}), registerLogReads, {})).verdict).toBe('valid')
})

it('a suite can name a register workload, and replay its token', LONG, async () => {
  const options = { seeds: 1, seed: '1', configuration: 'safe', jobs: 1 } as const
  expect(await runTrials({ ...options, workload: registerLogReads.name })).toMatchObject({ valid: 1 })
  await replayToken(GUARANTEE_PLANS.kraft[registerLocalReads.name]!, { expect: 'nonlinearizable' })
})
