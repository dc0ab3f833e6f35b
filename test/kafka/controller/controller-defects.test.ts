/**
 * Tests each defect of the controller: the same events give a wrong result with the defect and a correct result without
 * it.
 */
import { describe, expect, it } from 'vitest'
import type { DefectId } from '../../../src/catalogue/defects.ts'
import { alterPartitionReassignments } from '../../../src/kafka/controller/reassignments.ts'
import { projectMessage } from '../../../src/kafka/protocol/codec.ts'
import { ErrorCode, errorName } from '../../../src/kafka/protocol/errors.ts'
import type { AlterPartitionReassignmentsRequest } from '../../../src/kafka/protocol/generated/types.ts'
import { ControllerHarness } from './controller-harness.ts'

const MIN_ISR_2 = { 'min.insync.replicas': '2' }

function active(brokers: number, defects: readonly DefectId[]): ControllerHarness {
  return ControllerHarness.active(brokers, {}, defects)
}

describe.each([
  { defects: [] as const, elr: [], next: -1 },
  { defects: ['KIP-966'] as const, elr: [2], next: 2 },
])('KIP-966: an unclean restart, defects $defects', ({ defects, elr, next }) => {
  it('decides who may be elected when the last of the ISR dies', () => {
    const harness = active(3, defects)
    harness.topicOn([1, 2, 3], MIN_ISR_2)
    harness.proposeIsr([1, 2])
    harness.expireAllBut(1, 3)
    harness.register(2, { previousBrokerEpoch: -1 })
    expect(harness.partition()).toMatchObject({ isr: [1], elr })
    harness.heartbeat(2)
    harness.expireAllBut(2, 3)
    expect(harness.partition().leader).toBe(next)
  })
})

describe.each([
  { defects: [] as const, answer: 'INELIGIBLE_REPLICA', isr: [1, 3] },
  { defects: ['KIP-841'] as const, answer: 'NONE', isr: [1, 2, 3] },
])('KIP-841: a broker that shuts down, defects $defects', ({ defects, answer, isr }) => {
  it('is proposed for the ISR that it has just left', () => {
    const harness = active(3, defects)
    harness.topicOn([2, 1, 3])
    expect(harness.heartbeat(2, { wantShutDown: true }).shouldShutDown).toBe(false)
    expect(harness.partition()).toMatchObject({ leader: 1, isr: [1, 3] })
    expect(errorName(harness.proposeIsr([1, 2, 3]).errorCode)).toBe(answer)
    expect([...harness.partition().isr].sort()).toEqual(isr)
  })
})

describe.each([
  { defects: [] as const, elr: [], next: -1 },
  { defects: ['KAFKA-16540'] as const, elr: [2], next: 2 },
])('KAFKA-16540: min.insync.replicas falls to 1, defects $defects', ({ defects, elr, next }) => {
  it('and the ELR that froze the high watermark loses its reason', () => {
    const harness = active(2, defects)
    harness.topicOn([1, 2], MIN_ISR_2)
    harness.proposeIsr([1])
    harness.setConfig('t', 'min.insync.replicas', '1')
    expect(harness.partition()).toMatchObject({ isr: [1], elr })
    harness.expireAllBut(2)
    expect(harness.partition().leader).toBe(next)
  })
})

describe.each([
  { fixes: [] as const, elr: [], next: -1, told: 1 },
  { fixes: ['elr-cleared-without-leader'] as const, elr: [1], next: 1, told: 0 },
])(
  'a partition without leader while min.insync.replicas changes (elr-cleared-without-leader), fixes $fixes',
  ({ fixes, elr, next, told }) => {
    it('can be led by nobody when its last leader comes back, or by that one', () => {
      const harness = ControllerHarness.active(2, {}, [], fixes)
      harness.topicOn([1, 2], { 'min.insync.replicas': '1' })
      harness.proposeIsr([1])
      harness.expireAllBut(2)
      expect(harness.partition()).toMatchObject({ leader: -1, isr: [], elr: [1], lastKnownElr: [1] })
      harness.setConfig('t', 'min.insync.replicas', '2')
      expect(harness.partition()).toMatchObject({ leader: -1, isr: [], elr })
      expect(harness.observed('elr-cleared-without-leader')).toHaveLength(told)
      harness.register(1, { previousBrokerEpoch: harness.epochOf(1) })
      harness.heartbeat(1)
      expect(harness.partition().leader).toBe(next)
    })
  },
)

describe.each([
  {
    fixes: [] as const,
    lastKnownElr: [2],
    outcome: 'UNKNOWN_SERVER_ERROR',
    isActive: false,
    leader: -1,
    told: [{ topic: 't', partition: 0, broker: 2 }],
  },
  {
    fixes: ['last-leader-outlives-replica'] as const,
    lastKnownElr: [],
    outcome: 'registered',
    isActive: true,
    leader: 1,
    told: [],
  },
])(
  'a reassignment is cancelled whose new replica leads (last-leader-outlives-replica), fixes $fixes',
  ({ fixes, lastKnownElr, outcome, isActive, leader, told }) => {
    it('and the only replica cannot register after a crash, at the cost of the controller, or leads again', () => {
      const harness = ControllerHarness.active(2, {}, [], fixes)
      harness.topicOn([1], { 'unclean.leader.election.enable': 'true' })
      reassign(harness, [2])
      harness.expireAllBut(2)
      // The unclean election of broker 2 lost the records of broker 1.
      harness.register(1, { previousBrokerEpoch: -1 })
      expect(harness.partition()).toMatchObject({ replicas: [2, 1], leader: 2, isr: [2] })
      reassign(harness, null)
      expect(harness.partition()).toMatchObject({ replicas: [1], leader: -1, isr: [1], lastKnownElr })
      expect(outcomeOf(() => harness.register(1, { previousBrokerEpoch: -1 }))).toContain(outcome)
      expect([harness.controller.isActive, harness.observed('unassigned-replica-considered')]).toMatchObject([
        isActive,
        told,
      ])
      if (isActive) harness.heartbeat(1)
      expect(harness.partition().leader).toBe(leader)
    })
  },
)

