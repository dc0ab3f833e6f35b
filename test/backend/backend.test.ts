/** What a trial leaves out on a backend that can do less than the simulated one. */
import { describe, expect, it } from 'vitest'
import { type Backend, backendOf, canVaryPlans } from '../../src/backend/backend.ts'
import { SIMULATED } from '../../src/backend/simulated/simulated-backend.ts'
import type { Fault } from '../../src/nemesis/fault.ts'
import { CLUSTER_KINDS } from '../../src/nemesis/fault.ts'
import { FAULTS } from '../../src/nemesis/faults/index.ts'
import { CAPABILITIES } from '../../src/nemesis/ports.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { withinCapabilities } from '../../src/plan/leave-out.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { readPlanFile } from '../../src/stored/plans/plan-file.ts'
import { checkPlan } from '../../src/trial/check-plan.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { findWorkload } from '../../workloads/index.ts'
import { produceConsume } from '../../workloads/produce-consume.ts'
import { LONG } from '../long.ts'

const drawn = generatePlan('backend', { ...DEFAULT_GENERATE_OPTIONS, families: [], operations: 5 }, produceConsume)
const target = { host: drawn.cluster.servers[0]!.host }
const pause = { kind: 'pause', target, durationUs: 1_000 } as const
const slowDisk = { kind: 'disk-slow', target, extraUs: 1_000, durationUs: 1_000 } as const
const since = (id: number) => ({ on: { kind: 'process-started' }, nth: 1, after: 0, within: 1_000, since: id }) as const
const withFaults = (...faults: Fault[]): Plan => ({ ...drawn, faults, timing: { ...drawn.timing, chaosUs: 100_000 } })
const ids = (faults: readonly { readonly id: number }[]): number[] => faults.map(({ id }) => id)

describe('a backend without disks', () => {
  const backend: Backend = { ...SIMULATED, capabilities: CAPABILITIES.filter(name => name !== 'disks') }
  const plan = withFaults({ id: 0, when: { at: 0 }, action: slowDisk }, { id: 1, when: { at: 0 }, action: pause })

  it('gets drawn plans without faults of disks', async () => {
    const { result } = await checkPlan(plan, produceConsume, { backend, shrinkBudget: 0 })
    expect([ids(result.faults), ids(result.skippedFaults)]).toEqual([[1], []])
  })

  it('skips such a fault of a given plan, which the simulated backend injects', LONG, () => {
    const result = runPlan(plan, produceConsume, { backend })
    expect([ids(result.faults), ids(result.skippedFaults)]).toEqual([[1], [0]])
    expect(ids(runPlan(plan, produceConsume).faults)).toEqual([0, 1])
  })

  it('loses the faults that count from an omitted one, but not a fault without effect', () => {
    const chained = withFaults(
      { id: 0, when: { at: 0 }, action: pause, until: since(3) },
      { id: 1, when: { at: 0 }, action: slowDisk },
      { id: 2, when: since(1), action: pause },
      { id: 3, when: since(2), action: pause },
      { id: 4, when: { at: 0 }, action: slowDisk, isMoment: true },
      { id: 5, when: since(4), action: pause },
    )
    expect(ids(withinCapabilities(chained, backend.capabilities).faults)).toEqual([4, 5])
    expect(withinCapabilities(chained, CAPABILITIES)).toBe(chained)
  })
})

it('processes, a network and an administrator suffice for these kinds of faults', () => {
  const fitting = FAULTS.filter(
    ({ kind, needs }) =>
      CLUSTER_KINDS.includes(kind) && needs.every(need => ['process', 'network', 'admin'].includes(need)),
  )
  expect(fitting.map(({ kind }) => kind).join(' ')).toBe(
    'partition clog swizzle stall-replication slow break half-open hold-message crash pause restart outage ' +
      'replace-disk rolling-restart alter-config alter-client-quota move-leader',
  )
})

it('a backend starts the servers', () => {
  const started = new Set<string>()
  const startServer: Backend['startServer'] = (env, cluster, spec) => {
    started.add(spec.host)
    return SIMULATED.startServer(env, cluster, spec)
  }
  runPlan(withFaults(), produceConsume, { backend: { ...SIMULATED, startServer } })
  expect([...started]).toEqual(drawn.cluster.servers.map(({ host }) => host))
})

it('no rerun attributes or shrinks a failure on a backend that is not deterministic', LONG, async () => {
  const { plan } = readPlanFile('test/corpus/known-producer-snapshot.trial.json')
  const check = (backend: Backend) => checkPlan(plan, findWorkload(plan.workload)!, { backend, shrinkBudget: 5 })
  expect((await check(SIMULATED)).result.verdict).toBe('valid')
  const { result, failure } = await check({ ...SIMULATED, isDeterministic: false })
  expect([result.verdict, failure?.executions]).toEqual(['invalid', 0])
})

it('a served session runs again as it was, but not with another plan', () => {
  const backend = backendOf({ ...drawn, served: { epochMs: 0, inputs: [] } })
  expect([backend.isDeterministic, canVaryPlans(backend), canVaryPlans(backendOf(drawn))]).toEqual([true, false, true])
})
