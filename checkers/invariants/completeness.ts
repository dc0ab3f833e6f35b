/**
 * An elected leader, and every replica that could be elected, holds each committed record.
 *
 * Candidates are the unfenced members of the controller's ISR and ELR. A replica that lost records in a crash stays in
 * the ISR or ELR until its broker registers again. Kafka allows this, and it is harmless, because the broker is not
 * active until then. So a broker counts only from its unfencing on. The ELR may also contain brokers that a
 * reassignment has removed from the replicas: these cannot be elected.
 */
import type { ClusterShadow } from './cluster-shadow.ts'
import { InvariantMonitor, type MonitorContext, type Observed } from './invariant-monitor.ts'
import type { PartitionShadow } from './partition-shadow.ts'

export class LeaderCompleteness extends InvariantMonitor {
  override readonly kinds = ['became-leader'] as const

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('leader-completeness', context, cluster)
  }

  observe(event: Observed<LeaderCompleteness>, node: string, _incarnation: number, time: number): void {
    // ClusterShadow has just compared the log of the new leader with the committed log.
    const { mismatch } = this.cluster
    if (mismatch === undefined) return
    const partition = this.cluster.partitionOf(event)!
    const replica = partition.replica(node)
    this.report('leader-completeness', partition, node, time, {
      title: `${node} leads ${partition.key} in epoch ${event.leaderEpoch} without committed offset ${mismatch.offset}.`,
      evidence: {
        offset: mismatch.offset,
        committed: mismatch.committed,
        found: mismatch.found ?? null,
        leaderEpoch: event.leaderEpoch,
        logEndOffset: event.logEndOffset,
      },
      before: [partition.committedBy, replica.lastLoss],
      event:
        `${node} becomes leader of ${partition.key} in epoch ${event.leaderEpoch} with a log that ends at ` +
        `${event.logEndOffset} and has ${mismatch.found ?? 'nothing'} where ${mismatch.committed} was committed.`,
      contradiction:
        `A new leader must have ${mismatch.committed} of ${partition.key}, because it was committed; however, ` +
        `${node} became leader with ${mismatch.found ?? 'nothing'} there.`,
      offset: mismatch.offset,
    })
  }
}

export class CandidateCompleteness extends InvariantMonitor {
  override readonly kinds = [
    'high-watermark',
    'partition-registered',
    'zk-committed',
    'zk-role',
    'log-truncate',
    'broker-unfenced',
  ] as const

  constructor(context: MonitorContext, cluster: ClusterShadow) {
    super('candidate-completeness', context, cluster)
  }

  observe(event: Observed<CandidateCompleteness>, node: string, _incarnation: number, time: number): void {
    switch (event.kind) {
      case 'high-watermark':
        if (this.cluster.advanced) this.checkAll(this.cluster.partitionOf(event)!, time)
        return
      case 'partition-registered':
        if (node === this.cluster.controller) this.checkAll(this.cluster.partitionOf(event), time)
        return
      case 'zk-committed':
      case 'zk-role':
        for (const { state } of this.cluster.znodes.changedStates) this.checkAll(this.cluster.partitionOf(state), time)
        return
      case 'log-truncate': {
        const id = this.cluster.idOf(node)
        if (id !== undefined) this.check(this.cluster.partitionOf(event), id, time)
        return
      }
      case 'broker-unfenced':
        if (node === this.cluster.controller)
          for (const partition of this.cluster.partitions.values()) this.check(partition, event.brokerId, time)
        return
      default:
    }
  }

  private checkAll(partition: PartitionShadow | undefined, time: number): void {
    if (partition?.registration === undefined) return
    for (const id of partition.registration.isr) this.check(partition, id, time)
    for (const id of partition.registration.elr) this.check(partition, id, time)
  }

  private check(partition: PartitionShadow | undefined, id: number, time: number): void {
    const registration = partition?.registration
    if (
      partition === undefined ||
      registration === undefined ||
      !this.cluster.unfenced.has(id) ||
      !registration.replicas.includes(id)
    )
      return
    const set = registration.isr.includes(id) ? 'ISR' : registration.elr.includes(id) ? 'ELR' : undefined
    if (set === undefined) return
    const node = this.cluster.hostOf(id)
    const replica = partition.replica(node)
    const mismatch = partition.committed.verify(replica.log, partition.committed.end)
    if (mismatch === undefined || !this.isNew(partition, node)) return
    const hasElr = this.cluster.mode === 'kraft'
    const elr = hasElr ? `; ELR ${this.cluster.hostsOf(...registration.elr)}` : ''
    this.report('candidate-completeness', partition, node, time, {
      title: `${node} is in the ${set} of ${partition.key} without committed offset ${mismatch.offset}.`,
      evidence: {
        offset: mismatch.offset,
        committed: mismatch.committed,
        found: mismatch.found ?? null,
        set,
        isr: registration.isr,
        elr: registration.elr,
        logEndOffset: replica.log.end,
      },
      before: [
        partition.committedBy,
        replica.lastLoss,
        this.cluster.registrationMoment(
          partition,
          registration,
          `; ISR ${this.cluster.hostsOf(...registration.isr)}${elr}`,
        ),
      ],
      event:
        `${node} can be elected although its log ends at ${replica.log.end} and has ${mismatch.found ?? 'nothing'} ` +
        `where ${mismatch.committed} was committed.`,
      contradiction:
        `Every member of the ISR${hasElr ? ' and ELR' : ''} must have ${mismatch.committed} of ${partition.key}, ` +
        `because it was committed; however, ${node}, a member of the ${set}, has ${mismatch.found ?? 'nothing'} there.`,
      offset: mismatch.offset,
    })
  }
}
