/** What the default campaign of a service must include, although it has no fixed number of trials. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { pointOfName } from '../../../../src/plan/sweep/scenario.ts'
import { planOfOrigin } from '../../../../src/replay/plan-of-origin.ts'
import type { ServiceOptions } from '../../../../src/service/definition/definition.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'
import { RunList } from '../../../../src/plan/conditions/run-list.ts'
import { runInputs } from '../../../../src/campaign/subjects/simulation/experiment-inputs.ts'
import { TRIALS_WITH_PROBES } from '../../../../src/campaign/subjects/simulation/schedule.ts'
import type { CheckedRun } from '../../../../src/campaign/subjects/simulation/trial-context.ts'
import { TrialStages } from '../../../../src/campaign/subjects/simulation/trial-stages.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import { LONG } from '../../../long.ts'
import { scheduledRuns } from '../../../service/definition/variants/scheduled-runs.ts'
import { NO_VARIANTS, ofService, ofSimulated } from '../../../workloads/of-kind.ts'

const generate = { ...DEFAULT_GENERATE_OPTIONS, workload: 'orders' }
const OPTIONS = { generate, baseSeed: 'a', shrinkBudget: 0, verifyEvery: 0, sweepsEvery: 1, endsWithSchedule: true }
const FED = { feeds: [{ name: 'orders' }], variants: false } as const
const GENERATED = { generator: fc.constant({ f: 'generate' }), check: () => true }

/** The service never starts, because it is given the injection points that a baseline would show. */
function serviceWith(writes: number, more: Partial<ServiceOptions>): Workload {
  const names = Array.from({ length: writes }, (_, nth) => `before Produce topic-${nth}`)
  const points = names.map(name => ({ ...pointOfName(name), count: 1, messages: 1 }))
  const service = defineService({
    name: 'orders',
    entry: '../../../service/programs/operations.mjs',
    ...more,
  })
  return {
    ...ofSimulated(service),
    variants: NO_VARIANTS,
    injectionPoints: async () => ({ points, commitsByTimer: false }),
  }
}

async function wholeSchedule(workload: Workload) {
  const [, second] = await scheduledRuns(workload, OPTIONS, 2)
  return scheduledRuns(workload, OPTIONS, second!.scheduleLength!)
}

it.each([1, 14])('has all probes and at least 100 trials with a generator and %i writes', LONG, async writes => {
  const trials = await wholeSchedule(serviceWith(writes, GENERATED))
  expect(trials.filter(({ entry }) => 'probes' in entry)).toHaveLength(TRIALS_WITH_PROBES)
  expect(trials.length).toBeGreaterThanOrEqual(100)
})

it.each([
  [2, ['scale-up', 'scale-down']],
  [1, []],
])('with %i instances has a trial for each of %j, which its seed repeats', LONG, async (instances, expected) => {
  const workload = serviceWith(1, { ...FED, instances })
  const kinds: string[] = []
  for (const scheduled of (await wholeSchedule(workload)).filter(({ entry }) => 'includes' in entry)) {
    const job = { index: scheduled.turn, seed: scheduled.run.seed, workload: workload.name }
    let origin: CheckedRun['origin'] | undefined
    const host = { onFailure: async () => false, onExecution() {}, onOrigin: (one: typeof origin) => (origin = one) }
    const list = new RunList(ofService(workload).facts.conditions)
    const context = { job, workload, options: OPTIONS, list, host, checkOptions: { shrinkBudget: 0 } }
    const stages = new TrialStages(context)
    const { plan } = (await runInputs(
      scheduled,
      context,
      async run => ({ plan: await stages.generate(run) }) as CheckedRun,
    ))!
    kinds.push(plan.faults[0]!.action.kind)
    expect({ ...(await planOfOrigin(origin!, workload)), seed: job.seed }).toEqual(plan)
  }
  expect(kinds).toEqual(expected)
})
