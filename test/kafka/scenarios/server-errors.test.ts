/** Tests the rare errors that servers return to each other: each has its real cause, and the cluster gets over it. */
import { describe, expect, it } from 'vitest'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { ProduceRequest, ProduceResponse } from '../../../src/kafka/protocol/generated/types.ts'
import type { Fault } from '../../../src/nemesis/fault.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import type { Exchange, Wiretap } from '../../../src/simulator/api/exchange.ts'
import type { Observer } from '../../../src/simulator/api/observation.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { runPlan } from '../../../src/trial/run-plan.ts'
import type { TrialResult } from '../../../src/trial/trial-result.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { drawn } from '../../plan/fixture.ts'

const MS = 1_000
/** Separate controllers, no faults, and no random choices. */
const QUIET: Plan = {
  ...readPlanFile('test/corpus/corruption-outside-crc.trial.json').plan,
  faults: [],
  beyondBudget: false,
}

function marksOf(plan: Plan, observers: readonly Observer[] = []): TrialResult['marks'] {
  const { verdict, drained, skippedFaults, marks } = runPlan(plan, findWorkload(plan.workload)!, { observers })
  expect({ verdict, drained, skippedFaults }).toEqual({ verdict: 'valid', drained: true, skippedFaults: [] })
  return marks
}

/** The first generated plan with this cause, without any other disturbance. Its last `faults` belong to the cause. */
function withOnly(cause: string, workload: string, faults: number): Plan {
  for (let index = 0; index < 200; index++) {
    const plan = drawn(index, { workload })
    if (!plan.swarm.includes(cause)) continue
    return { ...plan, faults: plan.faults.slice(-faults), buggify: [], choices: { mode: 'explicit', fired: [] } }
  }
  throw new Error(`no plan has ${cause}`)
}

describe('a heartbeat that waits half an interval in the queue of the controller', () => {
  const { brokerHeartbeatIntervalMs, brokerSessionTimeoutMs } = QUIET.cluster.server
  const busy = (intervals: number): Fault[] => [
    {
      id: 0,
      when: { at: 0 },
      action: {
        kind: 'stall',
        target: { role: 'active-controller', pick: 0 },
        point: 'controller-event',
        eachUs: Math.round(intervals * brokerHeartbeatIntervalMs) * MS,
        durationUs: 2 * brokerSessionTimeoutMs * MS,
      },
    },
  ]

  it('gets REQUEST_TIMED_OUT, and still extends the session', () => {
    const marks = marksOf({ ...QUIET, faults: busy(0.8) })
    expect(marks['heartbeat-timed-out']).toBeGreaterThan(3)
    expect(marks['broker-fenced']).toBe(0)
  })

  it('does not time out sooner', () => {
    expect(marksOf({ ...QUIET, faults: busy(0.02) })['heartbeat-timed-out']).toBeUndefined()
  })
})

it.each([
  ['BrokerHeartbeat', 'heartbeat-server-error', 40],
  ['AlterPartition', 'alter-partition-server-error', 1],
])('a controller that throws at %s returns UNKNOWN_SERVER_ERROR, and resigns', (api, mark, nth) => {
  const target = { role: 'isr-follower', topic: QUIET.topics[0]!.name, partition: 0, pick: 0 } as const
  const faults: Fault[] = [{ id: 0, when: { at: 0 }, action: { kind: 'restart', target, durationUs: MS } }]
  const controllers = QUIET.cluster.servers.filter(({ roles }) => roles.includes('controller'))
  const fired = controllers.map(({ host }) => ({ key: `force:${host}:controller-exception:${api}:${nth}`, value: 1 }))
  const marks = marksOf({ ...QUIET, faults, buggify: ['controller-exception'], choices: { mode: 'explicit', fired } })
  expect(marks[mark]).toBeGreaterThan(0)
  expect(marks['raft-leader-change']).toBe(1 + marks[mark]!)
  expect(marks['isr-expand']).toBeGreaterThan(0)
})

it('a leader returns CORRUPT_MESSAGE for a damaged batch length, and its followers ask again', () => {
  const plan = withOnly('a damaged batch length', 'produce-consume', 2)
  const flip = plan.faults[1]!
  const lasting = { ...flip, action: { ...flip.action, durationUs: 400 * MS } }
  const marks = marksOf({ ...plan, faults: [plan.faults[0]!, lasting] })
  expect(marks['follower-fetch-corrupt']).toBeGreaterThanOrEqual(plan.topics[0]!.replicationFactor)
})

it.each([false, true])('a damaged batch length is within the budget (covered: %s)', covered => {
  const plan = withOnly('a damaged batch length', 'produce-consume', 2)
  const flip = plan.faults[1]!
  const faults = [plan.faults[0]!, { ...flip, action: { ...flip.action, covered } }]
  const { skippedFaults } = runPlan({ ...plan, faults }, findWorkload(plan.workload)!, {})
  expect(skippedFaults).toEqual([])
})

it('a coordinator whose metadata lacks a new partition returns UNKNOWN_TOPIC_OR_PARTITION to its leader', () => {
  /** By the bytes of each batch of the producer that writes to the new partitions: the results of its attempts. */
  const attempts = new Map<string, number[]>()
  const wiretap: Wiretap = {
    follows: apiKey => apiKey === ApiKey.Produce,
    hear(stage, exchange) {
      const { request, response } = exchange as Exchange<ProduceRequest, ProduceResponse>
      if (stage !== 'delivered' || request.transactionalId !== 'side-app') return
      for (const { index, errorCode } of response!.responses[0]!.partitionResponses) {
        const batch = request.topicData[0]!.partitionData.find(sent => sent.index === index)!.records!.join()
        attempts.set(batch, [...(attempts.get(batch) ?? []), errorCode])
      }
    },
  }
  const plan = withOnly('a coordinator without a new partition', 'bank', 1)
  const marks = marksOf(plan, [{ wiretap, wants: () => false, observe() {} }])
  expect(marks['add-partitions-unknown-partition']).toBeGreaterThan(0)
  expect(marks['add-partitions-not-attempted']).toBeGreaterThan(0)
  // The leader passes both errors on. Only the first is retriable, so the batch of the old partition is not sent again.
  const results = [...attempts.values()].map(codes => [...new Set(codes)])
  expect(results).toContainEqual([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.NONE])
  expect([...attempts.values()]).toContainEqual([ErrorCode.OPERATION_NOT_ATTEMPTED])
})

it('a leader whose disk fails at a marker returns KAFKA_STORAGE_ERROR, and the coordinator retries', () => {
  const marks = marksOf(withOnly('a disk that fails at a marker', 'transactions', 2))
  expect(marks['marker-storage-error']).toBeGreaterThan(0)
  expect(marks['marker-retried']).toBeGreaterThan(0)
})
