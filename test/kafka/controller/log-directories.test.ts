/** Tests how the controller uses log directories: where replicas are, and which replicas may lead (KIP-858). */
import { describe, expect, it } from 'vitest'
import { assignReplicasToDirs } from '../../../src/kafka/controller/log-directories.ts'
import { projectMessage } from '../../../src/kafka/protocol/codec.ts'
import { DirectoryId } from '../../../src/kafka/protocol/directory-id.ts'
import { errorName } from '../../../src/kafka/protocol/errors.ts'
import type { AssignReplicasToDirsRequest } from '../../../src/kafka/protocol/generated/types.ts'
import { uuidFromDraws } from '../../../src/kafka/protocol/uuid.ts'
import { ControllerHarness } from './controller-harness.ts'

const dir = (brokerId: number, slot: number): string => uuidFromDraws(brokerId, slot, 0, 9)

/** Three brokers with two directories each, and t-0 on all of them. */
function setup(): ControllerHarness {
  const harness = new ControllerHarness({ logDirs: 2 })
  harness.raft.elect(101, 1)
  for (const id of [1, 2, 3]) {
    harness.register(id, { logDirs: [dir(id, 1), dir(id, 2)] })
    harness.heartbeat(id)
  }
  harness.topicOn([1, 2, 3], { 'min.insync.replicas': '2' })
  return harness
}

function assign(
  harness: ControllerHarness,
  brokerId: number,
  directory: string,
  o: { topicId?: string; partition?: number; brokerEpoch?: number } = {},
): string {
  const request = projectMessage<AssignReplicasToDirsRequest>('AssignReplicasToDirsRequest', 0, {
    brokerId,
    brokerEpoch: o.brokerEpoch ?? harness.epochOf(brokerId),
    directories: [
      {
        id: directory,
        topics: [
          {
            topicId: o.topicId ?? harness.image.topicIds.get('t')!,
            partitions: [{ partitionIndex: o.partition ?? 0 }],
          },
        ],
      },
    ],
  })
  return errorName(
    harness.call((state, context) => assignReplicasToDirs(state, context, request)).directories[0]!.topics[0]!
      .partitions[0]!.errorCode,
  )
}

describe('AssignReplicasToDirs', () => {
  it('notes where the broker has put its replica, and nothing else', () => {
    const harness = setup()
    expect(harness.partition().directories).toEqual([
      DirectoryId.UNASSIGNED,
      DirectoryId.UNASSIGNED,
      DirectoryId.UNASSIGNED,
    ])
    const { partitionEpoch } = harness.partition()
    expect(assign(harness, 2, dir(2, 1))).toBe('NONE')
    expect(harness.partition()).toMatchObject({
      directories: [DirectoryId.UNASSIGNED, dir(2, 1), DirectoryId.UNASSIGNED],
      leader: 1,
      leaderEpoch: 0,
      isr: [1, 2, 3],
      partitionEpoch: partitionEpoch + 1,
    })
    expect(assign(harness, 2, dir(2, 1))).toBe('NONE')
    expect(harness.partition().partitionEpoch).toBe(partitionEpoch + 1)
  })

  it('takes the replica out of leadership and ISR when that directory is offline', () => {
    const harness = setup()
    harness.heartbeat(1, { offlineLogDirs: [dir(1, 2)] })
    expect(harness.partition().leader).toBe(1)
    expect(assign(harness, 1, dir(1, 2))).toBe('NONE')
    expect(harness.partition()).toMatchObject({
      directories: [dir(1, 2), DirectoryId.UNASSIGNED, DirectoryId.UNASSIGNED],
      leader: 2,
      isr: [2, 3],
    })
  })

  it('refuses what the broker does not have', () => {
    const harness = setup()
    expect(assign(harness, 1, dir(1, 1), { topicId: DirectoryId.LOST })).toBe('UNKNOWN_TOPIC_ID')
    expect(assign(harness, 1, dir(1, 1), { partition: 7 })).toBe('UNKNOWN_TOPIC_OR_PARTITION')
    expect(() => assign(harness, 1, dir(1, 1), { brokerEpoch: 0 })).toThrow('STALE_BROKER_EPOCH')
    harness.register(4, { logDirs: [dir(4, 1)] })
    expect(assign(harness, 4, dir(4, 1))).toBe('NOT_LEADER_OR_FOLLOWER')
  })
})

describe('a heartbeat that names directories as offline', () => {
  it('costs their replicas leadership and ISR, once, and nobody there is elected', () => {
    const harness = setup()
    for (const id of [1, 2, 3]) assign(harness, id, dir(id, 1))
    harness.heartbeat(1, { offlineLogDirs: [dir(1, 1)] })
    expect(harness.image.brokers.get(1)!.logDirs).toEqual([dir(1, 2)])
    expect(harness.partition()).toMatchObject({ leader: 2, isr: [2, 3] })
    const { partitionEpoch } = harness.partition()
    harness.heartbeat(1, { offlineLogDirs: [dir(1, 1)] })
    expect(harness.partition().partitionEpoch).toBe(partitionEpoch)

    harness.heartbeat(2, { offlineLogDirs: [dir(2, 1)] })
    harness.heartbeat(3, { offlineLogDirs: [dir(3, 1)] })
    // All three brokers are active, but each has its replica in a failed directory.
    expect([1, 2, 3].every(id => harness.image.isActive(id))).toBe(true)
    expect(harness.partition()).toMatchObject({ leader: -1, isr: [], elr: [2, 3] })
  })

  it('leaves replicas in other directories alone', () => {
    const harness = setup()
    for (const id of [1, 2, 3]) assign(harness, id, dir(id, 1))
    harness.heartbeat(1, { offlineLogDirs: [dir(1, 2)] })
    expect(harness.partition()).toMatchObject({ leader: 1, isr: [1, 2, 3] })
  })

  it('names the directory that is left for new replicas', () => {
    const harness = setup()
    harness.heartbeat(1, { offlineLogDirs: [dir(1, 2)] })
    harness.createTopic({ name: 'next', assignments: [{ partitionIndex: 0, brokerIds: [1, 2] }] })
    expect(harness.image.topicByName('next')!.partitions.get(0)!.directories).toEqual([
      dir(1, 1),
      DirectoryId.UNASSIGNED,
    ])
  })
})

it('registrations may not name reserved directories', () => {
  expect(() => setup().register(4, { logDirs: [DirectoryId.LOST] })).toThrow('INVALID_REGISTRATION')
})
