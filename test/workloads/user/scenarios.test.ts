/** The injection points, the scenarios and the sweep of a user's workload. */
import { describe, expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { experimentText } from '../../../src/plan/sweep/experiment.ts'
import { planSweep } from '../../../src/plan/sweep/plan-sweep.ts'
import { scenarioOf } from '../../../src/plan/sweep/scenario.ts'
import { sweptFaults } from '../../../src/plan/sweep/sweep-turns.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { firstBad } from '../../../src/trial/trial-result.ts'
import { planOfSeed, recordPointNames, surveyPoints, wasInjected } from '../../../src/trial/users/scenario-trial.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { defineWorkload } from '../../../workloads/user/define-workload.ts'
import type { ScriptContext } from '../../../workloads/user/scripts/script-context.ts'
import { LONG } from '../../long.ts'

/** Commits its offsets before it writes, and does both after empty polls too. */
const careless = defineWorkload({
  name: 'careless',
  topics: [{ name: 'orders', partitions: 1 }],
  records: [10, 10],
  clients: {
    async writer(context) {
      const consumer = context.consumer({ groupId: 'writers', enableAutoCommit: false })
      consumer.subscribe(['orders'])
      while (!context.isStopping) {
        const records = await consumer.poll(100)
        await consumer.commit()
        await context.transaction(tx => records.forEach(({ offset }) => tx.put(String(offset), true)))
      }
      await consumer.shutDown()
    },
  },
  *check({ log, database }) {
    if (log['orders-0']!.some(({ offset }) => !database.has(String(offset)))) yield { anomaly: 'lost', title: 'Lost.' }
  },
})

/** `a` and, two seconds later, `b` each add one to a counter. */
function counter(isAtomic: boolean): Workload {
  const add = (afterMs: number) => async (context: ScriptContext) => {
    await context.sleep(afterMs)
    const read = await context.transaction(tx => Number(tx.get('count') ?? 0))
    await context.transaction(tx => tx.put('count', (isAtomic ? Number(tx.get('count') ?? 0) : read) + 1))
  }
  return defineWorkload({
    name: 'counter',
    producers: 0,
    clients: { a: add(0), b: add(2_000) },
    *check({ database }) {
      if (database.get('count') !== 2) yield { anomaly: 'lost-update', title: 'An update was lost.' }
    },
  })
}
const racy = counter(false)
const atomic = counter(true)

const optionsOf = ({ name }: Workload, text: string) => ({
  ...DEFAULT_GENERATE_OPTIONS,
  workload: name,
  scenario: scenarioOf(text),
})

async function tried(workload: Workload, text: string) {
  const plan = await planOfSeed('a', optionsOf(workload, text), workload)
  const result = await runTrial(plan, workload)
  return { outcome: firstBad(result)?.anomaly ?? result.verdict, hasFired: wasInjected(plan, result) }
}

async function sweepOf(workload: Workload): Promise<string[]> {
  const faults = sweptFaults(DEFAULT_GENERATE_OPTIONS, workload)
  return planSweep((await surveyPoints(workload)).points, { faults, seed: '' }).singles.map(experimentText)
}

describe('the text of a scenario', () => {
  it('keeps `until`', () => {
    const text = 'pause before EndTxn until after InitProducerId, then kill after database COMMIT'
    expect(scenarioOf(text)[0]).toEqual({ fault: 'pause', point: 'before EndTxn', until: 'after InitProducerId' })
    expect(experimentText(scenarioOf(text))).toBe(text)
  })

  it.each([
    'kill before EndTxn until after InitProducerId',
    'pause before EndTxn until InitProducerId',
    'pause before EndTxn until after InitProducer',
    'delay after POST /send until after JoinGroup',
  ])('is refused for %s', text => {
    expect(() => scenarioOf(text)).toThrow(expect.objectContaining({ code: 'usage' }))
  })

  it.each(['deploy before OffsetCommit', 'refuse before OffsetCommit', 'cut after database COMMIT'])(
    'is refused for a workload with %s',
    text => {
      const generate = () => generatePlan('a', optionsOf(careless, text), careless)
      expect(generate).toThrow(expect.objectContaining({ code: 'config' }))
    },
  )
})

describe('a workload', LONG, () => {
  it('has the injection points of its requests and transactions, and only faults that it can get', async () => {
    expect(recordPointNames(await surveyPoints(careless))).toEqual([
      'after Fetch orders',
      'before OffsetCommit',
      'after OffsetCommit',
      'before database COMMIT',
      'after database COMMIT',
    ])
    const sweep = await sweepOf(careless)
    expect(sweep).toEqual(expect.arrayContaining(['kill before database COMMIT', 'cut after JoinGroup']))
    expect(sweep.filter(text => /^deploy|^refuse|^cut .* database|until/.test(text))).toEqual([])
  })

  it('gets its fault while it has records', async () => {
    expect(await tried(careless, 'kill before database COMMIT')).toEqual({ outcome: 'lost', hasFired: true })
    expect(await tried(careless, 'cut after OffsetCommit')).toEqual({ outcome: 'valid', hasFired: true })
  })

  it('has pauses that end at another client in its sweep, if it has several clients', async () => {
    expect(await sweepOf(racy)).toContain('pause before database COMMIT until before database COMMIT')
  })

  it.each(['pause', 'delay'])('goes on after a %s exactly where the other client is', async fault => {
    const until = (point: string): string => `${fault} before database COMMIT #2 until ${point}`
    const early = until('before database COMMIT')
    const late = until('after database COMMIT')
    expect(await tried(racy, early)).toEqual({ outcome: 'valid', hasFired: true })
    expect(await tried(racy, late)).toEqual({ outcome: 'lost-update', hasFired: true })
  })

  it('is not ended by a request of the same client, and is unknown after the time limit', async () => {
    const scenario = 'delay after OffsetCommit until before Heartbeat'
    expect(await tried(careless, scenario)).toMatchObject({ hasFired: false })
    const never = 'pause before database COMMIT until after InitProducerId'
    await expect(runTrials({ workload: atomic, scenario: never, seeds: 1, report: false })).rejects.toThrow(never)
  })

  it.each([{ faults: ['kill'] }, { at: 'database COMMIT' }] as const)('fails in its sweep with %j', async options => {
    const run = runTrials({ workload: careless, seeds: 1, shrink: false, report: false, ...options })
    await expect(run).rejects.toThrow('FAIL lost')
  })
})
