/** Tests that a marker row does not hide a lost result, and that filters, branches and late work raise no alarm. */
import { describe, expect, it, vi } from 'vitest'
import type { Plan } from '../../../src/plan/plan.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import { sinkCountsOf } from '../../../src/trial/users/sink-counts.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { missedSinks, requiredSinks } from '../../../src/service/verdict/baseline/required-sinks.ts'
import { GUARD, LONG } from '../../long.ts'
import { stepIn as record } from './model-service.ts'
import { ofService } from '../../workloads/of-kind.ts'

const SEEN = 'table seen'
const OK = 'topic confirmed'
const NO = 'topic failed'
const MAIL = 'POST https://mail.example/send'

describe('among the sinks that the baseline requires, a sink', () => {
  const branches = [
    [SEEN, OK, 'table accepted'],
    [SEEN, NO, 'table refused'],
  ]

  it.each<[string, string[][], string[], string[]]>([
    ['is required if all records reach it', [[SEEN, OK, MAIL]], [SEEN], [MAIL, OK]],
    ['is not required if only some records reach it', [[SEEN, OK], [SEEN]], [SEEN], []],
    ['is not missed if the record reaches an alternative that excludes it', branches, [SEEN, NO, 'table refused'], []],
    ['is required of a record that reaches the other sinks of its branch', branches, [SEEN, 'table refused'], [NO]],
    ['is still missed if the record reaches a sink that does not exclude it', [[OK, MAIL], [OK], [NO]], [MAIL], [OK]],
    ['is still missed if the record has left a claim in another table', [[SEEN, OK]], [SEEN, 'table claims'], [OK]],
    [
      'is still missed if the service has reported an error for the record',
      [[SEEN, OK]],
      [SEEN, 'POST https://errors.example/'],
      [OK],
    ],
  ])('%s', (_, baseline, reached, missed) => {
    expect(missedSinks(requiredSinks(baseline.map(sinks => record(sinks))), record(reached))).toEqual(missed)
  })

  it('is required only of the feed whose records reach it', () => {
    const required = requiredSinks([record([SEEN, OK]), record([SEEN], 'returns')])
    expect(missedSinks(required, record([SEEN]))).toEqual([OK])
    expect(missedSinks(required, record([SEEN], 'returns'))).toEqual([])
  })
})

const service = (behaviour: string, times = 1): Workload =>
  defineService({
    name: 'permits',
    entry: '../programs/permits.cjs',
    env: { MOODS: behaviour },
    instances: 1,
    feeds: [{ name: 'requests', partitions: 1, times: { 'topic permits': times } }],
    writes: [{ name: 'permits', partitions: 1 }],
    records: [3, 3],
  })

/** The service is killed while it works on the first of three records, whose key no baseline has. */
function crashPlan(workload: Workload): Plan {
  const plan = baselinePlan(workload, 3)
  const first = plan.operations.find(({ f }) => f === 'send')
  const host = plan.operations.find(({ f }) => f === 'run')!.client
  return {
    ...plan,
    operations: plan.operations.map(operation => {
      if (operation.f !== 'send') return operation
      return operation === first ? { ...operation, at: 2_000_000, key: 'slow' } : { ...operation, at: 3_000_000 }
    }),
    faults: [
      {
        id: 0,
        when: { at: 4_000_000 },
        action: { kind: 'crash', machine: false, target: { host }, durationUs: 1_000 },
      },
    ],
    timing: { ...plan.timing, chaosUs: 5_000_000 },
  }
}

const counts = (permits: number) => ({
  records: 3,
  places: [
    { place: 'table seen in permits.db', reached: 3, isRequired: true },
    { place: 'topic permits', reached: permits, isRequired: true },
  ],
})

describe('a service with a table of processed events', GUARD, () => {
  it('fails when a crash loses a result, and needs one reference run for a trial that loses none', async () => {
    const workload = service('')
    const plan = crashPlan(workload)
    const { verdict, findings, results } = await runTrial(plan, workload)
    expect(verdict).toBe('invalid')
    expect(findings).toMatchObject([
      {
        anomaly: 'never-handled',
        evidence: { id: 1_000_001, topic: 'requests', partition: 0, offset: 0, missed: ['topic permits'] },
        records: [{ key: 'requests-0', offset: 0 }],
      },
    ])
    expect(sinkCountsOf(results)).toMatchObject(counts(2))

    const runs = vi.spyOn(ofService(workload), 'prepare')
    const faults = [{ ...plan.faults[0]!, when: { at: 1_000_000 } }]
    const early = await runTrial({ ...plan, faults }, workload)
    expect(early.verdict).toBe('valid')
    expect(sinkCountsOf(early.results)).toMatchObject(counts(3))
    // The first trial had the same input, so its reference run serves again.
    expect(runs).toHaveBeenCalledTimes(1)

    runs.mockClear()
    const operations = plan.operations.map(one =>
      one.f === 'send' && one.key === 'slow' ? { ...one, key: 'new' } : one,
    )
    expect((await runTrial({ ...plan, faults, operations }, workload)).verdict).toBe('valid')
    expect(runs).toHaveBeenCalledTimes(2)
  })

  it('is valid if it later completes the record that lacks its result', LONG, async () => {
    const workload = service('sweeps')
    const { verdict, results } = await runTrial(crashPlan(workload), workload)
    expect(sinkCountsOf(results)).toMatchObject(counts(3))
    expect(verdict).toBe('valid')
  })
})

it('a record with two side effects in a sink is reported if it loses one, and not as a duplicate', GUARD, async () => {
  const workload = service('announces', 2)
  const { findings } = await runTrial(crashPlan(workload), workload)
  expect(findings).toMatchObject([{ anomaly: 'never-handled', evidence: { id: 1_000_001, missed: ['topic permits'] } }])
})
