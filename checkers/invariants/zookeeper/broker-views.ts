/** What each running broker of ZooKeeper mode believes: its roles, its metadata cache, and what it was told to delete. */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { Replica } from '../../../src/simulator/api/observations/replica.ts'

export interface ReplicaRole {
  readonly leaderEpoch: number
  /** Absent for a follower. */
  readonly partitionEpoch?: number
  /** An ISR that the leader has proposed without learning the outcome. */
  readonly pendingIsr?: readonly number[]
}

export class BrokerView {
  /** By topic id and partition. */
  private readonly roles = new Map<string, ReplicaRole>()
  /** By name of the partition: what the last UpdateMetadata said of it. */
  readonly cache = new Map<string, { readonly leader: number; readonly leaderEpoch: number }>()
  /** By name of the partition: when a StopReplica asked for its deletion, unless a LeaderAndIsr has followed. */
  readonly deletions = new Map<string, number>()
  /** Replicas in a failed log directory have no role, and cannot be deleted. */
  hasFailedDirectory = false

  roleOf({ topicId, partition }: Replica): ReplicaRole | undefined {
    return this.roles.get(partitionName(topicId, partition))
  }

  observe(event: Observation, time: number): void {
    switch (event.kind) {
      case 'became-leader':
      case 'isr-committed':
        return this.setRole(event, { leaderEpoch: event.leaderEpoch, partitionEpoch: event.partitionEpoch })
      case 'isr-proposed':
        return this.setRole(event, { ...this.roleOf(event), leaderEpoch: event.leaderEpoch, pendingIsr: event.isr })
      case 'became-follower':
        return this.setRole(event, { leaderEpoch: event.leaderEpoch })
      case 'log-deleted':
        return void this.roles.delete(partitionName(event.topicId, event.partition))
      case 'replica-offline':
        return void (this.hasFailedDirectory = true)
      case 'control-request':
        return this.followRequest(event, time)
      default:
    }
  }

  private setRole({ topicId, partition }: Replica, role: ReplicaRole): void {
    this.roles.set(partitionName(topicId, partition), role)
  }

  private followRequest({ api, partitions, isLate }: ObservationOf<'control-request'>, time: number): void {
    for (const { topic, partition, leaderEpoch, leader = -1, deletes } of partitions) {
      const key = partitionName(topic, partition)
      if (api === 'UpdateMetadata') this.cache.set(key, { leader, leaderEpoch })
      else if (api === 'LeaderAndIsr') this.deletions.delete(key)
      // A broker rightly ignores a late copy if it has a newer leader epoch.
      else if (deletes === true && !isLate) this.deletions.set(key, time)
    }
  }
}

export class BrokerViews {
  private readonly views = new Map<string, BrokerView>()

  /** Undefined while no broker runs on the host. */
  of(host: string): BrokerView | undefined {
    return this.views.get(host)
  }

  observe(event: Observation, host: string, time: number): void {
    if (event.kind === 'process-started') this.views.set(host, new BrokerView())
    else if (event.kind === 'process-stopped') this.views.delete(host)
    else this.views.get(host)?.observe(event, time)
  }
}
