/** The `nemesis` of a user's workload: what clients see of its faults, and how they replay, shrink and are refused. */
import { describe, expect, it } from 'vitest'
import { KAFKA_CAPABILITIES } from '../../../src/backend/kafka/fit-plan.ts'
import { SIMULATED } from '../../../src/backend/simulated/simulated-backend.ts'
import { defineWorkload, type NemesisContext, type ScriptContext, type Workload } from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { resolveToken, tokenOf } from '../../../src/trial/input/resolve-token.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { withoutFaults } from '../../../src/trial/same-failure.ts'
import { shrinkFailure } from '../../../src/trial/shrink-failure.ts'
import { firstBad, type TrialResult } from '../../../src/trial/trial-result.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import { GUARD, LONG } from '../../long.ts'
import { trialError } from '../../trial-error.ts'

type Script = (nemesis: NemesisContext) => Promise<void>

/** Records its clock and its process ten times in a second. */
async function ticker(context: ScriptContext): Promise<void> {
  while (!context.isStopping) {
    context.record('tick', null).ok({ clock: context.wallClock(), incarnation: context.incarnation })
    await context.sleep(100)
  }
}

async function writer(context: ScriptContext): Promise<void> {
  const producer = context.producer()
  while (!context.isStopping) {
    const operation = context.record('write', null)
    await producer.send({ topic: 'events', value: 'x' }).then(
      () => operation.ok(null),
      () => operation.info('error'),
    )
    await context.sleep(100)
  }
}

const base = { name: 'own', topics: [{ name: 'events', partitions: 1 }], producers: 0 }
const workloadOf = (nemesis: Script): Workload => defineWorkload({ ...base, clients: { writer, ticker }, nemesis })

function planOf(workload: Workload, options: Partial<GenerateOptions> = {}): Plan {
  const fixed = { workload: 'own', profile: 'safe', brokers: 3, chaosMs: 500 } as const
  const plan = generatePlan('1', { ...DEFAULT_GENERATE_OPTIONS, ...fixed, ...options }, workload)
  return { ...plan, choices: { mode: 'explicit', fired: [] }, buggify: [] }
}

function run(nemesis: Script, options?: Partial<GenerateOptions>): Promise<TrialResult> {
  const workload = workloadOf(nemesis)
  return runTrial(planOf(workload, options), workload)
}

/** The completed operations of a kind before, during and after the nth fault. */
function around({ history, faults }: TrialResult, nth: number, f: string) {
  const [from, to] = history
    .filter(one => one.process === 'nemesis' && (one.value as { id: number }).id === faults[nth]!.id)
    .map(({ time }) => time)
  const done = history.filter(one => one.f === f && one.type === 'ok')
  return {
    before: done.filter(({ time }) => time < from!),
    during: done.filter(({ time }) => time > from! && time < to!),
    after: done.filter(({ time }) => time > to!),
  }
}

