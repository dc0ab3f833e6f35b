/**
 * Tests findings that need two fixes to be explained. In this plan, two known issues can each duplicate a batch, so a
 * single fix leaves the other.
 */
import { describe, expect, it } from 'vitest'
import type { DefectId } from '../../src/catalogue/defects.ts'
import type { KnownIssueId } from '../../src/catalogue/known-issues/known-issues.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { shrinkFailure } from '../../src/trial/shrink-failure.ts'
import { readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { runPlan, runTrial } from '../../src/trial/run-plan.ts'
import { produceConsume } from '../../workloads/produce-consume.ts'
import { userActions } from '../../workloads/user-actions.ts'
import { LONG } from '../long.ts'

const { plan } = readPlanFile('test/corpus/known-forgotten-then-shortened.trial.json')
const FORGOTTEN = 'producer-state-behind-log-start'
const SHORTENED = 'KAFKA-5494-snapshot'

describe('two known issues that lead to one anomaly', () => {
  it('explain it together, though neither fix alone removes it', LONG, async () => {
    const left = async (fixes: readonly KnownIssueId[]): Promise<number> =>
      (await runTrial({ ...plan, fixes }, userActions, {})).findings.filter(
        ({ anomaly, status }) => anomaly === 'duplicate' && status === 'bad',
      ).length
    for (const fixes of [[], [FORGOTTEN], [SHORTENED]] as const)
      expect(await left(fixes), fixes.join()).toBeGreaterThan(0)
    expect(await left([FORGOTTEN, SHORTENED])).toBe(0)
    const { verdict, findings } = await runAttributed(plan, userActions, {})
    expect(verdict).toBe('valid')
    expect([...new Set(findings.map(({ status, known }) => `${status} ${known?.fix}`))]).toEqual([`known ${FORGOTTEN}`])
    expect(findings[0]!.steps.at(-1)!.text).toBe(
      `With this corrected, ${SHORTENED} still causes the anomaly, and nothing else does.`,
    )
  })

  it('are found in runs that observers are not told of', LONG, async () => {
    let starts = 0
    const observers = [{ observe: ({ kind }: { kind: string }) => void (starts += kind === 'process-started' ? 1 : 0) }]
    await runTrial(plan, userActions, { observers })
    const once = starts
    await runAttributed(plan, userActions, { observers })
    expect(once).toBeGreaterThan(0)
    expect(starts).toBe(2 * once)
  })
})

it(
  'a cluster that never comes up has failed, whatever was to happen then: three candidates of KAFKA-18345 wait for as long as each other',
  LONG,
  () => {
    // Under another name the workload has the usual share of single-partition plans, and the seed gives a full-cluster
    // plan with three voters.
    const wide = generatePlan('ivvgy8lx0', DEFAULT_GENERATE_OPTIONS, { ...produceConsume, name: 'wide' })
    const run = (defects: readonly DefectId[]) => runPlan({ ...wide, defects }, produceConsume)
    const { verdict, findings, faults, drained } = run(['KAFKA-18345'])
    expect({ verdict, faults, drained }).toEqual({ verdict: 'invalid', faults: [], drained: false })
    expect(findings).toMatchObject([{ anomaly: 'no-progress', evidence: { topics: ['orders'] } }])
    expect(run([]).verdict).toBe('valid')
  },
)

it('what is known of a plan is known of what it shrinks to, by the same fix', LONG, async () => {
  const whole = readPlanFile('test/corpus/known-producer-snapshot.trial.json').plan
  const first = await runAttributed(whole, userActions, {})
  const known = first.findings.find(({ status }) => status === 'known')!
  const { finding, before, after } = await shrinkFailure(
    { plan: whole, workload: userActions, result: first, finding: known },
    { shrinkBudget: 12 },
  )
  expect(finding).toMatchObject({ anomaly: 'duplicate', status: 'known', known: { fix: SHORTENED } })
  expect(after.operations).toBeLessThan(before.operations)
})

it("what is nobody's known issue does not shrink to what is", LONG, async () => {
  const whole = readPlanFile('test/corpus/known-producer-snapshot.trial.json').plan
  const first = await runTrial(whole, userActions, {})
  const bad = first.findings.find(({ status }) => status === 'bad')!
  const { before, after } = await shrinkFailure(
    { plan: whole, workload: userActions, result: first, finding: bad },
    { shrinkBudget: 12 },
  )
  expect(bad.anomaly).toBe('duplicate')
  expect(after).toEqual(before)
})
