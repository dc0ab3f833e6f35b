/** Members of a KIP-848 group at a coordinator with the topic `orders`. */
import { expect } from 'vitest'
import type { ConsumerGroupHeartbeatRequest } from '../../../../src/kafka/protocol/generated/types.ts'
import { Coordinator, outcome } from './group-fixture.ts'

type Owned = { topicId: string; partitions: number[] }[]

/** Behaves like a client: stores its epoch, and owns its last assignment once it has confirmed it. */
export class Member {
  readonly memberId: string
  epoch = 0
  owned: Owned = []
  private readonly coordinator: Coordinator
  private readonly instanceId: string | null
  private readonly subscription: Partial<ConsumerGroupHeartbeatRequest>

  constructor(coordinator: Coordinator, memberId: string, o: Partial<ConsumerGroupHeartbeatRequest> = {}) {
    this.coordinator = coordinator
    this.memberId = memberId
    this.instanceId = o.instanceId ?? null
    this.subscription = { subscribedTopicNames: ['orders'], ...o }
  }

  join(): string {
    this.epoch = 0
    this.owned = []
    return this.send({ ...this.subscription, rebalanceTimeoutMs: 20_000, topicPartitions: [] })
  }

  /** Sends a heartbeat with the owned partitions. The assignment in the response becomes the owned partitions. */
  beat(): string {
    return this.send({ topicPartitions: this.owned })
  }

  send(request: Partial<ConsumerGroupHeartbeatRequest>): string {
    const answer = this.coordinator.consumer({
      memberId: this.memberId,
      memberEpoch: this.epoch,
      instanceId: this.instanceId,
      rebalanceTimeoutMs: -1,
      subscribedTopicNames: null,
      topicPartitions: null,
      ...request,
    })
    const result = outcome(answer)
    if (typeof result === 'string') return result
    this.epoch = result.memberEpoch!
    if (result.assignment !== null && result.assignment !== undefined) this.owned = result.assignment.topicPartitions
    return 'NONE'
  }

  get partitions(): number[] {
    return this.owned.flatMap(({ partitions }) => partitions)
  }
}

export function setUp(server: ConstructorParameters<typeof Coordinator>[0] = {}): Coordinator {
  const coordinator = new Coordinator({ ...server, server: { groupConsumerAssignmentIntervalMs: 0, ...server.server } })
  coordinator.topic('orders', 3)
  return coordinator
}

export function joined(
  coordinator: Coordinator,
  memberId: string,
  o: Partial<ConsumerGroupHeartbeatRequest> = {},
): Member {
  const member = new Member(coordinator, memberId, o)
  expect(member.join()).toBe('NONE')
  return member
}