describe('a nemesis', () => {
  it('partitions, crashes, pauses and skews a clock as clients see it, and replays from a token', LONG, async () => {
    const workload = workloadOf(async nemesis => {
      await nemesis.sleep(600 + 100 * nemesis.random())
      const lastTicker = nemesis.history.findLast(({ f }) => f === 'tick')!.client
      for (const inject of [
        () => nemesis.partition('writer', { from: { leaderOf: 'events' } }),
        () => nemesis.crash(lastTicker),
        () => nemesis.skewClock('ticker', 60_000),
        () => nemesis.pause('ticker'),
      ]) {
        const fault = inject()
        await nemesis.sleep(400)
        fault.heal()
        await nemesis.sleep(300)
      }
    })
    const plan = planOf(workload)
    const result = await runTrial(plan, workload)
    expect(result).toMatchObject({ verdict: 'valid', skippedFaults: [], faults: { length: 4 } })

    const writes = around(result, 0, 'write')
    expect([writes.before, writes.during, writes.after].map(({ length }) => length > 0)).toEqual([true, false, true])
    expect(around(result, 0, 'tick').during).toHaveLength(4)
    const crashed = around(result, 1, 'tick')
    expect(crashed.during).toEqual([])
    expect([crashed.before.at(-1)!.value, crashed.after[0]!.value]).toMatchObject([
      { incarnation: 0 },
      { incarnation: 1 },
    ])
    const { before, during, after } = around(result, 2, 'tick')
    const [first, skewed, healed] = [before[0]!, during[0]!, after[0]!].map(
      ({ time, value }) => (value as { clock: number }).clock - time / 1_000,
    )
    expect([skewed! - first!, healed! - first!]).toEqual([expect.closeTo(60_000, -1), expect.closeTo(0, -1)])
    const paused = around(result, 3, 'tick')
    expect([paused.during, paused.after[0]!.value]).toMatchObject([[], { incarnation: 1 }])

    const replayed = await resolveToken(tokenOf(plan, result.digests, undefined)!, [workload])
    for (let replay = 0; replay < 2; replay++)
      expect((await runTrial(replayed.plan, workload)).digests).toEqual(result.digests)
  })

  it('is told of faults beyond the budget or the chosen families, and has the others healed', LONG, async () => {
    const skipped: boolean[] = []
    const result = await run(
      async nemesis => {
        const faults = nemesis.brokers.map(broker => nemesis.crash(broker, { powerFailure: true }))
        skipped.push(...[...faults, nemesis.skewClock('any-client', 1)].map(fault => fault.skipped !== undefined))
      },
      { families: ['crash'] },
    )
    expect(skipped).toEqual([false, true, true, true])
    expect(result).toMatchObject({ verdict: 'valid', drained: true, skippedFaults: { length: 3 } })
    expect(result.owed).toContain('no-loss')
  })

  it('finds hosts by their roles, and heals all its faults at once', LONG, async () => {
    const result = await run(async nemesis => {
      await nemesis.sleep(300)
      nemesis.resetConnections('any-client')
      nemesis.shutDown({ leaderOf: 'events' })
      nemesis.partition(['active-controller', 'writer'])
      await nemesis.sleep(200)
      nemesis.healAll()
      await nemesis.sleep(1_000)
    })
    expect(result).toMatchObject({ verdict: 'valid', skippedFaults: [] })
    expect(result.faults.map(({ hosts }) => hosts[0]!.split('-')[0])).toEqual(['client', 'broker', 'controller'])
    const timesOf = (f: string): number[] => result.history.filter(one => one.f === f).map(({ time }) => time)
    const healedAt = timesOf('fault-start')[0]! + 200_000
    expect(timesOf('fault-stop')).toEqual([healedAt, healedAt])
  })

  it('is stopped if it never returns, and leaves the verdict unknown if it has done nothing', GUARD, async () => {
    const idle = await run(nemesis => nemesis.sleep(Infinity))
    expect(idle).toMatchObject({ verdict: 'unknown', drained: true })
    const endless = await run(async nemesis => {
      for (;;) {
        nemesis.pause('ticker')
        await nemesis.sleep(1_000)
      }
    })
    expect(endless).toMatchObject({ verdict: 'valid', faults: { length: 1 } })
  })

  it('gets more time for its first fault, so that a loop which finds no target does not pass', LONG, async () => {
    const pausingAfter =
      (ticks: number): Script =>
      async nemesis => {
        while (!nemesis.isStopping) {
          await nemesis.sleep(500)
          if (nemesis.history.filter(({ f }) => f === 'tick').length > 2 * ticks) nemesis.pause('ticker')
        }
      }
    expect(await run(pausingAfter(30))).toMatchObject({ verdict: 'valid', faults: { length: 1 } })
    expect(await run(pausingAfter(Infinity))).toMatchObject({ verdict: 'unknown', faults: [] })
  })

  it('leaves the verdict unknown if the chosen families have none of its faults', GUARD, async () => {
    const result = await run(async nemesis => void nemesis.pause('ticker'), { families: ['clock'] })
    expect(result).toMatchObject({ verdict: 'unknown', faults: [] })
  })

  it('leaves the verdict unknown on a backend that cannot inject one of its faults', LONG, async () => {
    const workload = workloadOf(async nemesis => {
      nemesis.pause('ticker')
      nemesis.skewClock('ticker', 1_000)
    })
    const backend = { ...SIMULATED, capabilities: KAFKA_CAPABILITIES }
    const verdictWith = async (options: Partial<GenerateOptions>) =>
      (await runTrial(planOf(workload, options), workload, { backend })).verdict
    expect([await verdictWith({}), await verdictWith({ families: ['crash'] })]).toEqual(['unknown', 'valid'])
  })

  it('shrinks to the fault that the failure needs', LONG, async () => {
    const workload = defineWorkload({
      ...base,
      clients: { ticker },
      async nemesis(nemesis) {
        await nemesis.sleep(100)
        nemesis.slow('any-broker', 10)
        nemesis.crash('ticker').heal()
        nemesis.skewClock('ticker', 1_000)
      },
      check: ({ history }) => !history.some(({ value }) => Object(value).incarnation === 1),
    })
    const plan = planOf(workload)
    const result = await runTrial(plan, workload)
    const shrunk = await shrinkFailure({ plan, workload, result, finding: firstBad(result)! }, { shrinkBudget: 20 })
    expect([shrunk.before.faults, shrunk.after.faults]).toEqual([3, 1])
    expect(shrunk.result.faults).toEqual([result.faults[1]])
    expect(shrunk.remaining.filter(({ element }) => element.kind === 'fault')).toMatchObject([
      { element: { id: result.faults[1]!.id } },
    ])
  })

  it('takes the place of random faults, and is absent from runs without faults', () => {
    const workload = workloadOf(async () => {})
    const plan = planOf(workload)
    expect(plan).toMatchObject({ faults: [], nemesis: expect.anything() })
    for (const calm of [withoutFaults(plan), baselinePlan(workload, 1), planOf(workload, { families: [] })])
      expect(calm.nemesis).toBeUndefined()
  })

  it('must be a function', () => {
    expect(() => workloadOf([] as never)).toThrow(trialError('config', 'own', 'nemesis'))
  })

  it.each<[string, Script]>([
    ['boom', () => Promise.reject(new Error('boom'))],
    ['writter', async nemesis => void nemesis.crash('writter')],
    ['events-7', async nemesis => void nemesis.pause({ leaderOf: 'events', partition: 7 })],
    ['skewClock', async nemesis => void nemesis.skewClock('writer', Number.NaN)],
    ['outside', () => new Promise(() => {})],
    [
      'without waiting',
      async nemesis => {
        while (!nemesis.isStopping);
      },
    ],
  ])('ends the run as a wrong definition: %s', async (named, nemesis) => {
    await expect(run(nemesis)).rejects.toThrow(trialError('config', 'nemesis', 'own', named))
  })
})
