/** Tests that a failure names a wrong clock only if it needs one, with the fewest hosts and the smallest skew. */
import { resolve } from 'node:path'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { defineService, defineWorkload, type ScriptContext, type Workload } from '../../src/index.ts'
import type { FaultAction } from '../../src/nemesis/fault.ts'
import { DAY, HOUR } from '../../src/plan/conditions/units.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { traceRun } from '../../src/replay/failure-report.ts'
import { reportFailure, withoutReport } from '../../src/replay/run-store/report-failure.ts'
import { readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { resolveToken } from '../../src/trial/input/resolve-token.ts'
import { type RunCandidate, shrinkClocks } from '../../src/trial/shrink-clocks.ts'
import { shrinkWithConditions } from '../../src/trial/shrink-conditions.ts'
import { type FailedTrial, unshrunk } from '../../src/trial/shrink-failure.ts'
import { planOfSeed } from '../../src/trial/users/scenario-trial.ts'
import { WORKLOADS } from '../../workloads/index.ts'
import { LONG } from '../long.ts'

const S = 1_000_000
const JOB = { host: 'client-3' }
const BROKER = { host: 'broker-1' }

const step = (target: typeof JOB, stepMs: number): FaultAction => ({
  kind: 'clock-step',
  target,
  stepMs,
  durationUs: 3 * S,
})

/** It fails if its wall clock shows less than `leastMs` for a sleep of 1.5 s. */
const timer = (leastMs: number) =>
  defineWorkload({
    name: 'timer',
    records: [1, 1],
    clients: {
      async job(context) {
        const start = context.wallClock()
        await context.sleep(1_500)
        const elapsedMs = context.wallClock() - start
        await context.transaction(tx => tx.put('elapsed', elapsedMs))
      },
    },
    *check({ database }) {
      if (Number(database.get('elapsed')) < leastMs) yield { anomaly: 'too-early', title: 'The job was too early.' }
    },
  })

async function failureOf(plan: Plan, workload: Workload): Promise<FailedTrial> {
  const result = await runAttributed(plan, workload, {})
  return { plan, workload, result, finding: result.findings[0]! }
}

/** All faults fire half a second after the clients have started. */
function failureUnder(workload: Workload, ...actions: FaultAction[]): Promise<FailedTrial> {
  const options = { ...DEFAULT_GENERATE_OPTIONS, families: [], chaosMs: 4_000, brokers: 1, workload: workload.name }
  const faults = actions.map((action, id) => ({ id, when: { at: S / 2 }, action }))
  return failureOf({ ...generatePlan('x', options, workload), faults }, workload)
}

async function clocksOf(failed: FailedTrial, run: RunCandidate = plan => runAttributed(plan, failed.workload, {})) {
  return withoutReport(unshrunk(await shrinkClocks(failed, run)), failed.workload).wrongClocks?.clocks
}

it('names only the host whose clock matters, by its label, with the smallest round skew', LONG, async () => {
  const failed = await failureUnder(timer(0), step(BROKER, 77_000), step(JOB, -300_000))
  expect(await clocksOf(failed)).toEqual([{ host: 'job', by: 'clock-step', aheadMs: -2_000 }])
})

it('claims nothing if the plan also fails with right clocks', async () => {
  const failed = await failureUnder(timer(2_000), step(JOB, -300_000))
  expect(failed.finding.anomaly).toBe('too-early')
  expect(await clocksOf(failed)).toBeUndefined()
})

it('keeps only the deploy of `clockSkew` if the plan also fails with equal clocks', async () => {
  const failed = await failureUnder(timer(2_000))
  const plan = { ...failed.plan, conditions: { clockSkew: 100 }, skewedHosts: [JOB.host] }
  const shrunk = await shrinkClocks({ ...failed, plan }, async () => failed.result)
  expect(shrunk.plan.skewedHosts).toEqual([])
  expect((await resolveToken(unshrunk(shrunk).token!, [failed.workload])).plan.skewedHosts).toEqual([])
})

it('blames a deploy, and not `clockSkew`, if the clocks do not matter', LONG, async () => {
  const workload = defineService({
    name: 'counter',
    entry: resolve('test/service/programs/counts-in-memory.cjs'),
    instances: 1,
    generator: fc.constant({ f: 'next' }),
    checkers: [
      {
        name: 'unique',
        *check(history) {
          const numbers = history.flatMap(({ type, f, value }) => (type === 'ok' && f === 'next' ? [value] : []))
          if (new Set(numbers).size < numbers.length) yield { anomaly: 'repeated', title: 'A number came twice.' }
        },
      },
    ],
  })
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: 'counter', scenario: [], operations: 6 }
  const plan = { ...(await planOfSeed('1', options, workload)), conditions: { clockSkew: 100 } }
  const shrunk = await shrinkWithConditions(await failureOf(plan, workload), { shrinkBudget: 100 })
  expect(shrunk.plan.conditions).toBeUndefined()
  expect(shrunk.plan.faults).toMatchObject([{ action: { kind: 'deploy' } }])
  expect(shrunk.remaining).toContainEqual(
    expect.objectContaining({ element: expect.objectContaining({ kind: 'fault' }), without: 'passes' }),
  )
})