describe.each([
  { fixes: [] as const, elr: [], told: 1 },
  { fixes: ['elr-cleared-without-leader'] as const, elr: [2], told: 0 },
])(
  'an ISR below min.insync.replicas while that changes (elr-cleared-without-leader), fixes $fixes',
  ({ fixes, elr, told }) => {
    it('leaves the replicas that have everything eligible, or nobody', () => {
      const harness = ControllerHarness.active(3, {}, [], fixes)
      harness.topicOn([1, 2, 3], { 'min.insync.replicas': '2' })
      harness.proposeIsr([1, 2])
      harness.proposeIsr([1])
      expect(harness.partition()).toMatchObject({ leader: 1, isr: [1], elr: [2] })
      harness.setConfig('t', 'min.insync.replicas', '3')
      expect(harness.partition()).toMatchObject({ leader: 1, isr: [1], elr })
      expect(harness.observed('elr-cleared-without-leader')).toHaveLength(told)
      // From now on the leader may commit alone.
      harness.setConfig('t', 'min.insync.replicas', '1')
      expect(harness.partition().elr).toEqual([])
    })
  },
)

describe.each([
  { defects: [] as const, leader: -1 },
  { defects: ['KAFKA-19522'] as const, leader: 1 },
])('KAFKA-19522: ISR and ELR are empty, the last leader is fenced, defects $defects', ({ defects, leader }) => {
  it('and another broker comes back', () => {
    const harness = active(3, defects)
    harness.topicOn([1, 2, 3], MIN_ISR_2)
    harness.proposeIsr([1, 2])
    harness.expireAllBut(1, 3)
    harness.register(2, { previousBrokerEpoch: -1 })
    harness.expireAllBut(3)
    // Brokers 1 and 2 restart with empty disks, so the ELR is empty. Broker 1, the last leader, stays fenced.
    harness.register(1, { previousBrokerEpoch: -1 })
    expect(harness.image.brokers.get(1)?.fenced).toBe(true)
    harness.heartbeat(2)
    expect(harness.partition()).toMatchObject({ leader })
  })
})

describe.each([
  { defects: [] as const, outcome: 'STALE_BROKER_EPOCH', inControlledShutdown: false },
  { defects: ['KIP-380'] as const, outcome: 'answered', inControlledShutdown: true },
])(
  'KIP-380: the last wish of a former incarnation arrives late, defects $defects',
  ({ defects, outcome, inControlledShutdown }) => {
    it('and the present one is asked to go, or not', () => {
      const harness = active(2, defects)
      harness.topicOn([2, 1])
      const formerEpoch = harness.epochOf(2)
      harness.expireAllBut(1)
      harness.register(2, { previousBrokerEpoch: formerEpoch })
      harness.heartbeat(2)
      harness.proposeIsr([1, 2])
      harness.createTopic({ name: 'led-by-2', assignments: [{ partitionIndex: 0, brokerIds: [2, 1] }] })
      expect(lateWish(harness, formerEpoch)).toBe(outcome)
      expect(harness.image.brokers.get(2)?.inControlledShutdown).toBe(inControlledShutdown)
    })
  },
)

describe.each([
  { fixes: [] as const, fenced: false, leader: 2, told: 1 },
  { fixes: ['late-heartbeat-unfences'] as const, fenced: true, leader: -1, told: 0 },
])(
  'a heartbeat comes when its sender has shut down (late-heartbeat-unfences), fixes $fixes',
  ({ fixes, fenced, leader, told }) => {
    it('and counts as its return, or not', () => {
      const harness = ControllerHarness.active(2, {}, [], fixes)
      harness.topicOn([2])
      expect(harness.heartbeat(2, { wantShutDown: true }).shouldShutDown).toBe(false)
      harness.expireAllBut(1)
      expect(harness.image.brokers.get(2)).toMatchObject({ fenced: true, inControlledShutdown: true })
      harness.heartbeat(2)
      expect(harness.image.brokers.get(2)!.fenced).toBe(fenced)
      expect(harness.partition().leader).toBe(leader)
      expect(harness.observed('unfenced-after-shutdown')).toHaveLength(1)
      expect(harness.observed('broker-unfenced').filter(({ brokerId }) => brokerId === 2)).toHaveLength(1 + told)
    })
  },
)

function lateWish(harness: ControllerHarness, brokerEpoch: number): string {
  return outcomeOf(() => harness.heartbeat(2, { brokerEpoch, wantShutDown: true }), 'answered')
}

function outcomeOf(call: () => unknown, success = 'registered'): string {
  try {
    call()
    return success
  } catch (error) {
    return (error as Error).message
  }
}

function reassign(harness: ControllerHarness, replicas: number[] | null): void {
  const request = projectMessage<AlterPartitionReassignmentsRequest>('AlterPartitionReassignmentsRequest', 1, {
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, replicas }] }],
  })
  const { responses } = harness.call((state, context) => alterPartitionReassignments(state, context, request))
  expect(responses[0]!.partitions[0]!.errorCode).toBe(ErrorCode.NONE)
}
