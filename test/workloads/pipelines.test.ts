/**
 * Tests the pipeline workloads: their plans, their guarantees under faults, and that a broken guarantee is detected.
 */
// @module-tag long
import { beforeAll, describe, expect, it } from 'vitest'
import { runCheckersOnTrial } from '../../checkers/compose.ts'
import { exactlyOnceChecker } from '../../checkers/collections/exactly-once-checker.ts'
import { guaranteesFor } from '../../checkers/guarantees.ts'
import type { History, Json } from '../../src/history/operation.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { trialSeed } from '../../src/plan/seed-random.ts'
import { runAttributed } from '../../src/trial/attribution/attribute-findings.ts'
import { guaranteeConfigOf } from '../../src/backend/plan-guarantees.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import type { Workload } from '../../workloads/contract.ts'
import { copyExactlyOnce, outboxWorkloads, rebalance } from '../../workloads/pipeline-workload.ts'
import { LONG } from '../long.ts'

const ALL = [copyExactlyOnce, ...outboxWorkloads, rebalance]
const planOf = (workload: Workload, index: number, families = DEFAULT_GENERATE_OPTIONS.families): Plan =>
  generatePlan(
    trialSeed(workload.name, index),
    { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, families },
    workload,
  )

describe('drawing', () => {
  it('reaches both group protocols, every assignor, static members, late comers and members that go', LONG, () => {
    const plans = Array.from({ length: 60 }, (_, index) => planOf(rebalance, index))
    const consumers = plans.flatMap(({ clients }) =>
      clients.flatMap(client => (client.kind === 'app' ? [client.consumer] : [])),
    )
    expect(new Set(consumers.map(({ groupProtocol }) => groupProtocol))).toEqual(new Set(['classic', 'consumer']))
    expect(new Set(consumers.map(({ partitionAssignmentStrategy }) => partitionAssignmentStrategy?.join()))).toEqual(
      new Set(['range', 'roundrobin', 'sticky', 'cooperative-sticky']),
    )
    expect(new Set(consumers.map(({ enableAutoCommit }) => enableAutoCommit))).toEqual(new Set([true, false]))
    expect(consumers.some(({ groupInstanceId }) => typeof groupInstanceId === 'string')).toBe(true)
    const runs = plans.flatMap(({ operations }) =>
      operations.flatMap(operation => (operation.f === 'run' ? [operation] : [])),
    )
    expect(runs.some(({ at }) => at > 500_000)).toBe(true)
    expect(runs.some(({ forUs }) => forUs !== undefined)).toBe(true)
  })

  it(
    'commits record by record with every assignor, under the classic protocol, and often where a rebalance can come in between',
    LONG,
    () => {
      const plans = Array.from({ length: 120 }, (_, index) => planOf(rebalance, index)).filter(({ operations }) =>
        operations.some(operation => operation.f === 'run' && operation.commitsEach === true),
      )
      const groups = plans.map(
        ({ clients }) => clients.flatMap(client => (client.kind === 'app' ? [client.consumer] : []))[0]!,
      )
      for (const group of groups) expect(group).toMatchObject({ groupProtocol: 'classic', enableAutoCommit: false })
      expect(new Set(groups.map(({ partitionAssignmentStrategy }) => partitionAssignmentStrategy?.join()))).toEqual(
        new Set(['range', 'roundrobin', 'sticky', 'cooperative-sticky']),
      )
      const isWorking = ({ operations }: Plan): boolean =>
        operations.some(operation => operation.f === 'run' && (operation.workUs ?? 0) > 0)
      expect(
        plans.filter(
          (plan, index) =>
            groups[index]!.partitionAssignmentStrategy?.join() === 'cooperative-sticky' &&
            groups[index]!.maxPollRecords! > 1 &&
            isWorking(plan),
        ).length,
      ).toBeGreaterThan(plans.length / 3)
    },
  )

  it('lets the work of some transactional applications fail, and of no others', LONG, () => {
    const fails = (workload: Workload): number =>
      Array.from({ length: 40 }, (_, index) => planOf(workload, index)).filter(({ operations }) =>
        operations.some(operation => operation.f === 'run' && operation.failsEach !== undefined),
      ).length
    expect([fails(copyExactlyOnce) > 5, fails(copyExactlyOnce) < 35, fails(rebalance)]).toEqual([true, true, 0])
  })

  it('makes no batch that is larger than a segment may be, also after a rolling restart', () => {
    for (const plan of Array.from({ length: 60 }, (_, index) => planOf(copyExactlyOnce, index))) {
      const segments = [
        plan.cluster.server.logSegmentBytes,
        ...plan.faults.flatMap(({ action }) =>
          action.kind === 'rolling-restart' ? [action.server.logSegmentBytes ?? Infinity] : [],
        ),
      ]
      const batches = plan.clients.flatMap(client =>
        client.kind === 'app'
          ? [client.producer.batchSize]
          : client.kind === 'producer'
            ? [client.config.batchSize]
            : [],
      )
      expect(Math.max(...batches.map(size => size ?? 16_384))).toBeLessThan(Math.min(...segments))
    }
  })
})

