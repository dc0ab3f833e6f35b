/** Tests that a finding is attributed to a known issue of Kafka only on evidence. */
import { describe, expect, it } from 'vitest'
import type { CheckResult, Finding } from '../../../checkers/contract.ts'
import { decodeToken } from '../../../src/stored/tokens/decode-token.ts'
import { runAttributed } from '../../../src/trial/attribution/attribute-findings.ts'
import { LateFixes } from '../../../src/trial/attribution/late-fixes.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { checkPlan } from '../../../src/trial/check-plan.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import type { ClientContext, DrainContext, Workload } from '../../../workloads/contract.ts'
import { defineWorkload } from '../../../workloads/user/define-workload.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { served } from '../../../workloads/served.ts'
import { GUARD, LONG } from '../../long.ts'
import { withAnyState } from '../../../workloads/kinds.ts'
import type { RunRecord } from '../../../workloads/run-record.ts'

const statuses = ({ findings }: TrialResult, anomaly: string): readonly string[] => [
  ...new Set(findings.filter(one => one.anomaly === anomaly).map(({ status, known }) => known?.fix ?? status)),
]

/** Commits before it works, so a crash loses records. */
const billing = (anomaly: string): Workload =>
  defineWorkload({
    name: 'billing',
    topics: [{ name: 'orders', partitions: 2 }],
    clients: {
      async billing(context) {
        const consumer = context.consumer({ groupId: 'billing', enableAutoCommit: false })
        consumer.subscribe(['orders'])
        while (!context.isStopping) {
          const records = await consumer.poll(100)
          if (records.length === 0) continue
          await consumer.commit()
          await context.sleep(50)
          await context.transaction(tx => {
            for (const { topic, partition, offset } of records) tx.put(`${topic}-${partition}/${offset}`, 'billed')
          })
        }
        await consumer.shutDown()
      },
    },
    *check({ log, database }) {
      for (const [partition, records] of Object.entries(log))
        for (const { offset } of records)
          if (!database.has(`${partition}/${offset}`)) yield { anomaly, title: `${partition}/${offset} is not billed.` }
    },
  })

it.each(['never-billed', 'missing-output'])(
  "a user's loss beside a late commit fails, named %s",
  GUARD,
  async anomaly => {
    const { plan } = readPlanFile('test/trial/plans/crash-after-late-commit.trial.json')
    const result = await runAttributed(plan, billing(anomaly), {})
    expect([result.verdict, statuses(result, anomaly)]).toEqual(['invalid', ['bad']])
  },
)

it('attributes a stale offset in a served session to the coordinator that read it', LONG, async () => {
  const { plan } = readPlanFile('test/trial/plans/stale-offset/repro.trial.json')
  const result = await runAttributed(plan, served, {})
  expect([result.verdict, statuses(result, 'commit-regression')]).toEqual([
    'valid',
    ['coordinator-reads-stale-watermark'],
  ])
})

it('does not attribute a defect to a harmless mechanism, although its fix removes the anomaly', async () => {
  const { plan } = readPlanFile('test/corpus/harmless-first-sequence-hides-nothing.trial.json')
  const workload = findWorkload(plan.workload)!
  expect((await runTrial({ ...plan, defects: [] }, workload)).verdict).toBe('valid')
  expect((await runTrial({ ...plan, fixes: ['KAFKA-14359'] }, workload)).verdict).toBe('valid')
  const result = await runAttributed(plan, workload, {})
  expect([result.verdict, statuses(result, 'duplicate')]).toEqual(['invalid', ['bad']])
})

