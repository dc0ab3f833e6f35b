/** Tests that a timeline drops what the cluster has removed: offsets, groups, members, topics and transactional ids. */
import { describe, expect, it } from 'vitest'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { describeState } from '../../../reports/trace/timeline/state/describe-state.ts'
import type { Timeline } from '../../../reports/trace/timeline/timeline.ts'
import { projectMessage } from '../../../src/kafka/protocol/codec.ts'
import type { ShareGroupHeartbeatRequest } from '../../../src/kafka/protocol/generated/types.ts'
import { Coordinator, form } from '../../kafka/coordinator/group/group-fixture.ts'

const END = 1_000_000_000

function timelineOf(events: readonly Observation[]): Timeline {
  const trace = new ColumnarTrace()
  const servers = [{ nodeId: 101, host: 'controller-101', roles: ['controller'] }]
  trace.observation(0, 'controller-101', 0, { kind: 'controller-active', epoch: 1 })
  events.forEach((event, index) => trace.observation(index + 1, 'controller-101', 0, event))
  return buildTimeline(trace, { servers, faults: [] })
}

describe('a timeline no longer shows', () => {
  const RETENTION = { offsetsRetentionMs: 60_000, offsetsRetentionCheckIntervalMs: 10_000 }

  it('offsets that have expired, and then their group', () => {
    const coordinator = new Coordinator({ server: RETENTION })
    coordinator.topic('orders', 1)
    const [memberId] = form(coordinator, 1).members
    coordinator.commit(7, { memberId: memberId!, generationIdOrMemberEpoch: 1 })
    coordinator.env.observe({
      kind: 'offset-committed',
      groupId: 'g',
      memberId: memberId!,
      producerId: -1,
      offsets: [{ topic: 'orders', partition: 0, offset: 7 }],
    })
    const now = (): string => describeState(timelineOf(coordinator.env.observations), END, 'g')!.join('\n')
    expect(now()).toMatch(/members: 1\n.*epoch 1.*\n.*orders-0 at 7/)
    coordinator.leave({ memberId: memberId! })
    expect(now()).toMatch(/members: 0\n {2}committed: orders-0 at 7/)
    coordinator.env.run(80_000)
    expect(coordinator.env.observed('offsets-removed').map(({ reason }) => reason)).toEqual(['expired'])
    expect(now()).toBe('group g: deleted')
    const { committed } = timelineOf(coordinator.env.observations).groups['g']!
    expect(committed['orders-0']!.at(-1)![1]).toBeNull()
  })

  it('offsets of a deleted topic, and its partitions', () => {
    const coordinator = new Coordinator({})
    coordinator.topic('orders', 1)
    coordinator.commit(7)
    coordinator.deleteTopic('orders')
    expect(coordinator.env.observed('offsets-removed')).toEqual([
      {
        kind: 'offsets-removed',
        groupId: 'g',
        reason: 'topic-deleted',
        partitions: [{ topic: 'orders', partition: 0 }],
      },
    ])
    const registered = {
      kind: 'partition-registered',
      topic: 'orders',
      partition: 0,
      leader: -1,
      leaderEpoch: 0,
      partitionEpoch: 0,
      isr: [],
      elr: [],
      replicas: [],
    } as unknown as Observation
    const deleted: Observation = { kind: 'topic-deleted', topic: 'orders', topicId: 'id' }
    expect(describeState(timelineOf([registered]), END)!.join('\n')).toContain('orders-0')
    expect(describeState(timelineOf([registered, deleted]), END)!.join('\n')).not.toContain('orders-0')
    // A topic of the same name may follow.
    expect(describeState(timelineOf([registered, deleted, registered]), END)!.join('\n')).toContain('orders-0')
  })

  it('a transactional id that has expired', () => {
    const state = (name: string): Observation => ({
      kind: 'transaction-state',
      transactionalId: 'billing',
      coordinatorEpoch: 0,
      offset: 0,
      isReplicated: true,
      state: name,
      producerId: 4,
      producerEpoch: 0,
      nextProducerId: -1,
      clientVersion: 2,
      partitions: [],
    })
    const { transactions } = timelineOf([state('Ongoing'), state('Dead')])
    expect(transactions['billing']!.map(([, value]) => value?.name ?? null)).toEqual(['Ongoing', null])
  })

  it('a member of a share group whose session has expired', () => {
    const coordinator = new Coordinator({})
    coordinator.topic('orders', 1)
    const request = projectMessage<ShareGroupHeartbeatRequest>('ShareGroupHeartbeatRequest', 1, {
      groupId: 's',
      memberId: 'm',
      memberEpoch: 0,
      subscribedTopicNames: ['orders'],
    })
    const sender = { clientId: 'client', clientHost: 'client-1', apiVersion: 1, sendOrder: 0 }
    coordinator.groups.shareGroupHeartbeat(sender, request)
    coordinator.env.run(1)
    expect(coordinator.env.observed('member-left')).toEqual([])
    coordinator.env.run(100_000)
    expect(timelineOf(coordinator.env.observations).groups['s']!.members['m']!.assigned.at(-1)![1]).toBeNull()
  })
})