it('work that fails is aborted and done again', LONG, () => {
  const plan = planOf(copyExactlyOnce, 1, [])
  const operations = plan.operations.map(operation =>
    operation.f === 'run' ? { ...operation, failsEach: 2 } : operation,
  )
  const { history, verdict } = runPlan({ ...plan, operations }, copyExactlyOnce)
  const failed = history.filter(({ f, error }) => f === 'txn' && error === 'the work failed')
  expect(verdict).toBe('valid')
  expect(failed.length).toBeGreaterThan(2)
})

describe.each(ALL.map(workload => [workload.name, workload] as const))('%s', (_, workload) => {
  const plan = planOf(workload, 1, [])
  let result: ReturnType<typeof runPlan>
  let read: History[number]
  beforeAll(() => {
    result = runPlan(plan, workload)
    read = result.history.findLast(({ f, type }) => f === 'read-outputs' && type === 'ok')!
  })
  const semantics = workload.checkers.at(-1) as 'exactly-once' | 'at-least-once' | 'at-most-once'
  const anomaliesIn = (history: History): readonly string[] => {
    const [checked] = runCheckersOnTrial([exactlyOnceChecker(semantics)], history, {
      guarantees: guaranteesFor(guaranteeConfigOf(plan)),
      drained: true,
      logStart: {},
    })
    return checked!.findings.flatMap(({ anomaly, status }) => (status === 'bad' ? [anomaly] : []))
  }
  const withOutputs = (outputs: readonly Json[]): History =>
    result.history.map(operation => (operation === read ? { ...operation, value: [...outputs] } : operation))

  it('is valid without faults, and every input was processed', () => {
    expect(result.findings.filter(({ status }) => status === 'bad')).toEqual([])
    expect(result.verdict).toBe('valid')
    expect((read.value as Json[]).length).toBeGreaterThan(3)
    expect(result.history.filter(({ f, type }) => f === 'input' && type === 'ok')).toHaveLength(
      new Set((read.value as Json[]).map(one => JSON.stringify(one))).size,
    )
    expect(anomaliesIn(result.history)).toEqual([])
  })

  it('would be seen to lose an input, or to process it twice, where that is forbidden', () => {
    const outputs = read.value as Json[]
    expect(anomaliesIn(withOutputs(outputs.slice(1)))).toEqual(semantics === 'at-most-once' ? [] : ['missing-output'])
    expect(anomaliesIn(withOutputs([...outputs, outputs[0]!]))).toEqual(
      semantics === 'at-least-once' ? [] : ['duplicate-output'],
    )
  })

  it.each([11, 12])('trial %s under faults is valid', async index => {
    const { findings } = await runAttributed(planOf(workload, index), workload, {})
    expect(findings.filter(({ status }) => status === 'bad')).toEqual([])
  })
})