describe('a duplicate by KAFKA-14359', () => {
  const { plan } = readPlanFile('test/corpus/known-first-sequence.trial.json')
  const plain = findWorkload(plan.workload)!
  const FIX = 'KAFKA-14359'
  const result = (change: Partial<CheckResult>): CheckResult => {
    return { checker: 'own', verdict: 'valid', findings: [], counts: {}, ...change }
  }
  /** The check says `first` of the original run, and `later` of the runs with a fix. */
  function checked(first: Partial<CheckResult>, later: Partial<CheckResult>) {
    let runs = 0
    return { ...plain, check: () => result(++runs === 1 ? first : later) }
  }

  it('is known if the run with the fix is decided, and a failure if it is not', GUARD, async () => {
    const unknown = { verdict: 'unknown', reason: 'out of time' } as const
    expect(statuses(await runAttributed(plan, checked({}, {}), {}), 'duplicate')).toEqual([FIX])
    expect(statuses(await runAttributed(plan, checked({}, unknown), {}), 'duplicate')).toEqual(['bad'])
  })

  it('leaves a trial unknown that another check could not decide', GUARD, async () => {
    const result = await runAttributed(plan, checked({ verdict: 'unknown', reason: 'out of time' }, {}), {})
    expect([result.verdict, statuses(result, 'duplicate')]).toEqual(['unknown', [FIX]])
  })

  it('does not hide another violation of the run with the fix, which gets its own token', GUARD, async () => {
    const duplicate = (await runTrial(plan, plain)).findings.find(({ anomaly }) => anomaly === 'duplicate')!
    const other: Finding = { ...duplicate, checker: 'own', anomaly: 'lost-write', key: 'other-0' }
    const original = (await runTrial(plan, plain)).history.length
    const workload = {
      ...plain,
      check: ({ history }: RunRecord) =>
        result(history.length === original ? {} : { verdict: 'invalid', findings: [other] }),
    }
    const { result: first, failure } = await checkPlan(plan, workload, { shrinkBudget: 0 })
    expect([statuses(first, 'duplicate'), first.violationWithFix?.anomaly]).toEqual([[FIX], 'lost-write'])
    const token = decodeToken(failure!.token!)
    expect(decodeToken(first.violationWithFix!.token!).eventBits).toBe(token.eventBits)
    const replayed = await runAttributed(token.plan, workload, {})
    expect([replayed.verdict, replayed.digests]).toEqual(['invalid', failure!.result.digests])
    expect([statuses(replayed, 'duplicate'), statuses(replayed, 'lost-write')]).toEqual([[], ['bad']])
    expect(await checkPlan(plan, plain, { shrinkBudget: 0 })).toMatchObject({ failure: undefined })
  })

  it('is a failure if the run with the fix is not read back to its end', GUARD, async () => {
    let runs = 0
    const workload: Workload = {
      ...plain,
      *drain(context: DrainContext) {
        return { ...(yield* withAnyState(plain).drain(context)), complete: ++runs === 1 }
      },
    }
    expect(statuses(await runAttributed(plan, workload, {}), 'duplicate')).toEqual(['bad'])
  })

  it('is a failure if the run with the fix parts from the original before the fix acts', GUARD, async () => {
    const processes = new Set<unknown>()
    const workload: Workload = {
      ...plain,
      *client(context: ClientContext) {
        if (processes.add(context.runState).size > 1) yield* context.env.sleep(1).wait()
        yield* withAnyState(plain).client(context)
      },
    }
    expect(statuses(await runAttributed(plan, workload, {}), 'duplicate')).toEqual(['bad'])
  })

  it("explains a user's finding about that very record, and no other", LONG, async () => {
    const duplicate = (await runTrial(plan, plain)).findings.find(({ anomaly }) => anomaly === 'duplicate')!
    const { key, offset } = duplicate
    const statusOf = async (records: Finding['records']): Promise<readonly string[]> => {
      const finding: Finding = { ...duplicate, anomaly: 'billed-twice', isUsers: true, ...(records && { records }) }
      const workload = checked({ verdict: 'invalid', findings: [finding] }, {})
      return statuses(await runAttributed(plan, workload, {}), 'billed-twice')
    }
    expect(await statusOf([{ key: key!, offset: offset! }])).toEqual([FIX])
    expect(await statusOf([{ key: key!, offset: offset! + 100 }])).toEqual(['bad'])
    expect(await statusOf(undefined)).toEqual(['bad'])
  })
})

it('a late fix leaves the run as it was until its time', LONG, async () => {
  const { plan } = readPlanFile('test/corpus/known-deposed-coordinator-keeps-members.trial.json')
  const workload = findWorkload(plan.workload)!
  const original = await runTrial(plan, workload)
  const id = 'deposed-coordinator-keeps-members'
  const shared = async (since: number): Promise<number> => {
    const { checkpoints } = await runTrial(plan, workload, { lateFixes: new LateFixes([{ id, since }]) })
    return checkpoints.filter((digest, index) => digest === original.checkpoints[index]).length
  }
  expect(await shared(original.virtualUs / 2)).toBeGreaterThan(await shared(0))
  expect(await shared(original.virtualUs + 1)).toBe(original.checkpoints.length)
})
