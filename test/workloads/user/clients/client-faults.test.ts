/** Tests the random faults of the clients of users' workloads: how they are drawn, and what a client notices. */
// @module-tag long
import { describe, expect, it } from 'vitest'
import { defineWorkload, type ScriptContext, type Workload } from '../../../../src/index.ts'
import { ApiKey } from '../../../../src/kafka/protocol/api-keys.ts'
import { definitionOf, type Fault, type FaultKind, targetsOf } from '../../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { reportFailure } from '../../../../src/replay/run-store/report-failure.ts'
import { runAttributed } from '../../../../src/trial/attribution/attribute-findings.ts'
import { shrinkWithConditions } from '../../../../src/trial/shrink-conditions.ts'
import { LONG } from '../../../long.ts'
import { drawnPlans } from '../../../plan/fixture.ts'

const WORDS = 'faults of clients'
const HOST = 'client-1'

/** The wall clock of the client after each of its database transactions and sends, and the timestamps in the log. */
const seen = { transactions: [] as number[], sends: [] as number[], timestamps: [] as number[], losses: 0 }

async function repeat(context: ScriptContext, times: number[], work: () => Promise<unknown>): Promise<void> {
  // The last turn begins when all faults have healed.
  for (let isLast = false; !isLast;) {
    isLast = context.isStopping
    await work()
    times.push(context.wallClock())
    await context.sleep(40)
  }
}

const probe = (allowsLoss = true): Workload =>
  defineWorkload({
    name: 'probe',
    producers: 0,
    topics: [{ name: 'seat', partitions: 1 }],
    writes: [{ name: 'beats', partitions: 1 }],
    clients: {
      async worker(context) {
        Object.assign(seen, { transactions: [], sends: [], losses: 0 })
        const consumer = context.consumer({ groupId: 'workers' })
        const producer = context.producer()
        consumer.subscribe(['seat'], { onPartitionsLost: () => void seen.losses++ })
        await Promise.all([
          repeat(context, seen.transactions, () => context.transaction(tx => tx.put('alive', true))),
          repeat(context, seen.sends, () => producer.send({ topic: 'beats', value: 'beat' })),
          repeat(context, [], () => consumer.poll(50)),
        ])
      },
      peer: context => context.transaction(tx => tx.put('peer', true)),
    },
    *check({ log }) {
      seen.timestamps = log['beats-0']!.map(({ record }) => record!.timestamp)
      if (!allowsLoss && seen.losses > 0) yield { anomaly: 'lost-seat', title: 'The seat was lost.' }
    },
  })

const PROBE = probe()

const planOf = (seed: number, options: Partial<GenerateOptions>): Plan =>
  generatePlan(`client-faults-${seed}`, { ...DEFAULT_GENERATE_OPTIONS, workload: 'probe', ...options }, PROBE)

const plans = (options: Partial<GenerateOptions>): Plan[] =>
  Array.from({ length: 20 }, (_, seed) => planOf(seed, options))

const durationMsOf = ({ action }: Fault): number => ('durationUs' in action ? action.durationUs / 1_000 : 0)
const sessionMsOf = (plan: Plan): number => 2 * plan.clients[0]!.config.requestTimeoutMs!
const namesClient = ({ action }: Fault): boolean => targetsOf(action).some(one => 'host' in one && one.host === HOST)

const longFaultsOf = (plan: Plan): Fault[] =>
  plan.faults.filter(fault => namesClient(fault) && durationMsOf(fault) > sessionMsOf(plan))

describe('plans', () => {
  it.each([
    ['partition', ['clog', 'partition']],
    ['crash', ['pause']],
    ['clock', ['clock-step']],
    ['disk', []],
  ] as const)('of the family %s have faults of a client that outlast its session: %j', (family, kinds) => {
    const drawn = plans({ families: [family], faultRate: 'high' })
    const long = drawn.flatMap(longFaultsOf).map(({ action }) => action.kind)
    expect([...new Set(long)].sort()).toEqual(kinds)
    expect(drawn.some(({ swarm }) => swarm.includes(WORDS))).toBe(kinds.length > 0)
    for (const { faults } of drawn) expect(new Set(faults.map(({ id }) => id)).size).toBe(faults.length)
  })

  it('have at most one such fault at the low rate, and none to five at the high rate', LONG, () => {
    const counts = (faultRate: 'low' | 'high'): number[] =>
      plans({ families: ['partition'], faultRate }).map(({ faults }) => faults.filter(namesClient).length)
    expect(Math.max(...counts('low'))).toBe(1)
    expect(Math.min(...counts('high'))).toBe(0)
    expect(Math.max(...counts('high'))).toBeOneOf([2, 3, 4, 5])
  })

  it('of built-in workloads have none', () => {
    expect(drawnPlans(30).filter(({ swarm }) => swarm.includes(WORDS))).toEqual([])
  })
})

