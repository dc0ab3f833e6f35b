/**
 * Tests how the speed of real processes is measured, and how it decides the size of their input and which runs fit into
 * `--time`.
 */
import { expect, it, vi } from 'vitest'
import { defineService } from '../../../src/index.ts'
import { BASIC_FAULTS } from '../../../src/plan/sweep/fault-catalogue.ts'
import { commandOf } from '../../../src/service/hosting/workload/command-workload.ts'
import { Scheduler } from '../../../src/campaign/subjects/core/scheduler.ts'
import { SweepConditions } from '../../../src/campaign/subjects/process/conditions/sweep-conditions.ts'
import { RunCosts } from '../../../src/campaign/subjects/process/run-costs.ts'
import type { RunRequest } from '../../../src/campaign/subjects/process/sweep-failures.ts'
import { recordMsOf } from '../../../src/trial/process/throughput.ts'
import { RunList } from '../../../src/plan/conditions/run-list.ts'
import { ofCommand } from '../../workloads/of-kind.ts'

it.each([
  ['works slowly', [0, 0, 0], [1_000, 2_000, 3_000], 1_000],
  ['writes a late batch', [0, 0, 0], [5_000, 5_001, 5_002], 1],
  ['waits for input', [0, 1_000, 2_000], [1, 1_001, 2_001], 0],
])(
  'the time per record of a service that %s, with fetches at %j and writes at %j, is %i ms',
  (_, fetches, writes, ms) => {
    const records = fetches.map((fetch, at) => [
      { kind: 'fetch' as const, host: 'a', time: 1_000 * fetch },
      { kind: 'write' as const, host: 'a', time: 1_000 * writes[at]! },
    ])
    expect(recordMsOf(records)).toBe(ms)
  },
)

function sweepOf({ recordMs = 0, timeMs = 0, skipsRisks = false, conditions = {} }) {
  const workload = ofCommand(defineService({ name: 'a', command: ['node'], feeds: [{ name: 'orders' }], conditions }))
  const baseline = { points: [], recordMs }
  const faults = BASIC_FAULTS
  const runs = [] as RunRequest['conditions'][]
  const warn = vi.fn()
  const service = { definition: commandOf(workload).definition, facts: workload.facts, baseline, faults, instances: 1 }
  const sweep = new SweepConditions(service as never, { faults, skipsRisks, warn } as never, {
    scheduler: new Scheduler({ name: 'a', capabilities: [], async run() {} }, { timeMs }),
    list: new RunList(workload.facts.conditions),
    costs: new RunCosts(baseline),
    async start(request) {
      runs.push(request.conditions)
      return { result: { verdict: 'valid', findings: [], results: [] }, finished: [{}] } as never
    },
    async check() {},
    async confirmFailure() {},
    delegate: () => undefined,
  })
  return { sweep, runs, warn }
}

it.each([
  [{}, [8, 100, 200]],
  [{ recordMs: 1_000, conditions: { backlog: 10 } }, [4, 10, 60]],
  [{ recordMs: 1_000, conditions: { backlog: 150 }, skipsRisks: true }, [4, 150]],
  [{ skipsRisks: true }, [8, 100]],
])('a sweep with %j feeds full batches and backlogs of %j records', async (given, sizes) => {
  const { sweep, runs } = sweepOf(given)
  await sweep.runWithinBounds()
  expect(sweep.remainingMs(0, true) === 0).toBe('skipsRisks' in given)
  await sweep.searchForRisks(0, true)
  expect(runs.flatMap(one => one?.fullBatches ?? one?.backlog ?? [])).toEqual(sizes)
})

it('a slow service runs its likeliest experiments first, and is warned of a bound that exceeds --time', async () => {
  const { sweep, runs, warn } = sweepOf({ recordMs: 1_000, timeMs: 600_000, conditions: { backlog: 1_000 } })
  await sweep.runWithinBounds(true)
  expect([runs, sweep.awaitsFirstTier]).toEqual([[], true])
  await sweep.runWithinBounds(false)
  expect(runs.flatMap(one => one?.fullBatches ?? one?.backlog ?? [])).toEqual([4])
  expect(warn.mock.calls).toEqual([[expect.stringContaining('backlog')]])
})
