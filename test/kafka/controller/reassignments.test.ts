/** Tests a reassignment on top of one in progress. The partition begins on brokers 1, 2 and 3. */
import { describe, expect, it } from 'vitest'
import { alterPartitionReassignments } from '../../../src/kafka/controller/reassignments.ts'
import { projectMessage } from '../../../src/kafka/protocol/codec.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { AlterPartitionReassignmentsRequest } from '../../../src/kafka/protocol/generated/types.ts'
import { ControllerHarness } from './controller-harness.ts'

const AS_BEFORE = { replicas: [1, 2, 3], addingReplicas: [], removingReplicas: [] }

function reassign(harness: ControllerHarness, replicas: number[] | null, allowReplicationFactorChange = true): number {
  const request = projectMessage<AlterPartitionReassignmentsRequest>('AlterPartitionReassignmentsRequest', 1, {
    allowReplicationFactorChange,
    topics: [{ name: 't', partitions: [{ partitionIndex: 0, replicas }] }],
  })
  const { responses } = harness.call((state, context) => alterPartitionReassignments(state, context, request))
  return responses[0]!.partitions[0]!.errorCode
}

function after(...targets: (number[] | null)[]): ControllerHarness {
  const harness = ControllerHarness.active(6)
  harness.topicOn([1, 2, 3])
  for (const target of targets) expect(reassign(harness, target)).toBe(ErrorCode.NONE)
  return harness
}

describe('a reassignment on top of another', () => {
  it('can be cancelled after it was requested twice', () => {
    expect(after([4, 5, 6], [4, 5, 6], null).partition()).toMatchObject(AS_BEFORE)
  })

  it('still waits for the added replica after it was requested twice', () => {
    const harness = after([1, 2, 3, 4], [1, 2, 3, 4])
    expect(harness.partition().addingReplicas).toEqual([4])
    harness.proposeIsr([1, 2, 3, 4])
    expect(harness.partition().addingReplicas).toEqual([])
  })

  it('back to the original replicas stays in progress until it is cancelled (KAFKA-19975)', () => {
    const harness = after([1, 2, 4], [1, 2, 3])
    harness.proposeIsr([1, 2, 3, 4])
    expect(harness.partition()).toMatchObject({ replicas: [1, 2, 3, 4], addingReplicas: [4], removingReplicas: [4] })
    reassign(harness, null)
    expect(harness.partition()).toMatchObject(AS_BEFORE)
    expect(harness.observed('mark').map(({ name }) => name)).toEqual([
      'reassignment-on-top',
      'reassignment-adds-and-removes',
      'reassignment-cancelled',
    ])
  })

  it('to fewer replicas stays in progress while an added replica is to be removed', () => {
    expect(after([1, 2, 3, 4], [1]).partition()).toMatchObject({ addingReplicas: [4], removingReplicas: [2, 3, 4] })
  })

  it('has the replication factor of the target in progress', () => {
    const harness = after([1, 2, 3, 4])
    expect(reassign(harness, [1, 2, 5], false)).toBe(ErrorCode.INVALID_REPLICATION_FACTOR)
    expect(reassign(harness, [1, 2, 3, 5], false)).toBe(ErrorCode.NONE)
  })
})
