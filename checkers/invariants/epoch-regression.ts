/**
 * Epochs only rise: those of leaders, partitions, brokers, producers and the quorum. A voter keeps its vote within an
 * epoch.
 *
 * A leader that has dropped the state of a producer accepts any epoch in its next batch, and followers copy that batch
 * (ProducerAppendInfo#checkProducerEpoch).
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import type { PartitionShadow } from './partition-shadow.ts'
import type { StateZnodeChange } from './zookeeper/kafka-znodes.ts'

interface Vote {
  readonly epoch: number
  readonly votedFor: number
}

interface Regression {
  /** The epoch that went back, for example `partition epoch`. */
  readonly what: string
  readonly from: number
  readonly to: number
}

export class EpochRegression extends InvariantMonitor {
  override readonly kinds = [
    'became-leader',
    'became-follower',
    'partition-registered',
    'broker-registered',
    'zk-committed',
    'zk-role',
    'log-append',
    'raft-role',
    'process-started',
  ] as const
  /**
   * By node and partition: the last leader epoch, and the process that used it. Only epochs of one process are
   * compared, because a restarted broker replays old metadata.
   */
  private readonly led = new Map<string, { incarnation: number; epoch: number }>()
  /**
   * By partition: its last registration. Only registrations by one controller are compared, because the next controller
   * may lack those that were not committed.
   */
  private readonly registered = new Map<
    string,
    { controllerEpoch: number; leaderEpoch: number; partitionEpoch: number }
  >()
  private readonly brokers = new Map<number, { controllerEpoch: number; epoch: number }>()
  /** By voter: its last state, and the state before, which is certainly on disk. */
  private readonly votes = new Map<
    string,
    { readonly incarnation: number; readonly last: Vote; readonly durable: Vote | undefined }
  >()
  /** By partition and producer: the offsets of batches that a leader appended after it had forgotten the producer. */
  private readonly uncheckedOffsets = new Map<string, number[]>()

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('epoch-regression', context, cluster)
  }

  observe(event: Observed<EpochRegression>, node: string, incarnation: number, time: number): void {
    switch (event.kind) {
      case 'became-leader':
      case 'became-follower': {
        const partition = this.cluster.partitionOf(event)
        if (partition === undefined) return
        const id = `${node} ${event.topicId}-${event.partition}`
        const last = this.led.get(id)
        if (last !== undefined && last.incarnation === incarnation && event.leaderEpoch < last.epoch)
          this.reportRegression(partition, node, time, {
            what: 'leader epoch',
            from: last.epoch,
            to: event.leaderEpoch,
          })
        this.led.set(id, { incarnation, epoch: event.leaderEpoch })
        return
      }
      case 'partition-registered':
        // A deposed controller may still apply records that are never committed.
        if (node === this.cluster.controller) this.checkRegistration(event, node, time)
        return
      case 'broker-registered': {
        if (node !== this.cluster.controller) return
        const last = this.brokers.get(event.brokerId)
        const { controllerEpoch } = this.cluster
        if (last !== undefined && last.controllerEpoch === controllerEpoch && event.brokerEpoch < last.epoch)
          this.reportRegression(undefined, node, time, {
            what: `epoch of broker ${event.brokerId}`,
            from: last.epoch,
            to: event.brokerEpoch,
          })
        this.brokers.set(event.brokerId, { controllerEpoch, epoch: event.brokerEpoch })
        return
      }
      case 'zk-committed':
      case 'zk-role':
        for (const change of this.cluster.znodes.changedStates) this.checkState(change, node, time)
        return
      case 'log-append':
        return this.checkProducerEpoch(event, node, time)
      case 'raft-role':
        if (event.isVoter) this.checkVote(event, node, incarnation, time)
        return
      case 'process-started':
        if (event.wiped) this.votes.delete(node)
        return
      default:
    }
  }

  private checkProducerEpoch(event: ObservationOf<'log-append'>, node: string, time: number): void {
    const { producerId, producerEpoch, lastOffset } = event.batch
    const partition = this.cluster.partitionOf(event)
    if (partition === undefined || producerId < 0) return
    const previous = this.cluster.previousProducerBatch
    const isUnchecked =
      event.asLeader && partition.replica(node).hasForgottenSince(producerId, previous?.lastOffset ?? -1)
    const id = (): string => `${event.topicId}-${event.partition} ${producerId}`
    if (isUnchecked) {
      this.uncheckedOffsets.set(id(), [...(this.uncheckedOffsets.get(id()) ?? []), lastOffset])
      return
    }
    if (previous === undefined || producerEpoch >= previous.epoch) return
    // Compaction may remove the unchecked batch before a follower copies it. The next batch then has the older epoch.
    const isCopied = (offset: number): boolean => offset > previous.lastOffset && offset <= lastOffset
    if (!event.asLeader && this.uncheckedOffsets.get(id())?.some(isCopied) === true) return
    this.reportRegression(partition, node, time, {
      what: `epoch of producer ${producerId}`,
      from: previous.epoch,
      to: producerEpoch,
    })
  }

  private checkRegistration(event: ObservationOf<'partition-registered'>, node: string, time: number): void {
    const partition = this.cluster.partitionOf(event)
    if (partition === undefined) return
    const id = `${event.topicId}-${event.partition}`
    const { controllerEpoch } = this.cluster
    const last = this.registered.get(id)
    if (last !== undefined && last.controllerEpoch === controllerEpoch) {
      if (event.leaderEpoch < last.leaderEpoch)
        this.reportRegression(partition, node, time, {
          what: 'registered leader epoch',
          from: last.leaderEpoch,
          to: event.leaderEpoch,
        })
      if (event.partitionEpoch < last.partitionEpoch)
        this.reportRegression(partition, node, time, {
          what: 'partition epoch',
          from: last.partitionEpoch,
          to: event.partitionEpoch,
        })
    } else if (event.partitionEpoch < partition.confirmedEpoch) {
      // A new controller may lack uncommitted registrations, but none that a broker has acted upon.
      this.reportRegression(partition, node, time, {
        what: 'partition epoch',
        from: partition.confirmedEpoch,
        to: event.partitionEpoch,
      })
    }
    this.registered.set(id, { controllerEpoch, leaderEpoch: event.leaderEpoch, partitionEpoch: event.partitionEpoch })
  }

  /** In ZooKeeper mode, by topic id and whoever wrote it. */
  private checkState({ state, previous }: StateZnodeChange, node: string, time: number): void {
    if (previous === undefined) return
    const partition = this.cluster.partitionOf(state)
    for (const [what, from, to] of [
      ['leader epoch in ZooKeeper', previous.leaderEpoch, state.leaderEpoch],
      ['partition epoch in ZooKeeper', previous.partitionEpoch, state.partitionEpoch],
    ] as const)
      if (to < from) this.reportRegression(partition, node, time, { what, from, to })
  }

  private checkVote(event: ObservationOf<'raft-role'>, node: string, incarnation: number, time: number): void {
    const { epoch, votedFor } = event
    const state = this.votes.get(node)
    // A voter publishes its role before the role is on disk, but acts upon the role only when it is. So a restarted
    // process may have forgotten the state that was published last.
    const last = state === undefined ? undefined : state.incarnation === incarnation ? state.last : state.durable
    if (last !== undefined && epoch < last.epoch)
      this.reportRegression(undefined, node, time, { what: 'quorum epoch', from: last.epoch, to: epoch })
    if (
      last !== undefined &&
      epoch === last.epoch &&
      last.votedFor >= 0 &&
      votedFor >= 0 &&
      votedFor !== last.votedFor &&
      this.isNew(undefined, node, 'vote')
    ) {
      this.report('epoch-regression', undefined, node, time, {
        title: `${node} voted for ${last.votedFor} and for ${votedFor} in quorum epoch ${epoch}.`,
        evidence: { epoch, votes: [last.votedFor, votedFor] },
        event: `${node} votes for ${votedFor} in epoch ${epoch}.`,
        contradiction:
          `${node} voted for ${last.votedFor} in epoch ${epoch}, because it stored that vote; however, in the same ` +
          `epoch it votes for ${votedFor}.`,
      })
    }
    // A voter that follows the leader of the epoch may publish no vote (-1), but its earlier vote remains valid.
    const kept = votedFor < 0 && last !== undefined && epoch === last.epoch ? last.votedFor : votedFor
    this.votes.set(node, { incarnation, last: { epoch, votedFor: kept }, durable: last })
  }

  private reportRegression(
    partition: PartitionShadow | undefined,
    node: string,
    time: number,
    { what, from, to }: Regression,
  ): void {
    if (!this.isNew(partition, node, what)) return
    const of = partition === undefined ? '' : ` of ${partition.key}`
    this.report('epoch-regression', partition, node, time, {
      title: `The ${what}${of} went back from ${from} to ${to} on ${node}.`,
      evidence: { what, from, to },
      before: [partition?.committedBy],
      event: `${node} uses ${what} ${to}${of}.`,
      contradiction:
        `The ${what}${of} is at least ${from}, because ${node} has used that epoch; however, it now ` + `uses ${to}.`,
    })
  }
}