it('claims nothing if the run with right clocks has no verdict, or did not take place', async () => {
  const failed = await failureUnder(timer(0), step(JOB, -300_000))
  expect(await clocksOf(failed, async () => ({ ...failed.result, findings: [], verdict: 'unknown' }))).toBeUndefined()
  expect(await clocksOf(failed, async () => undefined)).toBeUndefined()
})

it('lowers the skew of a strobe', LONG, async () => {
  const strobe = { kind: 'clock-strobe', target: JOB, stepMs: -300_000, periodUs: 2 * S, durationUs: 3 * S } as const
  expect(await clocksOf(await failureUnder(timer(0), strobe))).toMatchObject([{ by: 'clock-strobe', aheadMs: -2_000 }])
})

it('lowers a drift', LONG, async () => {
  const endsAfter = (ms: number) => async (context: ScriptContext) => {
    await context.sleep(100)
    await context.sleep(ms)
    await context.transaction(tx => tx.put('last', ms))
  }
  const workload = defineWorkload({
    name: 'race',
    records: [1, 1],
    clients: { slow: endsAfter(2_700), fast: endsAfter(2_500) },
    check: ({ database }) => database.get('last') === 2_700,
  })
  const drawn = await failureUnder(workload)
  const action = { kind: 'clock-drift', target: JOB, driftPpm: 900_000, durationUs: 4 * S } as const
  const failed = await failureOf({ ...drawn.plan, faults: [{ id: 0, when: { at: 0 }, action }] }, workload)
  expect(await clocksOf(failed)).toEqual([{ host: 'slow', by: 'clock-drift', driftPpm: 100_000 }])
})

it('names the broker whose retention deletes a record early, also in a replay', LONG, async () => {
  const workload = defineWorkload({
    name: 'kept',
    topics: [{ name: 'events', partitions: 1, configs: { 'retention.ms': `${3 * HOUR}` } }],
    records: [1, 1],
    clients: {
      async job(context) {
        await context.producer().send({ topic: 'events', value: 'first' })
        await context.sleep(3_000)
      },
    },
    check: ({ log }) => log['events-0']?.[0]?.offset === 0,
  })
  let runs = 0
  const failed = await failureUnder(workload, step(JOB, 5_000), step(BROKER, 40 * DAY))
  const shrunk = await shrinkWithConditions(failed, { shrinkBudget: 40, onExecution: () => runs++ })
  const clocks = [{ host: 'broker-1', by: 'clock-step', aheadMs: 6 * HOUR }]
  const { failure } = await reportFailure(shrunk, workload, { out: '', write: false, trace: false })
  expect(failure.wrongClocks?.clocks).toEqual(clocks)
  expect(failure.text).toContain(failure.wrongClocks!.text)
  expect([shrunk.after.faults, shrunk.executions]).toEqual([1, runs])
  expect(runs).toBeLessThanOrEqual(40)

  const { plan } = await resolveToken(shrunk.token!, [workload])
  const replayed = async (one: Plan) => (await traceRun({ plan: one, token: undefined }, workload)).model.verdict
  expect((await replayed(plan)).wrongClocks?.clocks).toEqual(clocks)
  const edited = await replayed({ ...plan, faults: failed.plan.faults })
  expect([edited.anomaly, edited.wrongClocks]).toEqual([shrunk.finding.anomaly, undefined])
})

it('names the clock of a known issue in a built-in workload', LONG, async () => {
  const file = 'test/corpus/known-clock-step-fences.trial.json'
  const { plan } = readPlanFile(file)
  const failed = await failureOf(
    plan,
    WORKLOADS.find(({ name }) => name === plan.workload)!,
  )
  expect(await clocksOf(failed)).toEqual([{ host: 'broker-3', by: 'clock-step', aheadMs: -1_000 }])
})
