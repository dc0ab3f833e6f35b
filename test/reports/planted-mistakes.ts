/** Runs a service with planted mistakes in a plan made by hand, and returns what its report says. */
import { expect } from 'vitest'
import { traceRun } from '../../src/replay/failure-report.ts'
import type { Fault } from '../../src/nemesis/fault.ts'
import type { Plan } from '../../src/plan/plan.ts'
import type { ServiceDefinition } from '../../src/service/definition/definition.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { baselinePlan } from '../../src/trial/users/control-runs.ts'
import type { Workload } from '../../workloads/contract.ts'
import { expectSameWhenReworded } from './reworded-events.ts'

export const service = (given: Partial<ServiceDefinition> = {}): Workload =>
  defineService({
    name: 'billing',
    entry: '../service/programs/mistakes.cjs',
    instances: 1,
    feeds: [{ name: 'orders', partitions: 1, value: id => JSON.stringify({ orderId: id }) }],
    writes: [{ name: 'bills', partitions: 1 }],
    records: [3, 3],
    ...given,
  })

const BILLING = service()
export const SERVICE = { host: 'client-3' }
export const KILL = { kind: 'crash', machine: false, target: SERVICE, durationUs: 1_000 } as const
const SIZE = { operations: 0, faults: 0, servers: 0, partitions: 0, virtualUs: 0 }

export const sent = (apiKey: number, nth: number, after: number): Fault['when'] => ({
  on: { kind: 'request-sent', apiKey, host: SERVICE.host },
  nth,
  after,
})

/** Three records, half a second apart, with these keys. */
export async function run(
  keys: string | readonly string[],
  faults: readonly Omit<Fault, 'id'>[],
  workload = BILLING,
  base = baselinePlan(workload, 3),
) {
  const partitions = base.topics[0]?.partitions ?? 1
  let nth = 0
  const plan: Plan = {
    ...base,
    operations: base.operations.map(operation => {
      if (operation.f === 'run') return operation
      const key = typeof keys === 'string' ? keys : keys[nth]!
      return {
        ...operation,
        at: 4_000_000 + 500_000 * nth++,
        ...(operation.f === 'send' && { key, partition: nth % partitions }),
      }
    }),
    faults: faults.map((fault, id) => ({ ...fault, id })),
    timing: { ...base.timing, chaosUs: 13_000_000 },
  }
  return reportOf(plan, workload)
}

export async function reportOf(plan: Plan, workload: Workload) {
  const request = { plan, token: undefined, before: SIZE, after: SIZE, executions: 0, cutShort: false, remaining: [] }
  const { model, result, trace } = await traceRun(request, workload)
  // Only the titles of built-in findings are reworded, so a missing mark would hide a dependence on them.
  const defaults = result.findings.filter(({ anomaly }) => anomaly === 'never-handled' || anomaly === 'handled-twice')
  expect(defaults.filter(({ isBuiltIn }) => !isBuiltIn)).toEqual([])
  expectSameWhenReworded({ plan, result, trace, isShipped: false })
  const { anomaly, causes = [], whatHappened } = model.verdict
  return { anomaly, causes, model, result, story: whatHappened.map(({ text }) => text).join('\n') }
}