/** A plan of one broker with only a drawn fault of this kind, which fires when the client is at work. */
function planWith(kind: FaultKind, fits = (_: Fault): boolean => true): { plan: Plan; fault: Fault } {
  const options = { brokers: 1, chaosMs: 5_000 }
  const isAtWork = ({ when }: Fault): boolean => ('at' in when ? when.at > 1_000_000 : when.on.apiKey !== undefined)
  for (let seed = 0; seed < 300; seed++) {
    const drawn = planOf(seed, { ...options, families: [definitionOf(kind).family], faultRate: 'high' })
    const fault = longFaultsOf(drawn).find(one => one.action.kind === kind && isAtWork(one) && fits(one))
    if (fault === undefined) continue
    return { plan: { ...drawn, choices: { mode: 'explicit', fired: [] }, faults: [fault] }, fault }
  }
  throw new Error(`no plan has a ${kind} of the client`)
}

async function expectValid(plan: Plan): Promise<void> {
  const { verdict, faults, drained } = await runAttributed(plan, PROBE, {})
  expect([verdict, drained, faults.length]).toEqual(['valid', true, 1])
}

const gapsOf = (times: readonly number[]): number[] => times.slice(1).map((time, index) => time - times[index]!)
const longestGap = (times: readonly number[]): number => Math.max(...gapsOf(times))

describe('a client', () => {
  it('that is cut off loses its partitions and cannot send, but reaches its database', LONG, async () => {
    const { plan } = planWith('partition')
    await expectValid(plan)
    expect(seen.losses).toBeGreaterThan(0)
    expect(longestGap(seen.sends)).toBeGreaterThan(sessionMsOf(plan))
    expect(longestGap(seen.transactions)).toBeLessThan(100)
  })

  it('that is cut off from its coordinator loses its partitions', LONG, async () => {
    const { plan } = planWith('clog', ({ when }) => 'on' in when && when.on.apiKey === ApiKey.Heartbeat && when.nth < 8)
    await expectValid(plan)
    expect(seen.losses).toBeGreaterThan(0)
  })

  it('that is paused does nothing, and loses its partitions', LONG, async () => {
    const { plan } = planWith('pause')
    await expectValid(plan)
    expect(seen.losses).toBeGreaterThan(0)
    expect(longestGap(seen.transactions)).toBeGreaterThan(sessionMsOf(plan))
  })

  it('sees a step of its clock and the step back, also in the timestamps of its records', LONG, async () => {
    const { plan, fault } = planWith('clock-step', ({ action }) => 'stepMs' in action && action.stepMs < -60_000)
    await expectValid(plan)
    const { stepMs } = fault.action as { stepMs: number }
    for (const times of [seen.transactions, seen.timestamps]) {
      const steps = gapsOf(times).filter(ms => Math.abs(ms) > 30_000)
      expect(steps).toEqual([expect.closeTo(stepMs, -3), expect.closeTo(-stepMs, -3)])
    }
  })

  it('is named in the report of a failure, which shrinks to its fault', LONG, async () => {
    const workload = probe(false)
    const { plan: alone, fault } = planWith('partition')
    const action = { kind: 'slow', target: { host: 'broker-1' }, extraUs: 1_000, durationUs: 100_000 } as const
    const plan = { ...alone, faults: [fault, { id: fault.id + 1, when: { at: 0 }, action }] }
    const result = await runAttributed(plan, workload, {})
    const failed = { plan, workload, result, finding: result.findings[0]! }
    const shrunk = await shrinkWithConditions(failed, { shrinkBudget: 8 })
    const { failure } = await reportFailure(shrunk, workload, { out: '', write: false, trace: true })
    expect([shrunk.finding.anomaly, shrunk.after.faults]).toEqual(['lost-seat', 1])
    expect(failure.text).toMatch(/partition.* worker\b/)
  })
})
